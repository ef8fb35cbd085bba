/** Decides whether the node that has taken a run may still store something for it. */
import type { RunHead } from "../run-records.js";
import type { StoredRecord } from "../stored-record.js";
import { largeValues } from "./large-values.js";
import { findIn } from "./locate-run.js";
import { retainedRun } from "./retained-run.js";
import type { RunQueue } from "./run-queue.js";
import type { Lease, TakenRun, UseQueue } from "./taken-run.js";
import { unlistedFailures } from "./unlisted-failures.js";

export type Try = { readonly queue: RunQueue; readonly mayStore: Promise<boolean> };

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

	/** Reads large arguments. Undefined if a cancel has removed them, which it does after the record. */
	readArguments(record: StoredRecord<RunHead>): Promise<Uint8Array | undefined> {
		return this.#use((queue) =>
			largeValues.get(queue, "arguments", record).catch(async (error: unknown) => {
				if (await this.isCurrent(queue)) throw error;
				return undefined;
			}),
		);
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

	/** Calls `write` with each try, which must await `mayStore` before it stores the outcome. */
	storeOutcome(write: (one: Try) => Promise<boolean>): Promise<boolean> {
		let tries = 0;
		return this.#use((queue) => write({ queue, mayStore: this.#mayStore(queue, tries++ > 0) }));
	}

	/** Like `storeOutcome`, but does not repeat a failure that has its end. A retry may remove that at any time, and it must not come back. */
	storeFailure(write: (one: Try) => Promise<boolean>): Promise<boolean> {
		let tries = 0;
		return this.#use(async (queue) => {
			const isRepeated = tries++ > 0;
			// A retry removes the run's record before its end, so they are read in the opposite order.
			const end = isRepeated ? await findIn(queue, "ends", this.#taken.id) : undefined;
			const mayStore = this.#mayStore(queue, isRepeated);
			return end?.head.status === "failed" ? mayStore : write({ queue, mayStore });
		});
	}

	async #mayStore(queue: RunQueue, isRepeated: boolean): Promise<boolean> {
		return (await this.isLatest(queue, isRepeated)) && this.#lease.isValid;
	}

	/**
	 * Removes the record in `failed` that an interrupted failure or retry has left. Call it when the attempt has begun. An earlier one may
	 * still store its end: then the end is seen here, or that attempt sees that it is replaced, and calls `restoreFailure`.
	 * If its node is lost before that, the sweep lists the run.
	 */
	async removeStaleFailure(queue: RunQueue): Promise<void> {
		const { id } = this.#taken;
		const failed = await queue.find("failed", id);
		if (failed === undefined || (await queue.find("ends", id)) !== undefined) return;
		// After the lease, it may be the record of a later node that fails the run without beginning it.
		if ((await this.isLatest(queue, true)) && this.#lease.isValid) await unlistedFailures.add(queue, id, failed);
	}

	/** Stores the record in `failed` again if a later attempt may have taken it for stale. Call it after the end was stored. */
	async restoreFailure(queue: RunQueue, record: Uint8Array): Promise<void> {
		// A run that has crashed too often fails without a token, and so always looks replaced.
		if (this.token === undefined && this.#lease.isValid) return;
		const { id } = this.#taken;
		if ((await this.isReplaced(queue)) && (await findIn(queue, "ends", id))?.head.status === "failed")
			await queue.put("failed", id, record);
	}

	/**
	 * For the requests that follow `isLatest`. After an outage or a pause, the key may have its next run. So the request is dropped, and
	 * returns undefined, unless the record is current.
	 */
	ifCurrent<T>(request: (queue: RunQueue) => Promise<T>): Promise<T | undefined> {
		let tries = 0;
		return this.#use((queue): Promise<T | undefined> => {
			this.#hadOutage ||= tries++ > 0;
			if (!this.#hadOutage && this.#lease.isValid) return request(queue);
			return this.isCurrent(queue).then((isCurrent) => (isCurrent ? request(queue) : undefined));
		});
	}
}
