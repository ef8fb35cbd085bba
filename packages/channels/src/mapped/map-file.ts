/**
 * Files in memory that several processes share. `koffi` must be installed for this, and the system must be Linux.
 *
 * A file is removed as soon as it exists, so nothing stays when a process is killed. Other processes of the same user open
 * it through the process that made it, together with a pipe that wakes the event loop of that process.
 */
import { closeSync, constants, fstatSync, ftruncateSync, openSync, unlinkSync, writeSync } from "node:fs";
import { findSystemCalls } from "@skein/kernel";

/** How another process finds the file. */
export interface MappedFile {
	readonly process: number;
	/** Numbers of open files of that process: the memory, and the end of the pipe that is written. */
	readonly memory: number;
	readonly bell: number;
	readonly bytes: number;
	/**
	 * The form of the memory and the inode of the file. A release that has another form finds a different text here, and so
	 * does a process in another container, where the same numbers mean other files. Both then use the socket.
	 */
	readonly identity: string;
}

export interface OwnMapping extends Mapped {
	readonly file: MappedFile;
	/** The end of the pipe that is read. */
	readonly heard: number;
	/** The memory stays as long as somebody uses it, but no other process can open it any more. */
	close(): void;
}

export interface OtherMapping extends Mapped {
	/** Wakes the event loop of the other process. */
	ring(): void;
}

/**
 * These must be increased when words of a shared ring change their meaning. Form 1 had an `inode` and no `identity`. Rings
 * in which each reader gets each message have form 3, and all whose messages carry a trace have form 4.
 */
const FORMS = [2, 3, 4] as const;
type Form = (typeof FORMS)[number];
const identityOf = (inode: number, form: Form): string => `${form}:${inode}`;

let made = 0;

/** The result is undefined if processes cannot share memory here. */
export function createMapping(bytes: number, form: Form): OwnMapping | undefined {
	const library = findLibrary();
	if (library === undefined) return undefined;
	const name = `/dev/shm/skein-${process.pid}-${++made}-${process.hrtime.bigint()}`;
	const memory = openSync(name, "wx+", 0o600);
	unlinkSync(name);
	ftruncateSync(memory, bytes);
	const mapped = library.map(memory, bytes);
	if (mapped === undefined) {
		closeSync(memory);
		return undefined;
	}
	const [heard, bell] = library.pipe();
	return {
		...mapped,
		heard,
		file: { process: process.pid, memory, bell, bytes, identity: identityOf(fstatSync(memory).ino, form) },
		close() {
			closeSync(memory);
			closeSync(bell);
		},
	};
}

/** The result is undefined if this process cannot open it. */
export function openMapping({ process: owner, memory, bell, bytes, identity }: MappedFile): OtherMapping | undefined {
	const library = findLibrary();
	if (library === undefined) return undefined;
	const pathOf = (file: number): string => `/proc/${Number(owner)}/fd/${Number(file)}`;
	let file: number | undefined;
	try {
		file = openSync(pathOf(memory), "r+");
		const { ino, size } = fstatSync(file);
		const isKnown = size === bytes && FORMS.some((form) => identityOf(ino, form) === identity);
		const mapped = isKnown ? library.map(file, bytes) : undefined;
		if (mapped === undefined) return undefined;
		const ringing = openSync(pathOf(bell), constants.O_WRONLY | constants.O_NONBLOCK);
		unused.register(mapped.memory, ringing);
		return { ...mapped, ring: () => ringOnce(ringing) };
	} catch {
		// In another container, or without the rights, the channel goes over its socket.
		return undefined;
	} finally {
		if (file !== undefined) closeSync(file);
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
	/** Returns when somebody wakes this word, at once if it has another value, and after a short time in any case. */
	wait(word: number, value: number): void;
	wake(word: number): void;
}

interface Mapped {
	readonly memory: ArrayBuffer;
	readonly futex: Futex;
}

/** The functions of the system that shared memory between processes needs. */
interface Library {
	/** The result is undefined if the file system has not so much room. */
	map(file: number, bytes: number): Mapped | undefined;
	/** Asks for pages of 2 MB, also in place of those that exist already. The system may refuse. */
	useHugePages(memory: Uint8Array): void;
	/** Returns the end to read and the end to write. */
	pipe(): readonly [number, number];
}

const SHARED = 1;
/** For a pipe whose ends never block and that no started program gets. */
const QUICK_AND_PRIVATE = 0o2004000;
/** The number of the system call `futex`. */
const FUTEX: Readonly<Partial<Record<NodeJS.Architecture, number>>> = { x64: 202, arm64: 98 };
const [WAIT, WAKE] = [0, 1];
const ALL = 2 ** 31 - 1;
/** Advice for memory: use huge pages from now on, and put what is there into them. */
const [HUGE, COLLAPSE] = [14, 25];
/** 50 ms, as seconds and nanoseconds. A thread cannot be ended while it sleeps here, so it wakes up now and then. */
const PAUSE = new BigInt64Array([0n, 50_000_000n]);

let library: Library | undefined;
let wasTried = false;

/** The result is undefined if `koffi` is not installed, or if this system is unknown. */
function findLibrary(): Library | undefined {
	if (!wasTried) library = load();
	wasTried = true;
	return library;
}

function load(): Library | undefined {
	const futex = FUTEX[process.arch];
	const system = futex === undefined ? undefined : findSystemCalls();
	if (system === undefined) return undefined;
	const advise = system.declare("int madvise(void *, size_t, int)");
	const allocate = system.declare("int posix_fallocate(int, int64_t, int64_t)");
	const pipe2 = system.declare("int pipe2(void *, int)");
	const call = system.declare("long syscall(long, uint64_t, int, int, void *, void *, int)");
	return {
		map(file, bytes) {
			// Without this, the process would be killed when it writes to a page for which there is no room.
			if (allocate(file, 0, bytes) !== 0) return undefined;
			const mapped = system.map(file, bytes, SHARED);
			if (mapped === undefined) return undefined;
			const addressOf = (word: number): bigint => mapped.start + BigInt(4 * word);
			return {
				memory: mapped.memory,
				futex: {
					wait: (word, value) => void call(futex, addressOf(word), WAIT, value, PAUSE, null, 0),
					wake: (word) => void call(futex, addressOf(word), WAKE, ALL, null, null, 0),
				},
			};
		},
		useHugePages(memory) {
			for (const advice of [HUGE, COLLAPSE]) advise(memory, memory.length, advice);
		},
		pipe() {
			const ends = new Int32Array(2);
			if (pipe2(ends, QUICK_AND_PRIVATE) !== 0) throw new Error("the operating system could not create a pipe");
			return [ends[0]!, ends[1]!];
		},
	};
}

/** Asks the system for huge pages. Nothing happens if it has none, or if `koffi` is not installed. */
export const useHugePages = (memory: ArrayBufferLike): void => findLibrary()?.useHugePages(new Uint8Array(memory));
