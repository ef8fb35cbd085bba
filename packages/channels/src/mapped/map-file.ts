/**
 * Memory-mapped files that several processes share. Requires `koffi` and Linux.
 *
 * A file is unlinked as soon as it is created, so a killed process leaks nothing. Other processes of the same user open it through its
 * creator's descriptors, together with a pipe that wakes the creator's event loop.
 */
import { closeSync, constants, fstatSync, ftruncateSync, openSync, unlinkSync, writeSync } from "node:fs";
import {
	descriptorPath,
	findSystemCalls,
	lazySystemCalls,
	MADV_COLLAPSE,
	MADV_HUGEPAGE,
	openSharedFile,
} from "@skein/kernel";

/** How another process finds the file. */
export interface MappedFile {
	readonly process: number;
	/** File descriptors in that process: the memory, and the write end of the pipe. */
	readonly memory: number;
	readonly bell: number;
	readonly bytes: number;
	/**
	 * The layout version and the file's inode. It does not match for a release with another layout, or in another container, where the same
	 * descriptors are other files. Both then fall back to the socket.
	 */
	readonly identity: string;
}

export interface OwnMapping extends Mapped {
	readonly file: MappedFile;
	/** The read end of the pipe. */
	readonly readEnd: number;
	/** The memory stays mapped while it is in use, but no other process can open it any more. */
	close(): void;
}

export interface OtherMapping extends Mapped {
	/** Wakes the event loop of the other process. */
	ring(): void;
}

/**
 * Layout versions. Increase them when words of a shared ring change their meaning. Version 1 had an `inode` and no `identity`. Broadcast
 * rings have version 3, and all rings with traced messages have version 4.
 */
const LAYOUT_VERSIONS = [2, 3, 4] as const;
type LayoutVersion = (typeof LAYOUT_VERSIONS)[number];
const identityOf = (inode: number, form: LayoutVersion): string => `${form}:${inode}`;

let mappingCount = 0;

/** Returns undefined if processes cannot share memory here. */
export function createMapping(bytes: number, form: LayoutVersion): OwnMapping | undefined {
	const library = findLibrary();
	if (library === undefined) return undefined;
	const name = `/dev/shm/skein-${process.pid}-${++mappingCount}-${process.hrtime.bigint()}`;
	const memory = openSync(name, "wx+", 0o600);
	unlinkSync(name);
	ftruncateSync(memory, bytes);
	const mapped = library.map(memory, bytes);
	if (mapped === undefined) {
		closeSync(memory);
		return undefined;
	}
	const [readEnd, bell] = library.pipe();
	return {
		...mapped,
		readEnd,
		file: { process: process.pid, memory, bell, bytes, identity: identityOf(fstatSync(memory).ino, form) },
		close() {
			closeSync(memory);
			closeSync(bell);
		},
	};
}

/** Returns undefined if this process cannot open it. */
export function openMapping({ process: owner, memory, bell, bytes, identity }: MappedFile): OtherMapping | undefined {
	const library = findLibrary();
	if (library === undefined) return undefined;
	const accepts = (found: number): boolean => {
		const { ino, size } = fstatSync(found);
		return size === bytes && LAYOUT_VERSIONS.some((form) => identityOf(ino, form) === identity);
	};
	const file = openSharedFile(descriptorPath(owner, memory), { flags: constants.O_RDWR, accepts });
	if (file === undefined) return undefined;
	try {
		const mapped = library.map(file, bytes);
		if (mapped === undefined) return undefined;
		const ringing = openSync(descriptorPath(owner, bell), constants.O_WRONLY | constants.O_NONBLOCK);
		unused.register(mapped.memory, ringing);
		return { ...mapped, ring: () => ringOnce(ringing) };
	} catch {
		// The channel goes over its socket.
		return undefined;
	} finally {
		closeSync(file);
	}
}

const unused = new FinalizationRegistry<number>(closeSync);

function ringOnce(bell: number): void {
	try {
		writeSync(bell, Buffer.of(1));
	} catch {
		// The pipe is full, so the other process will wake up, or that process is gone.
	}
}

/** Lets threads of different processes sleep until a word changes. */
export interface Futex {
	/** Returns when the word is woken, at once if it has another value, and otherwise after a short timeout. */
	wait(word: number, value: number): void;
	wake(word: number): void;
}

interface Mapped {
	readonly memory: ArrayBuffer;
	readonly futex: Futex;
}

/** The system calls that shared memory between processes needs. */
interface Library {
	/** Returns undefined if the file system has too little space. */
	map(file: number, bytes: number): Mapped | undefined;
	/** Returns the read end and the write end. */
	pipe(): readonly [number, number];
}

const MAP_SHARED = 1;
/** The flags of `pipe2`: `O_NONBLOCK | O_CLOEXEC`. */
const PIPE_FLAGS = 0o2004000;
/** The number of the system call `futex`. */
const FUTEX: Readonly<Partial<Record<NodeJS.Architecture, number>>> = { x64: 202, arm64: 98 };
const [FUTEX_WAIT, FUTEX_WAKE] = [0, 1];
const ALL_WAITERS = 2 ** 31 - 1;
/** 50 ms, as a `timespec`. A thread cannot be terminated during a futex wait, so it wakes up periodically. */
const FUTEX_TIMEOUT = new BigInt64Array([0n, 50_000_000n]);

const findLibrary = lazySystemCalls((system): Library | undefined => {
	const futex = FUTEX[process.arch];
	if (futex === undefined) return undefined;
	const allocate = system.declare("int posix_fallocate(int, int64_t, int64_t)");
	const pipe2 = system.declare("int pipe2(void *, int)");
	const call = system.declare("long syscall(long, uint64_t, int, int, void *, void *, int)");
	return {
		map(file, bytes) {
			// Without this, the process would be killed when it writes to a page for which there is no space.
			if (allocate(file, 0, bytes) !== 0) return undefined;
			const mapped = system.map(file, bytes, MAP_SHARED);
			if (mapped === undefined) return undefined;
			const addressOf = (word: number): bigint => mapped.start + BigInt(4 * word);
			return {
				memory: mapped.memory,
				futex: {
					wait: (word, value) => void call(futex, addressOf(word), FUTEX_WAIT, value, FUTEX_TIMEOUT, null, 0),
					wake: (word) => void call(futex, addressOf(word), FUTEX_WAKE, ALL_WAITERS, null, null, 0),
				},
			};
		},
		pipe() {
			const ends = new Int32Array(2);
			if (pipe2(ends, PIPE_FLAGS) !== 0) throw new Error("the operating system could not create a pipe");
			return [ends[0]!, ends[1]!];
		},
	};
});

/** Asks the kernel for huge pages. Nothing happens if it has none, or if `koffi` is not installed. */
export function useHugePages(memory: ArrayBufferLike): void {
	const system = findSystemCalls();
	for (const advice of [MADV_HUGEPAGE, MADV_COLLAPSE])
		system?.madvise(system.addressOf(memory), memory.byteLength, advice);
}
