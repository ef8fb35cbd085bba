/**
 * The steps of a run, and their retries.
 *
 * R1  the count of a step's failures and the time of its next attempt are stored. The pause is a wait like a sleep.
 * R2  a retry begins only after the store has accepted a write, so none begins after a cancel.
 * R3  a step inside a retried step runs again only if it has failed.
 */
import { AsyncResource } from "node:async_hooks";
import { realDate, SkeinError } from "@skein/kernel";
import { StepAttempt } from "../step-attempt.js";
import { pauseAfter, type StepPolicy } from "../step-policy.js";
import { valueBytes } from "../stored-record.js";
import type { Execution } from "./execution.js";
import { cancelledRun } from "./run-facts.js";
import { stepWatch } from "./step-watch.js";
import { failure, type Outcome, success } from "./stored-journal.js";

/** What a `retry` note has. `round` counts the retries of the step, and never starts again. */
type Progress = readonly [failures: number, round: number, due?: number];

interface Step {
	readonly name: string;
	readonly body: () => unknown;
	readonly policy: StepPolicy;
	/** The attempt of the step inside which it was asked for. */
	readonly outer: StepAttempt | undefined;
}

/** A step that is open or has succeeded. Only one inside another step has these fields. */
interface Named {
	outer?: StepAttempt;
	readonly result?: Promise<unknown>;
}

export interface StepsOptions {
	readonly keyOf: (name: string) => string;
	/** Resolves when all that was written is stored. Undefined if it is. */
	readonly flushOutput: () => Promise<unknown> | undefined;
	/** Called before an attempt of the step begins, and when one has failed. */
	readonly discardOutput: (name: string) => Promise<void> | undefined;
}

export class RunSteps {
	readonly #execution: Execution;
	readonly #options: StepsOptions;
	readonly #steps = new Map<string, Named>();
	readonly #attempts = new Set<StepAttempt>();
	#progress: Map<string | number, Progress> | undefined;

	constructor(execution: Execution, options: StepsOptions) {
		this.#execution = execution;
		this.#options = options;
		execution.waits.onCancel = () => this.abort(cancelledRun(execution.run, execution.task.function));
	}

	/** The attempt to which the running code belongs. */
	get current(): StepAttempt | undefined {
		const attempt = StepAttempt.find();
		return attempt?.owner === this ? attempt : undefined;
	}

	/** @throws SKEIN_DURABLE_STEP, and the reason for which the run or the step around it was aborted */
	step(name: string, body: () => unknown, policy: StepPolicy): Promise<unknown> {
		const { task, journal } = this.#execution;
		if (task.aborted) throw task.ownSignal.reason;
		const outer = this.current;
		outer?.throwIfLate();
		const known = this.#steps.get(name);
		if (known !== undefined) {
			if (outer === undefined || known.outer === outer || known.outer?.name !== outer.name) throw doubleName(name);
			known.outer = outer;
			return known.result!;
		}
		const result = journal.ask("step", name, () => this.#start(name, body, policy), outer?.scope);
		this.#steps.set(name, outer === undefined ? {} : { outer, result });
		return result.catch((error: unknown) => {
			// The function may try a step again that has failed.
			this.#steps.delete(name);
			throw error;
		});
	}

	/** Fires the signals of the attempts in flight. */
	abort(reason: unknown): void {
		for (const attempt of this.#attempts) attempt.abort(reason);
	}

	#start(name: string, body: () => unknown, policy: StepPolicy): void {
		const step: Step = { name, body, policy, outer: this.current };
		const { entries = [] } = this.#execution.journal;
		this.#progress ??= new Map(
			entries.flatMap(({ group, name, bytes }) =>
				group === "retry" ? [[name, valueBytes.toValue(bytes) as Progress]] : [],
			),
		);
		const [failures, round, due] = this.#progress.get(step.name) ?? [0, 0];
		if (due === undefined) this.#attempt(step, failures, round);
		else this.#pause(step, [failures, round, due]);
	}

