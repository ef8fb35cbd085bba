/**
 * A run that this node has taken, from its beginning to its outcome.
 *
 * T1  a run stays in the queue until its end was stored, or until it was stored as sleeping.
 * T2  a run is not started if it has ended or sleeps.
 * T3  its lease is renewed until it is released.
 * T4  an error counts only while the lease is valid. Otherwise the run belongs to another node.
 * T5  only attempts that have begun count as lost. A node may have refused the run, or never have received it.
 * T6  a node that has lost the run takes no fencing token, however long it was paused.
 * T7  a write that is repeated after an outage checks again that its attempt is the latest. For a result, its record must be current.
 */
import { errorMessage, type InFlight, realDate } from "@skein/kernel";
import type { Parked } from "../journal/run-facts.js";
import { type RunHead, rankOf } from "../run-records.js";
import type { ClaimedRun, QueueKind, RunConsumer } from "../run-store.js";
import { readRecord, type StoredRecord, writeRecord } from "../stored-record.js";
import { AttemptFence, type Try } from "./attempt-fence.js";
import { largeValues } from "./large-values.js";
import { findEnd, findIn } from "./locate-run.js";
import { type Attempt, countLosses, markOldChildren, retainedRun } from "./retained-run.js";
import { wakeForMissedCancel } from "./run-control.js";
import { runEnds, wakeRun } from "./run-ends.js";
import { runSignals } from "./run-messages.js";
import { runNotes } from "./run-notes.js";
import { runRemains } from "./run-remains.js";
import { storedJournal } from "./stream-journal.js";
import { definedOf, inBatches, type PutOptions, type StreamEnd, type StreamHead } from "./streams.js";
import type { Lease, TakenRun, UseQueue } from "./taken-run.js";

/** Ten years. */
const MAX_PARK_MS = 3_650 * 24 * 3_600_000;

export interface StreamRunOptions {
	readonly use: UseQueue;
	readonly node: Pick<RunConsumer, "name" | "warn">;
	readonly lease: Lease;
	/** The attempts of the node that have begun, by their tokens. */
	readonly attempts: InFlight<AttemptFence>;
	/** Removes a completed run from the queue soon, together with other requests. */
	readonly linger: (taken: TakenRun) => void;
	/** Called last by `release`. */
	readonly released: () => Promise<void>;
}

export class StreamRun implements ClaimedRun {
	readonly id: string;
	readonly queueKind: QueueKind;
	readonly head: RunHead;
	readonly isNew: boolean;
	readonly #taken: TakenRun;
	readonly #record: StoredRecord<StreamHead>;
	readonly #options: StreamRunOptions;
	readonly #fence: AttemptFence;
	/** How many attempts were lost since the record was stored. */
	readonly #losses: number;
	#begun: Attempt | undefined;
	/** True once the attempt has an outcome. If the server refuses that, the run comes again when its lease ends, and not at once. */
	#isSettled = false;

	constructor(taken: TakenRun, record: StoredRecord<StreamHead>, losses: number, options: StreamRunOptions) {
		const { woke, claim, due, isParked, value, isReused, hasLargeEntries, staleUntil, ...head } = record.head;
		const lostToo = { attempts: (head.attempts ?? head.failures ?? 0) + losses, lost: (head.lost ?? 0) + losses };
		this.id = taken.id;
		this.queueKind = claim === undefined ? "plain" : "ranked";
		this.head = losses === 0 ? head : { ...head, ...lostToo };
		// A lost attempt is not counted after `durable.keep`, but its journal stays.
		const isUntried = taken.deliveries === 1 && head.attempts === undefined;
		this.isNew = isUntried && (head.hasOwnKey === true || head.generation !== undefined);
		this.#taken = taken;
		this.#record = record;
		this.#losses = losses;
		this.#options = options;
		this.#fence = new AttemptFence(taken, record.head, options);
	}

