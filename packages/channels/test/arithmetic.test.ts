// Compares arithmetic in WebAssembly with the plain loops, for numbers in memory of rings and in other memory.
import { execFileSync } from "node:child_process";
import { deflateSync } from "node:zlib";
import { channel, checksum, convert, type Numbers, scale, sum, vector } from "@skein/channels";
import { ByteWriter, encodeValue } from "@skein/codec";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { checksumInLoop, convertInLoop, inParts, sumInLoop } from "../src/arithmetic/arithmetic.js";
import { allocateShared, fromSent } from "../src/arithmetic/shared-memory.js";
import { fromHalf } from "../src/message/elements.js";

const ARRAYS = { f32: Float32Array, f16: Uint16Array, i8: Int8Array } as const;
type Type = keyof typeof ARRAYS;
const PAIRS = (["f32", "f16", "i8"] as const).flatMap((from, _, all) => all.map((to) => [from, to] as const));
const MAX_LENGTH = 4_200;
const runs = { numRuns: 50 };

/** Each of them is used again, and is filled with the numbers of the next case. */
const memories: Readonly<Record<string, ArrayBufferLike>> = {
	ring: allocateShared(16 * MAX_LENGTH),
	second: allocateShared(16 * MAX_LENGTH),
	other: new ArrayBuffer(16 * MAX_LENGTH),
};

const cases = fc.record({
	memory: fc.constantFrom("ring", "other"),
	/** Where the results are. It can be another memory. */
	results: fc.constantFrom("ring", "second", "other"),
	length: fc.oneof(fc.nat({ max: 100 }), fc.integer({ min: 4_000, max: MAX_LENGTH })),
	/** The numbers begin so many elements after the beginning of the memory. */
	start: fc.nat({ max: 17 }),
	/** Any bits are numbers of these types. They include NaN, infinity, -0 and the smallest numbers. */
	bits: fc.array(fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 }), { minLength: 1, maxLength: 50 }),
	factor: fc.oneof(fc.constant(1), fc.float()),
});
type Case = typeof cases extends fc.Arbitrary<infer C> ? C : never;

function arrayIn(memory: string, type: Type, { length, start }: Case, from = 0): Numbers {
	const Numbers = ARRAYS[type];
	return new Numbers(memories[memory] as ArrayBuffer, from + start * Numbers.BYTES_PER_ELEMENT, length);
}

function numbersOf(type: Type, one: Case): Numbers {
	const data = arrayIn(one.memory, type, one);
	const bits = type === "f32" ? new Int32Array(data.buffer, data.byteOffset, data.length) : data;
	for (let i = 0; i < bits.length; i++) bits[i] = (one.bits[i % one.bits.length]! + i) >> (type === "f32" ? 0 : i % 16);
	return data;
}

/** NaN has many forms, which are all the same here. */
function expectSame(result: Numbers, expected: Numbers): void {
	const read = result instanceof Uint16Array ? fromHalf : Number;
	const at = result.findIndex(
		(value, i) => !Object.is(value, expected[i]) && !Object.is(read(value), read(expected[i]!)),
	);
	if (at >= 0) throw new Error(`at ${at} there is ${read(result[at]!)} and not ${read(expected[at]!)}`);
}

it.each(PAIRS)("converts from %s to %s as the loop does", (from, to) => {
	fc.assert(
		fc.property(cases, (one) => {
			const data = numbersOf(from, one);
			const expected = new ARRAYS[to](one.length);
			convertInLoop(data, expected, one.factor);
			const result = arrayIn(one.results, to, one, 8 * MAX_LENGTH);
			convert(data, result, one.factor);
			expectSame(result, expected);
			if (from !== to) return;
			scale(data, one.factor);
			expectSame(data, expected);
		}),
		runs,
	);
});

