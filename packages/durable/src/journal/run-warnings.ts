/** Warns of mistakes that do not stop a run, but may lose its work or let it hang. */
import { warnOnce } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { OwnWork } from "./own-work.js";
import type { RunJournal } from "./run-journal.js";
import { isNote } from "./stored-journal.js";

/** A journal of this length gets a warning. */
const WARN_AT_OUTCOMES = 20_000;
/** How many steps or waits a warning names. */
const MAX_LISTED_NAMES = 5;

/** By the task that has begun the function. */
const unrecordedCalls = new WeakMap<RunningTask, string>();

/** Notes a call outside of steps that is not idempotent. It gets a warning if an outcome follows, after which a replay may come. */
export const noteUnrecordedCall = (task: RunningTask, id: string): void =>
	void unrecordedCalls.set(task.first ?? task, id);

interface WarnedExecution {
	readonly run: string;
	readonly task: RunningTask;
	readonly own: OwnWork | undefined;
	readonly journal: RunJournal;
}

export class RunWarnings {
	readonly #execution: WarnedExecution;
	#outcomes: number | undefined;

	constructor(execution: WarnedExecution) {
		this.#execution = execution;
	}

	/** Called when the function has returned. The loser of a race was awaited. */
	returned(): void {
		const { own, task, run } = this.#execution;
		const name = own?.isFollowed ? [...own.steps].find(([{ isUsed }]) => !isUsed)?.[1] : undefined;
		if (name === undefined) return;
		this.#once(
			"ignored",
			`${task.function} has returned without awaiting the step ${JSON.stringify(name)}, so that step may not run, or may be cut off, in ${run}; add await`,
		);
	}

	leavesChild(): void {
		const { task, run } = this.#execution;
		this.#once(
			"child",
			`${task.function} has returned before its durable().spawnFn() had resolved, so that child of ${run} may not start; add await`,
		);
	}

	lostBranchTakes(signal: string): void {
		const { task, run } = this.#execution;
		this.#once(
			"lost",
			`the signal ${JSON.stringify(signal)} goes to a branch that has lost a race in the run ${run} of ${task.function}, so no later waitFor() gets it; to leave it queued, pass the promise of waitFor() itself to the race`,
		);
	}

	/** It has the kind of `lostBranchTakes`, which may have reported the same signal. */
	mayLoseSignal(signal: string): void {
		const { task, run } = this.#execution;
		this.#once(
			"lost",
			`the run ${run} of ${task.function} may have lost a signal ${JSON.stringify(signal)}, because a waitFor() has taken it whose result no code seems to have read; if that wait has lost a race, await its promise again instead of a new waitFor(), or pass waitFor() itself to Promise.race`,
		);
	}

	seesSignalTwice(signal: string): void {
		const { task, run } = this.#execution;
		this.#once(
			"polled",
			`the run ${run} of ${task.function} gets the same signal ${JSON.stringify(signal)} twice, because it has used a polled waitFor() again after a new one had taken its signal; after the last poll, use only one of them`,
		);
	}

	waitsAgain(step: string, signal: string): void {
		const { task, run } = this.#execution;
		this.#once(
			"again",
			`the retry of the step ${JSON.stringify(step)} in the run ${run} of ${task.function} waits for a new signal ${JSON.stringify(signal)}, because a failed attempt has taken the last one; to use one signal in all attempts, call waitFor() before the step`,
		);
	}

	lateStep(name: string): void {
		const { task, run } = this.#execution;
		this.#once(
			"late",
			`the step ${JSON.stringify(name)} will never run, because it was called in the async context of the run ${run} of ${task.function}, which has returned; if a shared queue or limiter has called it for another run, take currentRun() before the job is queued, and use its step()`,
		);
	}

	guessesPatch(name: string): void {
		const { task, run } = this.#execution;
		this.#once(
			name,
			`the run ${run} of ${task.function} continues without the ${name}, because an attempt that failed or was lost may have begun the old code after patched(); if every run needs the new code, also put it into the step that follows`,
		);
	}

	keepsTimer(): void {
		const { task, run } = this.#execution;
		this.#once(
			"timer",
			`a sleep in the run ${run} of ${task.function} ends much earlier than the code says, because the time that is stored at its position counts; if a deploy has added, removed or changed a sleep, guard that with patched()`,
		);
	}

	cutOff(): void {
		const { task, run } = this.#execution;
		this.#once(
			"evicted",
			`the sleeping run ${run} of ${task.function} leaves memory with a promise of its own pending. If it waits inside a queue or a lock, that stays taken, and runs that need it stall for minutes; take the lock inside a step, and put other work into a step, too. Its timers are lost, except those of skein/durable`,
		);
	}

	/** Called with each new outcome. */
	stored(): void {
		const { journal, task, run } = this.#execution;
		const called = unrecordedCalls.get(task.first ?? task);
		if (called !== undefined)
			this.#once(
				"call",
				`${task.function} calls ${called} outside of a step, so each replay repeats that call; move it into a step`,
			);
		if (this.#outcomes !== undefined && this.#outcomes >= WARN_AT_OUTCOMES) return;
		this.#outcomes = (this.#outcomes ?? journal.entries!.filter((entry) => !isNote(entry)).length) + 1;
		// An earlier release may have stored more without a warning.
		if (this.#outcomes >= WARN_AT_OUTCOMES)
			this.#once(
				"long",
				`the journal of the run ${run} of ${task.function} has ${this.#outcomes} events, and each replay reads them all; restart it with continueAsNew()`,
			);
	}

	#once(kind: string, message: string): void {
		warnOfFunction(kind, this.#execution.task, message);
	}
}

