/** The store of the runs on a JetStream server, used over one connection. Nodes of 0.3.0 work on the same streams. */
import { realRandom } from "@skein/kernel";
import type { JournalEntry, NewEntry } from "../journal/stored-journal.js";
import { withCallId } from "../request-ids.js";
import { isRunId, stillRunning, unknownRun } from "../run-records.js";
import type * as Contract from "../run-store.js";
import type { RunTransfer } from "../whole-run.js";
import { addRun } from "./add-run.js";
import { EndedRuns } from "./ended-runs.js";
import { locateRun, requireEnd } from "./locate-run.js";
import { queueDrain } from "./queue-drain.js";
import { retainedRun } from "./retained-run.js";
import { runControl } from "./run-control.js";
import { runEnds } from "./run-ends.js";
import { nextReport, runSignals } from "./run-messages.js";
import { runNotes } from "./run-notes.js";
import { runOutput } from "./run-output.js";
import type { RunQueue } from "./run-queue.js";
import { RunTaker } from "./run-taker.js";
import { runViews } from "./run-views.js";
import { storedJournal } from "./stream-journal.js";
import type { UseQueue } from "./taken-run.js";
import { transferOf } from "./whole-runs.js";

/** How often a caller that waits for a result checks that the run is still stored. */
const RESULT_POLL_MS = 120_000;

export class StreamStore implements Contract.RunStore {
	readonly queue: RunQueue;
	readonly closed: Promise<unknown>;
	readonly transfer: RunTransfer;
	readonly #ends: EndedRuns;
	/** The functions that the server has in its list, or is about to have. */
	readonly #functions = new Map<string, Promise<unknown>>();
	/** An add takes several requests, and `close` waits for all of them. */
	readonly #adding = new Set<Promise<string>>();
	/** The latest debounced call of each key, while it is in flight. The next one waits for it, so that the last one wins. */
	readonly #debouncing = new Map<string, Promise<string>>();
	/** The runs that were passed to `add`. One that comes again after an outage may have ended. */
	static readonly #added = new WeakSet<object>();
	#taker: RunTaker | undefined;

