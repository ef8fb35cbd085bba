/**
 * A small assembler for WebAssembly. Each instruction is a function: it takes the code of its operands, and returns its own code
 * after theirs. So WebAssembly code is written as an expression, and a TypeScript function can be a part of it.
 * The names are those of the specification.
 */

/** The bytes of instructions, in order. */
export type Code = readonly (number | Code)[];
type Instruction = (...operands: Code[]) => Code;

/** Encodes an unsigned integer as LEB128. */
function count(value: number): number[] {
	return value < 128 ? [value] : [(value & 127) | 128, ...count(value >>> 7)];
}

/** Encodes a signed integer as LEB128. */
function signed(value: number): number[] {
	return value >= -64 && value < 64 ? [value & 127] : [(value & 127) | 128, ...signed(value >> 7)];
}

const plain =
	(...opcode: number[]): Instruction =>
	(...operands) => [operands, opcode];
const simd = (opcode: number, ...immediates: number[]): Instruction => plain(0xfd, ...count(opcode), ...immediates);
/** An instruction that reads or writes memory, `offset` bytes after the address. The address needs no alignment. */
const access =
	(opcode: number, ...immediates: number[]) =>
	(offset: number, ...operands: Code[]): Code =>
		simd(opcode, 0, ...count(offset), ...immediates)(...operands);

export const i32 = {
	const: (value: number): Code => [0x41, ...signed(value)],
	lt_u: plain(0x49),
	add: plain(0x6a),
	mul: plain(0x6c),
	rem_u: plain(0x70),
	and: plain(0x71),
	or: plain(0x72),
	shl: plain(0x74),
	shr_u: plain(0x76),
} as const;

export const f64 = { add: plain(0xa0), convert_i32_s: plain(0xb7) } as const;

export const v128 = {
	load: access(0x00),
	load8x8_s: access(0x01),
	load16x4_u: access(0x04),
	store: access(0x0b),
	store64_lane0: access(0x5b, 0),
	const: (bytes: readonly number[]): Code => simd(0x0c, ...bytes)(),
	and: simd(0x4e),
	andnot: simd(0x4f),
	or: simd(0x50),
	xor: simd(0x51),
	/** Takes the bits of the first operand where the third one has a 1, and else those of the second one. */
	bitselect: simd(0x52),
} as const;

export const i8x16 = { narrow_i16x8_s: simd(0x65) } as const;

export const i16x8 = {
	extadd_pairwise_i8x16_s: simd(0x7c),
	extadd_pairwise_i8x16_u: simd(0x7d),
	narrow_i32x4_s: simd(0x85),
	narrow_i32x4_u: simd(0x86),
	extend_low_i8x16_u: simd(0x89),
	extend_high_i8x16_u: simd(0x8a),
} as const;

export const i32x4 = {
	splat: simd(0x11),
	extract_lane: (lane: number, vector: Code): Code => simd(0x1b, lane)(vector),
	gt_s: simd(0x3b),
	extadd_pairwise_i16x8_s: simd(0x7e),
	extadd_pairwise_i16x8_u: simd(0x7f),
	extend_low_i16x8_s: simd(0xa7),
	extend_high_i16x8_s: simd(0xa8),
	shl: simd(0xab),
	shr_u: simd(0xad),
	add: simd(0xae),
	sub: simd(0xb1),
	dot_i16x8_s: simd(0xba),
	trunc_sat_f32x4_s: simd(0xf8),
} as const;

export const f32x4 = {
	splat: simd(0x13),
	nearest: simd(0x6a),
	add: simd(0xe4),
	sub: simd(0xe5),
	mul: simd(0xe6),
	convert_i32x4_s: simd(0xfa),
} as const;

export const f64x2 = {
	extract_lane: (lane: number, vector: Code): Code => simd(0x21, lane)(vector),
	promote_low_f32x4: simd(0x5f),
	add: simd(0xf0),
} as const;

/** Moves the last two of four numbers to the front. */
export const highHalf = (vector: Code): Code =>
	simd(0x0d, 8, 9, 10, 11, 12, 13, 14, 15, 8, 9, 10, 11, 12, 13, 14, 15)(vector, vector);

export const local = (index: number) =>
	({
		get: [0x20, index] as Code,
		set: (value: Code): Code => [value, 0x21, index],
		/** Sets the local, and evaluates to its new value. */
		tee: (value: Code): Code => [value, 0x22, index],
	}) as const;

/** A do-while loop. */
export const repeatWhile = (condition: Code, ...steps: Code[]): Code => [
	...[0x03, 0x40],
	steps,
	condition,
	...[0x0d, 0, 0x0b],
];

const TYPES = { i32: 0x7f, f32: 0x7d, f64: 0x7c, v128: 0x7b } as const;
type Type = keyof typeof TYPES;

export interface FunctionSource {
	readonly takes: readonly Type[];
	readonly returns?: Type;
	/** How many variables of the type v128 it has. They follow the parameters. */
	readonly vectors: number;
	readonly code: readonly Code[];
}

function bytesOf(code: Code, bytes: number[] = []): number[] {
	for (const part of code) {
		if (typeof part === "number") bytes.push(part);
		else bytesOf(part, bytes);
	}
	return bytes;
}
const list = (items: readonly Code[]): Code => [count(items.length), items];
const sized = (code: Code): Code => {
	const bytes = bytesOf(code);
	return [count(bytes.length), bytes];
};
const text = (value: string): Code => sized([...Buffer.from(value)]);
const section = (id: number, items: readonly Code[]): Code => [id, sized(list(items))];

const MAX_PAGES = 65_536;

/** Returns the bytes of a module that imports shared memory, as `memory` of `ring`, and exports the functions. */
export function assemble(functions: Readonly<Record<string, FunctionSource>>): Uint8Array {
	const all = Object.entries(functions);
	const types = all.map(([, { takes, returns }]) => [
		0x60,
		list(takes.map((type) => [TYPES[type]])),
		list(returns === undefined ? [] : [[TYPES[returns]]]),
	]);
	const bodies = all.map(([, { vectors, code }]) => sized([list([[count(vectors), TYPES.v128]]), code, 0x0b]));
	return new Uint8Array(
		bytesOf([
			[0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
			section(1, types),
			section(2, [[text("ring"), text("memory"), 2, 3, 0, count(MAX_PAGES)]]),
			section(
				3,
				all.map((_, index) => count(index)),
			),
			section(
				7,
				all.map(([name], index) => [text(name), 0, count(index)]),
			),
			section(10, bodies),
		]),
	);
}
