/**
 * A run with a rank, which this node has claimed among the sleeping runs. Its lease is the time at which it would be
 * due again, so it goes to another node if this one ends.
 */
import { randomUUID } from "node:crypto";
import { realDate } from "@skein/kernel";
import type { RunHead } from "../run-records.js";
import { rankOf } from "../run-records.js";
import { readRecord, writeRecord } from "../stored-record.js";
import type { RunQueue } from "./run-queue.js";
import type { Stored } from "./streams.js";
import type { TakenRun, UseQueue } from "./taken-run.js";

export interface ClaimOptions {
	readonly use: UseQueue;
	readonly fail: (error: unknown) => void;
}

export class RankedRun implements TakenRun {
	readonly id: string;
	readonly deliveries: number;
	readonly bytes: Uint8Array;
	readonly sequence: number;
	readonly head: RunHead;
	readonly #options: ClaimOptions;
	readonly #body: Uint8Array;
	/** The number of the latest record. */
	#latest: Promise<number | undefined>;

	constructor(id: string, { sequence, bytes }: Pick<Stored, "sequence" | "bytes">, options: ClaimOptions) {
		const { head, body } = readRecord<RunHead>(bytes);
		this.id = id;
		this.bytes = bytes;
		this.sequence = sequence;
		this.head = head;
		this.deliveries = head.claim?.times ?? 1;
		this.#options = options;
		this.#body = body;
		this.#latest = Promise.resolve(sequence);
	}

	/** Returns undefined if another node was faster. */
	static async take(id: string, { sequence, bytes }: Stored, options: ClaimOptions): Promise<RankedRun | undefined> {
		const { head, body } = readRecord<RunHead>(bytes);
		const claim = { by: randomUUID(), times: (head.claim?.times ?? 0) + 1 };
		const claimed = { ...head, claim };
		const number = await options.use((queue) => store(queue, { id, head: claimed, body }, sequence, queue.lease));
		if (number === undefined) return undefined;
		return new RankedRun(id, { sequence: number, bytes: writeRecord(claimed, body) }, options);
	}

	extend(): void {
		this.#replace((queue) => queue.lease);
	}

	giveBack(): void {
		this.#replace(() => 0);
	}

	/** Does nothing if the record was replaced, for example because the run sleeps now. */
	done(): void {
		const before = this.#latest;
		this.#latest = this.#do(async (queue) => {
			const number = await before;
			if (number !== undefined) await queue.remove("waits", { sequence: number });
			return undefined;
		});
	}

	async written(): Promise<void> {
		await this.#latest;
	}

	#replace(wait: (queue: RunQueue) => number): void {
		const before = this.#latest;
		const { id, head } = this;
		this.#latest = this.#do(async (queue) => {
			const number = await before;
			return number === undefined ? undefined : store(queue, { id, head, body: this.#body }, number, wait(queue));
		});
	}

	async #do<T>(request: (queue: RunQueue) => Promise<T>): Promise<T | undefined> {
		try {
			return await this.#options.use(request);
		} catch (error) {
			this.#options.fail(error);
			return undefined;
		}
	}
}

interface ClaimRecord {
	readonly id: string;
	readonly head: RunHead;
	readonly body: Uint8Array;
}

/** Replaces the record with the number `sequence` by one that is due after `wait` milliseconds. Returns its number. */
async function store(
	queue: RunQueue,
	{ id, head, body }: ClaimRecord,
	sequence: number,
	wait: number,
): Promise<number | undefined> {
	const due = realDate() + wait;
	const number = await queue.put("waits", id, writeRecord({ ...head, due }, body), {
		due,
		sequence,
		rank: rankOf(head),
	});
	if (number !== undefined) return number;
	// After an outage, the record may be the one that this node has stored before.
	const there = await queue.find("waits", id);
	if (there === undefined) return undefined;
	const { claim } = readRecord<RunHead>(there.bytes).head;
	return claim?.by === head.claim?.by ? there.sequence : undefined;
}
