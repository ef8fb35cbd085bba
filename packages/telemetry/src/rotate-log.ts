/** Rotates a log file that several processes may share. It is synchronous, so that the process does not exit halfway. */
import { existsSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { realDate } from "@skein/kernel";

/** An older lock was left by a process that was killed. */
const STALE_LOCK_MS = 10_000;

/**
 * Returns false if another process is rotating the file.
 * @param inode of the full file. If the path leads to another one, it has been rotated already.
 */
export function rotateLog(path: string, inode: number, keep: number): boolean {
	const lock = `${path}.rotating`;
	if (!tryLock(lock)) return false;
	try {
		if (statSync(path, { throwIfNoEntry: false })?.ino !== inode) return true;
		if (keep === 0) rmSync(path);
		else shiftFiles(path, keep);
		return true;
	} finally {
		rmSync(lock, { force: true });
	}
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
