// Tests values in shared memory, in the form in which nodes send them.
import { transfer } from "@skein/codec";
import { expect, it } from "vitest";
import { encodeToPack, packInto, unpackValue } from "../src/pack-value.js";

/** `{ n: 1, texts: ["é"] }`, written by version 1. */
const VERSION_1 = "01000000000000000000000000002e40dc0c02816e85746578747301a181e9";

function inSharedMemory(hex: string): SharedArrayBuffer {
	const bytes = Buffer.from(hex, "hex");
	const memory = new SharedArrayBuffer(bytes.length);
	new Uint8Array(memory).set(bytes);
	return memory;
}

it("reads what version 1 wrote, and refuses others by name", () => {
	expect(unpackValue(inSharedMemory(VERSION_1)).value).toEqual({ n: 1, texts: ["é"] });
	expect(() => unpackValue(inSharedMemory(VERSION_1.replace("01", "02")))).toThrow(
		"a shared object has version 2, and this node reads version 1",
	);
});

it("has views of large buffers in place, whatever precedes them", () => {
	const value = { a: new Uint8Array(20_001).fill(1), b: new Float64Array(4000).fill(0.5), c: [new Float64Array(2)] };
	const memory = packInto(encodeToPack(value, "the value"));
	const { value: read, copied } = unpackValue(memory);
	expect(read).toEqual(value);
	const { a, b, c } = read as typeof value;
	expect([a.buffer, b.buffer, c[0]!.buffer].map((buffer) => (buffer as ArrayBufferLike) === memory)).toEqual([
		true,
		true,
		false,
	]);
	expect(copied).toBeLessThan(100);
});

it("detaches a buffer that is transferred", () => {
	const numbers = new Float32Array(10_000).fill(2);
	const memory = packInto(encodeToPack(transfer(numbers), "the value"));
	expect(numbers.length).toBe(0);
	expect((unpackValue(memory).value as Float32Array).at(-1)).toBe(2);
});
