/**
 * The steps of a run, and their retries.
 *
 * R1  the count of a step's failures and the time of its next attempt are stored. The delay is a wait like a sleep.
 * R2  a retry begins only after the store has accepted a write, so none begins after a cancel.
 * R3  a step inside a retried step runs again only if it has failed. It is not retried once the step around it has failed.
 * R4  a failed step that the function repeats is in a new round, and so has new waits and children.
 * R5  a step whose call has stopped at the shutdown of another node runs again, and uses up no retry. That holds only for an attempt
 *     without entries in the journal, because a second one would not get the same signals and children.
 * R6  a step that misses an actor or a kept result when a node stops or is drained interrupts the run, and runs again with the next attempt.
 */
import { AsyncResource } from "node:async_hooks";
import { realDate, SkeinError } from "@skein/kernel";
import { isStopError } from "../is-stop-error.js";
import { StepAttempt } from "../step-attempt.js";
import { retryDelayAfter, type StepPolicy } from "../step-policy.js";
import { valueBytes } from "../stored-record.js";
import { shortLived } from "./attached.js";
import { findBlocked, noteAwaitInStep } from "./blocked-steps.js";
import type { Execution } from "./execution.js";
import { findFollowed } from "./own-work.js";
import { cancelledRun } from "./run-facts.js";
import { warnOfBlockedSteps, warnOfOverdueSteps } from "./run-warnings.js";
import { INTERRUPTED_GRACE_MS, interruptIfLeaving, StepInterruptions } from "./step-interruptions.js";
import { stepWatch } from "./step-watch.js";
import { failure, idOf, type Outcome, success } from "./stored-journal.js";

/** How often a failed function checks whether its steps in flight can end. */
const BLOCKED_CHECK_MS = 1_000;
/** Steps that are still in flight then get a warning. */
const WARN_AFTER_CHECKS = 30;
/** Each such run is then reported. Its steps are not aborted, because nothing distinguishes them from slow ones. */
const OVERDUE_AFTER_CHECKS = 30 * 60;

/** What a `retry` note has. `round` counts the retries of the step, and never starts again. */
type Progress = readonly [failures: number, round: number, due?: number];

interface Step {
	readonly name: string;
	readonly body: () => unknown;
	readonly policy: StepPolicy;
	/** The attempt of the step inside which it was asked for. */
	readonly outer: StepAttempt | undefined;
	/** How often the function has got an error from it. */
	readonly repeats: number;
	/** Stays false if the journal has its outcome. */
	hasStarted: boolean;
}

/** A step that is open or has succeeded. Only one inside another step has these fields. */
interface Named {
	outer?: StepAttempt;
	/** Encoded, because each attempt of the outer step may change its copy. */
	readonly outcome?: Promise<Outcome>;
}

export interface StepsOptions {
	readonly keyOf: (name: string) => string;
	/** Resolves when all that was written is stored. Undefined if it is. */
	readonly flushOutput: () => Promise<unknown> | undefined;
	/** The same for what was written outside of steps. */
	readonly flushOwnOutput: () => Promise<unknown> | undefined;
	/** Called before an attempt of the step begins, and when one has failed. */
	readonly discardOutput: (name: string) => Promise<void> | undefined;
	/** Called when a step gets the result that an inner step had for an earlier attempt. */
	readonly moveOutput: (name: string) => void;
	/** Called when the task was aborted, after which nothing is stored. */
	readonly releaseOutput: () => void;
}

export class RunSteps {
	readonly #execution: Execution;
	readonly #options: StepsOptions;
	readonly #steps = new Map<string, Named>();
	readonly #attempts = new Set<StepAttempt>();
	readonly #interruptions = new StepInterruptions();
	#progress: Map<string | number, Progress> | undefined;
	#repeats: Map<string, number> | undefined;
	/** For the stored results of inner steps, the names of the steps around them. */
	#outers: Map<string | number, string> | undefined;
	/** Whether the function has read the signal of its task outside of steps, so that any step may watch it. */
	#sharesSignal: boolean;

	constructor(execution: Execution, options: StepsOptions) {
		this.#execution = execution;
		this.#options = options;
		this.#sharesSignal = execution.task.isSignalTaken === true;
		execution.waits.onCancel = shortLived(() => this.abort(cancelledRun(execution.run, execution.task.function)));
	}

	/** The attempt to which the running code belongs. */
	get current(): StepAttempt | undefined {
		const attempt = StepAttempt.find();
		return attempt?.owner === this ? attempt : undefined;
	}

	/** Called when the function reads the signal of its task. Undefined unless the running step has one of its own. */
	takeSignal(): AbortSignal | undefined {
		this.#sharesSignal ||= this.current === undefined;
		return this.current?.ownSignal;
	}

