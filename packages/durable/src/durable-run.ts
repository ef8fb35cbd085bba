/** A stored run. Every program that knows its id or its key can ask for it as long as it is retained. */
import { unknownOptionCheck } from "@skein/kernel";
import { type RegisteredFunction, requireFunction } from "@skein/registry";
import { findCurrentTask, type Received, type Spawnable, spawnBlocking } from "@skein/runtime/seam";
import { offerBindingOfMethods } from "./bind-to-run.js";
import { DirectCalls } from "./direct-calls.js";
import { durableCalls } from "./durable-calls.js";
import { checkKey } from "./durable-options.js";
import { findJournal } from "./journal/find-journal.js";
import { OwnWork } from "./journal/own-work.js";
import { awaitOtherRun } from "./journal/release-slot.js";
import { noteUnrecordedCall } from "./journal/run-warnings.js";
import { type JournalLine, journalLines, LOOKUP } from "./journal/stored-journal.js";
import { failureOf, itemsOf, type StreamItem, stateOf } from "./read-output.js";
import { refusal } from "./refusal.js";
import { checkedId } from "./run-lists.js";
import { isReceipt, type RecordedCall, type RunStatus, runId } from "./run-records.js";
import { StepAttempt } from "./step-attempt.js";
import { valueBytes } from "./stored-record.js";

/** A handle to a run: one stored execution of a workflow. Any program can get one with `durableRun(id)`. */
export interface DurableRun<T = unknown> {
	/** The id of the run. Calls of one function with the same key have the same id, unless they use `reuse` or `debounce`. */
	readonly id: string;
	/**
	 * Resolves with the result when the run has ended, however long that takes. Rejects with the function's own error.
	 * @throws SKEIN_DURABLE_CANCELLED, SKEIN_DURABLE_UNKNOWN
	 */
	result(): Promise<T>;
	/**
	 * What the function reports with `currentTask().report()`: the latest report, then later ones until the run ends.
	 * Reports in quick succession may be skipped. The loop also ends normally if the run fails, so await `result()` after it.
	 *
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	readonly progress: AsyncIterableIterator<unknown>;
	/**
	 * Returns the history of the run: its steps, timers, signals and child runs, oldest first. Empty for a cancelled run.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	journal(): Promise<readonly JournalLine[]>;
	/**
	 * Returns the current status of the run.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	status(): Promise<RunStatus>;
	/**
	 * Cancels the run: it does not start, or its `currentTask().signal` fires if it is running. Returns false if it had
	 * already ended. With `onCancel: "throw"`, the run ends only when its function has rethrown the error.
	 *
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	cancel(): Promise<boolean>;
	/**
	 * Sends a signal to the run's `waitFor` of that name. The signal is buffered until the run waits for it. Returns
	 * false if the run had already ended, and for a schedule, which does not pass signals to its runs.
	 *
	 * @throws SKEIN_DURABLE_UNKNOWN, SKEIN_CODEC_UNSENDABLE, SKEIN_FUNCTION_OPTIONS
	 */
	signal(name: string, value?: unknown, options?: SignalOptions): Promise<boolean>;
	/**
	 * See `KeyedRun.retry`. Every handle from Skein has this method. It is optional so that a program's own implementations
	 * of this interface, such as test doubles, need not have it.
	 */
	retry?(): Promise<void>;
	/** See `KeyedRun.state`. It is optional for the same reason. */
	state?<S = unknown>(): Promise<S | undefined>;
	/** See `KeyedRun.stream`. It is optional for the same reason. */
	stream?<V = unknown>(options?: StreamOptions): RunStream<V>;
}

/** The options of `KeyedRun.stream`. */
export interface StreamOptions {
	/** The offset of the first item. After a disconnect, pass that of the last item plus one. Default: 0. */
	readonly from?: number;
	/** That of an earlier stream. If it has read another run of the key, this one fails with SKEIN_DURABLE_UNKNOWN. Default: any run. */
	readonly generation?: number | undefined;
}

