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
/** A synchronous child that ends within this many pings is not reported. */
const MAX_IDLE_PINGS = 20;
const MAX_REMEMBERED_THREADS = 256;

/**
 * What keeps the serving thread from a request:
 *
 * - `spawn`: the request is from a child that it is still starting. It is blocked on a pipe until the child has changed
 *   its directory and loaded its executable.
 * - `spawnSync`: it waits for a child to end. Only other processes' /proc entries would show whether the request is from
 *   that child or its descendants.
 */
export type Blocker = "spawn" | "spawnSync";

/**
 * Returns a function that finds the blocker of a thread's first request, if there is one.
 *
 * @param ping returns whether the serving thread responds within that many milliseconds
 */
export function createBlockerTest(
	server: number,
	ping: (timeout: number) => boolean,
): (thread: number) => Blocker | undefined {
	const running = new Set<number>();
	const findBlocker = (thread: number): Blocker | undefined => {
		const children = (): string => readTaskFile(server, "children");
		let [busy, idle] = [0, 0];
		while (busy < MAX_PINGS && children() !== "" && !ping(PING_INTERVAL_MS)) {
			const waitsIn = readTaskFile(server, "wchan");
			if (/pipe_(?:read|wait)/.test(waitsIn)) return ` ${children()}`.endsWith(` ${thread} `) ? "spawn" : undefined;
			// A ping wakes the thread's event loop. So this is the separate loop of `spawnSync`.
			if (/ep_poll|epoll_wait/.test(waitsIn)) idle += 1;
			else busy += 1;
			if (idle === MAX_IDLE_PINGS) return "spawnSync";
		}
		return undefined;
	};
	return (thread) => {
		if (running.has(thread)) return undefined;
		const blocker = isOwnThread(thread) ? undefined : findBlocker(thread);
		if (running.size >= MAX_REMEMBERED_THREADS) running.clear();
		if (blocker !== "spawn") running.add(thread);
		return blocker;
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
