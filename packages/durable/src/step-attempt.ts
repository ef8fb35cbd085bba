/** One call of a step's body, with its signal and its timeout. */
import { AsyncLocalStorage } from "node:async_hooks";
import { setMaxListeners } from "node:events";
import { realClock, SkeinError, warnOnce } from "@skein/kernel";
import { shortLived } from "./journal/attached.js";

/** The attempt of a step that is running. `currentStep()` returns it. */
export interface CurrentStep {
	/** The name of the step. */
	readonly name: string;
	/** Fires when the step's `timeout` is over, the run is cancelled, or its node stops. */
	readonly signal: AbortSignal;
	/** How many attempts of the step have failed before this one. */
	readonly attempt: number;
	/** An idempotency key for other services. It is the same in all attempts of this step, and differs for each step and run. */
	readonly key: string;
}

export interface AttemptOptions extends Pick<CurrentStep, "name" | "attempt"> {
	/** The steps of its run. Undefined outside a workflow. */
	readonly owner: object | undefined;
	readonly outer: StepAttempt | undefined;
	/** Like `attempt`, but it never starts again. */
	readonly round: number;
	/** In milliseconds. 0 for none. */
	readonly timeout: number;
	readonly key: () => string;
	/** Returns a signal that serves as that of the step, unless there is a timeout. */
	readonly taskSignal: (() => AbortSignal) | undefined;
}

/** A timer that is later than this was held up by a blocked thread. */
const MAX_TIMER_LAG_MS = 1_000;

/** The work is done, so a retry would only repeat its effects. */
const warnOfLateResult = (name: string): void =>
	warnOnce(
		`workflows: the step ${JSON.stringify(name)} has outlasted its timeout, which cannot fire while the thread is blocked, and its result counts; make the work asynchronous, or give the workflow's function a runTimeout`,
		"SKEIN_DURABLE_STEP",
		"late result",
	);

export async function endOfStep(last: Promise<void>): Promise<void> {
	await last;
}

const stepCode = new AsyncLocalStorage<StepAttempt>();

export class StepAttempt implements CurrentStep {
	readonly name: string;
	readonly attempt: number;
	readonly owner: object | undefined;
	/** Distinguishes the attempts of this step and of those around it. Undefined while all are at their first. */
	readonly scope: string | undefined;
	isOver = false;
	/** Set if it has ended without a result, although its body may continue. */
	failure: { readonly error: unknown } | undefined;
	isAbandoned = false;
	abortedFor: SkeinError | undefined;
	/** Set if a call of its body was in flight when it was aborted, or a wait that its body has used got the error of a cancel. */
	declare hasAbortedCall: true | undefined;
	/** Set if its body has asked for a step, a wait, a child or a send. */
	declare usesJournal: true | undefined;
	/** Called when it has ended, or its task was aborted. Then it may never end. */
	declare onEnd: (() => void) | undefined;
	/** The last promise through which the outcome of its body passes. */
	#last: Promise<void> | undefined;
	readonly #options: AttemptOptions;
	readonly #rounds: string;
	/** The attempts in flight of the steps inside it. */
	#inner: Set<StepAttempt> | undefined;
	readonly #hasOwnSignal: boolean;
	#hasTakenSignal = false;
	#controller: AbortController | undefined;
	#end: ((error: unknown) => void) | undefined;
	/** Each aborts a call in flight. */
	#calls: Set<() => void> | undefined;
	#unfollow: (() => void) | undefined;

	constructor(options: AttemptOptions) {
		const { outer, round, timeout, taskSignal } = options;
		this.name = options.name;
		this.attempt = options.attempt;
		this.owner = options.owner;
		this.#options = options;
		this.#rounds = outer === undefined ? `${round}` : `${outer.#rounds}.${round}`;
		this.scope = round > 0 || outer?.scope !== undefined ? this.#rounds : undefined;
		this.#hasOwnSignal = timeout > 0 || taskSignal === undefined || (outer === undefined ? false : outer.#hasOwnSignal);
	}

	/** The one to which the running code belongs. */
	static find(): StepAttempt | undefined {
		return stepCode.getStore();
	}

	/** Whether its body, or that of a step around it, has read its signal. */
	get hasTakenSignal(): boolean {
		return this.#hasTakenSignal || this.#options.outer?.hasTakenSignal === true;
	}

	get hasMadeCall(): boolean {
		return this.#calls !== undefined;
	}

	/** The names of the steps around it, the outermost first. */
	get around(): readonly string[] {
		const { outer } = this.#options;
		return outer === undefined ? [] : [...outer.around, outer.name];
	}

	get key(): string {
		return this.#options.key();
	}

	get signal(): AbortSignal {
		return this.ownSignal ?? this.#options.taskSignal!();
	}

