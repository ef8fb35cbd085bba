/**
 * Says why a value could not be encoded, and where it is. It is thrown inside the encoder, which turns it into a
 * SkeinError before it returns.
 *
 * The path costs nothing while encoding succeeds: each container adds its step only when a refusal passes through it.
 */

import { types } from "node:util";
import { type ErrorCode, isSkeinError, platformForms, SkeinError, sendableAdvice } from "@skein/kernel";
import { findHiddenState, findSymbolField } from "./class-table.js";
import { ValueNotReady } from "./late-values.js";

export type Step =
	| { readonly kind: "property"; readonly key: string }
	| { readonly kind: "index"; readonly index: number }
	| { readonly kind: "entry"; readonly key: unknown; readonly order: number }
	| { readonly kind: "key"; readonly order: number }
	| { readonly kind: "member"; readonly order: number };

/** A path with more steps is truncated in the middle. */
const MAX_SHOWN_STEPS = 16;
const IDENTIFIER = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u;

export class Refusal {
	readonly code: ErrorCode;
	readonly reason: string;
	readonly cause: unknown;
	/** "possible" for the limits that a long cycle reaches before it comes back to its start. */
	readonly cycle: "found" | "possible" | undefined;
	/** From the innermost container outwards. */
	readonly steps: Step[] = [];

	constructor(code: ErrorCode, reason: string, options: { cause?: unknown; cycle?: "found" | "possible" } = {}) {
		this.code = code;
		this.reason = reason;
		this.cause = options.cause;
		this.cycle = options.cycle;
	}

	/** Turns anything that was thrown into a refusal. A user's getter or proxy may throw anything. */
	static from(thrown: unknown): Refusal {
		if (thrown instanceof Refusal) return thrown;
		if (isSkeinError(thrown, "SKEIN_CODEC_LIMIT")) return new Refusal("SKEIN_CODEC_LIMIT", thrown.message);
		if (thrown instanceof ValueNotReady) {
			return new Refusal("SKEIN_CODEC_UNSENDABLE", thrown.message, { cause: thrown });
		}
		return new Refusal("SKEIN_CODEC_UNSENDABLE", `reading it threw ${describeThrown(thrown)}`, { cause: thrown });
	}

	/** Does the same, and adds that the refusal passed a container at `step`. */
	static within(thrown: unknown, step: Step): Refusal {
		const refusal = Refusal.from(thrown);
		refusal.steps.push(step);
		return refusal;
	}

	/** `where` names the value that was being encoded: `argument 2`, `result`. */
	toError(where: string): SkeinError {
		const options = { ...(this.cause === undefined ? {} : { cause: this.cause }), details: { where } };
		return new SkeinError(this.code, `${describeValue(where, this.steps.toReversed())}: ${this.reason}`, options);
	}
}

function describeValue(where: string, steps: readonly Step[]): string {
	let cut = steps;
	let path = "";
	if (cut.length > MAX_SHOWN_STEPS) {
		path = `${describePath(cut.slice(0, MAX_SHOWN_STEPS / 2))}…`;
		cut = cut.slice(-MAX_SHOWN_STEPS / 2);
	}
	path += describePath(cut);
	return path === "" ? where : `${where}, ${path}`;
}

function describePath(steps: readonly Step[]): string {
	let path = "";
	for (const step of steps) {
		if (step.kind === "property") path += IDENTIFIER.test(step.key) ? `.${step.key}` : `[${quoted(step.key)}]`;
		else if (step.kind === "index") path += `[${step.index}]`;
		else if (step.kind === "entry" && isNameable(step.key)) path += `.get(${quoted(step.key)})`;
		else {
			const word = step.kind === "entry" ? "value" : step.kind;
			path = `${word} ${step.order}${path === "" ? "" : ` of ${path}`}, `;
		}
	}
	return path.endsWith(", ") ? path.slice(0, -2) : path;
}

const isNameable = (key: unknown): key is string | number | boolean | bigint | null | undefined =>
	typeof key !== "object" && typeof key !== "function" && typeof key !== "symbol";

function quoted(key: string | number | boolean | bigint | null | undefined): string {
	if (typeof key !== "string") return String(key);
	return JSON.stringify(key.length > 40 ? `${key.slice(0, 40)}…` : key);
}

/** Never throws, whatever was thrown. */
function describeThrown(thrown: unknown): string {
	try {
		return String(thrown);
	} catch {
		return "something that cannot be shown";
	}
}

