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
const IDLE_PINGS_BEFORE_WARNING = 20;
const MAX_REMEMBERED_THREADS = 256;

/**
 * What keeps the serving thread from a request:
 *
 * - `spawn`: the request is from a child that it is still starting. It is blocked on a pipe until the child has changed
 *   its directory and loaded its executable. That child holds a copy of the FUSE device, so it must be refused at once:
 *   if this process were killed meanwhile, nothing would end the child's wait.
 * - `spawnSync`: it has waited for a child to end for the whole timeout. Only other processes' /proc entries would show
 *   whether the request is from that child or its descendants.
 */
export type Blocker = "spawn" | "spawnSync";

export interface BlockerTestOptions {
	/** The thread that serves the mount. */
	readonly server: number;
	/** How many milliseconds a request waits for the end of a synchronous child. */
	readonly timeout: number;
	/** Returns whether the serving thread responds within that many milliseconds. */
	readonly ping: (timeout: number) => boolean;
	/** Called while a request waits for the end of a synchronous child. */
	readonly warn: () => void;
}

/**
 * Returns a function that finds the blocker of a thread's request, if there is one. A thread that has been served is older
 * than any child that blocks the serving thread later, so it has none.
 */
export function createBlockerTest(options: BlockerTestOptions): (thread: number) => Blocker | undefined {
	const { server, timeout, ping, warn } = options;
	const maxIdlePings = Math.max(IDLE_PINGS_BEFORE_WARNING, timeout / PING_INTERVAL_MS);
	/** Least recently seen first. */
	const served = new Set<number>();
	/** The children at the last timeout. Otherwise the timeouts of a child's requests would add up. */
	let overdue: string | undefined;
	const findBlocker = (thread: number): Blocker | undefined => {
		const children = (): string => readTaskFile(server, "children");
		let [busy, idle] = [0, 0];
		while (busy < MAX_PINGS && children() !== "" && !ping(PING_INTERVAL_MS)) {
			const waitsIn = readTaskFile(server, "wchan");
			if (/pipe_(?:read|wait)/.test(waitsIn)) return ` ${children()}`.endsWith(` ${thread} `) ? "spawn" : undefined;
			// A ping wakes the thread's event loop. So this is the separate loop of `spawnSync`.
			if (/ep_poll|epoll_wait/.test(waitsIn)) {
				[busy, idle] = [0, idle + 1];
				if (idle === IDLE_PINGS_BEFORE_WARNING) warn();
				if (idle >= maxIdlePings) overdue = children();
				if (overdue === children()) return "spawnSync";
			} else busy += 1;
		}
		return undefined;
	};
	return (thread) => {
		const blocker = served.delete(thread) || isOwnThread(thread) ? undefined : findBlocker(thread);
		if (blocker === undefined) served.add(thread);
		if (served.size > MAX_REMEMBERED_THREADS) served.delete(served.values().next().value!);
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
