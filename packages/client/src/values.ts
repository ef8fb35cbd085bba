/**
 * Converts values to JSON data and back. What JSON cannot represent becomes `{ "$": type, "v": content }`, and so does an
 * object that has a property `$` itself. Any other value is refused, and never sent in part.
 */
import { errorOf } from "./client-error.js";

const BINARY =
	/^(ArrayBuffer|DataView|(Int|Uint)(8|16|32)Array|Uint8ClampedArray|Float(32|64)Array|Big(Int|Uint)64Array)$/;

/** Parsing a longer `bigint` would block the receiver. */
const MAX_DIGITS = 100_000;

/** `String.fromCharCode` takes its arguments on the stack. */
const CHUNK_BYTES = 8_192;

/** @throws SKEIN_CODEC_UNSENDABLE */
export function toWire(root: unknown): unknown {
	const parents: unknown[] = [];
	const path: (string | number)[] = [];
	const refuse = (what: string): never => {
		const detail = `${what} at /${path.join("/")} cannot be sent through the gateway; use plain data`;
		throw errorOf({ code: "SKEIN_CODEC_UNSENDABLE", detail });
	};
	const child = (value: unknown, step: string | number): unknown => {
		path.push(step);
		const wire = write(value);
		path.pop();
		return wire;
	};
	const write = (value: unknown): unknown => {
		const $ = typeof value;
		if ($ === "string" || $ === "boolean" || value === null) return value;
		if ($ === "undefined") return { $ };
		if (Object.is(value, -0)) return { $, v: "-0" };
		if (Number.isFinite(value)) return value;
		if ($ === "number" || $ === "bigint")
			return `${value}`.length > MAX_DIGITS ? refuse("a huge bigint") : { $, v: `${value}` };
		if ($ !== "object") refuse(`a ${$}`);
		if (parents.includes(value)) refuse("a cycle");
		parents.push(value);
		const wire = writeObject(value as object, child) ?? refuse(`an instance of ${value!.constructor?.name}`);
		parents.pop();
		return wire;
	};
	return write(root);
}

/** Undefined for an instance of an unknown class. Tags are compared, because `instanceof` fails between frames. */
function writeObject(value: object, child: (value: unknown, step: string | number) => unknown): unknown {
	if (Array.isArray(value)) return Array.from(value, child);
	const $ = Object.prototype.toString.call(value).slice(8, -1);
	if ($ === "Object") {
		if (Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value)) return undefined;
		const v = Object.entries(value);
		for (const entry of v) entry[1] = child(entry[1], entry[0]);
		return "$" in value ? { $, v } : Object.fromEntries(v);
	}
	if ($ === "Date") return { $, v: `${+value}` };
	if ($ === "Error" || $ === "DOMException") {
		const { name, message, code } = value as Error & { code?: unknown };
		return { $: "Error", v: [name, message, code].map(child) };
	}
	if ($ === "URL") return { $, v: `${value}` };
	if ($ === "Map" || $ === "Set") return { $, v: Array.from(value as Set<unknown>, child) };
	if (!BINARY.test($)) return undefined;
	const { buffer = value as ArrayBuffer, byteOffset, byteLength } = value as DataView;
	const bytes = new Uint8Array(buffer, byteOffset, byteLength);
	let text = "";
	for (let at = 0; at < byteLength; at += CHUNK_BYTES)
		text += String.fromCharCode.apply(null, bytes.subarray(at, at + CHUNK_BYTES) as never);
	return { $, v: btoa(text) };
}

/**
 * Converts the result of `JSON.parse` in place.
 * @throws an error of any class if the data is malformed
 */
export function fromWire(json: unknown): unknown {
	if (typeof json !== "object" || json === null) return json;
	if (Array.isArray(json)) return json.map(fromWire);
	const object = json as Record<string, unknown>;
	// `JSON.parse` makes `__proto__` an own property, so this assignment does not change the prototype.
	for (const key of Object.keys(object)) object[key] = fromWire(object[key]);
	const { $, v } = object;
	if ($ === undefined) return object;
	if ($ === "undefined") return undefined;
	if (Array.isArray(v)) {
		if ($ === "Object") return Object.fromEntries(v);
		if ($ === "Error") return Object.assign(new Error(v[1]), { name: `${v[0]}` }, v[2] !== undefined && { code: v[2] });
		if ($ === "Map") return new Map(v);
		if ($ === "Set") return new Set(v);
	} else if (typeof v === "string") {
		if ($ === "number") return +v;
		if ($ === "bigint" && v.length <= MAX_DIGITS) return BigInt(v);
		if ($ === "Date") return new Date(+v);
		if ($ === "URL") return new URL(v);
		if (BINARY.test($ as string)) {
			const text = atob(v);
			const bytes = new Uint8Array(text.length);
			for (let at = 0; at < text.length; at += 1) bytes[at] = text.charCodeAt(at);
			return $ === "ArrayBuffer" ? bytes.buffer : new globalThis[$ as "DataView"](bytes.buffer);
		}
	}
	throw new TypeError("a value has an unknown type");
}
