/**
 * The timers, signals and other runs that a function waits for.
 *
 * E1  of the events that end open waits, the earliest is stored first, however late the node notices them.
 * E2  a signal goes to the newest wait of its name that is not known to have lost its race. Without one, it stays queued.
 * E3  a wait that has lost does not time out while a signal is queued that came in time, because it may be awaited again.
 */
import { realDate, type Timer } from "@skein/kernel";
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import { CANCEL_SIGNAL } from "../run-records.js";
import type { Signal } from "../run-store.js";
import { AwaitedRuns } from "./awaited-runs.js";
import { findBlocked, findUsers } from "./blocked-steps.js";
import { turn } from "./journal-writer.js";
import { ReceivedSignals } from "./received-signals.js";
import type { Parked } from "./run-facts.js";
import { idOf, type JournalEntry, type Named, type NewEntry, type Outcome } from "./stored-journal.js";
import { cancelOutcome, followCancel, followStoredCancel } from "./unconfirmed-cancel.js";
import type { WaitHost } from "./wait-host.js";
import { awaitsWait, watchCancel } from "./watch-cancel.js";

/** With more runs open, a signal is compared only with the ends that are known. */
const MAX_COMPARED_RUNS = 100;

/** How long a cancel waits for a function that works outside of steps to reach its next step. */
const CANCEL_GRACE_MS = 1_000;

/** Timers stop while the machine is suspended, and ignore a corrected date. So a long one reads the wall clock daily. */
export const CLOCK_CHECK_INTERVAL_MS = 86_400_000;

/** A sleep, the timeout of a wait for a signal, or the delay before a step's retry. */
export interface OpenTimer extends Named {
	/** In milliseconds since 1970. */
	readonly due: number;
	/** Returns the outcome that is stored, if there is one. */
	readonly fire: () => Outcome | undefined;
}

export class OpenWaits {
	/** True from a request to cancel a run with `onCancel: "throw"`, until the function gets the error. */
	isCancelling = false;
	/** Called when the request is received. */
	onCancel = (): void => undefined;
	readonly signals: ReceivedSignals;
	readonly #execution: WaitHost;
	readonly #runs: AwaitedRuns;
	/** The earliest first. */
	readonly #timers: OpenTimer[] = [];
	readonly #postponed: OpenTimer[] = [];
	#alarm: { readonly due: number; readonly timer: Timer } | undefined;
	readonly #held: Named[] = [];
	#grace: Timer | "over" | undefined;
	/** When the cancel was stored, in milliseconds since 1970. */
	#cancelledAt = 0;
	#hasThrown = false;
	#isStoring = false;
	#hasChanged = false;

	constructor(execution: WaitHost) {
		this.#execution = execution;
		this.#runs = new AwaitedRuns(execution, () => this.scheduleCheck());
		this.signals = new ReceivedSignals(execution, {
			listens: () => this.#expectsCancel,
			onSignal: (signal) => this.#onSignal(signal),
		});
	}