	/** @throws SKEIN_DURABLE_STEP, and the reason for which the run or the step around it was aborted */
	step(name: string, body: () => unknown, policy: StepPolicy): Promise<unknown> {
		const { task, journal } = this.#execution;
		if (task.aborted) throw task.ownSignal.reason;
		const outer = this.current;
		outer?.throwIfLate();
		const known = this.#steps.get(name);
		if (known !== undefined) {
			if (outer === undefined || known.outer === outer || known.outer?.name !== outer.name) throw duplicateName(name);
			known.outer = outer;
			return known.outcome!.then(({ failed, bytes }) => {
				if (failed) throw valueBytes.toValue(bytes);
				if (!outer.isOver) this.#options.moveOutput(name);
				return valueBytes.toValue(bytes);
			});
		}
		if (this.#belongsToOther(name, outer)) throw duplicateName(name);
		const key = outer?.scope === undefined ? name : `${outer.scope} ${name}`;
		const step: Step = { name, body, policy, outer, repeats: this.#repeats?.get(key) ?? 0, hasStarted: false };
		// The body may begin at once, and ask for a step with this name.
		this.#steps.set(name, {});
		const result = journal.request("step", name, () => this.#start(step), outer?.scope);
		if (outer !== undefined) this.#steps.set(name, { outer, outcome: this.#innerOutcome(step, result) });
		return result.catch((error: unknown) => {
			// The function may try a step again that has failed.
			this.#steps.delete(name);
			this.#repeats = (this.#repeats ?? new Map<string, number>()).set(key, step.repeats + 1);
			throw error;
		});
	}

	/** Fires the signals of the attempts in flight. */
	abort(reason: unknown): void {
		for (const attempt of this.#attempts) {
			attempt.abort(reason);
			if (this.#execution.task.aborted) attempt.onEnd?.();
		}
		if (this.#execution.task.aborted) this.#options.releaseOutput();
	}

	/** Ends the attempts in flight without outcomes. Resolves when their items are marked, and is undefined without any attempts. */
	abandon(): Promise<unknown> | undefined {
		if (this.#attempts.size === 0) return undefined;
		const attempts = [...this.#attempts];
		for (const attempt of attempts) attempt.abandon();
		return Promise.all(attempts.map(({ name }) => this.#options.discardOutput(name)));
	}

	/** Called when the function has failed, or its attempt is lost. Abandons the steps that await what it will no longer get. */
	abandonBlocked(checks = 0): undefined {
		const { own, task, journal } = this.#execution;
		if (task.isOver || !journal.isWorking) return;
		const stopped = journal.notInFlight;
		for (const attempt of findBlocked(own, stopped)) attempt.abandon();
		if (checks >= WARN_AFTER_CHECKS && !task.aborted) warnOfBlockedSteps(task, this.#attempts, stopped);
		if (checks === OVERDUE_AFTER_CHECKS)
			warnOfOverdueSteps(task, this.#attempts, stopped, (checks * BLOCKED_CHECK_MS) / 60_000);
		task.clock.schedule(BLOCKED_CHECK_MS, () => this.abandonBlocked(checks + 1));
	}

	/** The node may keep running, so no grace period would end the steps that wait, or that await the interrupted one. */
	#abandonWaiting(): void {
		const { journal, task } = this.#execution;
		journal.abandonWaiting();
		this.abandonBlocked();
		task.clock.schedule(INTERRUPTED_GRACE_MS, () => task.isOver || this.abandon());
	}

	#innerOutcome(step: Step, result: Promise<unknown>): Promise<Outcome> {
		return result.then((value) => {
			if (!step.hasStarted && !step.outer!.isOver) this.#options.moveOutput(step.name);
			return success(value);
		}, failure);
	}

	/** A replay does not run a finished step, and so does not come to the names inside it. */
	#belongsToOther(name: string, outer: StepAttempt | undefined): boolean {
		const { entries, errors } = this.#execution.journal;
		if (!entries?.length) return false;
		this.#outers ??= new Map(entries.flatMap((one) => (one.outer === undefined ? [] : [[one.name, one.outer]])));
		const stored = this.#outers.get(name);
		return stored !== undefined && stored !== outer?.name && errors.wasRequested(idOf({ group: "step", name: stored }));
	}

	#start(step: Step): void {
		step.hasStarted = true;
		const { entries = [] } = this.#execution.journal;
		this.#progress ??= new Map(
			entries.flatMap(({ group, name, bytes }) =>
				group === "retry" ? [[name, valueBytes.toValue(bytes) as Progress]] : [],
			),
		);
		const [failures, round, due] = this.#progress.get(step.name) ?? [0, 0];
		if (due === undefined) this.#attempt(step, failures, round);
		else this.#scheduleRetry(step, [failures, round, due]);
	}

	#scheduleRetry(step: Step, [failures, round, due]: Progress): void {
		const context = new AsyncResource("step");
		// A retry of the outer step may have asked for it meanwhile.
		const retry = (): void => this.#attempt({ ...step, outer: this.#steps.get(step.name)?.outer }, failures, round);
		// The timers of a failed function still fire.
		const fire = (): undefined => void (this.#execution.journal.isOver || context.runInAsyncScope(retry));
		this.#execution.waits.addTimer({ group: "step", name: step.name, due: due!, fire });
	}

	#attempt(step: Step, failures: number, round: number): void {
		const execution = this.#execution;
		const { name } = step;
		const named = { group: "step", name } as const;
		if (execution.waits.isCancelling) {
			void this.#options.discardOutput(name);
			// A step that is being retried may have lost a race meanwhile.
			if (failures > 0 && step.outer === undefined) execution.waits.holdCancelled(named);
			else void execution.waits.throwCancel(named);
			return;
		}
		const working = execution.journal.work(named, () => this.#run(step, failures, round));
		void working.then((next) => {
			if (next !== undefined) this.#scheduleRetry(step, next);
			else if (execution.waits.isCancelling) execution.waits.scheduleCheck();
		});
	}

	/** Stores how one attempt has ended. Returns the progress if another one follows. */
	async #run(step: Step, failures: number, round: number): Promise<Progress | undefined> {
		const execution = this.#execution;
		const { journal, waits } = execution;
		const { name, policy, outer } = step;
		if (failures > 0) await this.#note(name, [failures, round]);
		const writing = this.#options.flushOwnOutput();
		if (writing !== undefined) await writing;
		const discarding = this.#options.discardOutput(name);
		if (discarding !== undefined) await discarding;
		if (journal.writer.isClosed) return undefined;
		const attempt = new StepAttempt({
			owner: this,
			name,
			outer,
			round: round + step.repeats,
			attempt: failures,
			timeout: policy.timeout,
			key: () => this.#options.keyOf(name),
			// Only a cancel with `onCancel` fires the signal of a step without that of its task.
			taskSignal: execution.facts.onCancel === undefined ? () => execution.task.ownSignal : undefined,
		});
		let outcome: Outcome;
		try {
			if (execution.task.isInterrupted) throw execution.task.ownSignal.reason;
			if (failures > 0 && outer?.failure !== undefined) throw outer.failure.error;
			if (waits.isCancelling) attempt.abort(cancelledRun(execution.run, execution.task.function));
			const value = await this.#call(attempt, step, policy.retries - failures);
			this.#throwIfPartial(attempt);
			outcome = success(value, name);
			const flushing = outcome.failed ? this.#options.discardOutput(name) : this.#options.flushOutput();
			if (flushing !== undefined) await flushing;
		} catch (error) {
			if (isStopError(error) && (await interruptIfLeaving(execution))) this.#abandonWaiting();
			// The steps around it must not see the error either, and would wait for ever.
			if (execution.stopsIfInterrupted()) return outer?.end(error);
			await this.#options.discardOutput(name);
			if (attempt.isAbandoned) return undefined;
			if (waits.isCancelling && outer === undefined) return void waits.holdCancelled({ group: "step", name });
			const isCancelled = attempt.abortedFor?.code === "SKEIN_DURABLE_CANCELLED";
			const mayRepeat = !isCancelled && outer?.isOver !== true;
			if (mayRepeat && this.#interruptions.allowsFreeRetry(attempt, error))
				return this.#note(name, [failures, round, realDate()]);
			const delay = mayRepeat ? retryDelayAfter(error, failures + 1, policy) : undefined;
			if (delay !== undefined) return this.#note(name, [failures + 1, round + 1, realDate() + delay]);
			outcome = failure(isCancelled ? attempt.abortedFor : error);
		}
		// If the run or the function tries the step again, it has all its retries. It stays in this round, whose failed child the
		// retry of the run resumes.
		if (failures > 0 && outcome.failed === true) void this.#note(name, [0, round]);
		const inside = outer && (outcome.failed ? outer.scope && { scope: outer.scope } : { outer: outer.name });
		await journal.store({ group: "step", name, ...outcome, ...inside });
		if (stepWatch.stored !== undefined && !execution.task.isOver && !journal.writer.isClosed)
			execution.request(() => stepWatch.stored?.(name));
		return undefined;
	}

	/** A step that could see its abort may have returned only a part of its work. Then it counts as if it had thrown. */
	#throwIfPartial(attempt: StepAttempt): void {
		const { task } = this.#execution;
		const { abortedFor, hasAbortedCall } = attempt;
		if (abortedFor?.code === "SKEIN_DURABLE_CANCELLED" && (attempt.hasTakenSignal || hasAbortedCall)) throw abortedFor;
		if (task.isInterrupted && (attempt.hasTakenSignal || this.#sharesSignal)) throw task.ownSignal.reason;
	}

	#call(attempt: StepAttempt, { name, body }: Step, retries: number): Promise<unknown> {
		const { around } = stepWatch;
		this.#attempts.add(attempt);
		this.#execution.own?.watchStep();
		const begin = (): unknown => {
			const result = body();
			noteAwaitInStep(findFollowed(result), attempt);
			return result;
		};
		return attempt.run(around === undefined ? begin : () => around(name, begin, retries), () =>
			this.#attempts.delete(attempt),
		);
	}

	async #note(name: string, progress: Progress): Promise<Progress> {
		this.#progress!.set(name, progress);
		await this.#execution.journal.store({ group: "retry", name, bytes: valueBytes.ofResult(progress) });
		return progress;
	}
}

const duplicateName = (name: string): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_STEP",
		`two steps of this run are named ${JSON.stringify(name)}; give each a unique name`,
		{ details: { step: name } },
	);