interface Unsendable {
	readonly what: string;
	readonly advice?: string;
	/** Default: `what` without its article. */
	readonly note?: string;
}

const article = (noun: string): string => `${/^[aeio]/i.test(noun) ? "an" : "a"} ${noun}`;

/**
 * Describes a value that cannot be sent: as the reason in an error, or as the note that is sent in its place, such
 * as `a function cannot cross threads`. Never throws.
 */
export function reasonAgainst(value: unknown): string {
	const { what, advice } = describe(value);
	return `${what} cannot cross threads${advice === undefined ? "" : `; ${advice}`}`;
}

/** Such as `[function onDone]`. Never throws. */
export function noteFor(value: unknown): string {
	const { what, note } = describe(value);
	return `[${note ?? what.replace(/^an? /, "")}]`;
}

function describe(value: unknown): Unsendable {
	try {
		if (typeof value === "function") return { what: "a function", note: `function ${value.name}`.trimEnd() };
		if (typeof value === "symbol") return { what: "a symbol", note: String(value) };
		return describeObject(value as object);
	} catch {
		return { what: "an object that cannot be inspected" };
	}
}

function describeObject(value: object): Unsendable {
	if (types.isPromise(value)) return { what: "a Promise", advice: "await it first" };
	if (types.isWeakMap(value)) return { what: "a WeakMap" };
	if (types.isWeakSet(value)) return { what: "a WeakSet" };
	if (value instanceof WeakRef) return { what: "a WeakRef" };
	if (types.isBoxedPrimitive(value)) {
		return { what: `a boxed ${nameOfClass(value)}`, advice: "send the primitive" };
	}
	if (types.isSharedArrayBuffer(value)) return { what: "a SharedArrayBuffer", advice: "send a copy of its bytes" };
	if (types.isArrayBuffer(value)) return describeBytes(value, nameOfClass(value));
	if (ArrayBuffer.isView(value)) return describeBytes(value.buffer, nameOfClass(value));
	if (Symbol.asyncIterator in value) {
		const advice = "pass it as a separate argument, or call the function that returns it with spawnStream";
		return { what: "an async iterable", advice };
	}
	if (types.isGeneratorObject(value)) {
		return {
			what: "a generator",
			advice: "send its values, [...generator], or call the function that returns it with spawnStream",
		};
	}
	const name = nameOfClass(value);
	const isPlatform = Object.hasOwn(platformForms, name) && Object.prototype.toString.call(value) === `[object ${name}]`;
	if (isPlatform || name === "" || name === "Object")
		return instanceOf(name, isPlatform ? platformForms[name] : undefined);
	const hasFunctions = Object.entries(Object.getOwnPropertyDescriptors(value)).some(
		([key, field]) => key !== "constructor" && field.enumerable === true && typeof field.value === "function",
	);
	const isCustom = hasFunctions || (findSymbolField(value) ?? findHiddenState(value.constructor)) !== undefined;
	return instanceOf(
		name,
		sendableAdvice(name, isCustom, (method) => hasOwnMethod(value, method)),
	);
}

function describeBytes(buffer: ArrayBufferLike, name: string): Unsendable {
	if (types.isSharedArrayBuffer(buffer)) {
		return { what: `${article(name)} over a SharedArrayBuffer`, advice: "send a copy made with slice()" };
	}
	if (isDetached(buffer)) {
		const what = name === "ArrayBuffer" ? "a detached ArrayBuffer" : `${article(name)} over a detached ArrayBuffer`;
		return { what, advice: "it was already transferred" };
	}
	return instanceOf(name);
}

function instanceOf(name: string, advice = "send a plain object"): Unsendable {
	if (name === "") return { what: "an object with a custom prototype", advice };
	return { what: `an instance of class ${name}`, advice, note: `instance of ${name}` };
}

/** Ignores the methods that every object or array has. */
function hasOwnMethod(value: object, name: string): boolean {
	const method = (value as Readonly<Record<string, unknown>>)[name];
	return typeof method === "function" && method !== Object.prototype.toString && method !== Array.prototype.toString;
}

function nameOfClass(value: object): string {
	const maker: unknown = value.constructor;
	return typeof maker === "function" && typeof maker.name === "string" ? maker.name : "";
}

/** Only a buffer without bytes can be detached, and its length is faster to read. */
export const isDetached = (buffer: ArrayBufferLike): boolean =>
	buffer.byteLength === 0 && (buffer as ArrayBuffer).detached === true;
