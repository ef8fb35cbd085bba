/** Decides whether the node that has taken a run may still store something for it. */
import type { RunHead } from "../run-records.js";
import { findIn } from "./locate-run.js";
import { retainedRun } from "./retained-run.js";
import type { RunQueue } from "./run-queue.js";
import type { Lease, TakenRun, UseQueue } from "./taken-run.js";

export class AttemptFence {
	/** True if nothing else can have happened to the run, unless the server says so when the run begins. */
	readonly isFirst: boolean;
	/** Undefined until the attempt begins. */
	token: number | undefined;
	readonly #taken: TakenRun;
	readonly #claim: RunHead["claim"];
	readonly #lease: Lease;
	readonly #use: UseQueue;
	#hadOutage = false;

	constructor(taken: TakenRun, head: RunHead, { lease, use }: { readonly lease: Lease; readonly use: UseQueue }) {
		const { hasOwnKey, attempts, woke, value, claim } = head;
		this.isFirst = hasOwnKey === true && taken.deliveries === 1 && (attempts ?? woke ?? value ?? claim) === undefined;
		this.#taken = taken;
		this.#claim = claim;
		this.#lease = lease;
		this.#use = use;
	}

	/** Whether the record is still the one that this node has taken. */
	async isCurrent(queue: RunQueue): Promise<boolean> {
		const { id, sequence } = this.#taken;
		if (this.#claim === undefined) return (await queue.find("runs", id))?.sequence === sequence;
		return (await findIn(queue, "waits", id))?.head.claim?.by === this.#claim.by;
	}

	isReplaced(queue: RunQueue): Promise<boolean> {
		return retainedRun.isReplaced(queue, this.#taken.id, this.token ?? 0, () => this.isCurrent(queue));
	}

	/** Whether the record is current, and no other attempt has begun. */
	async isLatest(queue: RunQueue, isRepeated = false): Promise<boolean> {
		if (this.token === undefined) return this.isCurrent(queue);
		// Whoever removes the record of a first attempt before its outcome also replaces the one in `begun`.
		const skips = !isRepeated && this.isFirst && this.#lease.isValid;
		const [isCurrent, isReplaced] = await Promise.all([skips || this.isCurrent(queue), this.isReplaced(queue)]);
		return isCurrent && !isReplaced;
	}

	/** Removes the record in `failed` that an interrupted failure or retry has left. The run must have been seen to have no end. */
	async removeStaleFailure(queue: RunQueue): Promise<void> {
		const failed = await queue.find("failed", this.#taken.id);
		if (failed !== undefined && (await this.isCurrent(queue)) && this.#lease.isValid)
			await queue.remove("failed", failed);
	}

	/**
	 * For the requests that follow `isLatest`. After an outage or a pause, the key may have its next run. So the request is dropped, and
	 * returns undefined, unless the record is current.
	 */
	ifCurrent<T>(ask: (queue: RunQueue) => Promise<T>): Promise<T | undefined> {
		let tries = 0;
		return this.#use((queue): Promise<T | undefined> => {
			this.#hadOutage ||= tries++ > 0;
			if (!this.#hadOutage && this.#lease.isValid) return ask(queue);
			return this.isCurrent(queue).then((isCurrent) => (isCurrent ? ask(queue) : undefined));
		});
	}
}
