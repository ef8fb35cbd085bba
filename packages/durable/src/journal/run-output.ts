/**
 * Writes the stream and the state of a run.
 *
 * P1  what the function writes outside of steps is counted, and each item has the count. So a replay skips what is stored.
 * P2  before a step writes, the journal notes where. If that attempt fails or is lost, a mark follows its items.
 */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { Channel, OutputHead, OutputItem } from "../run-store.js";
import { valueBytes } from "../stored-record.js";
import type { Execution } from "./execution.js";
import { stepWatch } from "./step-watch.js";
import { NOTHING } from "./stored-journal.js";

const MAX_ITEMS = 500;
/** A batch ends with the item that reaches this size. */
const MAX_BYTES = 1024 * 1024;

interface Write extends Pick<OutputHead, "step" | "discardFrom"> {
	readonly bytes: Uint8Array;
	/** Its number among the writes outside of steps, from 1. */
	readonly count?: number;
}

export class RunOutput {
	readonly #execution: Execution;
	readonly #channel: Channel;
	readonly #queue: { readonly write: Write; readonly done: () => void }[] = [];
	/** The offset of the first item of each step's latest attempt. */
	#firstOffsets: Map<string | number, number> | undefined;
	#last: Pick<OutputItem, "offset" | "count"> | undefined;
	#count = 0;
	#flushing: Promise<void> | undefined;

	constructor(execution: Execution, channel: Channel) {
		this.#execution = execution;
		this.#channel = channel;
	}

	/** Stays pending if the attempt is lost. */
	write(bytes: Uint8Array, step: string | undefined): Promise<void> {
		return this.#add(step === undefined ? { bytes, count: ++this.#count } : { bytes, step });
	}

	/** Marks what the last attempt of the step has written. Returns undefined if that is nothing. */
	discard(step: string): Promise<void> | undefined {
		if (this.#flushing === undefined && !this.#offsets().has(step)) return undefined;
		return this.idle().then(() => {
			const discardFrom = this.#offsets().get(step);
			this.#offsets().delete(step);
			if (discardFrom !== undefined) void this.#add({ bytes: NOTHING, step, discardFrom });
			return this.idle();
		});
	}

	async idle(): Promise<void> {
		while (this.#flushing !== undefined) await this.#flushing;
	}

	#offsets(): Map<string | number, number> {
		this.#firstOffsets ??= new Map(
			this.#execution.journal.entries!.flatMap(({ group, name, bytes }) =>
				group === "wrote" ? [[name, Number(valueBytes.toValue(bytes))]] : [],
			),
		);
		return this.#firstOffsets;
	}

	#add(write: Write): Promise<void> {
		if (stepWatch.replay !== undefined) return Promise.resolve();
		return new Promise((done) => {
			this.#queue.push({ write, done });
			this.#flushing ??= this.#flush();
		});
	}

	async #flush(): Promise<void> {
		const execution = this.#execution;
		const { journal } = execution;
		await journal.load();
		await execution.awake();
		await journal.work({ group: "wrote", name: this.#channel }, async () => {
			try {
				this.#last ??= await this.#readLast();
				while (this.#queue.length > 0 && !journal.writer.isClosed) await this.#storeBatch();
			} catch (error) {
				execution.fail(error);
			}
			this.#flushing = undefined;
		});
	}

	async #readLast(): Promise<Pick<OutputItem, "offset" | "count">> {
		const execution = this.#execution;
		const last = await execution.ask(() => spawnBlocking(durableCalls.lastOutput, execution.run, this.#channel));
		return { offset: last?.offset ?? -1, count: last?.restarts === execution.facts.restarts ? (last?.count ?? 0) : 0 };
	}

	async #storeBatch(): Promise<void> {
		const execution = this.#execution;
		const { run, token, journal, facts } = execution;
		const items: OutputItem[] = [];
		const notes: Promise<void>[] = [];
		let [taken, size] = [0, 0];
		for (; taken < Math.min(MAX_ITEMS, this.#queue.length) && size < MAX_BYTES; taken += 1) {
			const { write } = this.#queue[taken]!;
			const last = items.at(-1) ?? this.#last!;
			if (write.count !== undefined && write.count <= last.count) continue;
			const offset = last.offset + 1;
			const { step, discardFrom, count = last.count } = write;
			if (this.#channel === "stream" && step !== undefined && discardFrom === undefined && !this.#offsets().has(step)) {
				this.#offsets().set(step, offset);
				notes.push(journal.store({ group: "wrote", name: step, bytes: valueBytes.ofResult(offset) }));
			}
			items.push({ ...write, offset, count, ...(facts.restarts === undefined ? {} : { restarts: facts.restarts }) });
			size += write.bytes.length;
		}
		await Promise.all(notes);
		const sent = this.#channel === "state" ? items.slice(-1) : items;
		if (
			sent.length > 0 &&
			!(await execution.ask(() => spawnBlocking(durableCalls.addOutput, run, token, this.#channel, sent)))
		)
			return execution.lose();
		this.#last = items.at(-1) ?? this.#last;
		for (const { done } of this.#queue.splice(0, taken)) done();
	}
}
