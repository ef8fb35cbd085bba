/**
 * One call of a run's function, from its first line to its end. It may span many calls of the node, one for each wake.
 *
 * X1  a suspended function stays in memory. The next attempt continues it, if it reaches this thread and no other came between.
 * X2  an interruption is no outcome. After the task's signal has fired, no error is stored or delivered, and nothing new begins.
 * X3  only if the run was cancelled does the function get an error, so that its `finally` runs.
 */
import { isSkeinError, realDate, type Timer } from "@skein/kernel";
import { type RunningTask, spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import { valueBytes } from "../stored-record.js";
import { shortLived } from "./attached.js";
import { isUnusable } from "./attempt-calls.js";
import type { JournalOptions } from "./journal-options.js";
import { turn } from "./journal-writer.js";
import { OpenWaits } from "./open-waits.js";
import type { OwnWork } from "./own-work.js";
import { releaseSlot } from "./release-slot.js";
import { keepResident, type Resident } from "./residents.js";
import { cancelledRun, DEFAULT_IDLE_MS, type Parked, type RunFacts, readFacts, suspension } from "./run-facts.js";
import { RunJournal } from "./run-journal.js";
import { noteEviction } from "./stall-watch.js";
import { stepWatch } from "./step-watch.js";
import { failure, idOf, type JournalEntry, leaveNothingOpen, type NewEntry, success } from "./stored-journal.js";
import { guardRequest } from "./unconfirmed-cancel.js";

export interface ExecutionOptions extends Required<Pick<JournalOptions, "own" | "findStep" | "describe" | "stored">> {
	/** Called when the function has ended, and before its journal does. */
	readonly ending: (hasFailed: boolean, error: unknown) => Promise<unknown> | undefined;
	/** Resolves when what the function has written outside of steps is stored. */
	readonly flushOutput: () => Promise<unknown> | undefined;
	/** Called when the function is evicted although it has a pending promise of its own. */
	readonly cutOff: () => void;
	/** See `RunSteps`. */
	readonly steps: () => {
		abort(reason: unknown): void;
		abandonBlocked(): void;
		takeSignal(): AbortSignal | undefined;
	};
}

export class Execution implements Resident {
	readonly run: string;
	readonly journal: RunJournal;
	readonly waits: OpenWaits;
	readonly own: OwnWork | undefined;
	/** In milliseconds since 1970. */
	readonly begunAt: number = realDate();
	/** The next three are those of the latest call. */
	task: RunningTask;
	token: number;
	facts: RunFacts;
	/** Cancelled when the function ends or is evicted. */
	stallWatch: Timer | undefined;
	readonly #options: ExecutionOptions;
	/** Settles the call that continues the function. */
	#settle: ((result: PromiseLike<unknown>) => void) | undefined;
	#hasEnded = false;
	#isStopping = false;
	#waking: { abort(): void } | undefined;
	/** Called when the function is resumed. */
	readonly #onResume: (() => void)[] = [];

	constructor(task: RunningTask, options: ExecutionOptions) {
		const { run, token } = task.fence!;
		this.run = run;
		this.task = task;
		this.token = token;
		this.facts = readFacts(task.fence!);
		this.own = options.own;
		this.#options = options;
		this.journal = new RunJournal({
			own: options.own,
			findStep: options.findStep,
			describe: options.describe,
			stored: options.stored,
			clock: task.clock,
			open: () => this.#open(),
			add: (entries, last) => {
				const mayLend = this.own?.awaitsOnlyJournal === true && leaveNothingOpen(entries);
				return this.request(() => spawnBlocking(durableCalls.addEntries, run, this.token, entries, last, mayLend));
			},
			releaseSlot: () => releaseSlot(this.task),
			workTime: () => this.task.workTime,
			// Otherwise nodes that take turns would each cut the work off.
			extraDelay: () =>
				this.facts.worksAside && this.task.first === undefined && this.own?.isWorking ? this.#idle : 0,
			// An evicted function would never free its slot there. But a node ends a call that outlasts its time limit.
			isPinned: () => this.task.workTime === undefined && this.own?.isInLimiter === true,
			park: () => this.#park(),
			isOutcomeInFlight: () => this.waits.hasPendingEvent(),
			lose: () => this.lose(),
			fail: (error) => this.fail(error),
			wake: () => this.#wake(),
			guard: this.facts.onCancel && ((named, start) => guardRequest(this, named, start)),
			replay: stepWatch.replay,
		});
		this.waits = new OpenWaits(this);
		this.#watch(task);
		if (task.aborted) this.lose();
	}

	get #idle(): number {
		return this.facts.idle ?? DEFAULT_IDLE_MS;
	}

	/** Runs `call` in the task's async context, which selects the node. A timer's callback may have lost that context. */
	request<T>(call: () => T): T {
		return this.task.enter(call);
	}

	/** Resolves when the function has a call, and wakes its run for that. It stays pending if the function is evicted. */
	async awake(): Promise<void> {
		if (this.task.isSuspended !== true && this.#waking === undefined) return;
		this.#wake();
		await new Promise<void>((resumed) => this.#onResume.push(resumed));
	}

	/** Returns true, and ends the call when the steps in flight have ended, if the task's signal has fired (X2). */
	stopsIfInterrupted(): boolean {
		if (!this.task.isInterrupted) return false;
		void turn()
			.then(() => this.journal.idle())
			.then(() => this.task.aborted || this.leave("interrupted"));
		return true;
	}

	/** Runs a child's start or a send, and stores its outcome. */
	perform(named: Pick<NewEntry, "group" | "name" | "hash">, body: () => Promise<unknown>): Promise<void> {
		return this.journal.work(named, async () => {
			await this.#options.flushOutput();
			const outcome = await body().then(success, (error: unknown) => {
				if (this.stopsIfInterrupted()) return undefined;
				return isUnusable(error) ? void this.fail(error) : failure(error);
			});
			if (outcome !== undefined) await this.journal.store({ ...named, ...outcome });
		});
	}

	/** Ends the call because of an error of a request to the store. */
	fail(error: unknown): void {
		// The node aborts the requests of a task before the task is notified of its own abort.
		if (this.task.aborted || isSkeinError(error, "SKEIN_TASK_CANCELLED")) this.lose();
		else this.task.fail(error);
	}

	/** Called when the task was aborted, or the store has refused it. */
	lose(): void {
		void this.#stop();
	}

	/** Ends the call, and evicts the function from memory. */
	leave(why: Parked["why"], waits?: Partial<Parked>): void {
		this.task.suspend(suspension(this.run, why, waits));
		this.evict();
	}

	resume(task: RunningTask): Promise<unknown> | undefined {
		const facts = readFacts(task.fence!);
		if (facts.resumes !== this.token || task.attempt !== this.task.attempt || this.task.aborted) return undefined;
		this.token = task.fence!.token;
		this.facts = facts;
		this.#waking?.abort();
		this.#waking = { abort: () => undefined };
		task.resume(this.task);
		// The function may still hold the signal that it read in an earlier call.
		if (this.task.isSignalTaken) task.isSignalTaken = true;
		this.task = task;
		this.#watch(task);
		return new Promise((settle) => void this.#continue(settle));
	}

	evict(isNeeded = false): void {
		if (isNeeded) this.#checkWork();
		this.journal.writer.isClosed = true;
		this.#waking?.abort();
		noteEviction(this.task, this.own);
		this.#stopWatching();
		this.task.abort();
	}

	#stopWatching(): void {
		this.own?.close();
		this.stallWatch?.cancel();
	}

	#checkWork(): void {
		const { own } = this;
		if (own?.isFollowed === true && (own.isWorking || own.isInLimiter)) this.#options.cutOff();
	}

	#watch(task: RunningTask): void {
		task.ending = shortLived((hasFailed, error) => this.#end(hasFailed, error));
		task.stepSignal = shortLived(() => {
			// The function may have kept the task of an earlier call.
			this.task.isSignalTaken = true;
			return this.#options.steps().takeSignal();
		});
		task.hidesInterruption = shortLived(() => {
			if (this.#options.findStep() === undefined) return this.stopsIfInterrupted();
			// The step sees the signal through the error of its call, so its result does not count.
			this.#options.steps().takeSignal();
			return false;
		});
		task.interrupted = shortLived(() => {
			this.#options.steps().abort(task.ownSignal.reason);
			if (task.aborted) this.lose();
		});
		task.ended = shortLived(() => {
			this.waits.stop();
			if (task.isSuspended !== true) this.#stopWatching();
		});
	}

	async #open(after = 0): Promise<readonly JournalEntry[]> {
		const { run, token, task } = this;
		const isFirst = task.attempt === 0 && after === 0;
		const entries = this.facts.isNew
			? []
			: await this.request(() => spawnBlocking(durableCalls.openJournal, run, token, isFirst, after));
		if (entries.length > 0 || this.facts.onCancel !== undefined) await this.waits.open(entries);
		return entries;
	}

	async #continue(settle: (result: PromiseLike<unknown>) => void): Promise<void> {
		const { writer } = this.journal;
		try {
			const later = await this.#open(writer.last);
			if (this.task.aborted) return;
			if (later.some(({ group, token }) => group !== "attempt" || token !== this.token)) return this.leave("waits");
			writer.last = later.at(-1)?.number ?? writer.last;
		} catch (error) {
			return this.fail(error);
		} finally {
			this.#settle = settle;
			if (this.#hasEnded) settle(this.task.first!.result!);
		}
		this.#waking = undefined;
		this.journal.resume();
		this.waits.resume();
		for (const resumed of this.#onResume.splice(0)) resumed();
	}

	#park(): void {
		const { task } = this;
		if (this.#idle === 0) {
			this.#checkWork();
			this.leave("waits", this.waits.parked());
			return;
		}
		if (task.first === undefined) {
			const ended = (): void => {
				this.#hasEnded = true;
				if (this.#settle === undefined) this.#wake();
				else this.#settle(task.result!);
			};
			task.result!.then(ended, ended);
		}
		this.#settle = undefined;
		task.suspend(suspension(this.run, "waits", { ...this.waits.parked(), thread: task.thread }));
		keepResident(task, this, this.#idle);
	}

	/** Work that runs concurrently with a wait has led the suspended function to something that needs a call. */
	#wake(): void {
		if (this.#waking !== undefined || this.task.aborted) return;
		const call = this.task.detached(() => spawnBlocking(durableCalls.wake, this.run));
		this.#waking = call;
		call.catch((error: unknown) => {
			if (isSkeinError(error, "SKEIN_TASK_CANCELLED") || isSkeinError(error, "SKEIN_RUNTIME_CLOSED")) return;
			process.emitWarning(`workflows: could not wake the run ${this.run}: ${String(error)}`, { type: "SkeinWarning" });
		});
	}

	async #stop(): Promise<void> {
		const { task, journal, run } = this;
		journal.writer.isClosed = true;
		this.waits.stop();
		if (this.#isStopping || task.isOver) return;
		this.#isStopping = true;
		const status = await task.detached(() => spawnBlocking(durableCalls.status, run)).outcome();
		if (status.status === "ok" && status.value === "cancelled") {
			task.abort();
			return journal.cancel(cancelledRun(run, task.function));
		}
		// The next attempt should not overlap a step that is still stopping. As after a failure, steps that wait are abandoned.
		if (task.aborted) {
			this.#options.steps().abandonBlocked();
			await journal.end(true);
		}
		noteEviction(task, this.own);
		task.fail(suspension(run, "replaced"));
	}

	async #end(hasFailed: boolean, error: unknown): Promise<void> {
		const ending = this.task.aborted ? undefined : this.#options.ending(hasFailed, error);
		if (ending !== undefined) await ending;
		const handled = await this.journal.end(hasFailed, error);
		if (handled !== undefined)
			await this.journal.store({ group: "final", name: this.token, bytes: valueBytes.ofResult(idOf(handled)) });
	}
}
