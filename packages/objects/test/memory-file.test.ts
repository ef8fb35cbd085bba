// Tests memory that several threads and processes read. It needs Linux and koffi.
import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";
import { OpenMemoryFile } from "../src/memory-file.js";
import { ArrivingBytes } from "../src/object-memory.js";

const SIZE = 200_000;

function createFile(byte: number, size = SIZE): OpenMemoryFile {
	const file = OpenMemoryFile.create(size)!;
	file.write(new Uint8Array(size).fill(byte), 0);
	return file;
}

it("each reader has the bytes for itself, even after the file was closed", () => {
	const file = createFile(7);
	const reader = OpenMemoryFile.open(file.place)!;
	file.close();
	const [one, other] = [new Uint8Array(reader.map()), new Uint8Array(reader.map())];
	reader.close();
	one.fill(1);
	expect([one.at(-1), other.at(-1), other.length]).toEqual([1, 7, SIZE]);
});

it("a file is reused only when it has no readers, and a late reader does not get the new bytes", () => {
	const first = createFile(1);
	const reader = OpenMemoryFile.open(first.place)!;
	first.rest();
	const second = createFile(2);
	expect(second.place.file).not.toBe(first.place.file);
	expect(new Uint8Array(reader.map())[0]).toBe(1);
	const unread = createFile(3);
	unread.rest();
	const third = createFile(4);
	expect(third.place.file).toBe(unread.place.file);
	expect(OpenMemoryFile.open(unread.place)).toBeUndefined();
	expect(new Uint8Array(OpenMemoryFile.open(third.place)!.map())[0]).toBe(4);
});

it("a file that grows and shrinks has the right bytes, whatever the size of its pages", () => {
	for (const [byte, size] of [9_000_001, 300_000, 4_128_768, 13_000_000].entries()) {
		const file = createFile(byte + 1, size);
		const reader = OpenMemoryFile.open(file.place)!;
		const path = `/proc/self/fd/${reader.place.file}`;
		expect(
			readFileSync(path)
				.subarray(-size)
				.equals(Buffer.alloc(size, byte + 1)),
		).toBe(true);
		reader.close();
		file.rest();
	}
});

it("a file is not used again while an array in shared memory shows it, and gets nothing that is written there", () => {
	const file = createFile(5, 5_000_001);
	const reader = OpenMemoryFile.open(file.place)!;
	const { memory, start } = reader.mapAsShared()!;
	const bytes = new Uint8Array(memory, start, 5_000_001);
	bytes[1] = 9;
	const onFile = readFileSync(`/proc/self/fd/${reader.place.file}`).subarray(-5_000_001);
	expect([memory instanceof SharedArrayBuffer, onFile[1]]).toEqual([true, 5]);
	reader.close();
	file.rest();
	const later = Array.from({ length: 7 }, () => createFile(6));
	expect([bytes[0], bytes[1], bytes.at(-1)]).toEqual([5, 9, 5]);
	for (const one of later) one.close();
});

it("a shared value is copied out of its file if V8 gives no memory to map it over", () => {
	const file = createFile(8);
	vi.spyOn(file, "mapAsShared").mockReturnValue(undefined);
	const bytes = new ArrivingBytes(file, { occupy: () => undefined, free: () => undefined });
	const { memory, start } = bytes.share()!;
	expect([memory instanceof SharedArrayBuffer, start, new Uint8Array(memory).at(-1)]).toEqual([true, 0, 8]);
	expect(() => file.map()).toThrow("the file is closed");
});

it("a part that arrives after its object was released is not written into the file that has its descriptor now", () => {
	const released = OpenMemoryFile.createNew(SIZE)!;
	const bytes = new ArrivingBytes(released, { occupy: () => undefined, free: () => undefined }, 0);
	bytes.release();
	const next = OpenMemoryFile.createNew(SIZE)!;
	expect(() => bytes.add(Uint8Array.of(9))).toThrow("the file is closed");
	expect(new Uint8Array(next.map())[0]).toBe(0);
	next.close();
});
