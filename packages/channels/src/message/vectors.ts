/** A message of these types stores a vector in less space: with one byte for each number, or without its zeros. */
import { SkeinError } from "@skein/kernel";
import { type ArrayOf, arrayOf, checkCount, checkLength, countOf, type ElementType } from "./elements.js";
import type { MessageType } from "./message-type.js";

/** How bytes map to numbers in a `quantised` message: `(byte - zero) * scale`. */
export interface Quantisation {
	/** The step between two adjacent values. */
	readonly scale: number;
	/** The byte that means 0. Default: 0. */
	readonly zero?: number;
}

/**
 * A message type for tensors with one byte for each element, which stands for `(byte - zero) * scale`. `send` rounds
 * numbers to the nearest byte, and `receive` converts them back.
 *
 * @example quantised("i8", [1024], { scale: 0.05 })
 */
export function quantised<E extends "i8" | "u8">(
	element: E,
	shape: readonly number[],
	{ scale, zero = 0 }: Quantisation,
): MessageType<ArrayOf<E>, Float32Array> {
	const Bytes = arrayOf(element, ["i8", "u8"]);
	const count = countOf(shape);
	const [min, max] = element === "i8" ? [-128, 127] : [0, 255];
	if (!(scale > 0 && scale < Number.POSITIVE_INFINITY) || !Number.isInteger(zero) || zero < min || zero > max) {
		const message = `scale (${scale}) must be a number above 0, and zero (${zero}) a whole number from ${min} to ${max}`;
		throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
	}
	return {
		description: { kind: "quantised", element, shape: [...shape], scale, zero },
		bytes: count,
		view: (memory, start) => new Bytes(memory, start, count),
		fill(data, values) {
			checkLength(values.length, count, "numbers");
			for (let i = 0; i < count; i++) data[i] = Math.min(max, Math.max(min, Math.round(values[i]! / scale) + zero));
			return count;
		},
		copy: (data) => Float32Array.from(data as ArrayLike<number>, (byte) => (byte - zero) * scale),
	};
}

/** The non-zero elements of a vector: `values[i]` is the element at `indices[i]`. */
export interface Sparse<A> {
	/** The positions of the non-zero elements. */
	readonly indices: Uint32Array;
	/** The non-zero elements. */
	readonly values: A;
}

/** A sparse vector in the memory of a slot. Its arrays are sized for the largest message. */
export interface SparseData<A> extends Sparse<A> {
	/** How many entries of `indices` and `values` are used. */
	count: number;
}

/** The header holds the number of values. */
const HEADER_BYTES = 8;

/**
 * A message type for vectors of `length` elements, of which at most `max` are non-zero.
 * @example sparse("f32", 1_000_000, 500)
 */
export function sparse<E extends Exclude<ElementType, "f16">>(
	element: E,
	length: number,
	max: number,
): MessageType<SparseData<ArrayOf<E>>, Sparse<ArrayOf<E>>> {
	const Numbers = arrayOf(element);
	checkCount("the length of a vector", length);
	checkCount("the number of its non-zero elements", max, length);
	const indicesFrom = HEADER_BYTES + max * Numbers.BYTES_PER_ELEMENT;
	const padded = Math.ceil(indicesFrom / 4) * 4;
	return {
		description: { kind: "sparse", element, length, most: max },
		bytes: padded + 4 * max,
		view(memory, start) {
			const head = new Uint32Array(memory, start, 1);
			return {
				get count() {
					return Math.min(head[0]!, max);
				},
				set count(count) {
					head[0] = count;
				},
				values: new Numbers(memory, start + HEADER_BYTES, max),
				indices: new Uint32Array(memory, start + padded, max),
			};
		},
		fill(data, { indices, values }) {
			if (indices.length !== values.length || indices.length > max || indices.some((index) => index >= length)) {
				const message = `a message of this channel can have at most ${max} values, each with an index below ${length}`;
				throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
			}
			data.count = indices.length;
			data.indices.set(indices);
			data.values.set(values as never);
			return padded + 4 * max;
		},
		copy: ({ count, indices, values }) => ({
			indices: indices.slice(0, count),
			values: values.slice(0, count) as ArrayOf<E>,
		}),
	};
}
