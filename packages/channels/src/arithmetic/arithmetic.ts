/** Arithmetic with the numbers of a slot: many at once in WebAssembly, and the few that are left in plain loops. */
import { SkeinError } from "@skein/kernel";
import { checkLength, fromHalf, toHalf } from "../message/elements.js";
import { assembleKernels, BLOCK, type Kernels, type NumberType } from "./kernels.js";
import { allocateShared, memoryOf, webAssembly } from "./shared-memory.js";

/** The names of the kernels. To put a name together takes longer than to add a thousand numbers. */
const SUM = { f32: "sum_f32", f16: "sum_f16", i8: "sum_i8" } as const;
const SCALE = {
	f32: { f32: "scale_f32_f32", f16: "scale_f32_f16", i8: "scale_f32_i8" },
	f16: { f32: "scale_f16_f32", f16: "scale_f16_f16", i8: "scale_f16_i8" },
	i8: { f32: "scale_i8_f32", f16: "scale_i8_f16", i8: "scale_i8_i8" },
} as const;

/**
 * Returns the sum of all elements, computed in 64-bit floating point. A `Uint16Array` is read as f16.
 * @example const mean = sum(frame.data) / frame.data.length;
 */
export function sum(data: Numbers): number {
	const kernel = SUM[typeOf(data)];
	let total = 0;
	const done = inParts(data, { length: PART }, ({ kernels, at, end }) => {
		total += kernels[kernel](at, end);
	});
	return done < data.length ? total + sumInLoop(data, done) : total;
}

/** Multiplies all elements by `factor`, in place. The results are rounded as in `convert`. */
export const scale = (data: Numbers, factor: number): void => convert(data, data, factor);

/**
 * Converts the elements of `from` to the type of `to`, and multiplies them by `factor` (default: 1). Results are
 * rounded to the nearest value, ties to even. For i8 they saturate at -128 and 127, and NaN becomes 0. A `Uint16Array`
 * holds f16.
 *
 * @throws SKEIN_CHANNEL_MESSAGE if the two have different lengths
 * @example convert(frame.data, slot.data);
 */
export function convert(from: Numbers, to: Numbers, factor = 1): void {
	const kernel = SCALE[typeOf(from)][typeOf(to)];
	checkLength(from.length, to.length, "numbers");
	const exact = Math.fround(factor);
	const numbers = bringClose(from, to);
	const done = inParts(numbers, { length: PART, to }, ({ kernels, at, end, to: results }) => {
		kernels[kernel](at, end, results, exact);
	});
	if (done < from.length) convertInLoop(numbers, to, exact, done);
}

/**
 * WebAssembly cannot reach two rings at once. If the results need as much room as the numbers, or more, the numbers are copied
 * to the end of that room. From there they are read before the results get so far.
 */
function bringClose(from: Numbers, to: Numbers): Numbers {
	const isLarger = from.BYTES_PER_ELEMENT > to.BYTES_PER_ELEMENT;
	if (from.buffer === to.buffer || isLarger || memoryOf(to.buffer) === undefined) return from;
	const Numbers = from.constructor as new (memory: ArrayBufferLike, start: number, length: number) => Numbers;
	const close = new Numbers(to.buffer, to.byteOffset + to.byteLength - from.byteLength, from.length);
	close.set(from);
	return close;
}

/**
 * Returns the Adler-32 checksum of the bytes, as zlib computes it. It detects corruption, but not tampering.
 * @example slot.data[1023] = checksum(slot.data.subarray(0, 1023));
 */
export function checksum({ buffer, byteOffset, byteLength }: ArrayBufferView): number {
	const bytes = new Uint8Array(buffer, byteOffset, byteLength);
	let value = 1;
	const done = inParts(bytes, { length: CHECKSUM_STRETCH }, ({ kernels, at, end }) => {
		value = kernels.checksum(at, end, value, end - at);
	});
	return checksumInLoop(bytes, value, done);
}

function typeOf(data: Numbers): NumberType {
	if (data instanceof Float32Array) return "f32";
	if (data instanceof Int8Array) return "i8";
	if (data instanceof Uint16Array) return "f16";
	const message = "arithmetic needs a Float32Array, an Int8Array, or a Uint16Array that holds f16 numbers";
	throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
}

/** The arrays that the arithmetic functions accept: f32, i8, and f16 as raw bits in a `Uint16Array`. */
export type Numbers = Float32Array | Int8Array | Uint16Array;

/** Plain loops do the numbers that fill no block, and all of them where there is no WebAssembly. */
export function sumInLoop(data: Numbers, from = 0): number {
	let total = 0;
	if (data instanceof Uint16Array) for (let i = from; i < data.length; i++) total += fromHalf(data[i]!);
	else for (let i = from; i < data.length; i++) total += data[i]!;
	return total;
}

