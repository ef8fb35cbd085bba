/** What a function can use while it runs as a durable call: steps that run once, sleeps and signals, which hold no thread. */
import { randomUUID } from "node:crypto";
import {
	type Duration,
	type ExactTime,
	epochMillisecondsOf,
	KeepAlive,
	parseDuration,
	realClock,
	realDate,
	SkeinError,
	unknownOptionCheck,
	untilAborted,
	waitAtMost,
	warnOnce,
} from "@skein/kernel";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { offerBinding } from "./bind-to-run.js";
import { findJournal } from "./journal/find-journal.js";
import { CLOCK_CHECK_INTERVAL_MS } from "./journal/open-waits.js";
import { OwnWork } from "./journal/own-work.js";
import type { TaskJournal } from "./journal/task-journal.js";
import { WaitUse } from "./journal/wait-use.js";
import { StepAttempt } from "./step-attempt.js";
import { checkStepOptions, DEFAULT_POLICY, retryDelayAfter, type StepOptions, type StepPolicy } from "./step-policy.js";

/** What a run has waited for is retained for a little longer than a year. */
const MAX_SLEEP_MS = 366 * 24 * 3_600_000;
/** Seconds since 1970 and durations are smaller numbers. */
const MIN_TIME = Date.UTC(1974);

/**
 * Runs `body` and records its result or error in the run's journal. When the workflow is replayed, after a wait, a
 * retry or a lost node, the step returns the recorded outcome without calling `body`. Put all side effects and
 * non-deterministic code into steps. Return what the workflow needs: a replay loses what `body` assigned to outer variables.
 *
 * A step runs again if its node is lost before the outcome is recorded. Outside a workflow, this only calls `body`.
 *
 * @param name must be unique within the run. Only a step that has failed can be repeated
 * @throws the errors of `body`, SKEIN_TASK_DEADLINE, SKEIN_DURABLE_STEP, SKEIN_DURABLE_TOO_LARGE, SKEIN_CODEC_UNSENDABLE
 * @example const payment = await step("charge", () => charge(order));
 */
export function step<T>(name: string, body: () => T, options: StepOptions = {}): Promise<Awaited<T>> {
	return OwnWork.inJournal(() => beginStep(name, body, options), false, name) as Promise<Awaited<T>>;
}

/** It is not async, because each promise costs several calls of hooks. */
function beginStep(name: string, body: () => unknown, options: StepOptions): Promise<unknown> {
	try {
		if (typeof name !== "string" || name === "") throw refusal("step(): the name must be a non-empty string", name);
		if (typeof body !== "function")
			throw refusal(`step(${JSON.stringify(name)}): the body must be a function, such as () => charge()`, body);
		const policy = checkStepOptions(options, "step()");
		return findJournal()?.step(name, body, policy) ?? runPlainly(name, body, { ...DEFAULT_POLICY, ...policy });
	} catch (error) {
		return Promise.reject(error);
	}
}

/** Outside a workflow, retries are a loop in memory. They end when the step around this one has failed. */
async function runPlainly(name: string, body: () => unknown, policy: StepPolicy): Promise<unknown> {
	const task = findCurrentTask();
	const outer = StepAttempt.find();
	let key: string | undefined;
	const options = {
		...{ owner: undefined, outer, name, timeout: policy.timeout },
		key: () => (key ??= randomUUID()),
		taskSignal: task && (() => task.ownSignal),
	};
	for (let attempt = 0; ; attempt += 1) {
		try {
			return await new StepAttempt({ ...options, attempt, round: attempt }).run(body);
		} catch (error) {
			const delayMs = retryDelayAfter(error, attempt + 1, policy);
			if (delayMs === undefined || outer?.failure !== undefined) throw error;
			await waitUntil(realDate() + delayMs, task);
			if (task?.aborted === true || outer?.failure !== undefined) throw error;
		}
	}
}

/**
 * A durable timer that fires at the given time, up to a year away. The workflow is suspended meanwhile and holds no
 * thread. After a long wait it is replayed, so the code after `sleepUntil`, including `finally` blocks, runs only in that
 * later execution. Outside a workflow it is an ordinary timer.
 *
 * @param time a `Date`, a `Temporal.Instant` or `ZonedDateTime`, or milliseconds since 1970
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID
 * @example await sleepUntil(new Date("2027-01-01"));
 */
export const sleepUntil = (time: Date | ExactTime | number): Promise<void> =>
	OwnWork.inJournal(() => sleepTo(time), true);

