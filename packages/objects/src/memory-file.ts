/**
 * Memory that the threads of several processes read: anonymous files from `memfd_create`. Each reader has a
 * private mapping, so nobody else sees what it writes there. `koffi` must be installed for this, and the platform must be Linux.
 *
 * F1  the first use of new memory takes several times as long as writing to it again. So a thread caches its last files
 *     for a while, and reuses them when nobody else has them.
 * F2  each use has an id, which is stored at the start of the file. Whoever opens the file too late finds another one.
 * F3  these files take at most half of a process's file descriptors.
 */
import { randomUUID } from "node:crypto";
import { closeSync, constants, fstatSync, ftruncateSync, openSync, readSync, writeSync } from "node:fs";
import { descriptorPath, lazySystemCalls, openSharedFile, realClock, type Timer } from "@skein/kernel";
import { mapAsShared, mapPrivately, type ReserveMemory, type SharedView, useHugePages } from "./map-memory.js";

/** How others of this machine find the memory. */
export interface MemoryFile {
	readonly process: number;
	/** The file descriptor in that process. */
	readonly file: number;
	/** Unique, because the same numbers may mean another file, for example in another container or on another machine. */
	readonly id: string;
	readonly byteLength: number;
}

interface Library {
	create(): number | undefined;
	/** Calls `use` and returns true if nobody else has the file open or mapped. Others cannot open it meanwhile. */
	useAlone(file: number, use: () => void): boolean;
	/** A file with this descriptor or a higher one is not kept open (F3). */
	readonly tooMany: number;
}

/** Smaller objects are not worth a file. */
export const MIN_FILE_BYTES = 1024 * 1024;

const NAME = "skein";
/** Where the bytes start. A mapping must be page-aligned. */
export const DATA_OFFSET = 65_536;
/** How many files a thread caches for reuse, and for how long. */
export const MAX_SPARE_FILES = 6;
export const SPARE_TIMEOUT_MS = 5_000;
/** Where a file has its id a second time, if a task wrote it through `currentTask().output`. */
const OUTPUT_MARK_OFFSET = 64;
const MFD_CLOEXEC = 1;
/** Commands and lease types for `fcntl`. */
const [F_SETSIG, F_SETLEASE] = [10, 1024];
const [F_WRLCK, F_UNLCK] = [1, 2];
/** Somebody who opens the file during a lease waits, and the owner gets this signal, which programs ignore. */
const IGNORED_SIGNAL = 23;

const findLibrary = lazySystemCalls((system): Library => {
	const create = system.declare("int memfd_create(const char *, unsigned int)");
	const fcntl = system.declare("int fcntl(int, int, int64_t)");
	const close = system.declare("int close(int)");
	const tooMany = system.declare("int getdtablesize()")() / 2;
	return {
		tooMany,
		create() {
			const file = create(NAME, MFD_CLOEXEC);
			if (file < 0) return undefined;
			try {
				// Worker threads close only files that Node has opened for them.
				return file < tooMany ? openSync(`/proc/self/fd/${file}`, constants.O_RDWR) : undefined;
			} finally {
				close(file);
			}
		},
		useAlone(file, use) {
			fcntl(file, F_SETSIG, IGNORED_SIGNAL);
			if (fcntl(file, F_SETLEASE, F_WRLCK) !== 0) return false;
			try {
				use();
			} finally {
				fcntl(file, F_SETLEASE, F_UNLCK);
			}
			return true;
		},
	};
});

/** Closes the files of objects that are garbage. */
const unclosed = new FinalizationRegistry<number>(closeSync);

/** One of these files, as this thread has it open. It is closed when nothing refers to it any more, or before. */
export class OpenMemoryFile {
	/** Describes how others can open it, as long as this thread has not closed it. */
	readonly place: MemoryFile;
	#isClosed = false;

	private constructor(place: MemoryFile) {
		this.place = place;
		unclosed.register(this, place.file, this);
	}

	/** Undefined if this system has no such files. */
	static create(byteLength: number): OpenMemoryFile | undefined {
		return OpenMemoryFile.reuse(byteLength) ?? OpenMemoryFile.createNew(byteLength);
	}

	/** A file with its old contents; with `tenant`, one that `rest` got for it. Undefined if none is free. */
	static reuse(byteLength: number, tenant?: string): OpenMemoryFile | undefined {
		const id = randomUUID();
		const file = takeSpare(id, tenant);
		return file === undefined ? undefined : OpenMemoryFile.#prepare(file, id, byteLength);
	}

