/**
 * Keeps the node that has claimed a run informed of whether the run needs its concurrency slot.
 *
 * S1  one request is in flight at a time, so the latest state arrives last.
 * S2  a request that fails is retried while the attempt lasts, with one warning. What the run waits for may need its slot.
 * S3  the search for that node asks a few nodes at a time, and its result is remembered.
 */
import { backoff, type Timer } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import { PARK_DELAY_MS } from "./run-wait.js";

/** Most runs are suspended within this time, so few have to search for their slots. */
const SEARCH_AFTER_MS = 2 * PARK_DELAY_MS;
const MAX_BACKOFF_MS = 30_000;
const MAX_CONCURRENT_REQUESTS = 8;

/** The name of the node that has claimed the run, if it got the request. A node of 0.3.0 obeys, but returns nothing. */
type Reply = PromiseLike<string | undefined>;
type Attempt = Pick<RunningTask, "clock" | "isOver" | "aborted">;

export interface SlotOptions {
	/** See `durableCalls.setWaiting`. */
	readonly send: (isWaiting: boolean, forwards: boolean | string) => Reply;
	readonly warn: (error: unknown) => void;
}

export class RemoteSlot {
	readonly #task: Attempt;
	readonly #options: SlotOptions;
	#waits = 0;
	#claimer: string | undefined;
	/** Whether other nodes are asked although `#claimer` is unknown. */
	#searches = false;
	#isSending = false;
	#failures = 0;
	#timer: Timer | undefined;

	constructor(task: Attempt, options: SlotOptions) {
		this.#task = task;
		this.#options = options;
	}

	/** The slot is free while the run has any wait. */
	countWaits(change: 1 | -1): void {
		this.#waits += change;
		if (this.#waits === (change === 1 ? 1 : 0)) void this.#send();
	}

	async #send(): Promise<void> {
		const task = this.#task;
		this.#timer?.cancel();
		if (this.#isSending || task.isOver || task.aborted) return;
		const isWaiting = this.#waits > 0;
		this.#isSending = true;
		try {
			this.#claimer = await this.#options.send(isWaiting, this.#claimer ?? this.#searches);
		} catch (error) {
			return this.#retry(error);
		} finally {
			this.#isSending = false;
		}
		this.#failures = 0;
		this.#searches &&= isWaiting;
		if (isWaiting !== this.#waits > 0) return this.#send();
		if (!isWaiting || this.#claimer !== undefined || this.#searches) return;
		this.#timer = task.clock.schedule(SEARCH_AFTER_MS, () => {
			this.#searches = true;
			void this.#send();
		});
	}

	#retry(error: unknown): void {
		// The first failure may only show that the attempt is about to be aborted.
		if (this.#failures === 1) this.#options.warn(error);
		this.#timer = this.#task.clock.schedule(
			backoff(this.#failures++, PARK_DELAY_MS, MAX_BACKOFF_MS),
			() => void this.#send(),
		);
	}
}

/** @throws the error of a node, if none of the others has claimed the run */
export async function findClaimer(
	nodes: readonly string[],
	request: (node: string) => Reply,
): Promise<string | undefined> {
	const errors: unknown[] = [];
	for (let first = 0; first < nodes.length; first += MAX_CONCURRENT_REQUESTS)
		for (const reply of await Promise.allSettled(nodes.slice(first, first + MAX_CONCURRENT_REQUESTS).map(request))) {
			if (reply.status === "rejected") errors.push(reply.reason);
			else if (reply.value !== undefined) return reply.value;
		}
	if (errors.length > 0) throw errors[0];
	return undefined;
}
