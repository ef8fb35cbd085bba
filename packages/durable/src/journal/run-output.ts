/**
 * Writes the stream and the state of a run.
 *
 * P1  each item has the position of the last write outside of steps, and a replay skips the writes up to there. After an outcome that
 *     a later attempt has stored, nothing is skipped, because a retry or changed code may write other things.
 * P2  before a step writes, the journal notes where. If that attempt fails or is lost, a mark follows its items.
 * P3  what a step has written is stored before its outcome.
 * P4  outside of steps, a write resolves at once, because a replay could not repeat its timing. It is stored before the next step begins.
 * P5  the marks for earlier attempts come before all new items, because readers of a failed run have got them at those offsets.
 */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { Channel, OutputHead, OutputItem, WritePosition } from "../run-store.js";
import { valueBytes } from "../stored-record.js";
import type { Execution } from "./execution.js";
import { batchSize } from "./journal-writer.js";
import { stepWatch } from "./step-watch.js";
import { NOTHING, unfinishedWrites } from "./stored-journal.js";

/** With so many items queued, a write outside of steps waits for the store, too. */
const MAX_QUEUED = 10_000;

interface Write extends Pick<OutputHead, "step" | "discardFrom"> {
	readonly bytes: Uint8Array;
	/** The next two are set outside of steps. */
	readonly position?: WritePosition;
	/** See `Progress.token`. */
	readonly outcomeToken?: number;
}

type Last = Pick<OutputItem, "offset" | "position" | "step">;

export class RunOutput {
	readonly #execution: Execution;
	readonly #channel: Channel;
	readonly #queue: { readonly write: Write; readonly done: () => void }[] = [];
	/** The offset of the first item of each step's latest attempt. */
	#firstOffsets: Map<string, number> | undefined;
	#last: Last | undefined;
	#position: WritePosition | undefined;
	#ownWrite: Promise<void> | undefined;
	#flushing: Promise<void> | undefined;

	constructor(execution: Execution, channel: Channel) {
		this.#execution = execution;
		this.#channel = channel;
	}

	/** Stays pending if the attempt is lost. */
	write(bytes: Uint8Array, step: string | undefined): Promise<void> {
		if (step !== undefined) return this.#add({ bytes, step });
		const { journal, facts, token } = this.#execution;
		const { outcomes, token: outcomeToken } = journal.progress;
		const index = outcomes === this.#position?.outcomes ? this.#position.index + 1 : 1;
		this.#position = { restarts: facts.restarts ?? 0, outcomes, index, count: (this.#position?.count ?? 0) + 1, token };
		this.#ownWrite = this.#add({ bytes, position: this.#position, outcomeToken });
		return this.#queue.length < MAX_QUEUED ? Promise.resolve() : this.#ownWrite;
	}

	/** Resolves when the writes outside of steps are stored, or the attempt is lost. Undefined if nothing is being written. */
	flushOwn(): Promise<void> | undefined {
		return this.#flushing && Promise.race([this.#ownWrite, this.#flushing]);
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

	#offsets(): Map<string, number> {
		this.#firstOffsets ??= unfinishedWrites(this.#execution.journal.entries!);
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
				if (this.#last === undefined && this.#channel === "stream") this.#markEarlierAttempts();
				this.#last ??= await this.#readLast();
				while (this.#queue.length > 0 && !journal.writer.isClosed) await this.#storeBatch();
			} catch (error) {
				execution.fail(error);
			}
			this.#flushing = undefined;
		});
	}

	#markEarlierAttempts(): void {
		const marks = [...this.#offsets()].map(([step, discardFrom]) => ({ bytes: NOTHING, step, discardFrom }));
		this.#queue.unshift(...marks.map((write) => ({ write, done: () => undefined })));
		this.#offsets().clear();
	}

	/** After its last outcome, an attempt that then failed may have set a state which the retry does not set. */
	#correctsState({ outcomes }: WritePosition, { step, position }: Last): boolean {
		const isRetry = this.#channel === "state" && this.#execution.task.attempt > 0;
		return isRetry && step === undefined && outcomes === position?.outcomes;
	}

	async #readLast(): Promise<Last> {
		const execution = this.#execution;
		const last = await execution.ask(() => spawnBlocking(durableCalls.lastOutput, execution.run, this.#channel));
		return { offset: last?.offset ?? -1, position: last?.position, ...(last?.step && { step: last.step }) };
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
			const own = write.position;
			if (own !== undefined && isStored(own, outcomeToken, last.position) && !this.#correctsState(own, last)) continue;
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
