/**
 * Writes a result as JSON. Values that JSON cannot represent get the same form that is accepted for arguments. Bytes
 * and typed arrays may be sent out of band, in both directions.
 */
import { hasCycle } from "@skein/codec";
import { Float16, SkeinError, temporalNameOf, warnOnce } from "@skein/kernel";
import type { TypeModel } from "@skein/macros/types";

/** Whether `JSON.stringify` alone writes all values of the type correctly. */
export function isPlainJson(type: TypeModel): boolean {
	switch (type.kind) {
		case "undefined":
		case "null":
		case "boolean":
		case "number":
		case "string":
		case "self":
			return true;
		case "literal":
			return typeof type.value !== "bigint";
		case "array":
			return isPlainJson(type.item);
		case "tuple":
			return type.items.every((item) => isPlainJson(item.type)) && (type.rest === undefined || isPlainJson(type.rest));
		case "object":
			return (
				type.members.every((one) => isPlainJson(one.type)) && (type.index === undefined || isPlainJson(type.index))
			);
		case "union":
			return type.of.every(isPlainJson);
		case "recursive":
			return isPlainJson(type.of);
		default:
			return false;
	}
}

/**
 * @param buffers collects bytes and typed arrays, if they may be sent out of band
 * @throws SKEIN_CODEC_UNSENDABLE if the value has a cycle
 */
export function writeJson(value: unknown, isPlain: boolean, buffers?: Buffer[]): string {
	try {
		return stringify(value, isPlain, buffers);
	} catch (cause) {
		if (!hasCycle(value)) throw cause;
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", "the value has a cycle, which JSON cannot represent", { cause });
	}
}

function stringify(value: unknown, isPlain: boolean, buffers: Buffer[] | undefined): string {
	if (isPlain) return JSON.stringify(value) ?? "null";
	if (buffers === undefined) return JSON.stringify(value, inJson) ?? "null";
	return (
		JSON.stringify(value, function (this: Readonly<Record<string, unknown>>, key, written) {
			const member = valueToWrite(this[key], written);
			return isBufferView(member) ? takeBuffer(member, buffers) : inJson.call(this, key, written);
		}) ?? "null"
	);
}

/** Digits that are not part of a fraction, and may be 2^53 or more. */
const LARGE_INTEGER = /(?<![.\d])(?:9\d{15}|\d{17,21})(?![.\d])/;
const ESCAPE_QUOTE_OR_LARGE_INTEGER = new RegExp(String.raw`\\.|"|${LARGE_INTEGER.source}`, "g");

/**
 * Gives whole numbers their exact digits. JavaScript prints 2^60 as 1152921504606847000, which is another number in a
 * language that reads it as an integer.
 */
export function withExactIntegers(json: string): string {
	if (!LARGE_INTEGER.test(json)) return json;
	let isInString = false;
	return json.replace(ESCAPE_QUOTE_OR_LARGE_INTEGER, (token) => {
		if (token === '"') isInString = !isInString;
		return isInString || token === '"' ? token : String(BigInt(Number(token)));
	});
}

/** The replacer for `JSON.stringify`, which has already called `toJSON`. `this` still has the original value. */
export function inJson(this: Readonly<Record<string, unknown>>, key: string, written: unknown): unknown {
	const value = valueToWrite(this[key], written);
	if (typeof value === "bigint" || value instanceof RegExp) return String(value);
	if (typeof value !== "object" || value === null) return written;
	if (value instanceof Uint8Array) return base64(value);
	if (value instanceof ArrayBuffer || value instanceof SharedArrayBuffer) return base64(new Uint8Array(value));
	if (value instanceof DataView) return base64(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
	if (ArrayBuffer.isView(value)) return Array.from(value as unknown as ArrayLike<unknown>);
	if (value instanceof Map || value instanceof Set) return [...value];
	if (value instanceof Error) return { name: value.name, message: value.message };
	if (temporalNameOf(value) !== undefined) return String(value);
	warnOfBlob(value);
	return written instanceof Date || written instanceof URL ? written.toJSON() : written;
}

/** Its bytes cannot be read at once. */
export function warnOfBlob(value: object): void {
	if (!(value instanceof Blob)) return;
	const message = `a ${value.constructor.name} is written to JSON as {}, without its bytes; use a Uint8Array instead`;
	warnOnce(message, "SKEIN_CODEC_UNSENDABLE");
}

/**
 * For a replacer. Built-in values have forms of their own. Any other object stands for what its `toJSON` has returned,
 * which may be a built-in value, as with a class that has `write`.
 */
export const valueToWrite = (original: unknown, written: unknown): unknown =>
	typeof original === "object" && original !== written && !isBuiltIn(original) ? written : original;

/** Whether the value is a date, a map or the like already, and not its form in JSON. */
export const isBuiltIn = (value: unknown): boolean =>
	typeof value === "object" &&
	value !== null &&
	(Symbol.toStringTag in value || value instanceof Date || value instanceof Error);

const base64 = ({ buffer, byteOffset, byteLength }: Uint8Array): string =>
	Buffer.from(buffer, byteOffset, byteLength).toString("base64");

/**
 * The typed arrays that can be sent out of band. The JSON then has a placeholder such as
 * `{ "@buffer": 0, "type": "Float32Array" }`, where 0 is the index of the buffer.
 */
export const bufferTypes = {
	Uint8Array,
	Uint8ClampedArray,
	Int8Array,
	Uint16Array,
	Int16Array,
	Uint32Array,
	Int32Array,
	Float16Array: Float16,
	Float32Array,
	Float64Array,
	BigUint64Array,
	BigInt64Array,
} as const;

export type BufferView = InstanceType<(typeof bufferTypes)[keyof typeof bufferTypes]>;

/** Resolves a placeholder such as `{ "@buffer": 0 }`. Returns undefined for any other value. */
export function findBuffer(json: unknown, buffers: readonly Uint8Array[]): BufferView | undefined {
	if (buffers.length === 0 || typeof json !== "object" || json === null || !("@buffer" in json)) return undefined;
	const { "@buffer": index, type = "Uint8Array" } = json as { "@buffer": unknown; type?: unknown };
	const bytes = buffers[index as number];
	if (bytes === undefined || !Object.hasOwn(bufferTypes, type as string)) return undefined;
	const View = bufferTypes[type as keyof typeof bufferTypes];
	if (bytes.length % View.BYTES_PER_ELEMENT !== 0) return undefined;
	// Copy the bytes, because a typed array must be aligned, and its offset in the message is arbitrary.
	return new View(new Uint8Array(bytes).buffer);
}

/** Appends the value's bytes to `buffers`, and returns its placeholder. Clients know no Float16Array. */
export function takeBuffer(view: BufferView, buffers: Buffer[]): object {
	const value = view instanceof Float16 ? new Float32Array(view) : view;
	buffers.push(Buffer.from(value.buffer, value.byteOffset, value.byteLength));
	return { "@buffer": buffers.length - 1, type: typeNameOf(value) };
}

export const isBufferView = (value: unknown): value is BufferView =>
	ArrayBuffer.isView(value) && !(value instanceof DataView);

export const typeNameOf = (value: BufferView): string =>
	value instanceof Uint8Array ? "Uint8Array" : value.constructor.name;
