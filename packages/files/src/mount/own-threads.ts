/**
 * Recognises the requests of a program that uses its own mount. Node has no other list of its threads than
 * /proc/self/task. Never inspect another process: it may hold a lock of its /proc entry while it waits for this mount.
 */
import { existsSync } from "node:fs";

export const isOwnThread = (thread: number): boolean =>
	thread === process.pid || existsSync(`/proc/self/task/${thread}`);
