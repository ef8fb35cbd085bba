/**
 * Moves runs that may wait for a lock which an evicted function still holds. Promises do not show who holds a lock, nor whether a lock
 * or a socket will settle them. And freeing it would take the `catch` and `finally` of a run that has not ended. So this watches for
 * the symptom, in threads that have evicted a function.
 *
 * L1  a run that is silent until its deadline is replayed, and its thread is replaced, so that its modules begin with free locks.
 * L2  a run is not silent while it makes promises, is suspended, or awaits a step, a call, or an operation of Node.
 * L3  the deadline is long if something else may end the silence: an open wait, a run that may have taken the lock first, or promises
 *     that are not followed.
 * L4  each move doubles the deadline, so work that is only slow comes to its end.
 */
import { promiseHooks } from "node:v8";
import { type Clock, InFlight, type Timer, waitWatch } from "@skein/kernel";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { watchForOverdueTasks } from "./overdue-watch.js";
import type { OwnWork } from "./own-work.js";
import { isOfNode } from "./promise-origin.js";
import { type RunFacts, readFacts, suspension } from "./run-facts.js";
import type { RunJournal } from "./run-journal.js";
import { warnOfMove, warnOfStall } from "./run-warnings.js";

const CHECK_INTERVAL_MS = 30_000;
const DEADLINE_MS = 5 * 60_000;
const LONG_DEADLINE_MS = 60 * 60_000;

interface WatchedExecution {
	readonly task: RunningTask;
	readonly facts: RunFacts;
	readonly journal: RunJournal;
	leave(why: "stalls"): void;
}

interface Watched {
	/** The one that has begun the function. */
	readonly task: RunningTask;
	readonly own: OwnWork;
	/** Returns undefined until the function has used its journal. */
	readonly findExecution: () => WatchedExecution | undefined;
	/** How many functions the thread had begun with this one. */
	readonly number: number;
	/** For how many milliseconds it has been silent, and how many functions the thread had begun before that. */
	silence?: { time: number; readonly begun: number } | undefined;
}

/** By the clocks of their nodes, because simulated nodes share a thread. */
const watches = new WeakMap<Clock, StallWatch>();

function watchOf(clock: Clock): StallWatch {
	if (!watches.has(clock)) watches.set(clock, new StallWatch(clock));
	return watches.get(clock)!;
}

/** Called when a function is given up without its `finally`. */
export const noteEviction = (task: RunningTask, own: OwnWork | undefined): void =>
	watchOf(task.clock).noteEviction(task.function, own);

/** Called when a function begins. The result is cancelled when it ends or is evicted. */
export const watchForStall = (task: RunningTask, own: OwnWork, findExecution: Watched["findExecution"]): Timer =>
	watchOf(task.clock).add({ task, own, findExecution });

class StallWatch {
	readonly #clock: Clock;
	readonly #watched = new InFlight<Watched>();
	readonly #silent = new Map<RunningTask | undefined, Watched>();
	/** The ids of the functions that were evicted. */
	readonly #evicted = new Set<string>();
	/** Whether one of them had awaited more than its journal, and whether one was in a known limiter. */
	#mayBeLocked = false;
	#isLimiterTaken = false;
	#begun = 0;
	#timer: Timer | undefined;
	#stopHook: (() => void) | undefined;
	#checkOverdue: (() => void) | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	add(run: Omit<Watched, "number">): Timer {
		const watched = { ...run, number: ++this.#begun };
		this.#watched.set(watched.number, watched);
		this.#schedule();
		return { cancel: () => this.#remove(watched) };
	}

	noteEviction(id: string, own: OwnWork | undefined): void {
		if (this.#evicted.size === 0)
			this.#checkOverdue = watchForOverdueTasks(this.#clock, {
				evicted: this.#evicted,
				deadline: () => (this.#mayBeLocked ? DEADLINE_MS : LONG_DEADLINE_MS),
				progress: () => {
					const executions = this.#watched.values().flatMap(({ findExecution }) => findExecution() ?? []);
					return new Map(executions.map(({ task, journal }) => [task, journal.writer.last]));
				},
			});
		this.#evicted.add(id);
		this.#mayBeLocked ||= own?.awaitsOnlyJournal !== true;
		this.#isLimiterTaken ||= own?.isInLimiter === true;
		this.#schedule();
	}

	#remove(watched: Watched): void {
		this.#watched.delete(watched.number);
		this.#endSilence(watched);
		if (this.#watched.size > 0) return;
		this.#timer?.cancel();
		this.#timer = undefined;
	}

	#schedule(): void {
		if (this.#evicted.size > 0 && this.#watched.size > 0)
			this.#timer ??= this.#clock.schedule(CHECK_INTERVAL_MS, () => this.#check());
	}

	#check(): void {
		this.#timer = undefined;
		let oldestAlive = Number.POSITIVE_INFINITY;
		for (const watched of this.#watched.values()) {
			const { silence, own, number } = watched;
			if (!this.#mayBeStuck(watched)) this.#endSilence(watched);
			else if (silence === undefined) this.#beginSilence(watched);
			else silence.time += CHECK_INTERVAL_MS;
			if (!watched.silence?.time && !own.awaitsOnlyJournal) oldestAlive = Math.min(oldestAlive, number);
		}
		const overdue = [...this.#silent.values()].filter(({ task, own, silence, findExecution }) => {
			const { time, begun } = silence!;
			if (time > 0 && this.#evicted.has(task.function)) warnOfStall(task, CHECK_INTERVAL_MS / 1_000);
			const { facts = readFacts(task.fence!), journal } = findExecution() ?? {};
			const mayEnd = oldestAlive <= begun || journal?.hasOpenRequests === true || !own.isFollowed;
			return time >= (mayEnd ? LONG_DEADLINE_MS : DEADLINE_MS) * 2 ** (facts.stalls ?? 0);
		});
		// The node must know this before it places the runs again.
		if (overdue.length > 0) waitWatch.replaceThread?.();
		for (const watched of overdue) move(watched);
		this.#checkOverdue?.();
		this.#schedule();
	}

	#mayBeStuck({ task, own, findExecution }: Watched): boolean {
		const { journal, task: latest = task } = findExecution() ?? {};
		if (latest.isOver || journal?.isWorking || journal?.state === "waits" || own.awaitsCall) return false;
		if (!(this.#mayBeLocked || this.#evicted.has(task.function)) || !own.isWorking) return false;
		if (own.isInLimiter && !this.#isLimiterTaken) return false;
		return ![...own.open].some(({ weight, hasParent, origin }) => weight > 0 && !hasParent && isOfNode(origin));
	}

	/**
	 * The hook also sees a function that `OwnWork` has given up. It lasts only until each of these has created a promise.
	 */
	#beginSilence(watched: Watched): void {
		watched.silence = { time: 0, begun: this.#begun };
		this.#silent.set(watched.task, watched);
		this.#stopHook ??= promiseHooks.onInit(() => {
			const task = findCurrentTask();
			const active = this.#silent.get(task?.first ?? task);
			if (active !== undefined) this.#endSilence(active);
		}) as () => void;
	}

	#endSilence(watched: Watched): void {
		watched.silence = undefined;
		if (!this.#silent.delete(watched.task) || this.#silent.size > 0) return;
		this.#stopHook!();
		this.#stopHook = undefined;
	}
}

function move({ task, silence, findExecution }: Watched): void {
	warnOfMove(task, (silence?.time ?? 0) / 1_000);
	const execution = findExecution();
	if (execution === undefined) {
		task.suspend(suspension(task.fence!.run, "stalls"));
		task.abort();
	} else execution.leave("stalls");
}