	get #expectsCancel(): boolean {
		return this.#execution.facts.onCancel !== undefined && !this.#hasThrown;
	}

	/** Called with the stored entries, before the function gets any. */
	async open(entries: readonly JournalEntry[]): Promise<void> {
		for (const { signal, isCancel } of entries) {
			if (signal !== undefined) this.signals.skip(signal);
			this.#hasThrown ||= isCancel === true;
		}
		if (!this.#expectsCancel && !followStoredCancel(this.#execution, entries)) return;
		await this.#peek([], true);
		this.signals.listen();
	}

	addTimer(timer: OpenTimer): void {
		this.#timers.splice(this.#timers.findLastIndex(({ due }) => due <= timer.due) + 1, 0, timer);
		this.scheduleCheck();
	}

	/** Keeps a timeout that is due until the next signal is taken (E3). */
	postpone(timer: OpenTimer): undefined {
		this.#postponed.push(timer);
	}

	addRun(run: string, name: string, isInStep: boolean): void {
		this.#runs.add(run, name, isInStep);
		this.scheduleCheck();
	}

	/** Stores the events that have happened. */
	scheduleCheck(): void {
		this.#hasChanged = true;
		if (!this.#isStoring) void this.#storeEvents();
	}

	/** Gives a wait in a step its signal without delay, unless another event may have come first. */
	takeNow(wait: string): void {
		if (!this.isCancelling && this.#runs.size === 0 && this.signals.isOnlyFor(wait)) void this.#takeSignal();
	}

	/** Ends the requests and the timer, which would outlive the call. */
	stop(): void {
		this.#alarm?.timer.cancel();
		this.#alarm = undefined;
		this.signals.stop();
		this.#runs.stop();
	}

	resume(): void {
		this.signals.listen();
		this.#runs.resume();
		this.scheduleCheck();
	}

	/** Asks the store whether an event has happened that the function has not got yet. */
	async hasPendingEvent(): Promise<boolean> {
		try {
			await this.#peek(this.#runs.unknown(true), this.signals.isListening);
		} catch (error) {
			this.#execution.fail(error);
			return true;
		}
		if (!this.#isStoring && !this.isCancelling && this.#earliest() === undefined) return false;
		this.scheduleCheck();
		return true;
	}

	parked(): Omit<Parked, "why"> {
		const signal = this.signals.isListening ? this.signals.last : undefined;
		// A signal may have come since `hasPendingEvent`, and the store would not wake the run for one that it knows.
		const until = this.isCancelling || this.signals.next() !== undefined ? 0 : this.#timers[0]?.due;
		return { until, signal, runs: this.#runs.ids() };
	}

	/** Keeps the error of the cancel from a step that has failed, which may be the loser of a race, until the others have ended. */
	holdCancelled(step: Named): void {
		this.#held.push(step);
		this.scheduleCheck();
	}

	/**
	 * Gives the error of the cancel to all open waits. Inside a step, that only ends the step, and the function has not got it yet.
	 * @param first the wait that gets it before the others
	 */
	async throwCancel(
		first?: Named,
		isInner = first !== undefined && this.#execution.journal.isInner(first),
	): Promise<void> {
		const { journal } = this.#execution;
		const isMeant = (named: Named): boolean => !isInner || journal.isInner(named);
		const timers = [...this.#postponed.splice(0), ...this.#timers.splice(0)];
		this.#timers.push(...timers.filter((timer) => !isMeant(timer)));
		const open = [
			...(first ? [first] : []),
			...(isInner ? [] : this.#held.splice(0)),
			...timers.filter(isMeant),
			...this.signals.takeAll(isMeant),
			...this.#runs.takeAll(isMeant),
		];
		if (!isInner) [this.isCancelling, this.#hasThrown] = [false, true];
		const outcome = cancelOutcome(this.#execution, isInner);
		const entries = new Map(open.map(({ group, name }) => [idOf({ group, name }), { group, name, ...outcome }]));
		await Promise.all([...entries.values()].map((entry) => journal.store(entry)));
	}

	/** Returns true if it has stored something. */
	async #applyCancel(): Promise<boolean> {
		const { journal, task, own } = this.#execution;
		// A step that awaits a wait of the function, or a step whose error is held, would never end.
		const blocked = [...(own?.waits ?? [])].flatMap(findUsers).concat(findBlocked(own, journal.notInFlight));
		if (journal.isWorking && blocked.length === 0) {
			const { last } = journal.writer;
			if (journal.isStepWaiting) await this.throwCancel(undefined, true);
			return journal.writer.last > last;
		}
		// The cancel has ended the run's children, too. The function may await them, a step or a wait through a promise of its own.
		const isHeld = blocked.length > 0 || awaitsWait(own) || this.#held.length > 0 || this.#runs.earliest() < Infinity;
		if (journal.state === "waits" || (isHeld && this.#grace === "over")) {
			// Such a step may be all that the function awaits, so it must pass the error on.
			for (const attempt of blocked) if (attempt !== undefined) attempt.hasAbortedCall = true;
			if (!journal.isWorking) followCancel(this.#execution);
			return this.throwCancel().then(() => true);
		}
		if (isHeld)
			this.#grace ??= task.clock.schedule(CANCEL_GRACE_MS, () => {
				this.#grace = "over";
				this.scheduleCheck();
			});
		return false;
	}

	#onSignal({ name, at }: Signal): void {
		if (name === CANCEL_SIGNAL && this.#expectsCancel) {
			[this.isCancelling, this.#cancelledAt] = [true, at];
			this.onCancel();
			watchCancel(this.#execution, this);
		}
		this.scheduleCheck();
	}

	async #storeEvents(): Promise<void> {
		this.#isStoring = true;
		try {
			while (this.#hasChanged) {
				// The function first asks for all that follows from its last outcome.
				await turn();
				this.#hasChanged = false;
				if (this.#execution.journal.takesEvents && (await this.#storeEarliest())) this.#hasChanged = true;
			}
			this.#setAlarm();
			// Work that runs concurrently with a wait has awaited the loser of a race again.
			if (this.#execution.task.isSuspended && this.signals.next() !== undefined) void this.#execution.awake();
		} catch (error) {
			this.#execution.fail(error);
		}
		this.#isStoring = false;
	}

	/** Returns false if there is nothing to store now. */
	async #storeEarliest(): Promise<boolean> {
		const { journal } = this.#execution;
		if (this.isCancelling && journal.isLive) {
			// The function must learn what had happened before, or it could not undo that.
			await this.#peek(this.#runs.unknown(true), false);
			if (!journal.isLive) return false;
			const isFirst =
				(this.signals.next()?.at ?? Infinity) > this.#cancelledAt && this.#runs.earliest() >= this.#cancelledAt;
			if (this.isCancelling && isFirst && (await this.#applyCancel())) return true;
		}
		const noticed = this.#earliest();
		if (noticed === undefined) return false;
		const comparesAll = noticed === "timer" || (noticed === "signal" && this.#runs.size <= MAX_COMPARED_RUNS);
		const hasRivals = noticed !== "run" || this.#runs.size > 1 || this.#timers.length > 0 || this.signals.isListening;
		await this.#peek(
			hasRivals ? this.#runs.unknown(comparesAll) : [],
			noticed !== "signal" && this.signals.isListening,
		);
		if (!journal.takesEvents) return false;
		const kind = this.#earliest();
		// An outcome that is being stored may decide the race of the wait.
		if (kind === "signal") return journal.writer.writeAhead(() => this.#takeSignal()).then(() => true);
		const entries = kind === "run" ? this.#runs.takeEnded(this.#rivalOfRuns()) : this.#fire();
		await Promise.all(entries.map((entry) => journal.store(entry)));
		// Otherwise the result of the earliest run is still being read.
		return kind !== "run" || entries.length > 0;
	}

	#earliest(): "signal" | "run" | "timer" | undefined {
		const [signal, run, timer] = [
			this.signals.next()?.at ?? Infinity,
			this.isCancelling && this.#runs.earliest() >= this.#cancelledAt ? Infinity : this.#runs.earliest(),
			this.#dueTimer(),
		];
		const first = Math.min(signal, run, timer);
		if (first === Infinity) return undefined;
		return first === signal ? "signal" : first === run ? "run" : "timer";
	}

	#dueTimer(): number {
		const due = this.#timers[0]?.due ?? Infinity;
		return due <= realDate() ? due : Infinity;
	}

	#rivalOfRuns(): number {
		const last = this.isCancelling ? Math.max(this.#cancelledAt - 1, this.#runs.earliest()) : Infinity;
		return Math.min(this.signals.next()?.at ?? Infinity, this.#dueTimer(), last);
	}

	#takeSignal(): Promise<void> | undefined {
		if (!this.#execution.journal.takesEvents || this.#earliest() !== "signal") return undefined;
		for (const timer of this.#postponed.splice(0)) this.addTimer(timer);
		const entry = this.signals.take();
		const timeout = this.#timers.findLastIndex(({ group, name }) => group === "signal" && name === entry.name);
		if (timeout >= 0) this.#timers.splice(timeout, 1);
		return this.#execution.journal.store(entry);
	}

	/** Timers with the same time are stored together. */
	#fire(): readonly NewEntry[] {
		const due = this.#dueTimer();
		const count = this.#timers.findIndex((timer) => timer.due > due);
		return this.#timers
			.splice(0, due === Infinity ? 0 : count < 0 ? this.#timers.length : count)
			.flatMap(({ group, name, fire }) => {
				const outcome = fire();
				return outcome === undefined ? [] : [{ group, name, ...outcome }];
			});
	}

	async #peek(runs: readonly string[], withSignals: boolean): Promise<void> {
		if (runs.length === 0 && !withSignals) return;
		const execution = this.#execution;
		const after = withSignals ? this.signals.last : undefined;
		const events = await execution.request(() => spawnBlocking(durableCalls.peek, execution.run, after, runs));
		this.#runs.learn(runs, events.ends);
		this.signals.receive(events.signals);
	}

	#setAlarm(): void {
		const { journal, task } = this.#execution;
		const due = this.#timers[0]?.due ?? Infinity;
		if (!journal.takesEvents || due >= (this.#alarm?.due ?? Infinity)) return;
		// The result of a run that has ended earlier is being read, and its arrival leads here again.
		if (this.#earliest() === "run") return;
		this.#alarm?.timer.cancel();
		const timer = task.clock.schedule(Math.min(Math.max(1, due - realDate()), CLOCK_CHECK_INTERVAL_MS), () => {
			this.#alarm = undefined;
			this.scheduleCheck();
		});
		this.#alarm = { due, timer };
	}
}