async function sleepTo(time: Date | ExactTime | number): Promise<void> {
	const until = epochMillisecondsOf(time, "sleepUntil()") ?? Number(time);
	if (!Number.isFinite(until) || until - realDate() > MAX_SLEEP_MS)
		throw refusal("sleepUntil(): the time must be within a year, as a Date or in milliseconds since 1970", time);
	if (until < MIN_TIME && time !== 0)
		warnOnce(
			"sleepUntil(): the time is before 1974, so the sleep ends at once; pass a Date or milliseconds since 1970, not seconds, a duration or null",
			"SKEIN_FUNCTION_OPTIONS",
		);
	await (findJournal()?.sleepUntil(until) ?? waitUntil(until));
}

/** @param task whose abort ends the wait */
async function waitUntil(until: number, task?: RunningTask): Promise<void> {
	const alive = new KeepAlive();
	alive.hold();
	for (let left = until - realDate(); left > 0 && task?.aborted !== true; left = until - realDate()) {
		// The signal also fires in the grace period of a shutdown, in which the task may still finish.
		const aborted = task?.isInterrupted === false ? untilAborted(task.ownSignal) : new Promise(() => undefined);
		await waitAtMost(realClock, Math.min(left, CLOCK_CHECK_INTERVAL_MS), aborted);
	}
	alive.close();
}

/**
 * A durable timer that fires after `duration`, up to a year. See `sleepUntil`.
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID
 * @example await sleep("3d");
 */
export const sleep = (duration: Duration): Promise<void> =>
	OwnWork.inJournal(async () => sleepTo(realDate() + parseDuration(duration, "sleep()")), true);

/**
 * Waits for `durableRun(id).signal(name, value)`, and returns the value. Signals of one name are queued, and each
 * `waitFor` takes one. The workflow is suspended meanwhile and holds no thread. By default there is no timeout.
 * A timeout of 0 passes at once, unlike that of a step.
 *
 * @throws SKEIN_DURABLE_TIMEOUT, SKEIN_DURABLE_OUTSIDE in a call that is not durable
 * @example const approval = await waitFor<Approval>("approval", { timeout: "3d" });
 */
export function waitFor<T = unknown>(name: string, options: { readonly timeout?: Duration } = {}): Promise<T> {
	const use = new WaitUse();
	const result = OwnWork.inJournal(() => nextSignal<T>(name, options, use), true);
	use.watch(result);
	return result;
}

const warnOfOptions = unknownOptionCheck<{ readonly timeout?: Duration }>({ timeout: true });

async function nextSignal<T>(name: string, options: { readonly timeout?: Duration }, use: WaitUse): Promise<T> {
	if (typeof name !== "string" || name === "") throw refusal("waitFor(): the name must be a non-empty string", name);
	warnOfOptions(options, "waitFor()");
	const { timeout } = options;
	const journal = requireJournal(`waitFor(${JSON.stringify(name)})`);
	const until = timeout === undefined ? undefined : realDate() + parseDuration(timeout, "waitFor(): timeout");
	return (await journal.waitFor(name, until, use)) as T;
}

/**
 * Returns a URL path through which a webhook can signal this run without an API key. Prefix it with the address of your
 * gateway, including its `prefix`. It accepts a POST request with JSON, a form or text, and is valid until the run ends or continues as new.
 *
 * @throws SKEIN_DURABLE_OUTSIDE
 * @example const link = `https://app.example${await signalLink("paid")}`;
 */
export const signalLink = (name: string): Promise<string> =>
	OwnWork.inJournal(async () => {
		const journal = requireJournal(`signalLink(${JSON.stringify(name)})`);
		return `/runs/${journal.run}/signals/${encodeURIComponent(name)}?secret=${await journal.linkSecret(name)}`;
	});

/** @throws SKEIN_DURABLE_OUTSIDE */
export function requireJournal(what: string): TaskJournal {
	const journal = findJournal();
	if (journal !== undefined) return journal;
	throw new SkeinError(
		"SKEIN_DURABLE_OUTSIDE",
		`${what}: only a workflow can use this; start the function with durable().spawnFn`,
	);
}

offerBinding(step, sleep, sleepUntil, waitFor, signalLink);

const refusal = (what: string, value: unknown): SkeinError =>
	new SkeinError("SKEIN_FUNCTION_OPTIONS", `${what}, not ${String(value)}`);
