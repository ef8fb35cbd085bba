/**
 * Recognises the requests of a program that uses its own mount. Node has no other list of its threads than
 * /proc/self/task. Never inspect another process: it may hold a lock of its /proc entry while it waits for this mount.
 */
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import { isMainThread } from "node:worker_threads";

export const isOwnThread = (thread: number): boolean =>
	thread === process.pid || existsSync(`/proc/self/task/${thread}`);

/** The kernel's id of the calling thread. */
export const currentThread = (): number =>
	isMainThread ? process.pid : Number(basename(readlinkSync("/proc/thread-self")));

const PING_INTERVAL_MS = 50;
const MAX_PINGS = 40;
const MAX_REMEMBERED_THREADS = 256;

/**
 * Returns a test of whether a process is a child that the serving thread is still starting. That thread is blocked on a
 * pipe until the child has changed its directory and loaded its executable.
 *
 * @param ping returns whether the serving thread responds within that many milliseconds
 */
export function createSpawnTest(server: number, ping: (timeout: number) => boolean): (thread: number) => boolean {
	const running = new Set<number>();
	return (thread) => {
		if (running.has(thread)) return false;
		const isNewestChild = (): boolean => ` ${readTaskFile(server, "children")}`.endsWith(` ${thread} `);
		for (let pings = 0; pings < MAX_PINGS && isNewestChild() && !ping(PING_INTERVAL_MS); pings += 1)
			if (/pipe_(?:read|wait)/.test(readTaskFile(server, "wchan")) && isNewestChild()) return true;
		if (running.size >= MAX_REMEMBERED_THREADS) running.clear();
		running.add(thread);
		return false;
	};
}

function readTaskFile(thread: number, name: string): string {
	try {
		return readFileSync(`/proc/self/task/${thread}/${name}`, "latin1");
	} catch {
		// Kernels can be built without these files. The request is then served like any other.
		return "";
	}
}
