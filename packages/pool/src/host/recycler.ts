/**
 * Replaces threads that have reached a limit of `pool.recycle`. Such a thread has a `quota` of 0, and gets no new calls.
 *
 * R1  it is replaced when it could have started another task. So recycling does not make more tasks run at once than
 *     `pool.threads` and `pool.tasks` allow.
 * R2  if too many replaced threads still finish their tasks, calls wait up to MAX_DELAY_MS for one of them to end. Then
 *     the thread takes calls again until it can be replaced, because those tasks may be waiting for these calls.
 */
import type { Clock } from "@skein/kernel";

const MAX_DELAY_MS = 1_000;

/** The `quota` of a thread that takes any number of calls. */
export const NO_QUOTA = -1;

/** When a thread is replaced. A limit that is absent does not apply. */
export interface RecycleLimits {
	/** How many tasks a thread runs, not counting calls with a key. */
	readonly tasks?: number | undefined;
	/** The bytes of a thread's heap and buffers. */
	readonly memory?: number | undefined;
}

export interface RecycledChannel {
	/** How many more calls the thread takes. */
	quota: number;
	/** How many of its calls the thread has not started. */
	readonly movable: number;
	/** How many of its tasks count against `pool.tasks`. */
	readonly active: number;
}

export interface RecyclerOwner<L> {
	/** The channels that have not been replaced. */
	channels(): readonly L[];
	/** The maximum number of tasks in flight in one thread. */
	readonly tasks: number;
	/** Returns false if no other thread can start now. */
	replace(channel: L): boolean;
}

export class Recycler<L extends RecycledChannel> {
	readonly #owner: RecyclerOwner<L>;
	readonly #clock: Clock;
	/** Since when each of these channels waits for a replacement. */
	readonly #since = new WeakMap<L, number>();

	constructor(owner: RecyclerOwner<L>, clock: Clock) {
		this.#owner = owner;
		this.#clock = clock;
	}

	/** Called whenever a thread has reported something, and regularly while calls are in flight. */
	check(): void {
		for (const channel of this.#owner.channels()) {
			const since = this.#since.get(channel);
			if (since === undefined && (channel.quota !== 0 || channel.movable > 0 || channel.active >= this.#owner.tasks))
				continue;
			if (this.#owner.replace(channel)) continue;
			const now = this.#clock.now();
			if (since === undefined) this.#since.set(channel, now);
			else if (now - since >= MAX_DELAY_MS) channel.quota = NO_QUOTA;
		}
	}
}
