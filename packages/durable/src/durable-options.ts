/** The options of `durable`, and their checks. */
import { type Duration, parseDuration, unknownOptionCheck } from "@skein/kernel";
import { findCronMistake, nextTick } from "@skein/kernel/next-tick";
import { refusal } from "./refusal.js";
import type { CronRule, LimitRule, RunHead } from "./run-records.js";
import type { NewRun } from "./run-store.js";
import { checkStepOptions, type StepOptions } from "./step-policy.js";
import { checkTransaction, type DurableTransaction } from "./user-transaction.js";

/** The greatest limit. The server has a record of that many starts, which each start replaces. */
const MAX_LIMITED_STARTS = 1_000;

/** About 30,000 years. A longer duration means the same, and would not fit the integers of a database. */
const MAX_DURATION_MS = 1e15;

/** The options of `durable`: idempotency key, retries, delay, priority, limits, schedule and transaction. */
export interface DurableOptions {
	/**
	 * An idempotency key, such as the id of an order. While the run is retained (`durable.keep`), another call with the
	 * same key returns that run and starts no new one. Default: a new key for each call.
	 */
	readonly key?: string | number;
	/**
	 * Frees `key` for a new run once its run has ended (`"after-end"`), or has failed or was cancelled
	 * (`"after-failure"`). The new run has another id, and the earlier one keeps its result but can no longer be retried.
	 * Default: the key is taken until `durable.keep` after the end.
	 */
	readonly reuse?: "after-end" | "after-failure";
	/**
	 * Starts the run only when no call with the same `key` has come for this long, with the arguments of the last one.
	 * A call after that gets a new run with another id. Default: none.
	 */
	readonly debounce?: Duration;
	/**
	 * How often the run is retried after the function throws, with exponential backoff from 1 s to 5 minutes. Default: 0,
	 * whatever `retries` the function has in `distributed()`.
	 */
	readonly retries?: number;
	/** The default options of the run's steps. Its children do not inherit them. Default: those of `step`. */
	readonly steps?: StepOptions;
	/**
	 * With `"throw"`, a cancel does not end a run that has begun. Its function gets SKEIN_DURABLE_CANCELLED from its open waits or
	 * its next step, and may then undo its work in steps. The run is cancelled if the function rethrows that error. Default: a
	 * cancel ends the run at once.
	 */
	readonly onCancel?: "throw";
	/** The minimum time before the run starts. Default: none. */
	readonly delay?: Duration;
	/** Runs with a higher priority start first. Those with a negative one start only when no others wait. Default: 0. */
	readonly priority?: number;
	/** A concurrency or rate limit that all runs with the same `limit.key` share. Default: none. */
	readonly limit?: DurableLimit;
	/**
	 * Creates a schedule instead of a single run. The five fields are minute, hour, day of month, month and day of week:
	 * `"0 9 * * mon-fri"`. A schedule is identified by its function and its key, or else its arguments. Creating it again
	 * replaces its arguments and options, and keeps its next time unless `cron` or `timeZone` differs.
	 */
	readonly cron?: string;
	/** The time zone of `cron`, such as `"Europe/Berlin"`. Default `"UTC"`. */
	readonly timeZone?: string;
	/**
	 * What to do about scheduled times at which no node was running: one run for all of them, or none. Default: `"run"`.
	 */
	readonly missed?: "run" | "skip";
	/**
	 * What a schedule does at a time at which its previous run has not ended: it omits that time (`"skip"`), or starts
	 * the run after that end (`"queue"`). Default: the runs overlap.
	 */
	readonly overlap?: "skip" | "queue";
	/**
	 * Stores the run if and only if this transaction commits. It must be in the PostgreSQL database of `durable.store`.
	 * Await `spawnFn` before the commit, and use the handle only after it. In a workflow, it is allowed only in a step.
	 * It cannot be combined with `debounce`, and a schedule needs a `key`. Default: none.
	 */
	readonly transaction?: DurableTransaction;
}

/** A concurrency and rate limit for a group of runs. Give all runs of the group the same limit. */
export interface DurableLimit {
	/** What the runs have in common, such as the id of a customer. */
	readonly key: string | number;
	/** How many of them may run at the same time. Default: any number. */
	readonly concurrency?: number;
	/** How many of them may start within `per`, up to 1000. Default: any number. */
	readonly rate?: number;
	/** The window of `rate`. Default: 1 s. */
	readonly per?: Duration;
}

export interface CheckedOptions extends Pick<NewRun, "reuse" | "isDebounced"> {
	readonly retries: number;
	/** Milliseconds. */
	readonly delay: number;
	readonly cron: CronRule | undefined;
	readonly priority: number;
	readonly limit: LimitRule | undefined;
	readonly rules: Pick<RunHead, "steps" | "onCancel">;
}

const warnOfOptions = unknownOptionCheck<DurableOptions>({
	key: true,
	reuse: true,
	debounce: true,
	retries: true,
	steps: true,
	onCancel: true,
	delay: true,
	priority: true,
	limit: true,
	cron: true,
	timeZone: true,
	missed: true,
	overlap: true,
	transaction: true,
});
const warnOfLimit = unknownOptionCheck<DurableLimit>({ key: true, concurrency: true, rate: true, per: true });

