/**
 * What the function of a run waits for. A replay calls the function from the top, and gives it the stored outcomes in their order.
 * `test/run-journal.test.ts` ends it at each point.
 *
 * J1  an outcome, a value or an error, is stored before the function gets it. Only a step gets its signals earlier (`SignalWaits`).
 * J2  stored outcomes come in the order in which they were stored, one in a turn of the loop. So each race has its winner again.
 * J3  a step whose outcome is stored does not run again. Others run when all stored outcomes are delivered.
 * J4  a run waits if no step runs, a sleep, a signal or another run is open, and the function has no work of its own in flight or
 *     awaits a wait that it has asked for since its last outcome. Then it gives back its slot, and soon it is parked.
 * J5  it is an error if the function ends well without having asked for an outcome that is stored, or asks for another one instead.
 * J6  when a later attempt has begun, this one stores nothing and gets nothing.
 * J7  when the function fails, what had the stored errors after which it has asked for nothing new is tried again.
 * J8  steps that run when the function fails end before it is tried again. Those that are known to wait are abandoned. Any other
 *     may await one of the function's open waits, so those still get their outcomes meanwhile.
 */
import { AsyncResource } from "node:async_hooks";
import { nextTurn } from "@skein/kernel";
import { shortLived } from "./attached.js";
import { readOutcome } from "./changed-code.js";
import type { JournalOptions, RequestingStep } from "./journal-options.js";
import { advance, JournalReplayer, NO_PROGRESS, type Progress } from "./journal-replay.js";
import { JournalWriter } from "./journal-writer.js";
import { RunWait, type WaitState } from "./run-wait.js";
import { SeenErrors } from "./seen-errors.js";
import { type EntryGroup, idOf, isNote, type JournalEntry, type Named, type NewEntry } from "./stored-journal.js";

type Wait = Record<"resolve" | "reject", (outcome: unknown) => void> & {
	readonly step: RequestingStep | undefined;
};

const WAITS: ReadonlySet<EntryGroup> = new Set<EntryGroup>(["sleep", "signal", "run"]);

export class RunJournal {
	/** What was stored when the attempt began. Undefined until that is read. */
	entries: readonly JournalEntry[] | undefined;
	/** True once the function has ended. */
	isOver = false;
	hasFailed = false;
	progress: Progress = NO_PROGRESS;
	readonly errors: SeenErrors = new SeenErrors();
	readonly writer: JournalWriter;
	readonly replayer: JournalReplayer;
	readonly #options: JournalOptions;
	readonly #waits = new Map<string, Wait>();
	/** What begins when all stored outcomes are delivered, or when the run is resumed. */
	readonly #starts = new Map<string, () => void>();
	/** What steps have asked for and have not got yet. */
	readonly #inner = new Set<string>();
	/** The steps and calls that are in flight. Each resolves when its outcome is stored. */
	readonly #working = new Map<string, Promise<unknown>>();
	readonly #wait: RunWait;
	#loading: Promise<readonly JournalEntry[]> | undefined;
	#replay: Promise<void> | undefined;
	#phase: "replays" | "live" | "suspended" = "replays";
	#hasRequestedWait = false;
	#abandonsWaiting = false;
	#cancelled: Error | undefined;