	/** Undefined if the step has the signal of its task. */
	get ownSignal(): AbortSignal | undefined {
		this.#hasTakenSignal = true;
		if (!this.#hasOwnSignal) return undefined;
		if (this.#controller === undefined) {
			const controller = new AbortController();
			this.#controller = controller;
			if (this.abortedFor !== undefined) controller.abort(this.abortedFor);
			else if (!this.isOver) this.#follow(controller);
		}
		return this.#controller.signal;
	}

	/** Rejects when the timeout is over. What `body` does later is ignored. */
	run(body: () => unknown, ended?: () => void): Promise<unknown> {
		const { name, timeout, outer } = this.#options;
		if (outer !== undefined) outer.#inner = (outer.#inner ?? new Set<StepAttempt>()).add(this);
		const late = (): SkeinError =>
			new SkeinError("SKEIN_TASK_DEADLINE", `the step ${JSON.stringify(name)} did not finish within ${timeout} ms`);
		const timer = timeout === 0 ? undefined : realClock.schedule(timeout, () => this.#timeOut(late()));
		const overdue = timeout === 0 ? undefined : realClock.now() + timeout + MAX_TIMER_LAG_MS;
		return new Promise((resolve, reject) => {
			const finish = (settle: (outcome: unknown) => void, outcome: unknown): void => {
				if (this.isOver) return;
				this.isOver = true;
				if (settle === reject) this.failure = { error: outcome };
				else if (overdue !== undefined && realClock.now() > overdue) warnOfLateResult(name);
				timer?.cancel();
				this.#unfollow?.();
				if (outer !== undefined) outer.#inner!.delete(this);
				ended?.();
				this.onEnd?.();
				settle(outcome);
			};
			this.#end = shortLived((error) => finish(reject, error));
			try {
				if (this.abortedFor !== undefined) throw this.abortedFor;
				// The `then` of a query may begin its work, which belongs to the step.
				this.#last = stepCode
					.run(this, () => Promise.resolve(body()))
					.then((value) => finish(resolve, value), this.#end);
			} catch (error) {
				this.#end(error);
			}
		});
	}

	/** Lets the async stacks of the code that its body awaits end in `endOfStep`. The same goes for the steps inside it. */
	markEnd(): void {
		if (this.#last !== undefined) void endOfStep(this.#last);
		// V8 does not follow a promise that is awaited twice.
		this.#last = undefined;
		for (const inner of this.#inner ?? []) inner.markEnd();
	}

	abort(reason: unknown): void {
		this.abortedFor ??= reason as SkeinError;
		if (this.#calls?.size) this.hasAbortedCall = true;
		this.#controller?.abort(this.abortedFor);
		// Calls may finish in the grace period of a node that stops.
		if (this.abortedFor.code !== "SKEIN_TASK_CANCELLED") for (const abort of this.#calls ?? []) abort();
	}

	/** Called when its body makes a call. Returns a function for the end of that call. */
	beginCall(abort: () => void): () => void {
		this.#calls = (this.#calls ?? new Set<() => void>()).add(abort);
		return () => void this.#calls!.delete(abort);
	}

	/** Ends the attempt with this error, although its body continues. */
	end(error: unknown): undefined {
		this.#end?.(error);
	}

	/** Ends the attempt without an outcome, because the function of its run has ended. */
	abandon(): void {
		this.isAbandoned ||= !this.isOver;
		const error = new SkeinError("SKEIN_TASK_CANCELLED", `the run of the step ${JSON.stringify(this.name)} has ended`);
		this.end(error);
		this.abort(error);
	}

	/** The body of an attempt that has timed out must begin nothing new. */
	throwIfLate(): void {
		if (this.abortedFor?.code === "SKEIN_TASK_DEADLINE") throw this.abortedFor;
	}

	/** The signal of the step around it, or of its task, fires this one. */
	#follow(controller: AbortController): void {
		const above = this.#options.outer?.signal ?? this.#options.taskSignal?.();
		if (above === undefined) return;
		const abort = (): void => controller.abort(above.reason);
		if (above.aborted) abort();
		// A run may have thousands of steps in flight.
		setMaxListeners(0, above);
		above.addEventListener("abort", abort);
		this.#unfollow = () => above.removeEventListener("abort", abort);
	}

	#timeOut(error: SkeinError): void {
		this.end(error);
		this.abort(error);
		for (const inner of this.#inner ?? []) inner.#timeOut(error);
	}
}

/**
 * Returns the attempt of the step that is running: its signal, its number, and an idempotency key.
 * @throws SKEIN_DURABLE_OUTSIDE
 * @example await step("charge", () => bank.charge(order, { idempotencyKey: currentStep().key }), { retries: 3 });
 */
export function currentStep(): CurrentStep {
	const attempt = stepCode.getStore();
	if (attempt !== undefined) return attempt;
	throw new SkeinError("SKEIN_DURABLE_OUTSIDE", "currentStep(): call it in the body of a step");
}