	constructor(queue: RunQueue) {
		this.queue = queue;
		this.closed = queue.closed;
		this.transfer = transferOf(queue);
		this.#ends = new EndedRuns({
			closed: queue.closed,
			find: (id) => requireEnd(queue, id),
			watchNext: (id, timeout) => queue.watchNext("ends", id, timeout),
			subscribeToEnds: (listener) => queue.subscribeToEnds(listener),
		});
	}

	add(run: Contract.NewRun): Promise<string> {
		const before = run.isDebounced === true ? this.#debouncing.get(run.id) : undefined;
		const added = before === undefined ? this.#add(run) : Promise.allSettled([before]).then(() => this.#add(run));
		const forget = (): void => {
			this.#adding.delete(added);
			if (this.#debouncing.get(run.id) === added) this.#debouncing.delete(run.id);
		};
		if (run.isDebounced === true) this.#debouncing.set(run.id, added);
		this.#adding.add(added);
		added.then(forget, forget);
		return added;
	}

	async #add(run: Contract.NewRun): Promise<string> {
		const { id, head } = run;
		await this.#noteFunction(head.function);
		if (head.hasOwnKey === true && head.parent === undefined) {
			if (!StreamStore.#added.has(head)) this.#ends.expect(id);
			else if ((await locateRun(this.queue, id)) !== undefined) return id;
			StreamStore.#added.add(head);
		}
		return withCallId(run, (call) => addRun(this.queue, call));
	}

	cancel(id: string, isForced = false, request?: object): Promise<boolean> {
		return runControl.cancel(this.queue, id, isForced, request);
	}

	wake(id: string): Promise<boolean> {
		return runControl.wake(this.queue, id);
	}

	signal(id: string, signal: Contract.NewSignal): Promise<boolean> {
		return runControl.signal(this.queue, id, signal);
	}

	retry(id: string, at?: number, request?: object): Promise<void> {
		return runControl.retry(this.queue, id, at, request);
	}

	async retryStep(id: string, step: string): Promise<boolean> {
		if ((await this.find(id))?.status === "running") throw stillRunning(id);
		return isRunId(id) && storedJournal.tryStepAgain(this.queue, id, step);
	}

	setDrained(isDrained: boolean): Promise<void> {
		return queueDrain.set(this.queue, isDrained);
	}

	find(id: string): Promise<Contract.FoundRun | undefined> {
		return runViews.find(this.queue, id);
	}

	findByKey(key: string, functions?: readonly string[]): Promise<readonly string[]> {
		return runViews.findByKey(this.queue, key, functions);
	}

	list(query: Contract.RunQuery): Promise<Contract.RunPage> {
		return runViews.list(this.queue, query);
	}

	count(): Promise<Contract.QueueCounts> {
		return runViews.count(this.queue);
	}

	isDrained(): Promise<boolean> {
		return queueDrain.read(this.queue);
	}

	history(id: string): Promise<Contract.RunHistory | undefined> {
		return runViews.history(this.queue, id);
	}

	async ended(id: string, signal?: AbortSignal): Promise<Contract.RunEnd> {
		const { queue } = this;
		if (!isRunId(id)) throw unknownRun(id);
		for (;;) {
			signal?.throwIfAborted();
			const end = await this.#ends.next(id, RESULT_POLL_MS, queue.clock, signal);
			if (end !== undefined) return runEnds.read(queue, end);
		}
	}

	endTimes(ids: readonly string[]): Promise<readonly Contract.EndTime[]> {
		return runEnds.times(this.queue, ids.filter(isRunId));
	}

	signals(id: string, after: number, signal?: AbortSignal): Promise<readonly Contract.Signal[]> {
		return signal === undefined
			? runSignals.list(this.queue, id, after)
			: runSignals.next(this.queue, id, after, signal);
	}

	async progress(id: string, after: number, signal: AbortSignal): Promise<Contract.Report | undefined> {
		for (;;) {
			signal.throwIfAborted();
			const run = isRunId(id) ? await locateRun(this.queue, id, 3) : undefined;
			if (run === undefined) throw unknownRun(id);
			signal.throwIfAborted();
			const next = run.stream === "failed" ? "ended" : await nextReport(this.queue, id, after, signal);
			if (next !== undefined) return next === "ended" ? undefined : next;
		}
	}

	async openJournal(id: string, token: number, isFirst: boolean, after = 0): Promise<readonly JournalEntry[]> {
		const { queue } = this;
		if (await this.#isReplaced(id, token)) return storedJournal.list(queue, id);
		return storedJournal.open(queue, id, {
			token,
			isFirst,
			after,
			retryChild: (run) => runControl.retryChild(queue, run, id),
		});
	}

	async addEntries(
		id: string,
		token: number,
		entries: readonly NewEntry[],
		last: number,
	): Promise<readonly number[] | undefined> {
		const { queue } = this;
		const requestedAt = queue.clock.now();
		if (await this.#isReplaced(id, token)) return undefined;
		const numbers: number[] = [];
		for (const entry of entries) {
			const number = await storedJournal.add(queue, id, { ...entry, token }, numbers.at(-1) ?? last);
			if (number === undefined) return undefined;
			if (entry.signal !== undefined) await runSignals.take(queue, id, entry.signal);
			numbers.push(number);
		}
		// During a pause, another attempt may have completed the run. Its journal is then empty again, and takes a first entry.
		const wasPaused = last === 0 && queue.clock.now() - requestedAt > queue.lease / 3;
		return wasPaused && (await this.#isReplaced(id, token)) ? undefined : numbers;
	}

	async addOutput(
		id: string,
		token: number,
		channel: Contract.Channel,
		items: readonly Contract.OutputItem[],
	): Promise<boolean> {
		return !(await this.#isReplaced(id, token)) && runOutput.add(this.queue, id, token, channel, items);
	}

	lastOutput(id: string, channel: Contract.Channel): Promise<Contract.OutputItem | undefined> {
		return runOutput.last(this.queue, id, channel);
	}

	output(
		id: string,
		from: number,
		cursor: number,
		signal: AbortSignal,
		generation?: number,
	): Promise<Contract.OutputPage | undefined> {
		return runOutput.next(this.queue, id, from, cursor, signal, generation);
	}

	claim(connection: Contract.StoreAccess, node: Contract.RunConsumer): Contract.Claims {
		const queueOf = (store: Contract.RunStore): RunQueue => (store as StreamStore).queue;
		const use: UseQueue = (request, signal) => connection.use((store) => request(queueOf(store)), undefined, signal);
		const taker = new RunTaker(this.queue, { use, node, random: realRandom });
		this.#taker = taker;
		connection.onOpen((store) => {
			(store as StreamStore).#taker = taker;
			taker.connect(queueOf(store));
		});
		return taker;
	}

	async close(): Promise<void> {
		await Promise.allSettled(this.#adding);
		await this.queue.close();
	}

	/** Only the node that has claimed the run knows which record an attempt belongs to. */
	#isReplaced(id: string, token: number): Promise<boolean> {
		return retainedRun.isReplaced(this.queue, id, token, async () => {
			const own = this.#taker?.attempts.get(token);
			return own === undefined ? (await this.find(id))?.status === "running" : own.isCurrent(this.queue);
		});
	}

	#noteFunction(name: string): Promise<unknown> {
		let noted = this.#functions.get(name);
		if (noted === undefined) {
			noted = runNotes.change(this.queue, "functions", "all", (note) =>
				note?.ids.includes(name) ? undefined : { ids: [...(note?.ids ?? []), name] },
			);
			this.#functions.set(name, noted);
			// The caller gets the error, and the next call tries again.
			noted.catch(() => this.#functions.delete(name));
		}
		return noted;
	}
}
