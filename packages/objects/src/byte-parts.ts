/**
 * Transfers large byte ranges in parts, between nodes and to and from files. Several parts are in flight at once, and no event loop is
 * blocked for long.
 */

import type { FileHandle } from "node:fs/promises";
import { transfer } from "@skein/codec";
import { SkeinError } from "@skein/kernel";

const PART_BYTES = 4 * 1024 * 1024;
const MAX_PARTS_IN_FLIGHT = 3;

/** Requests the parts of `length` bytes, and yields the responses in order. */
export async function* inParts<T>(
	length: number,
	fetchPart: (start: number, end: number) => PromiseLike<T>,
): AsyncGenerator<T, void, undefined> {
	const requests: Promise<T>[] = [];
	for (let next = 0; next < length || requests.length > 0;) {
		while (next < length && requests.length < MAX_PARTS_IN_FLIGHT) {
			const part = Promise.resolve(fetchPart(next, Math.min(next + PART_BYTES, length)));
			// This promise is awaited in its turn, unless an earlier one fails.
			part.catch(() => undefined);
			requests.push(part);
			next += PART_BYTES;
		}
		yield await requests.shift()!;
	}
}

/**
 * Checks a range in remote memory against the memory's size. The handle does this, and the node does it again, because
 * it cannot trust the caller.
 * @throws SKEIN_MEMORY_BOUNDS
 */
export function checkBounds(size: number, offset: number, length: number): void {
	const isInside = isCount(offset) && isCount(length) && offset <= size && length <= size - offset;
	if (isInside) return;
	const message = `${String(length)} bytes at offset ${String(offset)} are out of bounds of remote memory of ${size} bytes`;
	throw new SkeinError("SKEIN_MEMORY_BOUNDS", message, { details: { size, offset, length } });
}

const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;

/**
 * Copies some bytes so that they can be transferred to the requester. The new memory is not zeroed first,
 * because that would cost as much as the copy.
 */
export function copyToMove(bytes: Uint8Array, start: number, end: number): Uint8Array {
	const copy = new Uint8Array(Buffer.allocUnsafeSlow(end - start).buffer);
	copy.set(bytes.subarray(start, end));
	return transfer(copy);
}

/** Reads and writes all requested bytes, even after a short read or write. */
export async function writeWhole(file: FileHandle, bytes: Uint8Array, at: number): Promise<void> {
	for (let done = 0; done < bytes.length;)
		done += (await file.write(bytes, done, bytes.length - done, at + done)).bytesWritten;
}

export async function readWhole(file: FileHandle, bytes: Uint8Array, at: number): Promise<void> {
	for (let done = 0; done < bytes.length;) {
		const { bytesRead } = await file.read(bytes, done, bytes.length - done, at + done);
		if (bytesRead === 0) throw new Error("a backing file of this node was truncated by another process");
		done += bytesRead;
	}
}
