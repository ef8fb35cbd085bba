/** System calls that Node.js does not offer. They need the package `koffi`, and Linux. */
import { createRequire } from "node:module";
import { platform } from "./platform.js";

export interface SystemCalls {
	/** Makes a C library function callable, from its declaration. */
	readonly declare: ReturnType<typeof import("koffi").load>["func"];
	addressOf(memory: ArrayBufferLike): number;
	mmap(at: number, byteLength: number, access: number, flags: number, file: number, from: number): number;
	munmap(at: number, byteLength: number): number;
	madvise(at: number, byteLength: number, advice: number): number;
	/**
	 * Maps a file into memory, which is unmapped when nobody can reach it any more. Returns undefined if the kernel refuses it.
	 * @param flags of `mmap`
	 * @param from where in the file the memory begins
	 * @param at the address that it gets if that is free
	 */
	map(
		file: number,
		byteLength: number,
		flags: number,
		from?: number,
		at?: number,
	): { readonly memory: ArrayBuffer; readonly start: bigint } | undefined;
}

/** Advice to use huge pages from now on. */
export const MADV_HUGEPAGE = 14;
/** Advice to merge the existing pages into huge ones. It needs Linux 6.1. */
export const MADV_COLLAPSE = 25;

const PROT_READ_WRITE = 3;

function once<T>(create: () => T): () => T {
	let created: { readonly value: T } | undefined;
	return () => {
		created ??= { value: create() };
		return created.value;
	};
}

export const findSystemCalls: () => SystemCalls | undefined = once(load);

/** Returns a function that calls `bind` at its first use. Its result is undefined where system calls are not available. */
export const lazySystemCalls = <T>(bind: (system: SystemCalls) => T): (() => T | undefined) =>
	once(() => {
		const system = findSystemCalls();
		return system && bind(system);
	});

function load(): SystemCalls | undefined {
	if (!platform.isLinux) return undefined;
	let koffi: typeof import("koffi");
	try {
		koffi = createRequire(import.meta.url)("koffi");
	} catch {
		return undefined;
	}
	// Null is the program itself, which has these functions, whichever C library it uses.
	const c = koffi.load(null);
	const mmap = c.func("intptr_t mmap(intptr_t, size_t, int, int, int, int64_t)");
	const munmap = c.func("int munmap(intptr_t, size_t)");
	// It copies nothing here, and returns its first argument.
	const memmove = c.func("intptr_t memmove(void *, intptr_t, size_t)");
	const unused = new FinalizationRegistry<readonly [bigint, number]>(([start, bytes]) => void munmap(start, bytes));
	return {
		declare: c.func.bind(c) as SystemCalls["declare"],
		addressOf: (memory) => Number(memmove(new Uint8Array(memory, 0, 1), 0, 0)),
		mmap,
		munmap,
		madvise: c.func("int madvise(intptr_t, size_t, int)"),
		map(file, byteLength, flags, from = 0, at = 0) {
			const start = BigInt(mmap(at, byteLength, PROT_READ_WRITE, flags, file, from));
			if (start === -1n) return undefined;
			const memory = koffi.view(start, byteLength);
			unused.register(memory, [start, byteLength]);
			return { memory, start };
		},
	};
}
