/** The journal of the current task, if it belongs to a durable run, and what such a task can wait for. */
import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { isSkeinError, realDate, SkeinError, waitWatch } from "@skein/kernel";
import { findCurrentTask, type RunningTask, spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { MadeCall } from "../run-records.js";
import type { Signal } from "../run-store.js";
import { valueBytes } from "../stored-record.js";
import { abortReads, awaitRead, whenAvailable } from "./attempt-calls.js";
import { OwnWork } from "./own-work.js";
import { RunJournal } from "./run-journal.js";
import { stepWatch } from "./step-watch.js";
import { linkStep, type NewEntry, type Parked } from "./stored-journal.js";

/** Timers cannot wait for more than 24 days. */
const MAX_TIMER_MS = 24 * 3_600_000;

const journals = new WeakMap<RunningTask, TaskJournal>();
/** The step to which the running code belongs. */
const stepCode = new AsyncLocalStorage<{ readonly journal: TaskJournal; readonly name: string }>();
const ownWorks = new WeakMap<object, OwnWork>();

// The function may begin work of its own before it uses its journal.
waitWatch.attempt = (task, body) => {
	const own = new OwnWork();
	ownWorks.set(task, own);
	task.ended = () => {
		own.close();
		abortReads(task);
	};
	return own.enter(body);
};

export class TaskJournal {
	readonly run: string;
	readonly #task: RunningTask;
	readonly #journal: RunJournal;
	/** How often each step was begun, and what is open. */
	readonly #steps = new Map<string, "open" | "failed" | "done">();
	readonly #counts = new Map<string, number>();
	/** When the sleeps and waits that are open end, in milliseconds since 1970. */
	readonly #times = new Map<string | number, number>();
	/** The waits for signals that are open, the newest one at the end. */
	readonly #signals: { readonly name: string; readonly wait: string }[] = [];
	readonly #runs = new Map<string, Promise<unknown>>();
	readonly #links = new Map<string, Promise<unknown>>();
	/** The runs whose end is awaited, by the name of its entry. */
	readonly #openRuns = new Map<string, string>();
	/** Signals that nobody has waited for yet, by number. */
	readonly #heard = new Map<number, Signal>();
	#lastSignal = 0;
	#isHearing = false;
	/** True if this attempt no longer reads the end of an open run. Only the next attempt can get it. */
	#hasReadFailed = false;

	constructor(task: RunningTask, run: string) {
		this.run = run;
		this.#task = task;
		const token = task.fencingToken!;
		this.#journal = new RunJournal({
			clock: task.clock,
			open: async () => spawnBlocking(durableCalls.openJournal, run, token, task.attempt === 0),
			// Timers call these, and a clock need not keep the task, which says whose node is asked.
			add: async (entry, last) =>
				task.enter(() => spawnBlocking(durableCalls.addEntry, run, { ...entry, token }, last)),
			rest: () => this.#rest(),
			workTime: () => task.workTime,
			park: () => task.fail(this.#parked()),
			isOutcomeInFlight: () => this.#hasOpenRunEnded(),
			lose: () => task.fail(sleeps(run, "replaced")),
			fail: (error) => task.fail(error),
			own: ownWorks.get(task),
			isInStep: () => this.isInStep,
			replay: stepWatch.replay,
		});
		task.ending = async (hasFailed, error) => {
			if (await this.#journal.end(hasFailed, error))
				await this.#journal.store({ group: "final", name: token, bytes: new Uint8Array() });
		};
	}

	/** That of the current task. Undefined if it does not belong to a durable run. */
	static find(): TaskJournal | undefined {
		const task = findCurrentTask();
		if (task?.fence === undefined) return undefined;
		let journal = journals.get(task);
		if (journal === undefined) {
			journal = new TaskJournal(task, requireId(task.fence.run));
			journals.set(task, journal);
		}
		return journal;
	}

	/** Whether the running code belongs to a step. */
	get isInStep(): boolean {
		return stepCode.getStore()?.journal === this;
	}

	/** @param retries how often `body` makes its work again after an error */
	async step(name: string, body: () => unknown, retries = 0): Promise<unknown> {
		if (this.#task.aborted) throw this.#task.signal.reason;
		// The function may try a step again that has failed.
		if ((this.#steps.get(name) ?? "failed") !== "failed") throw doubleName(name);
		this.#steps.set(name, "open");
		try {
			const value = await this.#journal.ask("step", name, () => void this.#work(name, body, retries));
			this.#steps.set(name, "done");
			return value;
		} catch (error) {
			this.#steps.set(name, "failed");
			throw error;
		}
	}

	/** @param time in milliseconds since 1970. Functions say "in three days", so what the first attempt gave counts. */
	async sleepUntil(time: number): Promise<void> {
		const number = this.#next("sleep");
		const end = { group: "sleep", name: number, bytes: valueBytes.ofResult(undefined) } as const;
		await this.#journal.ask("sleep", number, () => void this.#endAt(number, time, end));
	}

	/** @param time when the wait ends without a signal, in milliseconds since 1970 */
	waitFor(name: string, time: number | undefined): Promise<unknown> {
		const wait = `${name} ${this.#next(`signal ${name}`)}`;
		return this.#journal.ask("signal", wait, () => {
			this.#signals.push({ name, wait });
			void this.#hearSignals();
			const late = new SkeinError("SKEIN_DURABLE_TIMEOUT", `timed out waiting for the signal ${JSON.stringify(name)}`);
			const end = { group: "signal", name: wait, failed: true, bytes: valueBytes.ofError(late) } as const;
			if (time !== undefined) void this.#endAt(wait, time, end);
		});
	}

	/** A text that nobody can guess, for the link by which others tell the run something. */
	linkSecret(signal: string): Promise<unknown> {
		let secret = this.#links.get(signal);
		if (secret === undefined) {
			secret = this.step(linkStep(signal), () => randomUUID());
			this.#links.set(signal, secret);
		}
		return secret;
	}

	/**
	 * The result of another run.
	 * @param position that of the call which has given the id, if the id can mean another run at another call
	 */
	resultOf(run: string, position?: number | string): Promise<unknown> {
		const name = position === undefined ? run : `${run} ${position}`;
		let result = this.#runs.get(name);
		if (result === undefined) {
			const { isInStep } = this;
			result = this.#journal.ask("run", name, () => void this.#awaitRun(run, name, isInStep));
			this.#runs.set(name, result);
		}
		return result;
	}

	/**
	 * Makes a durable call, which is the same one in each attempt.
	 * @param prefix calls with it are counted by themselves
	 */
	async call(store: (position: number | string) => Promise<MadeCall>, prefix?: string): Promise<MadeCall> {
		const position = prefix === undefined ? this.#next("call") : prefix + this.#next(prefix);
		const body = (): Promise<MadeCall> => whenAvailable(this.#task, () => store(position));
		return (await this.#journal.ask(
			"call",
			position,
			() => void this.#journal.work("call", position, body),
		)) as MadeCall;
	}

	async #work(name: string, body: () => unknown, retries: number): Promise<void> {
		const { around } = stepWatch;
		const inStep = (): unknown => stepCode.run({ journal: this, name }, body);
		await this.#journal.work("step", name, around === undefined ? inStep : () => around(name, inStep, retries));
		if (!this.#task.isOver) stepWatch.stored?.(name);
	}

	async #awaitRun(run: string, name: string, isInStep: boolean): Promise<void> {
		this.#openRuns.set(name, run);
		let entry: NewEntry;
		try {
			const read = spawnBlocking(durableCalls.end, run, false, isInStep ? this.run : undefined);
			const end = await awaitRead(this.#task, read);
			if (end.status === "cancelled") throw cancelledRun(run, end.function);
			entry = { group: "run", name, bytes: end.bytes, ...(end.status === "failed" ? { failed: true } : {}) };
		} catch (error) {
			// The node stops, or this task was parked.
			if (this.#task.isOver || !isSkeinError(error)) {
				this.#hasReadFailed = true;
				return;
			}
			entry = { group: "run", name, failed: true, bytes: valueBytes.ofError(error) };
		}
		this.#openRuns.delete(name);
		await this.#journal.store(entry);
	}

	async #hasOpenRunEnded(): Promise<boolean> {
		if (this.#openRuns.size === 0 || this.#hasReadFailed || this.#task.isOver) return false;
		const ask = () => spawnBlocking(durableCalls.hasAnyEnded, [...this.#openRuns.values()]);
		const outcome = await this.#task.enter(ask).outcome();
		// After a failure the run is parked, and its node asks the store again.
		return outcome.status === "ok" && outcome.value;
	}

	/** Stores `end` at that time, or at the time that an earlier attempt has stored for it. */
	async #endAt(name: string | number, time: number, end: NewEntry): Promise<void> {
		const known = (await this.#journal.entries()).find((entry) => entry.group === "time" && entry.name === name);
		if (known === undefined) await this.#journal.store({ group: "time", name, bytes: valueBytes.ofResult(time) });
		const until = known === undefined ? time : Number(valueBytes.toValue(known.bytes));
		this.#times.set(name, until);
		const look = (): void => {
			const left = until - realDate();
			// A signal was faster.
			if (!this.#times.has(name)) return;
			if (left > 0) return void this.#task.clock.schedule(Math.min(left, MAX_TIMER_MS), look);
			this.#times.delete(name);
			const open = this.#signals.findIndex(({ wait }) => wait === name);
			if (open >= 0) this.#signals.splice(open, 1);
			void this.#journal.store(end);
		};
		look();
	}

	/** Gives each signal to the newest wait of its name, because the others may have lost their race. */
	#giveSignals(): void {
		for (const [number, { name, bytes }] of this.#heard) {
			const open = this.#signals.findLastIndex((one) => one.name === name);
			if (open < 0) continue;
			const [{ wait } = { wait: "" }] = this.#signals.splice(open, 1);
			this.#heard.delete(number);
			this.#times.delete(wait);
			void this.#journal.store({ group: "signal", name: wait, bytes, signal: number });
		}
	}

	async #hearSignals(): Promise<void> {
		this.#giveSignals();
		if (this.#isHearing) return;
		this.#isHearing = true;
		try {
			const taken = new Set((await this.#journal.entries()).map(({ signal }) => signal));
			while (this.#signals.length > 0 && !this.#task.isOver) {
				const read = spawnBlocking(durableCalls.signals, this.run, this.#lastSignal);
				for (const signal of await awaitRead(this.#task, read)) {
					this.#lastSignal = signal.number;
					if (!taken.has(signal.number)) this.#heard.set(signal.number, signal);
				}
				this.#giveSignals();
			}
		} catch (error) {
			this.#task.fail(error);
		}
		this.#isHearing = false;
	}

	/** Lets another run begin on the node, and another task in this thread. */
	#rest(): () => void {
		const goesOn = this.#task.enter(() => waitWatch.begin?.());
		const tell = (rests: boolean): void => {
			// If nobody hears it, the run only keeps its place.
			this.#task.enter(() => spawnBlocking(durableCalls.rest, this.run, rests)).catch(() => undefined);
		};
		tell(true);
		return () => {
			goesOn?.();
			if (!this.#task.isOver) tell(false);
		};
	}

	/** Each step counts by itself, because a later attempt may not run it. */
	#next(what: string): number | string {
		const step = stepCode.getStore();
		const place = step?.journal === this ? ` in ${JSON.stringify(step.name)}` : "";
		const number = this.#counts.get(what + place) ?? 0;
		this.#counts.set(what + place, number + 1);
		return place === "" ? number : number + place;
	}

	#parked(): SkeinError {
		const times = [...this.#times.values()];
		return sleeps(this.run, "waits", {
			until: times.length === 0 ? undefined : Math.min(...times),
			signal: this.#signals.length === 0 ? undefined : this.#lastSignal,
			runs: [...this.#openRuns.values()],
		});
	}
}

function requireId(run: string): string {
	if (run !== "") return run;
	const message = "the node that took this run has an older release that does not support steps; update it";
	throw new SkeinError("SKEIN_DURABLE_FORMAT", message);
}

const sleeps = (run: string, why: Parked["why"], waits: Partial<Parked> = {}): SkeinError =>
	new SkeinError("SKEIN_DURABLE_SLEEPS", `the run ${run} is suspended`, { details: { why, ...waits } });

export const cancelledRun = (run: string, name: string): SkeinError =>
	new SkeinError("SKEIN_DURABLE_CANCELLED", `the run ${run} of ${name} was cancelled`);

const doubleName = (name: string): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_STEP",
		`two steps of this run are named ${JSON.stringify(name)}; give each a unique name`,
		{ details: { step: name } },
	);