/** The factor must be a number of 32 bits. */
export function convertInLoop(data: Numbers, to: Numbers, factor: number, from = 0): void {
	const read = data instanceof Uint16Array ? fromHalf : (value: number): number => value;
	const write =
		to instanceof Uint16Array ? toHalf : to instanceof Int8Array ? toByte : (value: number): number => value;
	for (let i = from; i < data.length; i++) to[i] = write(Math.fround(read(data[i]!) * factor));
}

/** In a sum with this number there is no room for a fraction. It is rounded, to the even neighbour if it is a half. */
const NO_FRACTION = 1.5 * 2 ** 52;

const toByte = (value: number): number => Math.min(127, Math.max(-128, value)) + NO_FRACTION - NO_FRACTION;

/** The two sums of an Adler-32 checksum are rests of divisions by this prime. */
const PRIME = 65_521;
/** After so many bytes, the sums may have more than 32 bits. */
const CHECKSUM_STRETCH = 5_552;

/** Continues the checksum of what came before. */
export function checksumInLoop(bytes: Uint8Array, before = 1, from = 0): number {
	let [sum, sums] = [before & 0xffff, before >>> 16];
	for (let i = from; i < bytes.length; ) {
		for (const end = Math.min(i + CHECKSUM_STRETCH, bytes.length); i < end; i++) {
			sum += bytes[i]!;
			sums += sum;
		}
		sum %= PRIME;
		sums %= PRIME;
	}
	return sums * 65_536 + sum;
}

/** How many numbers of up to 32 bits are copied at a time. They and their results stay in the cache of the processor. */
const PART = 4_096;
/** Where the results are in the memory of this thread. The numbers are at its beginning. */
const RESULTS = 4 * PART;
/** For fewer numbers than this, plain loops are as fast. */
const FEW = 2 * BLOCK;

type View = Float32Array | Int8Array | Uint16Array | Uint8Array;

/** Some of the numbers, in memory that the kernels can reach. The places are in bytes. */
interface Part {
	readonly kernels: Kernels;
	readonly at: number;
	readonly end: number;
	/** Where the results are to be written. */
	readonly to: number;
}

interface PartOptions {
	/** How many numbers a part has at most. This is a multiple of the block. */
	readonly length: number;
	/** Has as many numbers as `data`. Without it, there are no results in memory. */
	readonly to?: View;
}

/**
 * Brings numbers to the loops in WebAssembly, which can read only memory of WebAssembly. Rings between threads are such
 * memory. Numbers in other memory are copied into memory of this thread, and their results back, some thousand at a time.
 * Returns how many numbers `work` got, from the first one on. The others fill no block, or there is no WebAssembly.
 */
export function inParts(data: View, options: PartOptions, work: (part: Part) => void): number {
	if (data.length < FEW) return 0;
	const { length, to = data } = options;
	const kernels = to.buffer === data.buffer ? kernelsIn(data.buffer) : undefined;
	if (kernels === undefined) return inCopies(data, options, work);
	const whole = data.length - (data.length % BLOCK);
	for (let i = 0; i < whole; i += length) {
		const at = data.byteOffset + i * data.BYTES_PER_ELEMENT;
		const end = at + Math.min(length, whole - i) * data.BYTES_PER_ELEMENT;
		work({ kernels, at, end, to: to.byteOffset + i * to.BYTES_PER_ELEMENT });
	}
	return whole;
}

function inCopies(data: View, { length, to }: PartOptions, work: (part: Part) => void): number {
	own ??= new Uint8Array(allocateShared(2 * RESULTS));
	const kernels = kernelsIn(own.buffer);
	if (kernels === undefined) return 0;
	const whole = data.length - (data.length % BLOCK);
	for (let i = 0; i < whole; i += length) {
		const count = Math.min(length, whole - i);
		const numbers = bytesIn(data, i, count);
		own.set(numbers);
		work({ kernels, at: 0, end: numbers.length, to: RESULTS });
		if (to !== undefined) bytesIn(to, i, count).set(own.subarray(RESULTS, RESULTS + count * to.BYTES_PER_ELEMENT));
	}
	return whole;
}

const bytesIn = ({ buffer, byteOffset, BYTES_PER_ELEMENT: size }: View, from: number, count: number): Uint8Array =>
	new Uint8Array(buffer, byteOffset + from * size, count * size);

let module: object | undefined;
let own: Uint8Array | undefined;
const instances = new WeakMap<ArrayBufferLike, Kernels>();

/** The result is undefined if WebAssembly cannot reach this memory. */
function kernelsIn(buffer: ArrayBufferLike): Kernels | undefined {
	const known = instances.get(buffer);
	if (known !== undefined) return known;
	const memory = memoryOf(buffer);
	if (memory === undefined || webAssembly === undefined) return undefined;
	module ??= new webAssembly.Module(assembleKernels());
	const kernels = new webAssembly.Instance(module, { ring: { memory } }).exports as Kernels;
	instances.set(buffer, kernels);
	return kernels;
}
