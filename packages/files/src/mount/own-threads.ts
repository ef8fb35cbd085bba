/**
 * Recognises the requests of a program that uses its own mount. Node has no other list of its threads than
 * /proc/self/task. Never inspect another process: it may hold a lock of its /proc entry while it waits for this mount.
 */
import { existsSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import { isMainThread } from "node:worker_threads";

export const isOwnThread = (thread: number): boolean =>
	thread === process.pid || existsSync(`/proc/self/task/${thread}`);

/** The kernel's id of the calling thread. */
export const currentThread = (): number =>
	isMainThread ? process.pid : Number(basename(readlinkSync("/proc/thread-self")));
