/**
 * Writes a result as JSON. Values that JSON cannot represent are written in the same form in which arguments may be
 * written. Bytes and arrays of numbers may stand beside the text, in both directions.
 */
import { hasCycle } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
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
 * @param buffers gets bytes and arrays of numbers, if they may be sent beside the text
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
			const own = this[key];
			return isBufferView(own) ? takeBuffer(own, buffers) : inJson.call(this, key, written);
		}) ?? "null"
	);
}

/** The replacer for `JSON.stringify`, which has already called `toJSON`. `this` still has the original value. */
export function inJson(this: Readonly<Record<string, unknown>>, key: string, written: unknown): unknown {
	const value = this[key];
	if (typeof value === "bigint" || value instanceof RegExp) return String(value);
	if (typeof value !== "object" || value === null) return written;
	if (value instanceof Uint8Array) return base64(value);
	if (value instanceof ArrayBuffer || value instanceof SharedArrayBuffer) return base64(new Uint8Array(value));
	if (value instanceof DataView) return base64(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
	if (ArrayBuffer.isView(value)) return Array.from(value as unknown as ArrayLike<unknown>);
	if (value instanceof Map || value instanceof Set) return [...value];
	if (value instanceof Error) return { name: value.name, message: value.message };
	return written;
}

const base64 = ({ buffer, byteOffset, byteLength }: Uint8Array): string =>
	Buffer.from(buffer, byteOffset, byteLength).toString("base64");

/**
 * Bytes and arrays of numbers can be sent beside a JSON text. In their position, the text has `{ "@buffer": 0, "type":
 * "Float32Array" }`, where 0 means the first of them.
 */
export const bufferTypes = {
	Uint8Array,
	Uint8ClampedArray,
	Int8Array,
	Uint16Array,
	Int16Array,
	Uint32Array,
	Int32Array,
	Float32Array,
	Float64Array,
	BigUint64Array,
	BigInt64Array,
} as const;

export type BufferView = InstanceType<(typeof bufferTypes)[keyof typeof bufferTypes]>;

/** The buffer for a value such as `{ "@buffer": 0 }`. `undefined` for every other value. */
export function findBuffer(json: unknown, buffers: readonly Uint8Array[]): BufferView | undefined {
	if (buffers.length === 0 || typeof json !== "object" || json === null || !("@buffer" in json)) return undefined;
	const { "@buffer": place, type = "Uint8Array" } = json as { "@buffer": unknown; type?: unknown };
	const bytes = buffers[place as number];
	if (bytes === undefined || !Object.hasOwn(bufferTypes, type as string)) return undefined;
	const View = bufferTypes[type as keyof typeof bufferTypes];
	if (bytes.length % View.BYTES_PER_ELEMENT !== 0) return undefined;
	// Numbers must begin at a multiple of their size, but their position in the message may be anywhere. So they are
	// copied.
	return new View(new Uint8Array(bytes).buffer);
}

/** Adds the bytes of a value to the buffers, and returns what the text has in their position. */
export function takeBuffer(value: BufferView, buffers: Buffer[]): object {
	buffers.push(Buffer.from(value.buffer, value.byteOffset, value.byteLength));
	return { "@buffer": buffers.length - 1, type: typeNameOf(value) };
}

export const isBufferView = (value: unknown): value is BufferView =>
	ArrayBuffer.isView(value) && !(value instanceof DataView);

export const typeNameOf = (value: BufferView): string =>
	value instanceof Uint8Array ? "Uint8Array" : value.constructor.name;
