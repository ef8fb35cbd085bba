/**
 * Appends to and rotates a log file that several threads and processes share.
 *
 * It is synchronous, so that a signal finds no line in a buffer. A signal handler would not do, because it would keep a
 * program with a busy main thread from being stopped.
 */
import {
	closeSync,
	existsSync,
	fstatSync,
	lstatSync,
	mkdirSync,
	openSync,
	readlinkSync,
	readSync,
	realpathSync,
	renameSync,
	rmSync,
	statSync,
	writeFileSync,
	writeSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { realDate } from "./real-world.js";
import { findSharedType } from "./shared-file-systems.js";

export interface LogTarget {
	readonly file: string;
	readonly rotate?: { readonly size: number; readonly keep: number } | undefined;
}

/** A line that a thread sends to the node's main thread, which writes what the file still lacks of it. */
export interface ThreadLogLine {
	readonly node: string;
	readonly line: string;
	/** How many of its bytes are in the file. */
	readonly written: number;
	/** Set if the file lacks some. The main thread decrements it when it has written or dropped the line. */
	readonly backlog?: Int32Array | undefined;
}

/** Writes only to regular files on a local disk, because others may block the thread. */
export class LogAppender {
	readonly #target: LogTarget;
	#isLocal: boolean | undefined;

	constructor(target: LogTarget) {
		this.#target = { ...target, file: resolve(target.file) };
	}

	get isLocal(): boolean {
		this.#isLocal ??= isOnLocalDisk(this.#target.file);
		return this.#isLocal;
	}

	/** Returns how many of the bytes are in the file. The caller passes the rest to a writer that buffers and reports errors. */
	append(line: Uint8Array): number {
		if (!this.isLocal) return 0;
		const { file, rotate } = this.#target;
		try {
			const stats = statSync(file, { throwIfNoEntry: false });
			if (stats?.isFile() === false) return 0;
			if (stats === undefined) mkdirSync(dirname(file), { recursive: true });
			else if (rotate && stats.size >= Math.max(1, rotate.size) && withFile(file, endsWithWholeLine))
				rotateLog(file, stats.ino, rotate.keep);
			return withFile(file, (descriptor) => (endsWithWholeLine(descriptor) ? writeSync(descriptor, line) : 0));
		} catch {
			// The buffering writer meets the same error.
			return 0;
		}
	}
}

/** A descriptor that an idle thread held would keep the space of a deleted file in use. */
function withFile<T>(file: string, use: (descriptor: number) => T): T {
	const descriptor = openSync(file, "a+");
	try {
		return use(descriptor);
	} finally {
		closeSync(descriptor);
	}
}

function isOnLocalDisk(file: string): boolean {
	// The path is not touched at first, because this thread may be the one that serves its mount.
	if (findSharedType(file, (path) => path) !== undefined) return false;
	return (
		findSharedType(existsSync(file) ? file : dirname(file), (path) => `${realpathSync.native(path)}/`) === undefined
	);
}

/** How many milliseconds another writer has to finish its line. After that, the line counts as cut off by a full disk. */
const UNFINISHED_LINE_MS = 20;
const LINE_FEED = 10;

function endsWithWholeLine(descriptor: number): boolean {
	const last = Buffer.of(LINE_FEED);
	for (let waitedMs = 0; waitedMs < UNFINISHED_LINE_MS; waitedMs += 1) {
		const { size } = fstatSync(descriptor);
		if (size === 0 || readSync(descriptor, last, 0, 1, size - 1) === 0 || last[0] === LINE_FEED) return true;
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
	}
	return false;
}

/** An older lock was left by a process that was killed. */
const STALE_LOCK_MS = 10_000;

/**
 * Returns false if another process is rotating the file.
 * @param inode of the full file. If the path leads to another one, it has been rotated already.
 */
export function rotateLog(file: string, inode: number, keep: number): boolean {
	const path = followLinks(file);
	const lock = `${path}.rotating`;
	if (!tryLock(lock)) return false;
	try {
		const stats = statSync(path, { throwIfNoEntry: false });
		if (stats?.ino !== inode) return true;
		if (keep === 0) rmSync(path);
		else shiftFiles(path, keep);
		// A private log stays private.
		closeSync(openSync(path, "a", stats.mode));
		return true;
	} finally {
		rmSync(lock, { force: true });
	}
}

/** Unlike `realpath`, this works while another process has moved the target away. */
function followLinks(path: string): string {
	if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return path;
	const target = resolve(realpathSync(dirname(path)), readlinkSync(path));
	return followLinks(target);
}

function tryLock(lock: string): boolean {
	const stats = statSync(lock, { throwIfNoEntry: false });
	if (stats !== undefined && Math.abs(realDate() - stats.mtimeMs) > STALE_LOCK_MS) rmSync(lock, { force: true });
	try {
		writeFileSync(lock, "", { flag: "wx" });
		return true;
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
		throw error;
	}
}

/**
 * The earlier files have the names that `logrotate` gives: `skein.log.1` is the latest of them. Only those below the first
 * gap move, so that retries do not push out one file after another.
 */
function shiftFiles(path: string, keep: number): void {
	let last = 1;
	while (last < keep && existsSync(`${path}.${last}`)) last += 1;
	for (; last > 1; last -= 1) renameSync(`${path}.${last - 1}`, `${path}.${last}`);
	renameSync(path, `${path}.1`);
}
