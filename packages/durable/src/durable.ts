/**
 * `durable` makes calls that are stored before they run, so that they continue even if their caller or the node that
 * runs them ends.
 */
import { createHash, randomUUID } from "node:crypto";
import { type Duration, parseDuration, SkeinError } from "@skein/kernel";
import { nextTick } from "@skein/kernel/next-tick";
import { type RegisteredFunction, requireFunction } from "@skein/registry";
import {
	type ArgumentsOf,
	type Arrived,
	fetchInside,
	type GivesValue,
	type Spawnable,
	spawnBlocking,
} from "@skein/runtime/seam";
import { durableCalls } from "./durable-calls.js";
import { type DurableRun, storedRun } from "./durable-run.js";
import { OwnWork } from "./journal/own-work.js";
import { TaskJournal } from "./journal/task-journal.js";
import type { CronRule, LimitRule, RunHead } from "./run-records.js";
import { runId } from "./run-records.js";
import { valueBytes } from "./stored-record.js";

/** The greatest limit. The server has a record of that many starts, which each start replaces. */
const MAX_LIMITED_STARTS = 1_000;

/** The options of `durable`: idempotency key, retries, delay, priority, limits and schedule. */
export interface DurableOptions {
	/**
	 * An idempotency key, such as the id of an order. While the run is retained (`durable.keep`), another call with the
	 * same key returns that run and starts no new one. Default: a new key for each call.
	 */
	readonly key?: string | number;
	/**
	 * How often the run is retried after the function throws, with exponential backoff from 1 s to 5 minutes. Default: 0.
	 */
	readonly retries?: number;
	/** The minimum time before the run starts. Default: none. */
	readonly delay?: Duration;
	/** Runs with a higher priority start first. Those with a negative one start only when no others wait. Default: 0. */
	readonly priority?: number;
	/** A concurrency or rate limit that all runs with the same `limit.key` share. Default: none. */
	readonly limit?: DurableLimit;
	/**
	 * Creates a schedule instead of a single run. The five fields are minute, hour, day of month, month and day of week:
	 * `"0 9 * * mon-fri"`. Creating the same schedule again changes nothing. A different expression replaces the schedule
	 * with the same key, or with the same function and arguments.
	 */
	readonly cron?: string;
	/** The time zone of `cron`, such as `"Europe/Berlin"`. Default `"UTC"`. */
	readonly timeZone?: string;
	/**
	 * What to do about scheduled times at which no node was running: one run for all of them, or none. Default: `"run"`.
	 */
	readonly missed?: "run" | "skip";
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

/** Starts workflows with the options that were given to `durable`. */
export interface DurableSpawns {
	/**
	 * Stores a call of `fn`, which must be declared `idempotent`. Resolves with its run as soon as it is stored.
	 * @throws SKEIN_DURABLE_NOT_IDEMPOTENT, SKEIN_DURABLE_UNCONFIGURED, SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL,
	 * SKEIN_CODEC_UNSENDABLE, SKEIN_TRANSPORT_UNREACHABLE if the server cannot be reached for a minute
	 */
	spawnFn<A extends unknown[], R>(
		fn: Spawnable<A, R> & GivesValue<R>,
		...args: ArgumentsOf<NoInfer<A>>
	): Promise<DurableRun<Arrived<Awaited<R>>>>;
}

/**
 * Starts workflows: calls that are stored before they run, so that they survive a crash of the caller, the node or the
 * whole cluster. A run executes at least once and has one result. Use `step` inside it for work that must not be
 * repeated on replay.
 *
 * Runs are stored in `./.skein/durable`, unless `durable.store` or `durable.server` is configured.
 *
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID
 * @example
 * ```ts
 * import { distributed } from "skein";
 * import { durable, step } from "skein/durable";
 *
 * export const sell = distributed({ idempotent: true }, async (order: string) => {
 *   const payment = await step("charge", () => `payment for ${order}`);
 *   return step("ship", () => `shipped after ${payment}`);
 * });
 *
 * const run = await durable({ key: "order-1", retries: 5 }).spawnFn(sell, "order-1");
 * console.log(await run.result()); // prints shipped after payment for order-1
 * ```
 */
export function durable(options: DurableOptions = {}): DurableSpawns {
	const { retries, delay, cron, priority, limit } = checked(options);
	return {
		spawnFn: (fn, ...args) =>
			OwnWork.apart(async () => {
				const entry = requireIdempotent(requireFunction(fn, "durable().spawnFn"));
				// The run may outlive the memory of shared values, so it gets copies.
				const fetched = fetchInside(args);
				const bytes = valueBytes.ofArguments(fetched === undefined ? args : await fetched);
				const journal = TaskJournal.find();
				if (journal === undefined) return storedRun(await store(entry, bytes));
				const isOwn = options.key === undefined && cron === undefined && delay === 0;
				const { run } = await journal.call(async (position) => {
					const parent = { run: journal.run, key: `${entry.id} ${position} of ${journal.run}` };
					return { run: await store(entry, bytes, parent), isOwn };
				});
				return storedRun(run);
			}),
	};

	/** @param parent the run that makes the call, and the key that the call has there */
	async function store(
		entry: RegisteredFunction,
		bytes: Uint8Array,
		parent?: { readonly run: string; readonly key: string },
	): Promise<string> {
		const key = String(options.key ?? (cron === undefined ? (parent?.key ?? randomUUID()) : nameOf(entry, bytes)));
		const head: RunHead = {
			function: entry.id,
			...(entry.contract === "" ? {} : { contract: entry.contract }),
			...(entry.calls.length === 0 ? {} : { calls: entry.calls }),
			key,
			...(options.key === undefined && cron === undefined ? { hasOwnKey: true } : {}),
			retries,
			...(priority === 0 ? {} : { priority }),
			...(limit === undefined ? {} : { limit }),
			...(cron === undefined ? {} : { cron }),
			...(parent === undefined ? {} : { parent: parent.run }),
		};
		const { aliases = [] } = entry.options;
		return spawnBlocking(durableCalls.store, runId(key, entry.id), head, bytes, { delay, aliases });
	}
}

// biome-ignore lint/suspicious/noExplicitAny: any parameter list is inferred here
type AnyCall = readonly [fn: Spawnable<any[], any>, ...args: any[]];

/** The same list, with the arguments that each function takes. */
type CheckedCalls<L extends readonly AnyCall[]> = {
	readonly [I in keyof L]: readonly [L[I][0], ...Parameters<L[I][0]>];
};

/**
 * Stores many calls in one batch, and resolves with their runs when all are stored. The options apply to each call.
 * @throws the errors of `durable` and its `spawnFn`
 * @example const runs = await durable.many(orders.map((order) => [sendInvoice, order] as const));
 */
async function many<const L extends readonly AnyCall[]>(
	calls: L & CheckedCalls<L>,
	options: Omit<DurableOptions, "key" | "cron" | "timeZone" | "missed"> = {},
): Promise<{ readonly [I in keyof L]: DurableRun<Arrived<Awaited<ReturnType<L[I][0]>>>> }> {
	if ("key" in options || "cron" in options)
		throw refusal("key or cron", "omitted when several calls are started together", "set");
	const spawns = durable(options);
	// Requests that are made in one turn are sent and stored together.
	return Promise.all(calls.map(([fn, ...args]) => spawns.spawnFn(fn, ...args))) as never;
}
durable.many = many;

/** When a program starts again, it creates its schedules again. With this name they are the same ones. */
const nameOf = ({ id }: RegisteredFunction, args: Uint8Array): string =>
	`${id} ${createHash("sha256").update(args).digest("hex").slice(0, 8)}`;

interface CheckedOptions {
	readonly retries: number;
	/** Milliseconds. */
	readonly delay: number;
	readonly cron: CronRule | undefined;
	readonly priority: number;
	readonly limit: LimitRule | undefined;
}

function checked(options: DurableOptions): CheckedOptions {
	const { key, retries = 0, delay = 0, cron, timeZone = "UTC", missed = "run", priority = 0, limit } = options;
	if (key !== undefined && !isKey(key)) throw refusal("key", "a non-empty string or a number", key);
	if (!Number.isInteger(retries) || retries < 0) throw refusal("retries", "a whole number of 0 or more", retries);
	if (!Number.isSafeInteger(priority)) throw refusal("priority", "a whole number", priority);
	if (missed !== "run" && missed !== "skip") throw refusal("missed", '"run" or "skip"', missed);
	const known = {
		retries,
		delay: parseDuration(delay, "durable(): delay"),
		priority,
		limit: limit && checkedLimit(limit),
	};
	if (cron === undefined) return { ...known, cron };
	if (known.delay > 0) throw refusal("delay", "omitted when cron is set", delay);
	nextTick(cron, timeZone, 0);
	return { ...known, cron: { expression: cron, timeZone, missed } };
}

const isKey = (key: unknown): boolean =>
	typeof key === "number" ? Number.isFinite(key) : typeof key === "string" && key !== "";

function checkedLimit({ key, concurrency, rate, per = "1s" }: DurableLimit): LimitRule {
	const isCount = (count: number | undefined, most: number): boolean =>
		count === undefined || (Number.isInteger(count) && count >= 1 && count <= most);
	if (!isKey(key)) throw refusal("limit.key", "a non-empty string or a number", key);
	if (!isCount(concurrency, MAX_LIMITED_STARTS))
		throw refusal("limit.concurrency", `from 1 to ${MAX_LIMITED_STARTS}`, concurrency);
	if (!isCount(rate, MAX_LIMITED_STARTS)) throw refusal("limit.rate", `from 1 to ${MAX_LIMITED_STARTS}`, rate);
	if (concurrency === undefined && rate === undefined)
		throw refusal("limit", "an object with concurrency or rate", "one without either");
	return {
		key: String(key),
		per: parseDuration(per, "durable(): limit.per"),
		...(concurrency === undefined ? {} : { concurrency }),
		...(rate === undefined ? {} : { rate }),
	};
}

function requireIdempotent(entry: RegisteredFunction): RegisteredFunction {
	if (entry.options.idempotent === true) return entry;
	throw new SkeinError(
		"SKEIN_DURABLE_NOT_IDEMPOTENT",
		`durable().spawnFn: ${entry.id} may run twice, for example when its node is lost; declare that this is safe: distributed({ idempotent: true }, fn)`,
		{ details: { function: entry.id } },
	);
}

const refusal = (option: string, wanted: string, value: unknown): SkeinError =>
	new SkeinError("SKEIN_FUNCTION_OPTIONS", `durable(): ${option} must be ${wanted}, not ${String(value)}`, {
		details: { option },
	});
