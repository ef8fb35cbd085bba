/** Finds out which files other threads or processes have written in this run, and what they contain. */
import { closeSync, openSync, readdirSync, readSync, type Stats, statSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";

/** Compilers fill their caches while a module is imported. */
const CACHE = /[\\/](?:node_modules|\.cache)[\\/]/;

/** The files that this thread was the first to write. */
export const own = new Set<string>();
let runStart = 0;

/** @param time milliseconds since 1970 */
export function setRunStart(time: number): void {
	runStart = time;
}

/** The path of a file that someone else has written in this run. Any other file is this thread's from now on. */
export function findWritten(file: unknown): string | undefined {
	const path = pathOf(file);
	if (path === undefined || own.has(path)) return undefined;
	if (statIfWritten(path)?.isFile() === true) return path;
	own.add(path);
	return undefined;
}

export function pathOf(file: unknown): string | undefined {
	const name = file instanceof URL && file.protocol === "file:" ? fileURLToPath(file) : file;
	const path = typeof name === "string" || Buffer.isBuffer(name) ? resolve(String(name)) : undefined;
	// `/dev/stdout` may lead to a file.
	return path === undefined || CACHE.test(path) || /^\/(?:dev\/(?!shm)|proc\/)/.test(path) ? undefined : path;
}

export function statIfWritten(path: string): Stats | undefined {
	const stats = attempt(() => statSync(path));
	return stats !== undefined && stats.mtimeMs >= runStart ? stats : undefined;
}

export const hasEntries = (path: string): boolean => attempt(() => readdirSync(path).length > 0) === true;

export function readStart(path: string, length: number): Buffer {
	const [fd, bytes] = [openSync(path, "r"), Buffer.alloc(length)];
	try {
		return bytes.subarray(0, readSync(fd, bytes));
	} finally {
		closeSync(fd);
	}
}

/** The guarded call itself creates the file, or reports why it cannot. */
export function attempt<T>(read: () => T): T | undefined {
	try {
		return read();
	} catch {
		return undefined;
	}
}