export const warnOfStall = (task: RunningTask, seconds: number): void =>
	warnOfFunction(
		"stall",
		task,
		`the run ${task.fence!.run} of ${task.function} has made no progress outside of steps for ${seconds} s. If it waits for a lock or a limiter, a run that was evicted from this thread may still hold that; take the lock inside a step`,
	);

export function warnOfOverdueTask(task: RunningTask, minutes: number, evicted: ReadonlySet<string>): void {
	const what =
		task.fence === undefined
			? `a call of ${task.function} has not ended`
			: `the run ${task.fence.run} of ${task.function} has not finished a step`;
	warn(
		`${what} for ${minutes} minutes. If it waits for a lock or a limiter, a sleeping run of ${[...evicted].join(" or ")} that was evicted from this thread may still hold that, and will never free it; in that case restart the node, and take the lock inside a step of that workflow`,
	);
}

type Steps = ReadonlySet<{ readonly name: string }>;

/** Nothing distinguishes such a step from a slow one, so it is not aborted. @param open the ids of the function's open requests */
export function warnOfBlockedSteps(task: RunningTask, steps: Steps, open: readonly string[]): void {
	if (steps.size === 0 || open.length === 0) return;
	warnOfFunction(
		"blocked",
		task,
		`the function of the run ${task.fence!.run} of ${task.function} has failed or was interrupted, but the run still waits for ${listSteps(steps)}. The function has left these open: ${listSome(open)}. A step that awaits a wait ends with that wait, and one that awaits another step only at its timeout; in that case end the run with skein durable cancel --force, and await such promises before the step`,
	);
}

/** Each run is reported, because it may stay open for ever. That of a lost attempt may continue elsewhere. */
export function warnOfOverdueSteps(task: RunningTask, steps: Steps, open: readonly string[], minutes: number): void {
	if (steps.size === 0 || task.aborted) return;
	const waits = open.length === 0 ? "" : ` The function has left these open: ${listSome(open)}.`;
	warn(
		`the function of the run ${task.fence!.run} of ${task.function} ended ${minutes} minutes ago, but the run still waits for ${listSteps(steps)}.${waits} A step that awaits a promise which only the function would settle ends only at its timeout; in that case end the run with skein durable cancel --force, and give the step the option timeout`,
	);
}

const listSteps = (steps: Steps): string => listSome([...steps].map(({ name }) => `the step ${JSON.stringify(name)}`));

/** @param open the ids of the function's open waits */
export function warnOfPendingCancel(task: RunningTask, seconds: number, open: readonly string[]): void {
	if (open.length === 0) return;
	warnOfFunction(
		"cancel",
		task,
		`the run ${task.fence!.run} of ${task.function} was cancelled ${seconds} s ago, but its function has not got the error, because it may still be working. Its next step will throw it. If it only awaits ${listSome(open)}, end the run with skein durable cancel --force`,
	);
}

const listSome = (items: readonly string[]): string =>
	items.slice(0, MAX_LISTED_NAMES).join(", ") +
	(items.length > MAX_LISTED_NAMES ? ` and ${items.length - MAX_LISTED_NAMES} more` : "");

/** Each move is reported, because it also replaces a thread. */
export const warnOfMove = (task: RunningTask, seconds: number): void =>
	warn(
		`the run ${task.fence!.run} of ${task.function} is replayed in a new thread, because it has made no progress for ${seconds} s and may wait for a lock that an evicted run holds; take locks inside a step, and put long work into a step, too`,
	);

/** Each kind comes once for each function of this thread. */
const warnOfFunction = (kind: string, task: RunningTask, message: string): void =>
	warnOnce(`workflows: ${message}`, "SKEIN_DURABLE_STEP", `${kind} ${task.function}`);

const warn = (message: string): void =>
	process.emitWarning(`workflows: ${message}`, { type: "SkeinWarning", code: "SKEIN_DURABLE_STEP" });
