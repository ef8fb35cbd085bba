/** A message of these types stores a vector in less room: with one byte for each number, or without its zeros. */
import { SkeinError } from "@skein/kernel";
import { type ArrayOf, arrayOf, checkCount, checkLength, countOf, type ElementType } from "./elements.js";
import type { MessageType } from "./message-type.js";

export interface Quantisation {
	/** The difference between two neighbouring numbers. */
	readonly scale: number;
	/** The byte that means 0. Default: 0. */
	readonly zero?: number;
}

/**
 * Each number of these messages is stored in one byte.
 * The data has bytes, and each means `(byte - zero) * scale`. `send` takes numbers, and stores the nearest byte; `receive`
 * returns numbers.
 * @example quantised("i8", [1024], { scale: 0.05 })
 */
export function quantised<E extends "i8" | "u8">(
	element: E,
	shape: readonly number[],
	{ scale, zero = 0 }: Quantisation,
): MessageType<ArrayOf<E>, Float32Array> {
	const Bytes = arrayOf(element, ["i8", "u8"]);
	const count = countOf(shape);
	const [least, most] = element === "i8" ? [-128, 127] : [0, 255];
	if (!(scale > 0 && scale < Number.POSITIVE_INFINITY) || !Number.isInteger(zero) || zero < least || zero > most) {
		const message = `scale (${scale}) must be a number above 0, and zero (${zero}) a whole number from ${least} to ${most}`;
		throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
	}
	return {
		description: { kind: "quantised", element, shape: [...shape], scale, zero },
		bytes: count,
		view: (memory, start) => new Bytes(memory, start, count),
		fill(data, values) {
			checkLength(values.length, count, "numbers");
			for (let i = 0; i < count; i++) data[i] = Math.min(most, Math.max(least, Math.round(values[i]! / scale) + zero));
			return count;
		},
		copy: (data) => Float32Array.from(data as ArrayLike<number>, (byte) => (byte - zero) * scale),
	};
}

/** These are the elements of a long vector that are not 0: `values[i]` is the element at `indices[i]`. */
export interface Sparse<A> {
	readonly indices: Uint32Array;
	readonly values: A;
}

/** The same in the memory of a slot. The arrays have room for the longest message, and `count` says how much of it is used. */
export interface SparseData<A> extends Sparse<A> {
	count: number;
}

/** Before the values there is the number of them. */
const HEAD = 8;

/**
 * A vector of `length` numbers, of which at most `most` are not 0.
 * @example sparse("f32", 1_000_000, 500)
 */
export function sparse<E extends Exclude<ElementType, "f16">>(
	element: E,
	length: number,
	most: number,
): MessageType<SparseData<ArrayOf<E>>, Sparse<ArrayOf<E>>> {
	const Numbers = arrayOf(element);
	checkCount("the length of a vector", length);
	checkCount("the number of its non-zero elements", most, length);
	const indicesFrom = HEAD + most * Numbers.BYTES_PER_ELEMENT;
	const padded = Math.ceil(indicesFrom / 4) * 4;
	return {
		description: { kind: "sparse", element, length, most },
		bytes: padded + 4 * most,
		view(memory, start) {
			const head = new Uint32Array(memory, start, 1);
			return {
				get count() {
					return Math.min(head[0]!, most);
				},
				set count(count) {
					head[0] = count;
				},
				values: new Numbers(memory, start + HEAD, most),
				indices: new Uint32Array(memory, start + padded, most),
			};
		},
		fill(data, { indices, values }) {
			if (indices.length !== values.length || indices.length > most || indices.some((index) => index >= length)) {
				const message = `a message of this channel can have at most ${most} values, each with an index below ${length}`;
				throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
			}
			data.count = indices.length;
			data.indices.set(indices);
			data.values.set(values as never);
			return padded + 4 * most;
		},
		copy: ({ count, indices, values }) => ({
			indices: indices.slice(0, count),
			values: values.slice(0, count) as ArrayOf<E>,
		}),
	};
}