/** @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID */
export function checkOptions(options: DurableOptions): CheckedOptions {
	const { key, retries = 0, delay = 0, cron, timeZone = "UTC", missed = "run", priority = 0, limit } = options;
	const { overlap, transaction } = options;
	warnOfOptions(options, "durable()");
	if (key !== undefined) warnOfHalfCharacter(checkKey(key, "key"));
	if (!Number.isInteger(retries) || retries < 0) throw refusal("retries", "a whole number of 0 or more", retries);
	if (!Number.isSafeInteger(priority)) throw refusal("priority", "a whole number", priority);
	if (missed !== "run" && missed !== "skip") throw refusal("missed", '"run" or "skip"', missed);
	if (overlap !== undefined && overlap !== "skip" && overlap !== "queue")
		throw refusal("overlap", '"skip" or "queue"', overlap);
	if (overlap !== undefined && cron === undefined) throw refusal("overlap", "omitted unless cron is set", overlap);
	if (transaction !== undefined) checkTransaction(transaction);
	if (transaction !== undefined && cron !== undefined && key === undefined)
		throw refusal("key", "set for a schedule that is stored in a transaction", key);
	const known = {
		retries,
		delay: timeOf(delay, "delay"),
		priority,
		limit: limit ? checkedLimit(limit) : undefined,
		rules: checkedRules(options),
		...checkedKeyRule(options),
	};
	if (cron === undefined) return { ...known, cron };
	if (known.delay > 0) throw refusal("delay", "omitted when cron is set", delay);
	nextTick(cron, timeZone, 0);
	const mistake = findCronMistake(cron);
	if (mistake !== undefined)
		process.emitWarning(`cron ${JSON.stringify(cron)}: ${mistake}`, {
			type: "SkeinWarning",
			code: "SKEIN_FUNCTION_OPTIONS",
		});
	return { ...known, cron: { expression: cron, timeZone, missed, ...(overlap === undefined ? {} : { overlap }) } };
}

/**
 * Returns the key as it is stored.
 * @throws SKEIN_FUNCTION_OPTIONS
 */
export function checkKey(key: unknown, option: string, caller?: string): string {
	if (typeof key === "number" ? Number.isFinite(key) : typeof key === "string" && key !== "") return String(key);
	throw refusal(option, "a non-empty string or a number", key, caller);
}

let hasWarnedOfHalfCharacter = false;

/** The id of a run is a hash of the key's UTF-8, in which all lone surrogates are the same. Stored runs depend on that. */
function warnOfHalfCharacter(key: string): void {
	if (hasWarnedOfHalfCharacter || !/\p{Surrogate}/u.test(key)) return;
	hasWarnedOfHalfCharacter = true;
	process.emitWarning(
		`durable(): the key ${JSON.stringify(key)} contains half of a character, and keys that differ only in such halves get the same run; hash a long text instead of cutting it`,
		{ type: "SkeinWarning" },
	);
}

function checkedKeyRule(options: DurableOptions): Partial<Pick<NewRun, "reuse" | "isDebounced" | "delay">> {
	const { key, cron, reuse, debounce } = options;
	if (reuse === undefined && debounce === undefined) return {};
	const [option, value] = debounce === undefined ? ["reuse", reuse] : ["debounce", debounce];
	if (key === undefined) throw refusal(option, "omitted unless key is set", value);
	if (cron !== undefined) throw refusal(option, "omitted when cron is set", value);
	if (debounce === undefined) {
		if (reuse === "after-end" || reuse === "after-failure") return { reuse };
		throw refusal("reuse", '"after-end" or "after-failure"', reuse);
	}
	for (const other of ["reuse", "delay", "transaction"] as const)
		if (options[other] !== undefined) throw refusal("debounce", `omitted when ${other} is set`, debounce);
	return { isDebounced: true, delay: timeOf(debounce, "debounce") };
}

function checkedRules({ steps, onCancel }: DurableOptions): CheckedOptions["rules"] {
	if (onCancel !== undefined && onCancel !== "throw") throw refusal("onCancel", '"throw" or omitted', onCancel);
	if (steps !== undefined && (typeof steps !== "object" || steps === null))
		throw refusal("steps", "an object such as { retries: 3 }", steps);
	return {
		...(steps === undefined ? {} : { steps: checkStepOptions(steps, "durable(): steps") }),
		...(onCancel === undefined ? {} : { onCancel }),
	};
}

function checkedLimit(limit: DurableLimit): LimitRule {
	const { key, concurrency, rate, per = "1s" } = limit;
	const isCount = (count: number | undefined, max: number): boolean =>
		count === undefined || (Number.isInteger(count) && count >= 1 && count <= max);
	checkKey(key, "limit.key");
	warnOfLimit(limit, "durable(): limit");
	if (!isCount(concurrency, MAX_LIMITED_STARTS))
		throw refusal("limit.concurrency", `from 1 to ${MAX_LIMITED_STARTS}`, concurrency);
	if (!isCount(rate, MAX_LIMITED_STARTS)) throw refusal("limit.rate", `from 1 to ${MAX_LIMITED_STARTS}`, rate);
	if (concurrency === undefined && rate === undefined)
		throw refusal("limit", "an object with concurrency or rate", "one without either");
	return {
		key: String(key),
		per: timeOf(per, "limit.per"),
		...(concurrency === undefined ? {} : { concurrency }),
		...(rate === undefined ? {} : { rate }),
	};
}

const timeOf = (value: Duration, option: string): number =>
	Math.min(parseDuration(value, `durable(): ${option}`), MAX_DURATION_MS);