it.each(["f32", "f16", "i8"] as const)("adds numbers of the type %s as the loop does", (type) => {
	fc.assert(
		fc.property(cases, (one) => {
			const data = numbersOf(type, one);
			const expected = sumInLoop(data);
			const absolute = (value: number): number => Math.abs(type === "f16" ? fromHalf(value) : value);
			const size = Array.from(data, absolute).reduce((total, value) => total + value, 0);
			if (Number.isFinite(expected)) expect(Math.abs(sum(data) - expected)).toBeLessThanOrEqual(size * 1e-12);
			else expect(sum(data)).toBe(expected);
		}),
		runs,
	);
});

it("has the checksum of zlib", () => {
	fc.assert(
		fc.property(cases, (one) => {
			const data = new Uint8Array(numbersOf("f32", one).buffer, one.start, one.length);
			expect(checksum(data)).toBe(deflateSync(data, { level: 0 }).subarray(-4).readUInt32BE());
			expect(checksum(data)).toBe(checksumInLoop(data));
		}),
		runs,
	);
	const max = new Uint8Array(MAX_LENGTH * 3).fill(255);
	expect(checksum(max)).toBe(checksumInLoop(max));
});

it("rounds to the nearest number, with ties to even", () => {
	const bytes = new Int8Array(32);
	const values = [0.5, 1.5, 2.5, -0.5, -1.5, 126.5, 127.5, 1e9, -1e9, Number.NaN, Number.NEGATIVE_INFINITY, -128.5];
	convert(
		Float32Array.from(bytes, (_, i) => values[i] ?? i),
		bytes,
	);
	expect([...bytes.slice(0, values.length)]).toEqual([0, 2, 2, 0, -2, 126, 127, 127, -128, 0, -128, -128]);
	const halves = new Uint16Array(32);
	const tiny = 2 ** -24;
	const near = [1 + 2 ** -11, 1 + 3 * 2 ** -11, 65_519, 65_520, tiny / 2, tiny * 1.5, -tiny, Number.NaN];
	convert(
		Float32Array.from(halves, (_, i) => near[i] ?? i),
		halves,
	);
	expect([...halves.slice(0, near.length)]).toEqual([0x3c00, 0x3c02, 0x7bff, 0x7c00, 0, 2, 0x8001, 0x7e00]);
});

it("works in the memory of a ring itself, and with copies of numbers in other memory", () => {
	const places = [memories.ring!, memories.other!].map((memory) => {
		const places: number[] = [];
		const done = inParts(new Float32Array(memory, 400, 100), { length: 64 }, ({ at }) => places.push(at));
		return [done, places];
	});
	expect(places).toEqual([
		[96, [400, 656]],
		[96, [0, 0]],
	]);
});

it("works in the memory of a ring itself in other threads, too", () => {
	const frames = channel("memory://arithmetic", { of: vector("f32", 100) });
	const writer = new ByteWriter();
	writer.attachments = [];
	encodeValue(writer, frames, "frames");
	const [sent] = structuredClone(writer.takeAttachments())!;
	const places: number[] = [];
	inParts(new Float32Array(fromSent(sent!), 400, 100), { length: 4_096 }, ({ at }) => places.push(at));
	expect(places).toEqual([400]);
});

it("has the same results without WebAssembly", () => {
	const program = `
		import { channel, checksum, convert, sum, vector } from "@skein/channels";
		const slot = await channel("memory://plain", { of: vector("i8", 100) }).claim();
		convert(new Float32Array(100).fill(1.5), slot.data, 3);
		console.log(typeof WebAssembly, sum(slot.data), checksum(slot.data));`;
	const flags = ["--jitless", "--input-type=module", "-e", program];
	const printed = execFileSync(process.execPath, flags, { cwd: import.meta.dirname, stdio: "pipe", encoding: "utf8" });
	expect(printed).toBe(`undefined 400 ${checksum(new Uint8Array(100).fill(4))}\n`);
});

it("refuses other arrays, and arrays of different lengths", () => {
	const wrong = expect.objectContaining({ code: "SKEIN_CHANNEL_MESSAGE" });
	expect(() => sum(new Float64Array(3) as never)).toThrow(wrong);
	expect(() => convert(new Float32Array(3), new Int8Array(4))).toThrow(wrong);
});