	constructor(options: JournalOptions) {
		const { clock, own, replay, add, lose, fail } = options;
		this.#options = options;
		this.#wait = new RunWait(options, {
			state: () => this.state,
			isBusy: () => !this.isLive || (this.isWorking && this.#inner.size === 0),
			park: () => void this.#parkWhenStored(),
		});
		this.writer = new JournalWriter({ add, stored: (entry) => this.#stored(entry), refused: lose, failed: fail });
		this.replayer = new JournalReplayer({
			clock,
			isReadOnly: replay !== undefined,
			describe: options.describe ?? String,
			deliver: (entry) => this.#deliver(entry),
			isAwaited: (id) => this.#waits.has(id),
			fail: (error) => this.#fail(error),
			asked: () => [...this.#starts.keys()],
			isOver: () => this.isOver,
			waits: () => this.#wait.waitInMemory(),
			store: (note) => this.store(note),
		});
		if (own !== undefined) own.onChange = shortLived(() => this.#wait.scheduleCheck());
		if (own !== undefined) own.replayer = this.replayer;
	}

	get isReplaying(): boolean {
		return this.#phase === "replays";
	}

	/** Whether something new may begin now. */
	get isLive(): boolean {
		return this.#phase === "live" && !this.isOver && !this.writer.isClosed;
	}

	/** Whether the open waits get their outcomes now (J8). */
	get takesEvents(): boolean {
		return this.#phase === "live" && !this.writer.isClosed && (!this.isOver || (this.hasFailed && this.isWorking));
	}

	get hasOpenRequests(): boolean {
		return this.#waits.size > 0;
	}

	/** The ids of the open requests that no step or call in flight will end. */
	get notInFlight(): readonly string[] {
		return [...this.#waits.keys()].filter((id) => !this.#working.has(id));
	}

	get isWorking(): boolean {
		return this.#working.size > 0;
	}

	/** Whether a step in flight waits for a timer, a signal or a run. */
	get isStepWaiting(): boolean {
		return this.isWorking && this.#inner.size > 0 && [...this.#inner].some((id) => !this.#working.has(id));
	}

	/** Whether a step has asked for it. */
	isInner(named: Named): boolean {
		return this.#inner.has(idOf(named));
	}

	get state(): WaitState {
		const { own, replay } = this.#options;
		if (!this.isLive || replay !== undefined) return "busy";
		// A step is never cut off, but what it waits for may need its slot.
		if (this.isWorking) return this.isStepWaiting ? "works" : "busy";
		if (this.#waits.size === 0) return "busy";
		if (own?.awaitsCall === true) return "works";
		return (this.#hasRequestedWait && own?.awaitsNewWait !== false) || own?.isWorking === false ? "waits" : "works";
	}

	/** Resolves with `entries`. It stays pending if they cannot be read. */
	load(): Promise<readonly JournalEntry[]> {
		this.#loading ??= new Promise((loaded) => {
			this.#replay = this.#replayAll(loaded);
		});
		return this.#loading;
	}

	/**
	 * @param start is called if there is no stored outcome. Then somebody stores one with `store`.
	 * @param scope see `NewEntry.scope`
	 */
	request(group: EntryGroup, name: string | number, start: () => void, scope?: string): Promise<unknown> {
		if (this.#cancelled !== undefined) return Promise.reject(this.#cancelled);
		const id = idOf({ group, name });
		const { replay, guard } = this.#options;
		const step = this.#options.findStep?.();
		const guarded = guard === undefined || step !== undefined ? start : () => guard({ group, name }, start);
		const begin = replay === undefined ? guarded : () => replay.asks(id);
		this.errors.onRequest(id, group !== "send" && !this.isOver);
		if (step !== undefined) {
			this.#inner.add(id);
			step.usesJournal = true;
		} else if (WAITS.has(group)) this.#hasRequestedWait = true;
		const outcome = new Promise((resolve, reject) => this.#waits.set(id, { resolve, reject, step }));
		if (!this.replayer.serves(id, scope)) this.#begin(id, begin);
		if (this.#phase === "suspended") this.#options.wake?.();
		void this.load();
		this.replayer.notify();
		this.#changed();
		return outcome;
	}

	/** Counts the step or call as in flight until `work` has stored how it ended. */
	work<T>(named: Named, work: () => Promise<T>): Promise<T> {
		const id = idOf(named);
		const working = work();
		this.#working.set(id, working);
		this.#wait.reset();
		return working.then((result) => {
			// After an error, the function may have begun the step again.
			if (this.#working.get(id) === working) this.#working.delete(id);
			if (this.#cancelled !== undefined) this.#waits.get(id)?.reject(this.#cancelled);
			this.#changed();
			return result;
		});
	}

	/** Resolves when the entry is stored and the function has got it, or when the attempt is lost. */
	store(entry: NewEntry): Promise<void> {
		if (isNote(entry)) return this.writer.write(entry);
		const wait = this.#waits.get(idOf(entry));
		const concurrent = this.#waits.size - this.#inner.size - (wait === undefined ? 0 : 1);
		return this.writer.write(wait?.step !== undefined ? { ...entry, isInner: true } : { ...entry, beside: concurrent });
	}

	/** Resolves when no step or call is in flight, and all is stored. */
	async idle(): Promise<void> {
		while (this.isWorking) await Promise.all(this.#working.values()).then(() => undefined);
		await this.writer.idle();
	}

	/** Gives the function this error without storing it: at its waits now, and at each step when that has ended. */
	cancel(error: Error): void {
		this.#cancelled = error;
		for (const [id, { reject }] of this.#waits) if (!this.#working.has(id)) reject(error);
	}

	/** From now on, steps that wait are abandoned, as after a failure (J8). */
	abandonWaiting(): void {
		this.#abandonsWaiting = true;
		this.#changed();
	}

	/** Until `resume`, nothing begins. */
	suspend(): void {
		this.#phase = "suspended";
		this.#wait.reset();
	}

	resume(): void {
		this.#phase = "live";
		const starts = [...this.#starts];
		this.#starts.clear();
		for (const [id, begin] of starts) this.#begin(id, begin);
		this.#wait.reset();
	}

	/**
	 * Called when the function has ended. Returns the entry of its error if the function has handled that, and would fail again.
	 * @throws SKEIN_DURABLE_CHANGED
	 */
	async end(hasFailed: boolean, error?: unknown): Promise<JournalEntry | undefined> {
		this.isOver = true;
		this.hasFailed = hasFailed;
		this.#changed();
		this.replayer.notify();
		// A function that has failed on its way to a stored outcome is only tried again.
		if (this.isReplaying)
			await this.#replay?.catch((problem: unknown) => {
				if (!hasFailed) throw problem;
			});
		if (hasFailed || this.#cancelled !== undefined) await this.idle();
		if (!hasFailed) return undefined;
		const retryNote = this.errors.noteToRetry(error);
		if (retryNote !== undefined) await this.store(retryNote);
		return this.errors.findHandled(error);
	}

	#begin(id: string, begin: () => void): void {
		const isSend = id.startsWith("send ");
		// The journals of earlier releases have no sends, and their later outcomes may follow only from those.
		if (isSend ? this.#phase === "suspended" : this.#phase !== "live") {
			const context = new AsyncResource("RunJournal");
			this.#starts.set(id, () => context.runInAsyncScope(begin));
		} else if (!this.writer.isClosed && (isSend || this.#isNeeded(id))) begin();
	}

	/** A branch that nobody waits for any more begins nothing and gets nothing. */
	#isNeeded(id: string): boolean {
		return !this.isOver || (this.hasFailed && this.#inner.has(id));
	}

	#changed(): void {
		this.#wait.reset();
		if (!(this.hasFailed || this.#abandonsWaiting) || this.#cancelled !== undefined) return;
		nextTurn(() => {
			for (const id of this.#inner) if (!this.#working.has(id)) this.#waits.get(id)?.step?.abandon();
		});
	}

	#stored(entry: JournalEntry): void {
		this.errors.add(entry);
		this.#options.stored?.(entry);
		if (!isNote(entry)) this.#deliver(entry, Number.POSITIVE_INFINITY);
	}

	/** Returns false if nobody waits for it. */
	#deliver(entry: JournalEntry, token = entry.token ?? 0): boolean {
		const id = idOf(entry);
		const wait = this.#waits.get(id);
		if (wait === undefined) return this.isOver && this.errors.wasRequested(id);
		const isNeeded = this.#isNeeded(id);
		this.#waits.delete(id);
		this.#starts.delete(id);
		this.#inner.delete(id);
		// A failed function waits for its steps (J8), and one of them may await this outcome.
		const mayBlock = this.hasFailed && this.#working.size > Number(this.#working.has(id));
		if (!isNeeded && !mayBlock && entry.group !== "send") return true;
		this.#options.replay?.gets(entry);
		if (entry.group !== "send") {
			if (!wait.step) this.progress = advance(this.progress, entry.number, token);
			this.#hasRequestedWait = false;
			this.#options.own?.forgetWaits();
		}
		const value = readOutcome(entry);
		if (entry.failed === true) {
			if (isNeeded || entry.group === "send") this.errors.onOutcome(entry, value);
			wait.reject(value);
		} else wait.resolve(value);
		this.#wait.reset();
		return true;
	}

	async #replayAll(loaded: (entries: readonly JournalEntry[]) => void): Promise<void> {
		try {
			const entries = await this.#options.open();
			for (const entry of entries) {
				this.writer.last = Math.max(this.writer.last, entry.number);
				this.errors.add(entry);
			}
			this.entries = entries;
			loaded(entries);
			await this.replayer.replay(entries);
			this.resume();
		} catch (error) {
			if (this.isOver) {
				this.writer.isClosed = true;
				throw error;
			}
			this.#fail(error);
		}
	}

	#fail(error: unknown): void {
		this.writer.isClosed = true;
		this.#options.fail(error);
	}

	async #parkWhenStored(): Promise<void> {
		if (await this.#options.isOutcomeInFlight?.()) return this.#wait.reset();
		// When a sleep was stored late, it may be over, and its end is stored next.
		await this.writer.idle();
		if (!this.#wait.isDue || this.state !== "waits") return this.#wait.reset();
		this.#options.park();
		this.suspend();
	}
}