	/** Returns undefined, and removes the record, if the run has ended or sleeps, or was queued again. */
	static async open(taken: TakenRun, options: StreamRunOptions): Promise<StreamRun | undefined> {
		const record = readRecord<StreamHead>(taken.bytes);
		const losses = taken.deliveries === 1 ? 0 : await options.use((queue) => countLosses(queue, taken));
		const run = new StreamRun(taken, record, losses, options);
		if (!run.#fence.isFirst && (await run.#isOver())) return undefined;
		if (losses > 0 && (await markOldChildren(run, options.use))) return undefined;
		const { staleUntil } = record.head;
		if (staleUntil !== undefined) await options.use((queue) => runRemains.removeJournal(queue, taken.id, staleUntil));
		return run;
	}

	async begin(): Promise<{ readonly token: number; readonly args: Uint8Array } | undefined> {
		const { use, lease } = this.#options;
		const { head, body } = this.#record;
		let last = this.#fence.isFirst ? 0 : await this.#lastToken();
		if (last === undefined) return undefined;
		const args = head.value === undefined ? body : await this.#fence.readArguments(this.#record);
		if (args === undefined) return undefined;
		const attempt = this.#attempt(args);
		for (; last !== undefined && lease.isValid; last = await this.#lastToken()) {
			const token = await use((queue) => queue.put("begun", this.id, retainedRun.begun(attempt), { sequence: last }));
			if (token === undefined) continue;
			// After a pause of more than `durable.keep`, the record of a later attempt has expired.
			if (!lease.isValid && (await this.#isOver())) return undefined;
			this.#begun = attempt;
			this.#fence.token = token;
			this.#options.attempts.set(token, this.#fence);
			// Only a lost attempt, or a retry, can have left one.
			if (this.#taken.deliveries > 1 || head.lost || (head.attempts === 0 && !head.isParked))
				await use((queue) => this.#fence.removeStaleFailure(queue));
			return { token, args };
		}
		return undefined;
	}

	async report(bytes: Uint8Array): Promise<void> {
		await this.#options.use(async (queue) => {
			if (await this.#fence.isReplaced(queue)) return;
			await queue.put("progress", this.id, writeRecord({}, bytes));
		});
	}

	isFinal(): Promise<boolean> {
		return this.#options.use((queue) => storedJournal.isFinal(queue, this.id, this.#fence.token ?? 0));
	}

	async complete(bytes: Uint8Array, hasJournal: boolean): Promise<void> {
		const { use, node, linger } = this.#options;
		const { id, head } = this;
		const begun = this.#begun!;
		const fence = this.#fence;
		this.#isSettled = true;
		if (!(await use((queue) => fence.isLatest(queue)))) return;
		const remains = hasJournal ? await fence.ifCurrent((queue) => runRemains.read(queue, id)) : undefined;
		if (remains?.journal.length || retainedRun.isLong(begun.args))
			await fence
				.ifCurrent(async (queue) =>
					retainedRun.keep(queue, id, begun, await storedJournal.fill(queue, remains?.journal ?? [])),
				)
				.catch((error: unknown) => node.warn(`could not retain the journal of a finished run: ${errorMessage(error)}`));
		const isFirstEnd = await fence.ifCurrent((queue) => runEnds.add(queue, id, head, { status: "completed", bytes }));
		if (isFirstEnd === undefined) return;
		await use((queue) => runEnds.announce(queue, id, head));
		// Others wait for the slot of a run with a limit.
		if (this.queueKind === "plain") linger(this.#taken);
		else this.#taken.done();
		// A paused node may have ended it as failed, and a retry needs the arguments and the journal.
		if (!isFirstEnd && ((await use((queue) => findIn(queue, "ends", id)))?.head.status ?? "failed") === "failed")
			return;
		if (head.attempts || head.restarts) await use((queue) => runEnds.removeStaleFailure(queue, id));
		if (remains !== undefined) await use((queue) => runRemains.remove(queue, remains));
		if (this.#record.head.value !== undefined) await use((queue) => largeValues.remove(queue, this.#record.head));
	}

	/** Stores the run twice: in the list of failed runs for people, and as ended for those who wait for it. */
	async fail(head: RunHead, bytes: Uint8Array): Promise<void> {
		const { use, lease } = this.#options;
		this.#isSettled = true;
		const isStored = await this.#fence.storeFailure(async (one) => {
			const record = await this.#put(one, "failed", head);
			const isListed = record !== undefined && lease.isValid;
			const end = { status: "failed" as const, bytes, ...definedOf({ failedRecord: record?.sequence }) };
			if (isListed && (await runEnds.add(one.queue, this.id, head, end)))
				await this.#fence.restoreFailure(one.queue, record.bytes);
			else await runEnds.removeIfCancelled(one.queue, "failed", this.id);
			return isListed;
		});
		if (!isStored) return;
		await use((queue) => runEnds.announce(queue, this.id, head));
		this.#done();
	}

	async sleep(head: RunHead, delay: number): Promise<void> {
		const due = realDate() + delay;
		await this.#wait({ ...head, due }, { due, rank: rankOf(head) });
		// A run that is due finds its end when it is taken.
		if (delay === 0) return;
		await this.#options.use((queue) => runEnds.removeIfCancelled(queue, "waits", this.id));
		if (head.onCancel !== undefined) await this.#options.use((queue) => wakeForMissedCancel(queue, this.id));
	}

	async park(head: RunHead, { until, signal, runs }: Parked): Promise<void> {
		const { use } = this.#options;
		const { id } = this;
		await use((queue) => inBatches(runs, (run) => runEnds.addWaiter(queue, run, id)));
		const due = Math.min(until ?? Number.POSITIVE_INFINITY, realDate() + MAX_PARK_MS);
		const options = { due, rank: rankOf(head), awaits: signal ?? ("others" as const) };
		await this.#wait({ ...head, due, isParked: true, hasJournal: true }, options);
		// What came before the record was there has not woken it.
		await use(async (queue) => {
			const hasSignal = signal !== undefined && (await runSignals.list(queue, id, signal)).length > 0;
			if (hasSignal || (await runEnds.times(queue, runs)).length > 0) await wakeRun(queue, id);
			else await runEnds.removeIfCancelled(queue, "waits", id);
		});
	}

	/** The new record says which entries are void, and the node that takes it removes them. */
	async restart(head: RunHead, args: Uint8Array): Promise<void> {
		const { use } = this.#options;
		this.#isSettled = true;
		const record = await use(async (queue) => {
			const staleUntil = await runRemains.closeJournal(queue, this.id);
			return largeValues.put(queue, "arguments", { head: { ...head, due: realDate(), staleUntil }, body: args });
		});
		let isSent = false;
		const isStored = await this.#fence.storeOutcome(async ({ queue, mayStore }) => {
			if (!(await mayStore)) return false;
			isSent = true;
			await queue.put("waits", this.id, writeRecord(record.head, record.body), { rank: rankOf(head) });
			return true;
		});
		// The server may have a record that it has not acknowledged, and that needs the arguments.
		if (!isStored) return isSent ? undefined : use((queue) => largeValues.remove(queue, record.head));
		this.#done();
		await use((queue) => largeValues.remove(queue, this.#record.head));
	}

	/** Leaves the run to other nodes, which counts as nothing. */
	async putBack(): Promise<void> {
		try {
			await this.sleep(this.head, 0);
		} finally {
			await this.release();
		}
	}

	async release(): Promise<void> {
		const { use, lease, released } = this.#options;
		try {
			if (this.#isSettled || !lease.isValid || !(await use((queue) => this.#fence.isLatest(queue)))) return;
			if (this.#begun === undefined)
				await use((queue) => queue.put("begun", this.id, retainedRun.begun(this.#attempt(this.#record.body))));
			this.#taken.giveBack();
		} finally {
			this.#options.attempts.delete(this.#fence.token ?? 0);
			lease.release();
			await released();
		}
	}

	#attempt(args: Uint8Array): Attempt {
		const { sequence: record, deliveries: delivery } = this.#taken;
		const turn = { record, delivery, times: this.#losses + 1 };
		return { node: this.#options.node.name, attempt: this.head.attempts ?? this.head.failures ?? 0, args, turn };
	}

	/** The token of the attempt before, or 0. Undefined if the run is over, or has begun on a node that got it later. */
	async #lastToken(): Promise<number | undefined> {
		const [last, isOver] = await Promise.all([
			this.#options.use((queue) => retainedRun.lastToken(queue, this.#taken)),
			this.#isOver(),
		]);
		this.#isSettled ||= last === undefined;
		return isOver ? undefined : last;
	}

	#done(): void {
		this.#isSettled = true;
		this.#taken.done();
	}

	/** Even if this try stores nothing, an earlier one may have stored the record. */
	async #wait(head: RunHead, options: PutOptions): Promise<void> {
		this.#isSettled = true;
		const write = async (one: Try) => (await this.#put(one, "waits", head, options)) !== undefined;
		if (await this.#fence.storeOutcome(write)) this.#done();
	}

	/** Returns the record if it was stored. */
	async #put(
		{ queue, mayStore }: Try,
		to: "waits" | "failed",
		head: RunHead,
		options?: PutOptions,
	): Promise<{ readonly bytes: Uint8Array; readonly sequence: number } | undefined> {
		const { id } = this;
		const { value, isReused } = this.#record.head;
		const [isAllowed, steps, large] = await Promise.all([
			mayStore,
			queue.find("steps", id),
			runNotes.find(queue, "large", id),
		]);
		if (!isAllowed) return undefined;
		const marks = definedOf({ value, isReused, hasJournal: steps && true, hasLargeEntries: large && true });
		const record = writeRecord({ attempts: head.failures ?? 0, ...head, ...marks }, this.#record.body);
		return { bytes: record, sequence: (await queue.put(to, id, record, options))! };
	}

	/** Whether the run has ended or sleeps, or its record was replaced. The record is then removed. */
	async #isOver(): Promise<boolean> {
		const { id } = this;
		const { head } = this.#record;
		const isOver = await this.#options.use(async (queue) => {
			const sleeps = this.queueKind === "plain" ? queue.find("waits", id) : undefined;
			const [end, sleeping, isCurrent] = await Promise.all([findEnd(queue, id), sleeps, this.#fence.isCurrent(queue)]);
			const { status, isCopy } = end === undefined ? ({} as Partial<StreamEnd>) : readRecord<StreamEnd>(end.bytes).head;
			// No attempt at this record has failed, so the copy is from before a retry, and is about to be removed.
			const isStale = isCopy === true && status === "failed" && this.#taken.deliveries === 1;
			if (end === undefined || isStale)
				return !isCurrent || (sleeping !== undefined && sleeping.sequence !== head.woke);
			// The node that has stored the end may have been lost before it did this.
			if (isCurrent) await runEnds.announce(queue, id, head);
			// The list of failed runs still needs the arguments.
			if (status !== "failed") await largeValues.remove(queue, head);
			return true;
		});
		if (isOver) this.#done();
		return isOver;
	}
}