	#pause(step: Step, [failures, round, due]: Progress): void {
		const context = new AsyncResource("step");
		const fire = (): undefined => void context.runInAsyncScope(() => this.#attempt(step, failures, round));
		this.#execution.waits.addTimer({ group: "step", name: step.name, due: due!, fire });
	}

	#attempt(step: Step, failures: number, round: number): void {
		const execution = this.#execution;
		const { name } = step;
		const named = { group: "step", name } as const;
		if (execution.waits.isCancelling) return void execution.waits.throwCancel(named);
		const working = execution.journal.work(named, () => this.#run(step, failures, round));
		void working.then((next) => {
			if (next !== undefined) this.#pause(step, next);
			else if (execution.waits.isCancelling) execution.waits.look();
		});
	}

	/** Stores how one attempt has ended. Returns the progress if another one follows. */
	async #run(step: Step, failures: number, round: number): Promise<Progress | undefined> {
		const execution = this.#execution;
		const { journal, waits } = execution;
		const { name, policy, outer } = step;
		if (failures > 0) await this.#note(name, [failures, round]);
		const discarding = this.#options.discardOutput(name);
		if (discarding !== undefined) await discarding;
		if (journal.writer.isClosed) return undefined;
		const attempt = new StepAttempt({
			owner: this,
			name,
			outer,
			round,
			attempt: failures,
			timeout: policy.timeout,
			key: () => this.#options.keyOf(name),
			// Only a cancel with `onCancel` fires the signal of a step without that of its task.
			taskSignal: execution.facts.onCancel === undefined ? () => execution.task.ownSignal : undefined,
		});
		let outcome: Outcome;
		try {
			if (execution.task.isInterrupted) throw execution.task.ownSignal.reason;
			if (waits.isCancelling) attempt.abort(cancelledRun(execution.run, execution.task.function));
			const value = await this.#call(attempt, step, policy.retries - failures);
			// A step that watches its signal may have returned only a part of its work.
			if (execution.task.isInterrupted && attempt.hasTakenSignal) throw execution.task.ownSignal.reason;
			outcome = success(value);
			const flushing = this.#options.flushOutput();
			if (flushing !== undefined) await flushing;
		} catch (error) {
			// The steps around it must not see the error either, and would wait for ever.
			if (execution.stopsIfInterrupted()) return outer?.end(error);
			await this.#options.discardOutput(name);
			if (waits.isCancelling && outer === undefined) return void waits.holdCancelled({ group: "step", name });
			const isCancelled = attempt.abortedFor?.code === "SKEIN_DURABLE_CANCELLED";
			const pause = isCancelled || outer?.isOver === true ? undefined : pauseAfter(error, failures + 1, policy);
			if (pause !== undefined) return this.#note(name, [failures + 1, round + 1, realDate() + pause]);
			outcome = failure(isCancelled ? attempt.abortedFor : error);
		}
		// If the run or the function tries the step again, it has all its retries. It stays in this round, whose failed child the
		// retry of the run resumes.
		if (failures > 0 && outcome.failed === true) void this.#note(name, [0, round]);
		const scope = outcome.failed === true ? outer?.scope : undefined;
		await journal.store({ group: "step", name, ...outcome, ...(scope === undefined ? {} : { scope }) });
		if (stepWatch.stored !== undefined && !execution.task.isOver && !journal.writer.isClosed)
			execution.ask(() => stepWatch.stored?.(name));
		return undefined;
	}

	#call(attempt: StepAttempt, { name, body }: Step, retries: number): Promise<unknown> {
		const { around } = stepWatch;
		this.#attempts.add(attempt);
		return attempt.run(around === undefined ? body : () => around(name, body, retries), () =>
			this.#attempts.delete(attempt),
		);
	}

	async #note(name: string, progress: Progress): Promise<Progress> {
		this.#progress!.set(name, progress);
		await this.#execution.journal.store({ group: "retry", name, bytes: valueBytes.ofResult(progress) });
		return progress;
	}
}

const doubleName = (name: string): SkeinError =>
	new SkeinError(
		"SKEIN_DURABLE_STEP",
		`two steps of this run are named ${JSON.stringify(name)}; give each a unique name`,
		{ details: { step: name } },
	);
