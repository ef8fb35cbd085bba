// Tests the memory behind `currentTask().output`. It needs Linux and koffi.
import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { DATA_OFFSET, OpenMemoryFile } from "../src/memory-file.js";
import { lendOutputFile, storeAroundOutput } from "../src/output-file.js";
import { encodeToPack, unpackValue } from "../src/pack-value.js";

const SIZE = 1_100_001;

function lend(byte: number) {
	const memory = lendOutputFile(SIZE)!;
	const array = new Uint8Array(memory.buffer, memory.byteOffset, SIZE).fill(byte);
	return { memory, array, store: (value: unknown) => storeAroundOutput(encodeToPack(value, "result"), [memory]) };
}

const ends = (array: Uint8Array): unknown[] => [array[0], array.at(-1), array.length];

it.each([SIZE, 3 * SIZE])("a used file has only zeros, also around an array of %i bytes", (size) => {
	const used = OpenMemoryFile.createNew(2 * SIZE)!;
	used.write(new Uint8Array(2 * SIZE).fill(9), 0);
	used.rest(1);
	const memory = lendOutputFile(size)!;
	const bytes = readFileSync(`/proc/self/fd/${used.place.file}`).subarray(DATA_OFFSET);
	memory.release();
	expect(bytes.length).toBeGreaterThan(size);
	expect(bytes.findIndex((byte) => byte !== 0)).toBe(-1);
});

it("a result is stored around its array, which cannot change it afterwards", () => {
	const { memory, array, store } = lend(7);
	const write = vi.spyOn(OpenMemoryFile.prototype, "write");
	const place = store([new Uint8Array(20_000).fill(1), array.subarray(8), array.subarray(0, 3)])!;
	expect(Math.max(...write.mock.calls.map(([bytes]) => bytes.length))).toBe(20_000);
	new Uint8Array(array.buffer).fill(5);
	const { value } = unpackValue(OpenMemoryFile.open(place)!.map());
	memory.release();
	expect((value as Uint8Array[]).flatMap(ends)).toEqual([1, 1, 20_000, 7, 7, SIZE - 8, 7, 7, 3]);
});

it("a result is copied if it has a small part of the array, more than the array, or much else", () => {
	const { memory, array, store } = lend(7);
	for (const value of [array.subarray(0, 100_000), new Uint8Array(array.buffer), [array, "x".repeat(70_000)]])
		expect(store(value)).toBeUndefined();
	expect(() => store(array.buffer)).toThrow("SharedArrayBuffer");
	memory.release();
});

it("the array of a task without a result shares no memory with later ones", () => {
	const arrays = Array.from({ length: 8 }, (_, i) => {
		const { memory, array } = lend(i + 1);
		memory.release();
		return array;
	});
	expect(arrays.map((array) => array.at(-1))).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
});