/** The items of a run. */
export interface RunStream<V = unknown> extends AsyncIterableIterator<StreamItem<V>> {
	/** Distinguishes the runs of a key. It is set before the first item. Store it with the offset. */
	readonly generation?: number | undefined;
}

/** A handle to a run whose function and key are known, from `durableRun(fn, key)` or `durable.list`. */
export interface KeyedRun<T = unknown> extends DurableRun<T> {
	/** The key of the run. */
	readonly key: string;
	/** The id of its function. */
	readonly function: string;
	/**
	 * Resumes a failed run with all its retries, wakes a sleeping one, or triggers a schedule once. Finished steps are not
	 * repeated. Resolves when that is stored.
	 *
	 * @throws SKEIN_DURABLE_UNKNOWN if the run is neither failed nor sleeping, SKEIN_FUNCTION_OPTIONS if the `overlap` of a
	 * schedule forbids another run now
	 */
	retry(): Promise<void>;
	/**
	 * Returns the latest value of `currentRun().setState()`, or undefined if there is none. The run is not woken for that.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	state<S = unknown>(): Promise<S | undefined>;
	/**
	 * The items of `currentRun().write()` in their order: those that are stored, and then new ones until the run has ended.
	 * If the run has failed or was cancelled, the loop throws the error of `result()` after the last item.
	 * A reader that pauses until the run has expired fails, even if a later run of the key has taken the id.
	 * @throws SKEIN_DURABLE_CANCELLED, SKEIN_DURABLE_UNKNOWN, SKEIN_FUNCTION_OPTIONS
	 */
	stream<V = unknown>(options?: StreamOptions): RunStream<V>;
}

/** The options of `DurableRun.signal`. */
export interface SignalOptions {
	/**
	 * An idempotency key, such as the id of a payment. The run ignores later signals with the same name and key.
	 * Default: each signal counts.
	 */
	readonly key?: string | number;
}

/**
 * Returns the handle of the run of `fn` with this key. Each method looks the key up, so it also finds a run under an
 * alias of the function, and the latest run of a key with `reuse` or `debounce`. Those have another id than the handle. If there is no
 * run, the methods fail with SKEIN_DURABLE_UNKNOWN.
 *
 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_FUNCTION_OPTIONS
 * @example await durableRun(sell, order.id).signal("approval", true);
 */
export function durableRun<A extends unknown[], R>(
	fn: Spawnable<A, R>,
	key: string | number,
): KeyedRun<Received<Awaited<R>>>;
/**
 * Returns the handle of an existing run by its id. Nothing is sent until one of its methods is called, so an unknown id
 * fails only then, with SKEIN_DURABLE_UNKNOWN.
 */
export function durableRun<T = unknown>(id: string): DurableRun<T>;
/** The same as a callback, as in `ids.map(durableRun)`, where TypeScript infers nothing for a function with overloads. */
// biome-ignore lint/suspicious/noExplicitAny: the result fits whatever type the program has declared
export function durableRun(id: string): DurableRun<any>;
export function durableRun(of: string | Spawnable<never[], unknown>, key?: string | number): DurableRun {
	if (typeof of !== "function") return runOf(of);
	return keyedRun(requireFunction(of, "durableRun"), checkKey(key, "key", "durableRun()"));
}

offerBindingOfMethods(durableRun);

function keyedRun<T>(entry: RegisteredFunction, key: string): KeyedRun<T> {
	const find = async (): Promise<string> => spawnBlocking(durableCalls.findByKey, key, idsOf(entry));
	return { ...runOf<T>(runId(key, entry.id), { find, functions: idsOf(entry), key }), key, function: entry.id };
}

/** The id of a function, and its earlier ones. */
export const idsOf = ({ id, options }: RegisteredFunction): readonly string[] => [id, ...(options.aliases ?? [])];

interface Target {
	/** Whether this program has stored the run, so that nobody needs to check whether there is one. */
	readonly isKnown?: boolean;
	/** Finds the id of the run that is meant now. */
	readonly find?: () => Promise<string>;
	/** What `find` looks for. */
	readonly functions?: readonly string[];
	readonly key?: string;
	readonly position?: RecordedCall["position"] | undefined;
}

