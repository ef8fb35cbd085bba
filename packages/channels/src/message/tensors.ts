/** A message of these types is one block of numbers. Its shape is fixed, or changes from message to message. */

import { SkeinError } from "@skein/kernel";
import {
	type ArrayOf,
	arrayOf,
	checkCount,
	checkLength,
	countOf,
	type ElementType,
	fromHalf,
	type NumbersOf,
	toHalf,
} from "./elements.js";
import type { MessageType } from "./message-type.js";

/**
 * A message type for tensors of a fixed shape, in row-major order.
 * @example tensor("u8", [3, 480, 640])
 */
export function tensor<E extends ElementType>(
	element: E,
	shape: readonly number[],
): MessageType<ArrayOf<E>, NumbersOf<E>> {
	const Numbers = arrayOf(element);
	const count = countOf(shape);
	const common = {
		description: { kind: "tensor", element, shape: [...shape] },
		bytes: count * Numbers.BYTES_PER_ELEMENT,
		view: (memory: ArrayBufferLike, start: number) => new Numbers(memory, start, count),
	} as const;
	if (element === "f16") {
		return {
			...common,
			fill(data, given) {
				const values = given as ArrayLike<number>;
				checkLength(values.length, count, "numbers (f16)");
				for (let i = 0; i < count; i++) data[i] = toHalf(values[i]!);
				return data.byteLength;
			},
			copy: (data) => Float32Array.from(data as Uint16Array, fromHalf) as NumbersOf<E>,
		};
	}
	return {
		...common,
		fill(data, given) {
			const values = given as ArrayLike<never>;
			checkLength(values.length, count, `numbers (${element})`);
			data.set(values);
			return data.byteLength;
		},
		copy: (data) => data.slice() as NumbersOf<E>,
	};
}

/**
 * A message type for vectors of `length` elements.
 * @example vector("f32", 1024)
 */
export const vector = <E extends ElementType>(element: E, length: number): MessageType<ArrayOf<E>, NumbersOf<E>> =>
	tensor(element, [length]);

/**
 * A message type for matrices. The data is one typed array in row-major order.
 * @example matrix("f32", 480, 640)
 */
export const matrix = <E extends ElementType>(
	element: E,
	rows: number,
	columns: number,
): MessageType<ArrayOf<E>, NumbersOf<E>> => tensor(element, [rows, columns]);

/**
 * A message type for tensors of complex numbers. The data is one typed array with interleaved real and imaginary parts.
 * @example complex("f32", [1024])
 */
export function complex<E extends "f32" | "f64">(element: E, shape: readonly number[]): MessageType<ArrayOf<E>> {
	arrayOf(element, ["f32", "f64"]);
	const parts = tensor(element, [...shape, 2]) as unknown as MessageType<ArrayOf<E>>;
	return { ...parts, description: { kind: "complex", element, shape: [...shape] } };
}

/**
 * A tensor together with its shape. When you write into a slot, set `shape` first: it decides the length of `values`.
 */
export interface Shaped<A> {
	/** The size of each dimension. */
	shape: readonly number[];
	/** The elements, in row-major order. */
	readonly values: A;
}

/** The message begins with the number of dimensions and the dimensions, as 32-bit numbers. */
const MAX_DIMENSIONS = 7;
const HEADER_BYTES = 4 * (1 + MAX_DIMENSIONS);

/**
 * A message type for tensors of any shape with at most `max` elements.
 * @example shaped("u8", 3 * 1080 * 1920)
 */
export function shaped<E extends Exclude<ElementType, "f16">>(
	element: E,
	max: number,
): MessageType<Shaped<ArrayOf<E>>> {
	const Numbers = arrayOf(element);
	checkCount("the number of elements of a message", max);
	const size = Numbers.BYTES_PER_ELEMENT;

	class Data implements Shaped<ArrayOf<E>> {
		readonly #head: Uint32Array;
		readonly #all: ArrayOf<E>;

		constructor(memory: ArrayBufferLike, start: number, byteLength: number) {
			this.#head = new Uint32Array(memory, start, HEADER_BYTES / 4);
			this.#all = new Numbers(
				memory,
				start + HEADER_BYTES,
				Math.max(0, Math.floor((byteLength - HEADER_BYTES) / size)),
			);
		}

		get shape(): readonly number[] {
			return [...this.#head.subarray(1, 1 + Math.min(this.#head[0]!, MAX_DIMENSIONS))];
		}

		set shape(shape: readonly number[]) {
			countIn(shape, max);
			this.#head[0] = shape.length;
			this.#head.set(shape, 1);
		}

		get values(): ArrayOf<E> {
			return this.#all.subarray(0, product(this.shape)) as ArrayOf<E>;
		}
	}

	return {
		description: { kind: "shaped", element, most: max },
		bytes: HEADER_BYTES + max * size,
		view: (memory, start, length) => new Data(memory, start, length),
		fill(data, { shape, values }) {
			const count = countIn(shape, max);
			if (values.length !== count) {
				const message = `a message with the shape ${shape.join("×")} must have ${count} numbers, but ${values.length} were given`;
				throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
			}
			data.shape = shape;
			data.values.set(values as never);
			return HEADER_BYTES + count * size;
		},
		copy: ({ shape, values }) => ({ shape, values: values.slice() as ArrayOf<E> }),
	};
}

const product = (shape: readonly number[]): number => shape.reduce((count, length) => count * length, 1);

/** @throws SKEIN_CHANNEL_MESSAGE */
function countIn(shape: readonly number[], max: number): number {
	const count = product(shape);
	const isShape = shape.length <= MAX_DIMENSIONS && shape.every((length) => Number.isInteger(length) && length >= 0);
	if (isShape && count <= max) return count;
	const message = `the shape of a message can have at most ${MAX_DIMENSIONS} dimensions and ${max} elements, but is [${shape.join(", ")}]`;
	throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
}
