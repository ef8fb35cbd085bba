/** What a function can use while it runs as a durable call: steps that run once, sleeps and signals, which hold no thread. */
import {
	type Duration,
	KeepAlive,
	parseDuration,
	realClock,
	realDate,
	realRandom,
	SkeinError,
	wait,
} from "@skein/kernel";
import { OwnWork } from "./journal/own-work.js";
import { TaskJournal } from "./journal/task-journal.js";
import { retryPause } from "./run-records.js";

/** In milliseconds. What a run has waited for is kept for a little longer than a year. */
const MAX_SLEEP_MS = 366 * 24 * 3_600_000;
/** Timers cannot wait for more than 24 days. */
const MAX_TIMER_MS = 24 * 3_600_000;

/** The retry policy and timeout of a step. Both apply within one attempt of the run. */
export interface StepOptions {
	/** How often `body` is retried after an error, with exponential backoff from 1 s to 5 minutes. Default: 0. */
	readonly retries?: number;
	/** How long one call of `body` may take. Default: no limit. */
	readonly timeout?: Duration;
}

/**
 * Runs `body` and records its result or error in the run's journal. When the workflow is replayed, after a wait, a
 * retry or a lost node, the step returns the recorded outcome without calling `body`. Put all side effects and
 * non-deterministic code into steps.
 *
 * A step runs again if its node is lost before the outcome is recorded. Outside a workflow, this only calls `body`.
 *
 * @param name must be unique within the run. Only a step that has failed can be repeated
 * @throws the errors of `body`, SKEIN_TASK_DEADLINE, SKEIN_DURABLE_STEP, SKEIN_DURABLE_TOO_LARGE, SKEIN_CODEC_UNSENDABLE
 * @example const payment = await step("charge", () => charge(order));
 */
export const step = <T>(name: string, body: () => T, options: StepOptions = {}): Promise<Awaited<T>> =>
	OwnWork.apart(() => makeStep(name, body, options));

async function makeStep<T>(name: string, body: () => T, options: StepOptions): Promise<Awaited<T>> {
	if (typeof name !== "string" || name === "") throw refusal("step(): the name must be a non-empty string", name);
	const { retries = 0, timeout = 0 } = options;
	if (!Number.isInteger(retries) || retries < 0)
		throw refusal("step(): retries must be a whole number of 0 or more", retries);
	const limit = parseDuration(timeout, "step(): timeout");
	const work = retries === 0 && limit === 0 ? body : () => tryAgain(name, body, retries, limit);
	const journal = TaskJournal.find();
	return (await (journal === undefined ? work() : journal.step(name, work, retries))) as Awaited<T>;
}

async function tryAgain(name: string, body: () => unknown, retries: number, limit: number): Promise<unknown> {
	for (let errors = 0; ; ) {
		try {
			return await (limit === 0 ? body() : within(name, body, limit));
		} catch (error) {
			errors += 1;
			if (errors > retries) throw error;
			await wait(realClock, retryPause(errors, realRandom));
		}
	}
}

/** @param limit in milliseconds */
function within(name: string, body: () => unknown, limit: number): Promise<unknown> {
	return new Promise((resolve, reject) => {
		const timer = realClock.schedule(limit, () =>
			reject(
				new SkeinError("SKEIN_TASK_DEADLINE", `the step ${JSON.stringify(name)} did not finish within ${limit} ms`),
			),
		);
		Promise.resolve()
			.then(body)
			.then(resolve, reject)
			.finally(() => timer.cancel());
	});
}

/**
 * A durable timer that fires at the given time, up to a year away. The workflow is suspended meanwhile and holds no
 * thread. It is then replayed, so the code after `sleepUntil`, including `finally` blocks, runs only in that later
 * execution. Outside a workflow it is an ordinary timer.
 *
 * @param time a date, or milliseconds since 1970
 * @throws SKEIN_FUNCTION_OPTIONS
 * @example await sleepUntil(new Date("2027-01-01"));
 */
export const sleepUntil = (time: Date | number): Promise<void> => OwnWork.apart(() => sleepTo(time), true);

async function sleepTo(time: Date | number): Promise<void> {
	const until = Number(time);
	if (!Number.isFinite(until) || until - realDate() > MAX_SLEEP_MS)
		throw refusal("sleepUntil(): the time must be within a year, as a Date or in milliseconds since 1970", time);
	const journal = TaskJournal.find();
	if (journal !== undefined) return journal.sleepUntil(until);
	const alive = new KeepAlive();
	alive.hold();
	for (let left = until - realDate(); left > 0; left = until - realDate())
		await wait(realClock, Math.min(left, MAX_TIMER_MS));
	alive.close();
}

/**
 * A durable timer that fires after `duration`, up to a year. See `sleepUntil`.
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID
 * @example await sleep("3d");
 */
export const sleep = (duration: Duration): Promise<void> =>
	OwnWork.apart(async () => sleepTo(realDate() + parseDuration(duration, "sleep()")), true);

/**
 * Waits for `durableRun(id).signal(name, value)`, and returns the value. Signals of one name are queued, and each
 * `waitFor` takes one. The workflow is suspended meanwhile and holds no thread. By default there is no timeout.
 *
 * @throws SKEIN_DURABLE_TIMEOUT, SKEIN_DURABLE_OUTSIDE in a call that is not durable
 * @example const approval = await waitFor<Approval>("approval", { timeout: "3d" });
 */
export const waitFor = <T = unknown>(name: string, options: { readonly timeout?: Duration } = {}): Promise<T> =>
	OwnWork.apart(() => nextSignal<T>(name, options), true);

async function nextSignal<T>(name: string, options: { readonly timeout?: Duration }): Promise<T> {
	if (typeof name !== "string" || name === "") throw refusal("waitFor(): the name must be a non-empty string", name);
	const { timeout } = options;
	const journal = TaskJournal.find();
	if (journal === undefined) throw outside(`waitFor(${JSON.stringify(name)})`);
	const until = timeout === undefined ? undefined : realDate() + parseDuration(timeout, "waitFor(): timeout");
	return (await journal.waitFor(name, until)) as T;
}

/**
 * Returns a URL path through which a webhook can signal this run without an API key. Prefix it with the address of your
 * gateway. It accepts a POST request with JSON, a form or text, and is valid until the run ends.
 *
 * @throws SKEIN_DURABLE_OUTSIDE
 * @example const link = `https://app.example${await signalLink("paid")}`;
 */
export const signalLink = (name: string): Promise<string> =>
	OwnWork.apart(async () => {
		const journal = TaskJournal.find();
		if (journal === undefined) throw outside(`signalLink(${JSON.stringify(name)})`);
		return `/runs/${journal.run}/signals/${encodeURIComponent(name)}?secret=${await journal.linkSecret(name)}`;
	});

const outside = (what: string): SkeinError =>
	new SkeinError("SKEIN_DURABLE_OUTSIDE", `${what}: only a workflow (a durable call) can receive signals`);

const refusal = (what: string, value: unknown): SkeinError =>
	new SkeinError("SKEIN_FUNCTION_OPTIONS", `${what}, not ${String(value)}`);
