/**
 * `durable` makes calls that are stored before they run, so that they continue even if their caller or the node that
 * runs them ends.
 */
import { hash } from "node:crypto";
import { callTracing, SkeinError } from "@skein/kernel";
import { type RegisteredFunction, requireFunction } from "@skein/registry";
import { Runtime } from "@skein/runtime";
import {
	type ArgumentsOf,
	fetchInside,
	findCurrentTask,
	type Received,
	type ReturnsValue,
	type Spawnable,
	spawnBlocking,
} from "@skein/runtime/seam";
import { offerBindingOfMethods } from "./bind-to-run.js";
import { DirectCalls } from "./direct-calls.js";
import { durableCalls } from "./durable-calls.js";
import { list } from "./durable-list.js";
import { checkOptions, type DurableOptions } from "./durable-options.js";
import { type DurableRun, idsOf, runOf } from "./durable-run.js";
import { findJournal } from "./journal/find-journal.js";
import { OwnWork } from "./journal/own-work.js";
import { refusal } from "./refusal.js";
import { generateKey, generateReceipt, type RecordedCall, type RunHead, runId } from "./run-records.js";
import { scheduleKey } from "./schedule-keys.js";
import { valueBytes } from "./stored-record.js";
import { type DurableTransaction, storeInTransaction } from "./user-transaction.js";

/** Starts workflows with the options that were given to `durable`. */
export interface DurableSpawns {
	/**
	 * Stores a call of `fn`, which must be declared `idempotent`. Resolves with its run as soon as it is stored.
	 * @throws SKEIN_DURABLE_NOT_IDEMPOTENT, SKEIN_DURABLE_UNCONFIGURED, SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL,
	 * SKEIN_DURABLE_KEY_LOCKED, SKEIN_CODEC_UNSENDABLE, SKEIN_TRANSPORT_UNREACHABLE if the server cannot be reached for a minute.
	 * With `transaction`: SKEIN_FUNCTION_OPTIONS, and the errors of its client
	 */
	spawnFn<A extends unknown[], R>(
		fn: Spawnable<A, R> & ReturnsValue<R>,
		...args: ArgumentsOf<NoInfer<A>>
	): Promise<DurableRun<Received<Awaited<R>>>>;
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
	const { retries, cron, priority, limit, rules, ...storeOptions } = checkOptions(options);
	const { transaction } = options;
	/** Whether the same call would store another run later. */
	const mayRepeat = storeOptions.reuse !== undefined || storeOptions.isDebounced === true;
	return {
		spawnFn: (fn, ...args) =>
			OwnWork.inJournal(async () => {
				const entry = requireIdempotent(requireFunction(fn, "durable().spawnFn"));
				// The caller may change the options for its next call before this one is stored.
				const target = { entry, key: options.key };
				const journal = findJournal();
				if (transaction !== undefined) {
					if (journal?.isInStep === false) throw outsideStep();
					// The journal must not have this call: after a rollback, the step has to make it again.
					return storeIn(transaction, target, args);
				}
				const encoded = encodeArguments(args);
				const bytes = encoded instanceof Promise ? await encoded : encoded;
				if (journal === undefined) return runOf(await store(target, bytes), { isKnown: true });
				const isOwn = target.key === undefined && cron === undefined && storeOptions.delay === 0;
				const purpose = Buffer.concat([Buffer.from(`${target.key ?? ""}\n`), bytes]);
				const call = {
					functions: idsOf(entry),
					hash: hash("sha256", purpose, "base64").slice(0, 22),
					prefix: "",
					hasKey: target.key !== undefined,
				};
				const { run, position } = await journal.call(call, async (position): Promise<RecordedCall> => {
					const { restarts } = journal.execution.facts;
					const key = `${entry.id} ${position} of ${journal.run}${restarts === undefined ? "" : ` #${restarts}`}`;
					const parent = { run: journal.run, key };
					return { run: await store(target, bytes, parent), isOwn, ...(mayRepeat ? { position } : {}) };
				});
				return runOf(run, { isKnown: true, position });
			}),
	};

	async function store(target: Target, bytes: Uint8Array, parent?: Parent): Promise<string> {
		const direct = DirectCalls.find();
		const [id, head, args, more] = describe(target, bytes, parent);
		return direct?.store({ id, head, args, ...more }) ?? spawnBlocking(durableCalls.store, id, head, args, more);
	}

	async function storeIn<T>(open: DurableTransaction, target: Target, args: unknown[]): Promise<DurableRun<T>> {
		const receipt = generateReceipt();
		let id = receipt;
		await storeInTransaction(open, receipt, async () => {
			const [ownId, head, bytes, more] = describe(target, await encodeArguments(args));
			// Otherwise only the commit decides which run the call gets.
			if (head.hasOwnKey === true) id = ownId;
			return spawnBlocking(durableCalls.addStatement, ownId, head, bytes, { ...more, receipt });
		});
		return runOf(id);
	}