	/** A file with zeros. */
	static createNew(byteLength: number): OpenMemoryFile | undefined {
		const file = findLibrary()?.create();
		return file === undefined ? undefined : OpenMemoryFile.#prepare(file, randomUUID(), byteLength);
	}

	static #prepare(file: number, id: string, byteLength: number): OpenMemoryFile {
		const opened = new OpenMemoryFile({ process: process.pid, file, id, byteLength });
		const { size } = fstatSync(file);
		ftruncateSync(file, DATA_OFFSET + byteLength);
		useHugePages(file, size, DATA_OFFSET + byteLength);
		writeSync(file, id, 0);
		return opened;
	}

	/** Undefined if this process cannot open it, or if it does not exist any more. */
	static open({ process: owner, file, id, byteLength }: MemoryFile): OpenMemoryFile | undefined {
		if (findLibrary() === undefined) return undefined;
		const opened = openSharedFile(descriptorPath(owner, file), {
			flags: constants.O_RDONLY,
			name: `/memfd:${NAME} `,
			accepts: (found) => hasId(found, id, 0) && (owner === process.pid || found < findLibrary()!.tooMany),
		});
		if (opened === undefined) return undefined;
		return new OpenMemoryFile({ process: process.pid, file: opened, id, byteLength });
	}

	/** Returns the file with another size, in place of this object. Nobody else may know of it yet. */
	resized(byteLength: number): OpenMemoryFile {
		this.#release();
		return OpenMemoryFile.#prepare(this.place.file, this.place.id, byteLength);
	}

	markAsOutput(): void {
		writeSync(this.place.file, this.place.id, OUTPUT_MARK_OFFSET);
	}

	isOutput(): boolean {
		return hasId(this.place.file, this.place.id, OUTPUT_MARK_OFFSET);
	}

	/** Nobody may read the bytes before this. @throws the system error if there is no memory for them */
	write(bytes: Uint8Array, at: number): void {
		// Another file may have the descriptor by now.
		if (this.#isClosed) throw new Error("the file is closed");
		const { file } = this.place;
		for (let done = 0; done < bytes.length;)
			done += writeSync(file, bytes, done, bytes.length - done, DATA_OFFSET + at + done);
	}

	/** Returns the memory as it was written. Nobody else sees changes. It stays when the file is closed. */
	map(): ArrayBuffer {
		if (this.#isClosed) throw new Error("the file is closed");
		return mapPrivately(this.place.file, DATA_OFFSET, this.place.byteLength);
	}

	/** Like `map`, but all threads of this process can have the same memory. Undefined if that is not possible now. */
	mapAsShared(reserve?: ReserveMemory): SharedView | undefined {
		return this.#isClosed ? undefined : mapAsShared(this.place.file, DATA_OFFSET, this.place.byteLength, reserve);
	}

	/** Idempotent. */
	close(): void {
		if (this.#release()) closeSync(this.place.file);
	}

	/** Like `close`, for the thread that has created the file and may need such a file again soon. `tenant` may see its contents. */
	rest(maxSpare: number = MAX_SPARE_FILES, tenant?: string): void {
		if (this.#release()) keepSpare(this.place.file, maxSpare, tenant);
	}

	#release(): boolean {
		const wasOpen = !this.#isClosed;
		this.#isClosed = true;
		unclosed.unregister(this);
		return wasOpen;
	}
}

function hasId(file: number, id: string, at: number): boolean {
	const found = Buffer.alloc(id.length);
	readSync(file, found, 0, id.length, at);
	return found.toString("latin1") === id;
}

/** The files that this thread does not need now, the oldest first. */
const spare = new Map<number, { readonly timer: Timer; readonly tenant: string | undefined }>();

function keepSpare(file: number, maxSpare: number, tenant: string | undefined): void {
	for (const oldest of spare.keys()) if (spare.size >= maxSpare) closeSpare(oldest);
	spare.set(file, { timer: realClock.schedule(SPARE_TIMEOUT_MS, () => closeSpare(file)), tenant });
}

function closeSpare(file: number): void {
	spare.get(file)!.timer.cancel();
	spare.delete(file);
	closeSync(file);
}

/** Returns a file that nobody else has open or mapped (F1), and writes the new id into it (F2). */
function takeSpare(id: string, wanted: string | undefined): number | undefined {
	for (const [file, { timer, tenant }] of spare) {
		if (wanted !== undefined && wanted !== tenant) continue;
		if (!findLibrary()!.useAlone(file, () => writeSync(file, id, 0))) continue;
		timer.cancel();
		spare.delete(file);
		return file;
	}
	return undefined;
}
