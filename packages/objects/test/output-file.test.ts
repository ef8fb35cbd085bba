// Tests the memory behind `currentTask().output`. It needs Linux and koffi.
import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { DATA_OFFSET, OpenMemoryFile } from "../src/memory-file.js";
import { lendOutputFile, storeAroundOutput } from "../src/output-file.js";
import { encodeToPack, unpackValue } from "../src/pack-value.js";
import { takeZeroedFile } from "../src/zeroed-files.js";

const SIZE = 1_100_001;

function lend(byte: number) {
	const memory = lendOutputFile(SIZE)!;
	const array = new Uint8Array(memory.buffer, memory.byteOffset, SIZE).fill(byte);
	return { memory, array, store: (value: unknown) => storeAroundOutput(encodeToPack(value, "result"), [memory]) };
}

const ends = (array: Uint8Array): unknown[] => [array[0], array.at(-1), array.length];

it("a used file has only zeros, whether it was cleared ahead or on demand", async () => {
	const used = Array.from({ length: 4 }, () => OpenMemoryFile.createNew(2 * SIZE)!);
	for (const file of used) {
		file.write(new Uint8Array(2 * SIZE).fill(9), 0);
		file.rest();
	}
	const resized = vi.spyOn(OpenMemoryFile.prototype, "resized");
	const isZero: boolean[] = [];
	const take = (size: number): number => {
		const file = takeZeroedFile(size)!;
		isZero.push(readFileSync(`/proc/self/fd/${file.place.file}`).subarray(DATA_OFFSET).equals(Buffer.alloc(size)));
		file.close();
		return resized.mock.calls.length;
	};
	take(SIZE);
	await expect.poll(() => take(3 * SIZE), { timeout: 60_000 }).toBeGreaterThan(0);
	expect(isZero).not.toContain(false);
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
