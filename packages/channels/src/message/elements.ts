/** Messages hold numbers of these types. This file also checks the types, shapes and counts that users give. */
import { SkeinError } from "@skein/kernel";

export const elements = {
	/** 16-bit floats, held as raw bits. */
	f16: Uint16Array,
	/** 32-bit floats. */
	f32: Float32Array,
	/** 64-bit floats. */
	f64: Float64Array,
	/** Signed 8-bit integers. */
	i8: Int8Array,
	/** Unsigned 8-bit integers. */
	u8: Uint8Array,
	/** Signed 16-bit integers. */
	i16: Int16Array,
	/** Unsigned 16-bit integers. */
	u16: Uint16Array,
	/** Signed 32-bit integers. */
	i32: Int32Array,
	/** Unsigned 32-bit integers. */
	u32: Uint32Array,
	/** Signed 64-bit integers, as bigints. */
	i64: BigInt64Array,
	/** Unsigned 64-bit integers, as bigints. */
	u64: BigUint64Array,
} as const;

/** The numeric type of an element: a float (`f`), a signed (`i`) or an unsigned (`u`) integer, and its bits. */
export type ElementType = keyof typeof elements;

/**
 * The typed array that holds elements of a type: `ArrayOf<"f32">` is `Float32Array`. For `"f16"` it holds the raw bits.
 */
export type ArrayOf<E extends ElementType> = InstanceType<(typeof elements)[E]>;

/** The typed array in which `receive` returns numbers of a type. */
export type NumbersOf<E extends ElementType> = E extends "f16" ? Float32Array<ArrayBuffer> : ArrayOf<E>;

/** What one element is in JavaScript: a bigint for 64-bit integers. */
export type NumberOf<E extends ElementType> = E extends "i64" | "u64" ? bigint : number;

/** The public type of f16 data is that of its raw bits, not `Float16Array`. */
const word = new DataView(new ArrayBuffer(4));

/** Rounds to the nearest f16. */
export function toHalf(value: number): number {
	if (!Number.isNaN(value)) {
		word.setFloat16(0, value);
		return word.getUint16(0);
	}
	// `setFloat16` would drop the payload of a NaN.
	word.setFloat32(0, value);
	const bits = word.getUint32(0);
	return ((bits >>> 16) & 0xfc00) | ((bits >>> 13) & 0x3ff);
}

export function fromHalf(bits: number): number {
	word.setUint16(0, bits);
	return word.getFloat16(0);
}

interface Numbers<E extends ElementType> {
	readonly BYTES_PER_ELEMENT: number;
	new (memory: ArrayBufferLike, start: number, length: number): ArrayOf<E>;
}

/** @throws SKEIN_CHANNEL_INVALID */
export function arrayOf<E extends ElementType>(
	element: E,
	among: readonly string[] = Object.keys(elements),
): Numbers<E> {
	if (among.includes(element)) return elements[element] as unknown as Numbers<E>;
	const message = `the element type ${String(element)} is not supported here; use one of ${among.join(", ")}`;
	throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
}

/** The number of elements in a shape. @throws SKEIN_CHANNEL_INVALID */
export function countOf(shape: readonly number[]): number {
	for (const size of shape) checkCount("a dimension", size);
	const count = shape.reduce((product, size) => product * size, 1);
	checkCount("the number of elements of a message", count);
	return count;
}

/** @throws SKEIN_CHANNEL_MESSAGE */
export function checkLength(has: number, count: number, what: string): void {
	if (has === count) return;
	const message = `a message of this channel must have ${count} ${what}, but ${has} were given`;
	throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
}

/** Rejects options that are not a valid count, or not one of the allowed values. */
export function checkCount(what: string, count: number, max: number = 2 ** 31 - 1): void {
	if (Number.isInteger(count) && count >= 1 && count <= max) return;
	throw new SkeinError(
		"SKEIN_CHANNEL_INVALID",
		`${what} must be a whole number from 1 to ${max}, not ${String(count)}`,
	);
}

export function checkChoice<T extends string>(option: string, word: T, known: readonly T[]): void {
	if (known.includes(word)) return;
	const message = `${option} is ${JSON.stringify(word)}, but must be one of ${known.join(", ")}`;
	throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
}
