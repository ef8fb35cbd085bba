/** Arithmetic on the elements of a slot: SIMD in WebAssembly, with scalar loops for the remainder. */
import { SkeinError } from "@skein/kernel";
import { checkLength, fromHalf, toHalf } from "../message/elements.js";
import { assembleKernels, BLOCK_ELEMENTS, type Kernels, type NumberType } from "./kernels.js";
import { allocateShared, memoryOf, webAssembly } from "./shared-memory.js";

/** The names of the kernels. Concatenating a name takes longer than adding a thousand numbers. */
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
	const done = inParts(data, { length: PART_ELEMENTS }, ({ kernels, at, end }) => {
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
	const numbers = copyIntoOutput(from, to);
	const done = inParts(numbers, { length: PART_ELEMENTS, to }, ({ kernels, at, end, to: results }) => {
		kernels[kernel](at, end, results, exact);
	});
	if (done < from.length) convertInLoop(numbers, to, exact, done);
}

/**
 * WebAssembly cannot address two rings at once. If the output is at least as large as the input, the input is copied to the end of the
 * output range. Each element is then read before the output overwrites it.
 */
function copyIntoOutput(from: Numbers, to: Numbers): Numbers {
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
	const done = inParts(bytes, { length: CHECKSUM_RUN_BYTES }, ({ kernels, at, end }) => {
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

/** Scalar loops handle the elements after the last full block, or all of them if WebAssembly is unavailable. */
export function sumInLoop(data: Numbers, from = 0): number {
	let total = 0;
	if (data instanceof Uint16Array) for (let i = from; i < data.length; i++) total += fromHalf(data[i]!);
	else for (let i = from; i < data.length; i++) total += data[i]!;
	return total;
}

/** The factor must be a 32-bit float. */
export function convertInLoop(data: Numbers, to: Numbers, factor: number, from = 0): void {
	const read = data instanceof Uint16Array ? fromHalf : (value: number): number => value;
	const write =
		to instanceof Uint16Array ? toHalf : to instanceof Int8Array ? toByte : (value: number): number => value;
	for (let i = from; i < data.length; i++) to[i] = write(Math.fround(read(data[i]!) * factor));
}

/** Adding this number leaves no bits for a fraction, so the sum is rounded to an integer, ties to even. */
const ROUNDING_BIAS = 1.5 * 2 ** 52;

const toByte = (value: number): number => Math.min(127, Math.max(-128, value)) + ROUNDING_BIAS - ROUNDING_BIAS;

/** The modulus of the two sums of Adler-32. */
const ADLER_MODULUS = 65_521;
/** After this many bytes, the sums may overflow 32 bits. */
const CHECKSUM_RUN_BYTES = 5_552;

/** Continues the checksum of the preceding bytes. */
export function checksumInLoop(bytes: Uint8Array, before = 1, from = 0): number {
	let [sum, sums] = [before & 0xffff, before >>> 16];
	for (let i = from; i < bytes.length;) {
		for (const end = Math.min(i + CHECKSUM_RUN_BYTES, bytes.length); i < end; i++) {
			sum += bytes[i]!;
			sums += sum;
		}
		sum %= ADLER_MODULUS;
		sums %= ADLER_MODULUS;
	}
	return sums * 65_536 + sum;
}

/** How many elements of up to 32 bits are copied at a time. Input and output then fit in the CPU cache. */
const PART_ELEMENTS = 4_096;
/** The offset of the output in this thread's scratch memory. The input is at offset 0. */
const OUTPUT_OFFSET = 4 * PART_ELEMENTS;
/** For fewer numbers than this, plain loops are as fast. */
const MIN_SIMD_ELEMENTS = 2 * BLOCK_ELEMENTS;

type View = Float32Array | Int8Array | Uint16Array | Uint8Array;

/** A range of elements in memory that the kernels can address. Offsets are in bytes. */
interface Part {
	readonly kernels: Kernels;
	readonly at: number;
	readonly end: number;
	/** Where the results are to be written. */
	readonly to: number;
}

interface PartOptions {
	/** The maximum number of elements in a part. A multiple of the block size. */
	readonly length: number;
	/** Has as many numbers as `data`. Without it, there are no results in memory. */
	readonly to?: View;
}

/**
 * Passes elements to the kernels, which can read only WebAssembly memory. Rings between threads are in such memory. Other data is copied
 * to this thread's scratch memory and back, a few thousand elements at a time. Returns how many leading elements `work` processed. The
 * rest do not fill a block, or WebAssembly is unavailable.
 */
export function inParts(data: View, options: PartOptions, work: (part: Part) => void): number {
	if (data.length < MIN_SIMD_ELEMENTS) return 0;
	const { length, to = data } = options;
	const kernels = to.buffer === data.buffer ? kernelsIn(data.buffer) : undefined;
	if (kernels === undefined) return inCopies(data, options, work);
	const whole = data.length - (data.length % BLOCK_ELEMENTS);
	for (let i = 0; i < whole; i += length) {
		const at = data.byteOffset + i * data.BYTES_PER_ELEMENT;
		const end = at + Math.min(length, whole - i) * data.BYTES_PER_ELEMENT;
		work({ kernels, at, end, to: to.byteOffset + i * to.BYTES_PER_ELEMENT });
	}
	return whole;
}

function inCopies(data: View, { length, to }: PartOptions, work: (part: Part) => void): number {
	own ??= new Uint8Array(allocateShared(2 * OUTPUT_OFFSET));
	const kernels = kernelsIn(own.buffer);
	if (kernels === undefined) return 0;
	const whole = data.length - (data.length % BLOCK_ELEMENTS);
	for (let i = 0; i < whole; i += length) {
		const count = Math.min(length, whole - i);
		const numbers = bytesIn(data, i, count);
		own.set(numbers);
		work({ kernels, at: 0, end: numbers.length, to: OUTPUT_OFFSET });
		if (to !== undefined)
			bytesIn(to, i, count).set(own.subarray(OUTPUT_OFFSET, OUTPUT_OFFSET + count * to.BYTES_PER_ELEMENT));
	}
	return whole;
}

const bytesIn = ({ buffer, byteOffset, BYTES_PER_ELEMENT: size }: View, from: number, count: number): Uint8Array =>
	new Uint8Array(buffer, byteOffset + from * size, count * size);

let module: object | undefined;
let own: Uint8Array | undefined;
const instances = new WeakMap<ArrayBufferLike, Kernels>();

/** Returns undefined if WebAssembly cannot reach this memory. */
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
