/**
 * Writes the stream and the state of a run.
 *
 * P1  each item has the position of the last write outside of steps, and a replay skips the writes up to there. After an outcome that
 *     a later attempt has stored, nothing is skipped, because a retry or changed code may write other things.
 * P2  before a step writes, the journal notes where. If that attempt fails or is lost, a mark follows its items.
 * P3  what a step has written is stored before its outcome.
 */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { Channel, OutputHead, OutputItem, WritePosition } from "../run-store.js";
import { valueBytes } from "../stored-record.js";
import type { Execution } from "./execution.js";
import { batchSize } from "./journal-writer.js";
import { stepWatch } from "./step-watch.js";
import { NOTHING } from "./stored-journal.js";

interface Write extends Pick<OutputHead, "step" | "discardFrom"> {
	readonly bytes: Uint8Array;
	/** The next two are set outside of steps. */
	readonly position?: WritePosition;
	/** See `RunJournal.outcomeToken`. */
	readonly outcomeToken?: number;
}

type Last = Pick<OutputItem, "offset" | "position">;

export class RunOutput {
	readonly #execution: Execution;
	readonly #channel: Channel;
	readonly #queue: { readonly write: Write; readonly done: () => void }[] = [];
	/** The offset of the first item of each step's latest attempt. */
	#firstOffsets: Map<string | number, number> | undefined;
	#last: Last | undefined;
	#position: WritePosition | undefined;
	#flushing: Promise<void> | undefined;

	constructor(execution: Execution, channel: Channel) {
		this.#execution = execution;
		this.#channel = channel;
	}

	/** Stays pending if the attempt is lost. */
	write(bytes: Uint8Array, step: string | undefined): Promise<void> {
		if (step !== undefined) return this.#add({ bytes, step });
		const { journal, facts, token } = this.#execution;
		const { outcomes, outcomeToken } = journal;
		const index = outcomes === this.#position?.outcomes ? this.#position.index + 1 : 1;
		this.#position = { restarts: facts.restarts ?? 0, outcomes, index, count: (this.#position?.count ?? 0) + 1, token };
		return this.#add({ bytes, position: this.#position, outcomeToken });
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

	get isWriting(): boolean {
		return this.#flushing !== undefined;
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

	async #readLast(): Promise<Last> {
		const execution = this.#execution;
		const last = await execution.ask(() => spawnBlocking(durableCalls.lastOutput, execution.run, this.#channel));
		return { offset: last?.offset ?? -1, position: last?.position };
	}

	async #storeBatch(): Promise<void> {
		const execution = this.#execution;
		const { run, token, journal } = execution;
		const items: OutputItem[] = [];
		const notes: Promise<void>[] = [];
		const taken = batchSize(this.#queue, ({ write }) => write.bytes);
		for (const queued of this.#queue.slice(0, taken)) {
			const { outcomeToken = 0, ...write } = queued.write;
			const last = items.at(-1) ?? this.#last!;
			if (write.position !== undefined && isStored(write.position, outcomeToken, last.position)) continue;
			const offset = last.offset + 1;
			const { step, discardFrom, position = last.position } = write;
			if (this.#channel === "stream" && step !== undefined && discardFrom === undefined && !this.#offsets().has(step)) {
				this.#offsets().set(step, offset);
				notes.push(journal.store({ group: "wrote", name: step, bytes: valueBytes.ofResult(offset) }));
			}
			items.push({ ...write, offset, position });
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

function isStored(
	{ restarts, outcomes, index, count }: WritePosition,
	outcomeToken: number,
	last: WritePosition | undefined,
): boolean {
	if (last?.restarts !== restarts || outcomeToken > last.token) return false;
	// In a replay, a branch with slow work of its own comes to its write after more outcomes.
	return outcomes === last.outcomes ? index <= last.index : outcomes < last.outcomes || count <= last.count;
}
