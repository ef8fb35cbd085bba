/**
 * The WebAssembly kernels. Each takes the byte offsets at which its input starts and ends, and needs a whole number of blocks, at least
 * one. `arithmetic.ts` handles the remainder.
 */
import {
	assemble,
	type Code,
	type FunctionSource,
	f32x4,
	f64,
	f64x2,
	highHalf,
	i8x16,
	i16x8,
	i32,
	i32x4,
	local,
	repeatWhile,
	v128,
} from "./assembler.js";

export const BLOCK_ELEMENTS = 16;
/** Elements per loop iteration. */
const STEP_ELEMENTS = 8;

const bits = (value: number): Code => i32x4.splat(i32.const(value));

/** Converts four f16 values, each in a 32-bit lane, to f32. `half` is a local. */
function fromHalf(half: Code): Code {
	const magnitude = i32x4.shl(v128.and(half, bits(0x7fff)), i32.const(13));
	const sign = i32x4.shl(v128.and(half, bits(0x8000)), i32.const(16));
	// The exponent biases differ by 112. Multiplying also converts subnormal values correctly.
	const scaled = f32x4.mul(magnitude, bits((127 + 112) << 23));
	const isEndless = i32x4.gt_s(magnitude, bits(0x7bff << 13));
	return v128.or(v128.or(scaled, v128.and(isEndless, bits(0x7f80_0000))), sign);
}

/** Rounds to f16, ties to even. `spare` is a local for the magnitudes. */
function toHalf(number: Code, spare: ReturnType<typeof local>): Code {
	const magnitude = spare.get;
	const sign = v128.and(i32x4.shr_u(number, i32.const(16)), bits(0x8000));
	const isOdd = v128.and(i32x4.shr_u(magnitude, i32.const(13)), bits(1));
	const rounded = i32x4.add(i32x4.add(magnitude, bits(0xfff - (112 << 23))), isOdd);
	// After adding 0.5, the low bits are those of a subnormal f16.
	const half = bits(126 << 23);
	const small = i32x4.sub(f32x4.add(magnitude, half), half);
	const isSmall = i32x4.gt_s(bits(113 << 23), magnitude);
	const finite = v128.bitselect(small, i32x4.shr_u(rounded, i32.const(13)), isSmall);
	const isNone = i32x4.gt_s(magnitude, bits(0x7f80_0000));
	const endless = v128.or(bits(0x7c00), v128.and(isNone, bits(0x0200)));
	const isEndless = i32x4.gt_s(magnitude, bits((143 << 23) - 1));
	return [
		spare.set(v128.and(number, bits(0x7fff_ffff))),
		v128.or(v128.bitselect(endless, finite, isEndless), v128.andnot(sign, isNone)),
	];
}

const [FIRST, SECOND] = [0, 1];

/** How eight numbers of each type are read into two vectors of four, and written from them. */
const types = {
	f32: {
		bytes: 4,
		read: (at: Code) => [v128.load(0, at), v128.load(16, at)],
		write: (at: Code, [first, second]: Vectors) => [v128.store(0, at, first.get), v128.store(16, at, second.get)],
	},
	f16: {
		bytes: 2,
		read: (at: Code, [first, second]: Vectors) => [
			[first.set(v128.load16x4_u(0, at)), fromHalf(first.get)],
			[second.set(v128.load16x4_u(8, at)), fromHalf(second.get)],
		],
		write: (at: Code, [first, second, spare]: Vectors) => [
			v128.store(0, at, i16x8.narrow_i32x4_u(toHalf(first.get, spare), toHalf(second.get, spare))),
		],
	},
	i8: {
		bytes: 1,
		read: (at: Code, [, , spare]: Vectors) => [
			f32x4.convert_i32x4_s(i32x4.extend_low_i16x8_s(spare.tee(v128.load8x8_s(0, at)))),
			f32x4.convert_i32x4_s(i32x4.extend_high_i16x8_s(spare.get)),
		],
		write(at: Code, [first, second, spare]: Vectors) {
			const whole = (vector: Code): Code => i32x4.trunc_sat_f32x4_s(f32x4.nearest(vector));
			const both = i16x8.narrow_i32x4_s(whole(first.get), whole(second.get));
			return [v128.store64_lane0(0, at, i8x16.narrow_i16x8_s(spare.tee(both), spare.get))];
		},
	},
} as const;
type Vectors = readonly [ReturnType<typeof local>, ReturnType<typeof local>, ReturnType<typeof local>];
export type NumberType = keyof typeof types;

const vectorsFrom = (index: number): Vectors => [local(index), local(index + 1), local(index + 2)];

