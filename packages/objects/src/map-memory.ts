/**
 * Maps files into memory, and asks for huge pages. `koffi` must be installed for this, and the platform must be Linux.
 *
 * H1  most of the time for large memory goes to the first use of each page, and to freeing it. There are 512 times fewer
 *     huge pages than small ones. A system that has none refuses each request for them, and uses small ones.
 * H2  a huge page of a file is mapped as one only if its address and its position in the file are multiples of its size.
 */
import { writeSync } from "node:fs";
import { findSystemCalls, MADV_COLLAPSE, MADV_HUGEPAGE } from "@skein/kernel";

/** Bytes in memory that the threads of a process share. */
export interface SharedView {
	readonly memory: SharedArrayBuffer;
	/** Where the bytes begin. More memory may follow them. */
	readonly start: number;
}

/** Maps a file from `from` on, copy-on-write. */
export function mapPrivately(file: number, from: number, byteLength: number): ArrayBuffer {
	const at = findFreeAddress(from, byteLength);
	const memory = findSystemCalls()!.map(file, byteLength, MAP_PRIVATE_NORESERVE, from, at)?.memory;
	if (memory === undefined) throw new Error(`the operating system could not map ${byteLength} bytes`);
	// The memory ends with this buffer, so it cannot go to another one.
	const value = (length?: number): ArrayBuffer => memory.slice(0, length);
	Object.defineProperties(memory, { transfer: { value }, transferToFixedLength: { value } });
	return memory;
}

/**
 * Returns memory that V8 gets straight from the operating system, and unmaps when no thread has it any more. Undefined if there is none.
 * @param byteLength a multiple of `WASM_PAGE_BYTES`
 */
export type ReserveMemory = (byteLength: number) => SharedArrayBuffer | undefined;

/**
 * Like `mapPrivately`, in a `SharedArrayBuffer`. Node.js cannot create one from given memory, so the file is mapped
 * over reserved memory.
 */
export function mapAsShared(
	file: number,
	from: number,
	byteLength: number,
	reserve: ReserveMemory = reserveWebAssembly,
): SharedView | undefined {
	const memory = reserve(Math.ceil(byteLength / WASM_PAGE_BYTES) * WASM_PAGE_BYTES + HUGE_PAGE_BYTES);
	if (memory === undefined) return undefined;
	const { addressOf, mmap } = findSystemCalls()!;
	const first = addressOf(memory);
	const at = alignedLike(from, first);
	if (mmap(at, byteLength, PROT_READ_WRITE, MAP_PRIVATE_NORESERVE | MAP_FIXED, file, from) !== at) return undefined;
	return { memory, start: at - first };
}

/** A view whose writes go to the file. */
export interface WritableView extends SharedView {
	/** Makes it copy-on-write. Returns false if the kernel refuses. */
	makePrivate(): boolean;
}

/** Like `mapAsShared`. The file must stay open until `makePrivate` was called. */
export function mapForWriting(
	file: number,
	from: number,
	byteLength: number,
	reserve: ReserveMemory,
): WritableView | undefined {
	const view = mapAsShared(file, from, byteLength, reserve);
	if (view === undefined) return undefined;
	const { addressOf, mmap } = findSystemCalls()!;
	const remap = (flags: number): boolean =>
		mmap(addressOf(view.memory) + view.start, byteLength, PROT_READ_WRITE, flags | MAP_FIXED, file, from) !==
		MAP_FAILED;
	// The ends of the array have small pages, and a fault for each of them costs more than to map all at once.
	return remap(MAP_SHARED | MAP_POPULATE) ? { ...view, makePrivate: () => remap(MAP_PRIVATE_NORESERVE) } : undefined;
}

/** Gives huge pages to the part of a file in memory that was added after its first `before` bytes. */
export function useHugePages(file: number, before: number, byteLength: number): void {
	const [start, end] = [roundDown(before), roundDown(byteLength)];
	if (end <= start || byteLength < MIN_HUGE_PAGE_BYTES) return;
	const { mmap, munmap, madvise } = findSystemCalls()!;
	// The kernel creates a huge page only where the file has a small one.
	for (let at = start + HUGE_PAGE_BYTES; at <= end; at += HUGE_PAGE_BYTES) writeSync(file, "\0", at - 1);
	const at = mmap(findFreeAddress(start, end - start), end - start, PROT_READ_WRITE, MAP_SHARED, file, start);
	if (at === MAP_FAILED) return;
	madvise(at, end - start, MADV_COLLAPSE);
	munmap(at, end - start);
}

/** For memory that nobody has written to yet. It does nothing without `koffi`. */
export function askForHugePages(memory: SharedArrayBuffer): void {
	const calls = memory.byteLength < MIN_HUGE_PAGE_BYTES ? undefined : findSystemCalls();
	if (calls === undefined) return;
	const start = calls.addressOf(memory);
	const first = alignedLike(0, start);
	calls.madvise(first, roundDown(start + memory.byteLength) - first, MADV_HUGEPAGE);
}

const HUGE_PAGE_BYTES = 2 * 1024 * 1024;
const MIN_HUGE_PAGE_BYTES = 2 * HUGE_PAGE_BYTES;
const WASM_PAGE_BYTES = 65_536;
/** Arguments and the result of `mmap`. */
const [PROT_NONE, PROT_READ_WRITE] = [0, 3];
const [MAP_SHARED, MAP_PRIVATE_NORESERVE, MAP_FIXED, MAP_ANONYMOUS, MAP_POPULATE] = [0x1, 0x4002, 0x10, 0x20, 0x8000];
const MAP_FAILED = -1;

/** V8 takes up to 10 GiB of address space for each WebAssembly memory, and the program needs some too. */
const MAX_SHARED_VIEWS = 1024;
let sharedViews = 0;
const unusedViews = new FinalizationRegistry<undefined>(() => {
	sharedViews -= 1;
});

/** The types of Node.js do not describe it. */
declare const WebAssembly: {
	readonly Memory: new (pages: { initial: number; maximum: number; shared: true }) => { buffer: SharedArrayBuffer };
};

export function reserveWebAssembly(byteLength: number): SharedArrayBuffer | undefined {
	if (sharedViews >= MAX_SHARED_VIEWS) return undefined;
	const pages = byteLength / WASM_PAGE_BYTES;
	try {
		const { buffer } = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
		sharedViews += 1;
		unusedViews.register(buffer, undefined);
		return buffer;
	} catch {
		// It is more than 4 GiB, the process has too few addresses, or Node.js runs with `--jitless`.
		return undefined;
	}
}

/** Returns a free address for the bytes from `from` on (H2), or 0. If another thread takes it first, the kernel chooses another one. */
function findFreeAddress(from: number, byteLength: number): number {
	if (byteLength < HUGE_PAGE_BYTES) return 0;
	const { mmap, munmap } = findSystemCalls()!;
	const free = mmap(0, byteLength + HUGE_PAGE_BYTES, PROT_NONE, MAP_PRIVATE_NORESERVE | MAP_ANONYMOUS, -1, 0);
	if (free === MAP_FAILED) return 0;
	munmap(free, byteLength + HUGE_PAGE_BYTES);
	return alignedLike(from, free);
}

const roundDown = (position: number): number => position - (position % HUGE_PAGE_BYTES);

/** The first address from `min` on that has the same offset in a huge page as `position`. */
const alignedLike = (position: number, min: number): number =>
	min + ((((position - min) % HUGE_PAGE_BYTES) + HUGE_PAGE_BYTES) % HUGE_PAGE_BYTES);
