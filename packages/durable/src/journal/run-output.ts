/**
 * Writes the stream and the state of a run.
 *
 * P1  each item has the position of the last write outside of steps, and a replay skips the writes up to there. After an outcome that
 *     a later attempt has stored, nothing is skipped, because a retry or changed code may write other things.
 * P2  before a step writes, the journal notes where. If that attempt fails or is lost, a mark follows its items.
 * P3  what a step has written is stored before its outcome.
 * P4  outside of steps, a write resolves at once, because a replay could not repeat its timing. It is stored before the next step begins.
 * P5  the marks for earlier attempts come before all new items, because readers of a failed run have got them at those offsets.
 * P6  a finished inner step does not run again. When a retry comes to it, its items move to the end: marks, and then copies.
 */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { Channel, OutputHead, OutputItem, WritePosition } from "../run-store.js";
import type { StepAttempt } from "../step-attempt.js";
import { valueBytes } from "../stored-record.js";
import type { Execution } from "./execution.js";
import { InnerItems } from "./inner-items.js";
import { batchSize } from "./journal-writer.js";
import { stepWatch } from "./step-watch.js";
import { NOTHING, unfinishedWrites } from "./stored-journal.js";

/** Backpressure: at this queue length, a write outside of steps waits for the store, too. */
const MAX_QUEUED_ITEMS = 10_000;

interface Write extends Pick<OutputHead, "step" | "discardFrom" | "movedBy"> {
	readonly bytes: Uint8Array;
	/** Set for what a step writes itself. */
	readonly attempt?: StepAttempt;
	/** Set for a placeholder, which the marks and copies of this step replace. */
	readonly moves?: string;
	/** The next two are set outside of steps. */
	readonly position?: WritePosition;
	/** See `Progress.token`. */
	readonly outcomeToken?: number;
}

type Last = Pick<OutputItem, "offset" | "position" | "step">;

export class RunOutput {
	readonly #execution: Execution;
	readonly #channel: Channel;
	#queue: { readonly write: Write; readonly done: () => void }[] = [];
	/** The offset of the first item of each step's latest attempt. */
	#firstOffsets: Map<string, number> | undefined;
	#innerItems: InnerItems | undefined;
	#last: Last | undefined;
	#position: WritePosition | undefined;
	#ownWrite: Promise<void> | undefined;
	#flushing: Promise<void> | undefined;

	constructor(execution: Execution, channel: Channel) {
		this.#execution = execution;
		this.#channel = channel;
	}

	/** If the attempt is lost, it stays pending until `release`. */
	write(bytes: Uint8Array, attempt: StepAttempt | undefined): Promise<void> {
		if (attempt !== undefined) return this.#add({ bytes, step: attempt.name, attempt });
		const { journal, facts, token } = this.#execution;
		const { outcomes, token: outcomeToken } = journal.progress;
		const index = outcomes === this.#position?.outcomes ? this.#position.index + 1 : 1;
		this.#position = { restarts: facts.restarts ?? 0, outcomes, index, count: (this.#position?.count ?? 0) + 1, token };
		this.#ownWrite = this.#add({ bytes, position: this.#position, outcomeToken });
		return this.#queue.length < MAX_QUEUED_ITEMS ? Promise.resolve() : this.#ownWrite;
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

	/** Moves the items of a finished inner step to the end of the output written so far. */
	move(step: string): void {
		if (this.#inner().has(step)) void this.#add({ bytes: NOTHING, moves: step });
	}

	/** Resolves the writes that will not be stored, so that their steps can end. */
	release(): void {
		for (const { done } of this.#queue) done();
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

	#inner(): InnerItems {
		this.#innerItems ??= new InnerItems(this.#execution);
		return this.#innerItems;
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
				while (this.#queue.length > 0 && !journal.writer.isClosed) {
					const { moves } = this.#queue[0]!.write;
					await (moves === undefined ? this.#storeBatch() : this.#expandMove(moves));
				}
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
		const last = await execution.request(() => spawnBlocking(durableCalls.lastOutput, execution.run, this.#channel));
		return { offset: last?.offset ?? -1, position: last?.position, ...(last?.step && { step: last.step }) };
	}

	async #expandMove(step: string): Promise<void> {
		const writes = await this.#inner().move(step, this.#last!.offset);
		this.#queue = [...writes.map((write) => ({ write, done: () => undefined })), ...this.#queue.slice(1)];
	}

	#noteFirstItem({ name, around }: StepAttempt, offset: number): Promise<void> {
		this.#offsets().set(name, offset);
		this.#inner().add(name, offset, around);
		return this.#execution.journal.store({ group: "wrote", name, bytes: valueBytes.ofResult([offset, ...around]) });
	}

	async #storeBatch(): Promise<void> {
		const execution = this.#execution;
		const { run, token } = execution;
		const items: OutputItem[] = [];
		const notes: Promise<void>[] = [];
		const size = batchSize(this.#queue, ({ write }) => write.bytes);
		let taken = 0;
		for (; taken < size && this.#queue[taken]!.write.moves === undefined; taken += 1) {
			const { outcomeToken = 0, attempt, ...write } = this.#queue[taken]!.write;
			const last = items.at(-1) ?? this.#last!;
			const own = write.position;
			if (own !== undefined && isStored(own, outcomeToken, last.position) && !this.#correctsState(own, last)) continue;
			const offset = last.offset + 1;
			if (this.#channel === "stream" && attempt !== undefined && !this.#offsets().has(attempt.name))
				notes.push(this.#noteFirstItem(attempt, offset));
			items.push({ ...write, offset, position: own ?? last.position });
		}
		await Promise.all(notes);
		const sent = this.#channel === "state" ? items.slice(-1) : items;
		if (
			sent.length > 0 &&
			!(await execution.request(() => spawnBlocking(durableCalls.addOutput, run, token, this.#channel, sent)))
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