const warnOfSignalOptions = unknownOptionCheck<SignalOptions>({ key: true });
const warnOfStreamOptions = unknownOptionCheck<StreamOptions>({ from: true, generation: true });

export function runOf<T>(id: string, given: Target = {}): Omit<KeyedRun<T>, "key" | "function"> {
	const target = isReceipt(id) ? { find: async () => spawnBlocking(durableCalls.findByReceipt, id) } : given;
	const find = target.find ?? (() => id);
	return {
		id,
		result: () => OwnWork.inJournal(() => resultOf(id, target) as Promise<T>, true),
		progress: reportsOf(find),
		journal: async () => journalLines(await spawnBlocking(durableCalls.journal, await find())),
		status: () => unrecorded("status()", async () => spawnBlocking(durableCalls.status, await find())),
		state: () => unrecorded("state()", () => stateOf(find)),
		stream: (options) => streamOf(find, options),
		signal: (name, value, options = {}) =>
			OwnWork.inJournal(async () => {
				if (typeof options !== "object" || options === null)
					throw refusal("options", "an object such as { key }", options, "signal()");
				warnOfSignalOptions(options, "signal()");
				const key = options.key === undefined ? undefined : checkKey(options.key, "key", "signal()");
				const bytes = valueBytes.ofResult(value);
				const what = `signal ${JSON.stringify([id, name, key])}`;
				return change(
					what,
					async (once) => spawnBlocking(durableCalls.signal, await find(), name, bytes, key ?? once),
					bytes,
				);
			}),
		cancel: () =>
			OwnWork.inJournal(() => change(`cancel ${id}`, async () => spawnBlocking(durableCalls.cancel, await find()))),
		retry: () =>
			OwnWork.inJournal(() => change(`retry ${id}`, async () => spawnBlocking(durableCalls.retry, await find()))),
	};
}

function streamOf<V>(find: () => string | Promise<string>, options: StreamOptions | undefined): RunStream<V> {
	warnOfStreamOptions(options, "stream()");
	const onGeneration = (generation: number): void => void Object.assign(items, { generation });
	const known = options?.generation ?? undefined;
	const items = itemsOf<V>(find, { from: options?.from, throwsFailure: true, onGeneration }, undefined, known);
	return Object.assign(items, { generation: known });
}

/** The journal does not record a read, so a replay may get another value. */
function unrecorded<T>(method: string, read: () => T): T {
	const task = findCurrentTask();
	if (task?.fence !== undefined && StepAttempt.find() === undefined) noteUnrecordedCall(task, `${method} of a run`);
	return read();
}

/** In a workflow it goes through the journal, and `perform` gets an idempotency key. */
const change = async <T>(what: string, perform: (key?: string) => Promise<T>, value?: Uint8Array): Promise<T> =>
	findJournal()?.send(what, perform, value) ?? perform();

async function resultOf(
	id: string,
	{ isKnown = false, find, position, functions = [""], key = id }: Target,
): Promise<unknown> {
	const journal = findJournal();
	if (journal !== undefined) {
		if (find === undefined) return journal.resultOf(id, position);
		// A replay must wait for the same run, even if the key now means another.
		const call = { functions, hash: runId(key).slice(-22), prefix: LOOKUP, hasKey: true };
		const found = await journal.call(call, async (at) => ({ run: await find(), isOwn: false, position: at }));
		return journal.resultOf(found.run, found.position);
	}
	const run = find === undefined ? id : await find();
	const direct = DirectCalls.find()?.end(isKnown ? run : checkedId(run), isKnown);
	const end = await (direct ?? spawnBlocking(durableCalls.end, run, isKnown));
	if (end.status === "completed") return valueBytes.toValue(end.bytes);
	throw failureOf(run, end);
}

async function* reportsOf(find: () => string | Promise<string>): AsyncGenerator<unknown, void> {
	const id = await find();
	for (let last = 0; ;) {
		const report = await awaitOtherRun(spawnBlocking(durableCalls.progress, id, last));
		if (report === undefined) return;
		last = report.number;
		yield valueBytes.toValue(report.bytes);
	}
}
