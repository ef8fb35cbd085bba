/** Memory on a node, as its owner sees it. It cannot be sent to others. */
import { SkeinError } from "@skein/kernel";
import { checkBounds, inParts } from "./byte-parts.js";

/** A block of memory on some node, from `allocate`. It cannot be an argument of a call. */
export interface RemoteMemory extends AsyncDisposable {
	/** The name of the node that has the memory. */
	readonly node: string;
	/** The size in bytes. */
	readonly byteLength: number;
	/**
	 * Writes `bytes` at a byte offset. Up to 4 MiB are written atomically, and more in several parts.
	 * @throws SKEIN_MEMORY_BOUNDS, SKEIN_MEMORY_GONE
	 */
	write(offset: number, bytes: ArrayBufferView | ArrayBufferLike): Promise<void>;
	/**
	 * Returns a copy of `length` bytes from a byte offset.
	 * @throws SKEIN_MEMORY_BOUNDS, SKEIN_MEMORY_GONE
	 */
	read(offset: number, length: number): Promise<Uint8Array>;
	/**
	 * Releases the memory, and resolves when its bytes have been overwritten.
	 * @throws SKEIN_MEMORY_GONE if it was freed before, or was lost with its
	 * node
	 */
	free(): Promise<void>;
}

/** What the node does for the handle. */
export interface MemoryAccess {
	readonly node: string;
	readonly byteLength: number;
	/** Whether it outlives its program and its node. */
	readonly isKept: boolean;
	/** Whether the node has gone, or does not hold the memory any more. */
	isOver(): boolean;
	read(offset: number, length: number): PromiseLike<Uint8Array>;
	write(offset: number, bytes: Uint8Array): PromiseLike<void>;
	free(): Promise<void>;
}

export function createMemory(access: MemoryAccess): RemoteMemory {
	const { node, byteLength, isKept } = access;
	let isFree = false;
	const inFlight = new Set<Promise<unknown>>();
	const gone = (cause?: unknown): SkeinError => {
		const message = isFree ? "was freed" : "was lost with its node";
		const options = { details: { node }, ...(cause === undefined ? {} : { cause }) };
		return new SkeinError("SKEIN_MEMORY_GONE", `${byteLength} bytes of memory on node ${node}: it ${message}`, options);
	};
	const whileHeld = async <T>(work: () => Promise<T>): Promise<T> => {
		if (isFree || access.isOver()) throw gone();
		const done = work();
		inFlight.add(done);
		try {
			return await done;
		} catch (error) {
			// The end of the node is reported slightly later than the call that was lost with it.
			throw isLost(error) ? gone(error) : error;
		} finally {
			inFlight.delete(done);
		}
	};
	/** Waits for earlier requests, because the release would otherwise overtake them. */
	const letGo = async (): Promise<void> => {
		isFree = true;
		await Promise.allSettled(inFlight);
		await access.free();
	};
	return {
		node,
		byteLength,
		write: (offset, given) =>
			whileHeld(async () => {
				const bytes = bytesOf(given);
				checkBounds(byteLength, offset, bytes.length);
				const write = (start: number, end: number) => access.write(offset + start, bytes.subarray(start, end));
				for await (const _ of inParts(bytes.length, write));
			}),
		read: (offset, length) =>
			whileHeld(async () => {
				checkBounds(byteLength, offset, length);
				const read = (start: number, end: number) => access.read(offset + start, end - start);
				const parts: Uint8Array[] = [];
				for await (const part of inParts(length, read)) parts.push(part);
				return joined(parts, length);
			}),
		async free() {
			if (isFree || access.isOver()) throw gone();
			await letGo();
		},
		[Symbol.asyncDispose]: async () => {
			if (isKept) await Promise.allSettled(inFlight);
			else await letGo();
		},
	};
}

export const isLost = (error: unknown): boolean =>
	error instanceof SkeinError && ["SKEIN_TASK_LOST", "SKEIN_UNSCHEDULABLE"].includes(error.code);

/** @throws SKEIN_CODEC_UNSENDABLE */
function bytesOf(given: ArrayBufferView | ArrayBufferLike): Uint8Array {
	if (given instanceof Uint8Array && !(given.buffer instanceof SharedArrayBuffer)) return given;
	if (ArrayBuffer.isView(given)) return copied(new Uint8Array(given.buffer, given.byteOffset, given.byteLength));
	if (given instanceof ArrayBuffer || given instanceof SharedArrayBuffer) return copied(new Uint8Array(given));
	throw new SkeinError("SKEIN_CODEC_UNSENDABLE", `write(offset, bytes): bytes must be a buffer, not ${typeof given}`);
}

/** Shared memory cannot be sent to other nodes, so it is copied. */
const copied = (bytes: Uint8Array): Uint8Array => (bytes.buffer instanceof SharedArrayBuffer ? bytes.slice() : bytes);

function joined(parts: readonly Uint8Array[], length: number): Uint8Array {
	if (parts.length === 1) return parts[0]!;
	const whole = new Uint8Array(length);
	let at = 0;
	for (const part of parts) {
		whole.set(part, at);
		at += part.length;
	}
	return whole;
}
