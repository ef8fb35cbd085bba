/**
 * Chooses the thread of a new actor. An actor that a task spawns stays in the task's thread, where messages are cheapest, unless other
 * threads are idle. Other actors take the threads of their node round-robin.
 *
 * T1  a thread that was idle gets its share of further actors, although it is busy with starting the first one.
 * T2  a thread that spawns actors itself is not idle: it only waits for them to start.
 */
import type { Clock, ThreadState } from "@skein/kernel";

/** Spawns belong to one burst if at most this many milliseconds are between them. */
export const MAX_BURST_GAP_MS = 100;

/** For how long a thread counts as idle after it was seen to be (T1). It may have to start, and to import the class. */
export const IDLE_RETENTION_MS = 5_000;
const NEVER = Number.NEGATIVE_INFINITY;

export class ThreadChoice {
	readonly #clock: Clock;
	/** The key of the thread that got the last actor, by the name of its node. */
	readonly #last = new Map<string, number>();
	/** When each thread of this node last spawned an actor, and when it was last seen idle, by its key. */
	readonly #spawnedAt: number[] = [];
	readonly #idleAt: number[] = [];

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * The keys of the threads of this node for the actors that one of them spawns now. Undefined if that one gets no calls with a key.
	 * @param threads by their keys
	 */
	near(
		origin: number,
		threads: readonly (Pick<ThreadState, "origin" | "isIdle"> | undefined)[],
	): ReadonlySet<number> | undefined {
		const own = threads.findIndex((thread) => thread?.origin === origin);
		if (own < 0) return undefined;
		const now = this.#clock.now();
		const keys = new Set([own]);
		this.#spawnedAt[own] = now;
		for (const [key, thread] of threads.entries()) {
			if (now - (this.#spawnedAt[key] ?? NEVER) <= MAX_BURST_GAP_MS) this.#idleAt[key] = NEVER;
			else if (thread?.isIdle === true) this.#idleAt[key] = now;
			if (now - (this.#idleAt[key] ?? NEVER) <= IDLE_RETENTION_MS) keys.add(key);
		}
		return keys;
	}

	/** The key of the thread whose turn it is. */
	next(node: string, threads: number, among?: ReadonlySet<number>): number {
		let key = this.#last.get(node) ?? -1;
		for (let tries = 0; tries < threads; tries += 1) {
			key = (key + 1) % threads;
			if (among?.has(key) !== false) break;
		}
		this.#last.set(node, key);
		return key;
	}
}