/** Reads numbers, multiplies them with a factor, and writes them as another type, which may be the same. */
function scale(from: NumberType, to: NumberType): FunctionSource {
	const [at, end, out, factor] = [local(0), local(1), local(2), local(3)];
	const vectors = vectorsFrom(4);
	const factors = local(7);
	const read = types[from].read(at.get, vectors);
	return {
		takes: ["i32", "i32", "i32", "f32"],
		vectors: 4,
		code: [
			factors.set(f32x4.splat(factor.get)),
			repeatWhile(
				i32.lt_u(at.tee(i32.add(at.get, i32.const(STEP_ELEMENTS * types[from].bytes))), end.get),
				vectors[0].set(f32x4.mul(read[FIRST]!, factors.get)),
				vectors[1].set(f32x4.mul(read[SECOND]!, factors.get)),
				...types[to].write(out.get, vectors),
				out.set(i32.add(out.get, i32.const(STEP_ELEMENTS * types[to].bytes))),
			),
		],
	};
}

/** Sums the elements in 64-bit floating point. */
function sum(type: NumberType): FunctionSource {
	const [at, end] = [local(0), local(1)];
	const vectors = vectorsFrom(2);
	const sums = [local(5), local(6), local(7), local(8)] as const;
	const read = types[type].read(at.get, vectors);
	const total = f64x2.add(f64x2.add(sums[0].get, sums[1].get), f64x2.add(sums[2].get, sums[3].get));
	const add = (to: ReturnType<typeof local>, two: Code): Code =>
		to.set(f64x2.add(to.get, f64x2.promote_low_f32x4(two)));
	return {
		takes: ["i32", "i32"],
		returns: "f64",
		vectors: 7,
		code: [
			repeatWhile(
				i32.lt_u(at.tee(i32.add(at.get, i32.const(STEP_ELEMENTS * types[type].bytes))), end.get),
				vectors[0].set(read[FIRST]!),
				vectors[1].set(read[SECOND]!),
				add(sums[0], vectors[0].get),
				add(sums[1], highHalf(vectors[0].get)),
				add(sums[2], vectors[1].get),
				add(sums[3], highHalf(vectors[1].get)),
			),
			f64.add(f64x2.extract_lane(0, vectors[0].tee(total)), f64x2.extract_lane(1, vectors[0].get)),
		],
	};
}

/**
 * Continues an Adler-32 checksum, which has two parts of 16 bits: the sum of all bytes, and the sum of all these sums. Both are
 * taken modulo 65,521, at least once every 5,552 bytes.
 */
function checksum(): FunctionSource {
	const [at, end, before, length] = [local(0), local(1), local(2), local(3)];
	const [bytes, sums, earlier, weighted] = [local(4), local(5), local(6), local(7)];
	const weights = (first: number): Code =>
		v128.const(Array.from({ length: 8 }, (_, index) => [first - index, 0]).flat());
	const inAll = (vector: Code): Code =>
		[0, 1, 2, 3].map((lane) => i32x4.extract_lane(lane, vector)).reduce((left, right) => i32.add(left, right));
	const rest = (value: Code): Code => i32.rem_u(value, i32.const(65_521));
	const [low, high] = [i32.and(before.get, i32.const(0xffff)), i32.shr_u(before.get, i32.const(16))];
	const ofSums = i32.add(i32.mul(inAll(earlier.get), i32.const(BLOCK_ELEMENTS)), inAll(weighted.get));
	return {
		takes: ["i32", "i32", "i32", "i32"],
		returns: "i32",
		vectors: 4,
		code: [
			repeatWhile(
				i32.lt_u(at.tee(i32.add(at.get, i32.const(BLOCK_ELEMENTS))), end.get),
				bytes.set(v128.load(0, at.get)),
				earlier.set(i32x4.add(earlier.get, sums.get)),
				sums.set(i32x4.add(sums.get, i32x4.extadd_pairwise_i16x8_u(i16x8.extadd_pairwise_i8x16_u(bytes.get)))),
				weighted.set(
					i32x4.add(
						i32x4.add(weighted.get, i32x4.dot_i16x8_s(i16x8.extend_low_i8x16_u(bytes.get), weights(16))),
						i32x4.dot_i16x8_s(i16x8.extend_high_i8x16_u(bytes.get), weights(8)),
					),
				),
			),
			i32.or(
				i32.shl(rest(i32.add(i32.add(high, i32.mul(low, length.get)), ofSums)), i32.const(16)),
				rest(i32.add(low, inAll(sums.get))),
			),
		],
	};
}

/** The functions that the module exports, such as `sum_f32` and `scale_f32_i8`. */
export type Kernels = { readonly [K in `sum_${NumberType}`]: (at: number, end: number) => number } & {
	readonly [K in `scale_${NumberType}_${NumberType}`]: (at: number, end: number, to: number, factor: number) => void;
} & { readonly checksum: (at: number, end: number, before: number, length: number) => number };

export function assembleKernels(): Uint8Array {
	const names = Object.keys(types) as NumberType[];
	return assemble({
		checksum: checksum(),
		...Object.fromEntries(names.map((type) => [`sum_${type}`, sum(type)])),
		...Object.fromEntries(names.flatMap((from) => names.map((to) => [`scale_${from}_${to}`, scale(from, to)]))),
	});
}