	function describe(
		{ entry, key: given }: Target,
		bytes: Uint8Array,
		parent?: Parent,
	): Parameters<typeof durableCalls.store> {
		const key = String(given ?? (cron === undefined ? (parent?.key ?? generateKey()) : scheduleKey(entry.id, bytes)));
		// The runtime sets up tracing, and this call may be the first to need it.
		if (findCurrentTask() === undefined) Runtime.current();
		const trace = cron === undefined ? (callTracing.tracer?.current() ?? findCurrentTask()?.trace) : undefined;
		const head: RunHead = {
			function: entry.id,
			...(entry.contract === "" ? {} : { contract: entry.contract }),
			...(entry.calls.length === 0 ? {} : { calls: entry.calls }),
			key,
			...(given === undefined && cron === undefined ? { hasOwnKey: true } : {}),
			retries,
			...rules,
			...(trace === undefined ? {} : { trace: Buffer.from(trace).toString("latin1") }),
			...(priority === 0 ? {} : { priority }),
			...(limit === undefined ? {} : { limit }),
			...(cron === undefined ? {} : { cron }),
			...(parent === undefined ? {} : { parent: parent.run }),
			...(parent !== undefined && mayRepeat ? { call: parent.key } : {}),
		};
		const { aliases = [] } = entry.options;
		return [runId(key, entry.id), head, bytes, { ...storeOptions, aliases }];
	}
}

/** The run may outlive the memory of shared values, so it gets copies. */
export function encodeArguments(args: unknown[]): Uint8Array | Promise<Uint8Array> {
	return fetchInside(args)?.then((copies) => valueBytes.ofArguments(copies)) ?? valueBytes.ofArguments(args);
}

/** The function of a call, and the key that the program has given it. */
interface Target {
	readonly entry: RegisteredFunction;
	readonly key: DurableOptions["key"];
}

/** The run that makes a call, and the key that the call has there. */
interface Parent {
	readonly run: string;
	readonly key: string;
}

// biome-ignore lint/suspicious/noExplicitAny: any parameter list is inferred here
type AnyCall = readonly [fn: Spawnable<any[], any>, ...args: any[]];

/** The same list, with the arguments that each function takes. */
type CheckedCalls<L extends readonly AnyCall[]> = {
	readonly [I in keyof L]: readonly [L[I][0], ...Parameters<L[I][0]>];
};

/**
 * Stores many calls in one batch, and resolves with their runs when all are stored. The options apply to each call.
 * If it rejects, some of them may be stored, unless a `transaction` is rolled back.
 * @throws the errors of `durable` and its `spawnFn`
 * @example const runs = await durable.many(orders.map((order) => [sendInvoice, order] as const));
 */
async function many<const L extends readonly AnyCall[]>(
	calls: L & CheckedCalls<L>,
	options: Omit<DurableOptions, "key" | "reuse" | "debounce" | "cron" | "timeZone" | "missed" | "overlap"> = {},
): Promise<{ readonly [I in keyof L]: DurableRun<Received<Awaited<ReturnType<L[I][0]>>>> }> {
	if ("key" in options || "cron" in options)
		throw refusal(
			"key or cron",
			"given to a single run",
			"to several calls that are started together",
			"durable.many()",
		);
	const spawns = durable(options);
	if (options.transaction !== undefined) {
		// One by one, so that no statement is sent after an error, when the client may have another user.
		const runs: DurableRun[] = [];
		for (const [fn, ...args] of calls) runs.push(await spawns.spawnFn(fn, ...args));
		return runs as never;
	}
	// Requests that are made in one turn are sent and stored together.
	return Promise.all(calls.map(([fn, ...args]) => spawns.spawnFn(fn, ...args))) as never;
}
durable.many = many;
durable.list = list;
offerBindingOfMethods(durable);

function requireIdempotent(entry: RegisteredFunction): RegisteredFunction {
	if (entry.options.idempotent === true) return entry;
	throw new SkeinError(
		"SKEIN_DURABLE_NOT_IDEMPOTENT",
		`durable().spawnFn: ${entry.id} may run twice, for example when its node is lost; declare that this is safe: distributed({ idempotent: true }, fn)`,
		{ details: { function: entry.id } },
	);
}

const outsideStep = (): SkeinError =>
	new SkeinError(
		"SKEIN_FUNCTION_OPTIONS",
		"durable(): a workflow can use `transaction` only in a step, because a replay would repeat the transaction; move all of it into a step",
		{ details: { option: "transaction" } },
	);
