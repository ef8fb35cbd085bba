/**
 * Limits how many file descriptors one thread uses at a time, so that thousands of concurrent calls fit into a limit of
 * 1,024 open files. The others wait in order.
 */
import { type Clock, type IdleTimer, realClock } from "@skein/kernel";

interface Waiter {
	readonly start: () => void;
	readonly idleTimer: IdleTimer | undefined;
}

/** How often the waiting calls are notified of progress. Each time costs a timer for each of them. */
const PROGRESS_INTERVAL_MS = 500;

export class DescriptorSlots {
	readonly #count: number;
	readonly #clock: Clock;
	readonly #waiters = new Set<Waiter>();
	#used = 0;
	#notifiedAt = Number.NEGATIVE_INFINITY;

	constructor(count: number, clock: Clock = realClock) {
		this.#count = count;
		this.#clock = clock;
	}

	get isIdle(): boolean {
		return this.#used === 0;
	}

	/**
	 * Runs `work`, which must not wait for another of these slots.
	 * @param idleTimer does not expire in the queue while the calls ahead make progress
	 */
	async use<T>(work: () => Promise<T>, idleTimer?: IdleTimer): Promise<T> {
		if (this.#used < this.#count) this.#used += 1;
		else await new Promise<void>((start) => this.#waiters.add({ start, idleTimer }));
		try {
			idleTimer?.signal.throwIfAborted();
			return await work();
		} finally {
			if (idleTimer?.signal.aborted !== true) this.recordProgress();
			const [next] = this.#waiters;
			if (next === undefined) this.#used -= 1;
			else {
				this.#waiters.delete(next);
				next.start();
			}
		}
	}

	recordProgress(): void {
		if (this.#waiters.size === 0 || this.#clock.now() - this.#notifiedAt < PROGRESS_INTERVAL_MS) return;
		for (const { idleTimer } of this.#waiters) if (idleTimer?.signal.aborted === false) idleTimer.heard();
		this.#notifiedAt = this.#clock.now();
	}
}

/** For files on this machine. Node's thread pool runs only four operations at a time, so more would not be faster. */
export const diskSlots = new DescriptorSlots(16);

const MAX_REQUESTS_PER_SERVER = 64;
const servers = new Map<string, DescriptorSlots>();

/** Runs a request. Each server has its own slots, so that one that hangs does not block the others. */
export async function withConnectionSlot<T>(
	url: string,
	idleTimer: IdleTimer,
	work: (idleTimer: IdleTimer) => Promise<T>,
): Promise<T> {
	const server = url.split("/", 3).join("/");
	const slots = servers.get(server) ?? new DescriptorSlots(MAX_REQUESTS_PER_SERVER);
	servers.set(server, slots);
	const heard = (): void => {
		idleTimer.heard();
		slots.recordProgress();
	};
	try {
		return await slots.use(() => work({ signal: idleTimer.signal, heard }), idleTimer);
	} finally {
		if (slots.isIdle) servers.delete(server);
	}
}
