import { expect, it } from "vitest";
import { ByteWriter, decodeArguments, encodeArguments, unpackValues, ValuePacker } from "../src/index.js";

function packerOf(values: readonly unknown[]): ValuePacker {
	const packer = new ValuePacker(100_000);
	for (const value of values) expect(packer.add(value)).toBe(true);
	return packer;
}

/** Enough copies that the last one takes the fast path for records. */
const repeat = (value: unknown): unknown[] => [value, value, value, value];
const amongRecords = (value: unknown): unknown[] => [...repeat({ a: 1, b: 2 }), value, { a: 3, b: 4 }];

const NUMBERS = [0, -0, -1, -129, 127, 128, 32_767, 32_768, 2 ** 31 - 1, 2 ** 31, 0.5, Number.NaN];
const STRINGS = ["", "ÿ", "aĀ", "x".repeat(31), "x".repeat(32), "x".repeat(5_000)];
const FIELDS = [...NUMBERS, ...STRINGS, null, undefined, true, 1n, [1], new Date(0), { a: 1, b: {} }];
const OTHERS = [{}, { a: 1 }, { b: 1, a: 2 }, { a: 1, b: 2, c: 3 }, { __proto__: null, a: 1, b: 2 }, null, [1], 1];

it("packs records into the bytes of the same arguments, and unpacks them unchanged", () => {
	const lists = [
		...FIELDS.map((a) => amongRecords({ a, b: "y".repeat(31) })),
		...OTHERS.map(amongRecords),
		// The inner shape takes the slot of the outer one.
		amongRecords({ a: { A: 1, B: 2 }, b: 2 }),
		...[1, 3, 4, 5, 200].map((length) =>
			repeat(Object.fromEntries(Array.from({ length }, (_, at) => [`k${at}`, `${at}`.padEnd(31)]))),
		),
	];
	for (const values of lists) {
		const writer = new ByteWriter();
		encodeArguments(writer, values);
		const bytes = packerOf(values).bytes();
		expect(Buffer.compare(bytes.subarray(3), writer.bytes.subarray(1, writer.position))).toBe(0);
		expect(unpackValues(bytes)).toStrictEqual(values);
	}
});

it("keeps `__proto__` as a field of each record", () => {
	const json = '{"__proto__":{"a":1}}';
	const values = unpackValues(packerOf(repeat(JSON.parse(json))).bytes());
	expect(values.map((value) => JSON.stringify(value))).toEqual(repeat(json));
});

it("does not take an inherited field for a record's own", () => {
	const packer = packerOf(repeat({ a: 1, b: 2 }));
	Object.assign(Object.prototype, { b: 5 });
	packer.add({ a: 1 });
	Reflect.deleteProperty(Object.prototype, "b");
	expect(unpackValues(packer.bytes()).at(-1)).toEqual({ a: 1 });
});

it("reads each field once, whether or not the record has the keys of the last one", () => {
	let reads = 0;
	const a = { get: () => [++reads] };
	for (const rest of [{ b: 1 }, { c: 1 }]) packerOf(amongRecords(Object.defineProperty({ a: 0, ...rest }, "a", a)));
	expect(reads).toBe(2);
});

it("leaves out a record that is not plain data, is too large or loses a field, and takes the next", () => {
	const cyclic = { a: 1, b: {} };
	cyclic.b = cyclic;
	const shrinking = {
		get a() {
			return Reflect.deleteProperty(this, "b");
		},
		b: 2,
	};
	const instance = Object.assign(new (class Point {})(), { a: 1, b: 2 });
	for (const value of [cyclic, shrinking, instance, { a: 1, b: new Error() }, { a: 1, b: "x".repeat(100_000) }]) {
		const packer = packerOf([]);
		const values = amongRecords(value);
		expect(values.map((one) => packer.add(one))).toEqual(values.map((one) => one !== value));
		expect(unpackValues(packer.bytes())).toEqual(values.filter((one) => one !== value));
	}
});

it("treats damaged bytes as the decoder of arguments does", () => {
	const outcome = (decode: () => unknown): unknown => {
		try {
			return decode();
		} catch (error) {
			return String(error);
		}
	};
	const whole = packerOf(amongRecords({ a: "text", b: 70_000 })).bytes();
	for (let at = 1; at < whole.length; at += 1) {
		const changed = [0, 0x9f, 0xb0, 0xd3, 0xff].map((byte) => Uint8Array.from(whole).fill(byte, at, at + 1));
		for (const bytes of [whole.subarray(0, at), ...changed]) {
			expect(outcome(() => unpackValues(bytes))).toEqual(outcome(() => decodeArguments(bytes, 0, bytes.length)));
		}
	}
});
