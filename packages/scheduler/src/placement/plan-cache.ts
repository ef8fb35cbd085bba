/**
 * Keeps the plans of requests that are used again.
 *
 * A frozen request is recognised as an object: by freezing it, its owner promises that it and its contents will not
 * change. Any other request is recognised by its contents. Its plan is made from a copy, so a changed request gets
 * another plan.
 */
import { BoundedMap, type PlacementRequest } from "@skein/kernel";
import { type Plan, type PlanSettings, planRequest } from "./plan.js";

/** How many plans of requests that are not frozen are cached. The oldest ones are removed first. */
const MAX_COPIES = 1024;

export class PlanCache {
	readonly #settings: PlanSettings;
	readonly #plans = new WeakMap<PlacementRequest, Plan>();
	readonly #copies = new BoundedMap<string, Plan>(MAX_COPIES);
	/** The last request is remembered because the same line of a program often places the same request again and again. */
	#lastRequest: PlacementRequest | undefined;
	#lastPlan: Plan | undefined;

	constructor(settings: PlanSettings) {
		this.#settings = settings;
	}

	/** @throws SKEIN_SCHEDULER_INVALID */
	get(request: PlacementRequest): Plan {
		if (request === this.#lastRequest) return this.#lastPlan!;
		let plan = this.#plans.get(request);
		if (plan === undefined) {
			if (!Object.isFrozen(request)) return this.#ofCopy(request);
			plan = planRequest(request, this.#settings);
			this.#plans.set(request, plan);
		}
		this.#lastRequest = request;
		this.#lastPlan = plan;
		return plan;
	}

	#ofCopy(request: PlacementRequest): Plan {
		const key = requestKey(request);
		if (key === undefined) return planRequest(request, this.#settings);
		const known = this.#copies.get(key);
		if (known !== undefined) return known;
		const plan = planRequest(copyRequest(request), this.#settings);
		this.#copies.set(key, plan);
		return plan;
	}
}

/** No valid request is nested deeper than this. A deeper or circular one has no string form. */
const MAX_DEPTH = 12;

/**
 * Writes a request as a string. Requests with the same string get the same plan.
 * The result is undefined for anything that is not plain data. Such a request is planned, or refused, without a key.
 */
function requestKey(request: PlacementRequest): string | undefined {
	return isPlain(request, 0) ? JSON.stringify(request) : undefined;
}

/** May be used only for a request that has a key. */
function copyRequest(request: PlacementRequest): PlacementRequest {
	return copy(request) as PlacementRequest;
}

/** Whether JSON keeps everything except members that are undefined. */
function isPlain(value: unknown, depth: number): boolean {
	switch (typeof value) {
		case "string":
		case "boolean":
			return true;
		case "number":
			return Number.isFinite(value);
		case "undefined":
			return depth > 0;
		case "object":
			return value === null ? depth > 0 : depth < MAX_DEPTH && isPlainObject(value, depth + 1);
		default:
			return false;
	}
}

function isPlainObject(value: object, depth: number): boolean {
	if (Array.isArray(value)) {
		for (let index = 0; index < value.length; index += 1) {
			if (value[index] === undefined || !isPlain(value[index], depth)) return false;
		}
		return true;
	}
	const prototype: unknown = Object.getPrototypeOf(value);
	if (prototype !== Object.prototype && prototype !== null) return false;
	for (const key in value) if (!isPlain((value as Record<string, unknown>)[key], depth)) return false;
	return !("toJSON" in value);
}

function copy(value: unknown): unknown {
	if (typeof value !== "object" || value === null) return value;
	if (Array.isArray(value)) return value.map(copy);
	return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, copy(member)]));
}
