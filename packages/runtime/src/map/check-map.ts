/** Checks the arguments of `spawnMap`, which the type checker may not have seen. */
import { inspectValue, SkeinError } from "@skein/kernel";
import type { AnyFunction } from "@skein/registry";
import type { MapOptions } from "./map-types.js";

/** What the macro writes in place of a closure: a function that takes the captured values before the item. */
interface LiftedClosure {
	readonly skeinClosure: AnyFunction;
	readonly captured: readonly unknown[];
}

export function unwrapClosure(given: unknown): { readonly fn: AnyFunction; readonly captured: readonly unknown[] } {
	const { skeinClosure, captured } = (given ?? {}) as Partial<LiftedClosure>;
	return { fn: skeinClosure ?? (given as AnyFunction), captured: captured ?? [] };
}

export const invalidMap = (problem: string): SkeinError => new SkeinError("SKEIN_MAP_INVALID", `spawnMap: ${problem}`);

/** @throws SKEIN_MAP_INVALID */
export function checkInput(fn: unknown, input: unknown): void {
	if (typeof input === "function") {
		const hint = typeof fn === "function" ? "call it to get the items" : "the order is spawnMap(fn, items)";
		throw invalidMap(`the input is a function; ${hint}`);
	}
	if (typeof input === "string") {
		throw invalidMap("the input is a string; pass [text] for one item, or [...text] for its characters");
	}
	const object = Object(input) as Partial<Iterable<unknown> & AsyncIterable<unknown> & PromiseLike<unknown>>;
	if (typeof (object[Symbol.asyncIterator] ?? object[Symbol.iterator]) === "function") return;
	if (typeof object.then === "function") throw invalidMap("the input is a promise; await it first");
	throw invalidMap(`the input must be an array, an iterable or an async iterable, not ${show(input)}`);
}

const isCount = (value: unknown): boolean => Number.isInteger(value) && (value as number) >= 1;
const BOOLEAN = [(value: unknown) => typeof value === "boolean", "true or false"] as const;
const RULES = new Map<string, readonly [isValid: (value: unknown) => boolean, expected: string]>([
	["concurrency", [(value) => isCount(value) || value === Infinity, "a whole number of at least 1, or Infinity"]],
	["chunk", [isCount, "a whole number of at least 1"]],
	["ordered", BOOLEAN],
	["progress", BOOLEAN],
]);

/** Returns a copy. @throws SKEIN_MAP_INVALID */
export function checkMapOptions(options: unknown = {}): MapOptions {
	if (typeof options !== "object" || options === null || Array.isArray(options)) {
		throw invalidMap(`the options must be an object, not ${show(options)}; a closure can pass further arguments`);
	}
	for (const [name, value] of Object.entries(options)) {
		const rule = RULES.get(name);
		if (rule === undefined) {
			const others =
				"timeouts, retries, resources and signals are set with place(), and outcomes() continues after errors";
			throw invalidMap(`unknown option "${name}"; the options are ${[...RULES.keys()].join(", ")}; ${others}`);
		}
		if (value !== undefined && !rule[0](value)) throw invalidMap(`${name} must be ${rule[1]}, not ${show(value)}`);
	}
	return { ...options };
}

const show = (value: unknown): string => inspectValue(value, { depth: 0, maxStringLength: 40, breakLength: Infinity });
