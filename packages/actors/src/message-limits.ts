/** The time limits of an actor's messages: what its class declares, and what each reference has to know of that. */
import {
	type Duration,
	isThenable,
	MAX_TIMER_MS,
	parseDuration,
	SkeinError,
	unknownOptionCheck,
	warnOnce,
} from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";

/** The timeout of ordinary methods, so that actors that wait for each other do not wait forever. */
const DEFAULT_TIMEOUT_MS = 30_000;
/** The grace period of a method if its class sets none. */
const DEFAULT_STOP_GRACE_MS = 5_000;
const DEFAULT_MAILBOX_CAPACITY = 10_000;

/** The options of a class that limit its messages. */
export interface LimitOptions {
	/**
	 * A call fails after this time, and `currentTask().signal` fires. Default: 30 s. 0 means no limit. An explicit value
	 * also applies to `tell`, timers, streams and `reentrant` methods, which otherwise have no limit. It limits `onStart`, too.
	 * For the disposer of a keyed actor, it counts from when a message waits for the next activation.
	 */
	readonly timeout?: Duration;
	/**
	 * Like `timeout`, but counted from the start of the method, so that time in the mailbox does not count. It applies to all
	 * messages, timers and the disposer, and replaces the default `timeout` of 30 s. Default: none.
	 */
	readonly runTimeout?: Duration;
	/**
	 * The grace period of a method after its signal has fired. If it is still running then and messages are waiting, a
	 * new instance replaces this one. Default: 5 s.
	 */
	readonly stopGrace?: Duration;
	/** The names of methods that bypass the mailbox and run concurrently with other messages. Default: none. */
	readonly reentrant?: readonly string[];
	/**
	 * How many messages may wait while another one runs, at least 1. Further calls fail with SKEIN_ACTOR_MAILBOX_FULL, and
	 * further `tell`s are dropped and counted in `metrics().deadLetters`. Default: 10,000.
	 */
	readonly mailbox?: number;
}

/** The limits that the class of an actor sets for its messages. Times are in milliseconds. */
export interface ClassLimits {
	/** For messages without a caller: the shorter of `timeout` and `runTimeout`. 0 if the class sets neither. */
	readonly timeout: number;
	/** For `onStart` and the disposer: the same, but the default of calls if the class sets neither. */
	readonly hookTimeout: number;
	readonly hasRunTimeout: boolean;
	readonly stopGrace: number;
	readonly mailbox: number;
}

/** The limits that a reference needs for its calls. A field is absent if its default holds. Times are in milliseconds. */
export interface CallLimits {
	/** The limit of ordinary methods. 0: none. */
	readonly timeout?: number;
	/** The limit of all other messages. */
	readonly others?: number;
	/** The `runTimeout` of ordinary methods, and that of streams and reentrant methods. */
	readonly runTimeout?: number;
	readonly otherRunTimeout?: number;
	readonly stopGrace?: number;
	/** The names of the methods that run concurrently with other messages. */
	readonly reentrant?: readonly string[];
	/** Set for a spawned actor that may get another instance. It takes more work to keep the order of its messages. */
	readonly restarts?: true;
}

export const withRestarts = (limits: CallLimits | undefined, restarts = true): CallLimits | undefined =>
	restarts ? { ...limits, restarts } : limits;

const limitsByClass = new WeakMap<ActorClass, ClassLimits>();

export function classLimits(of: ActorClass): ClassLimits {
	let limits = limitsByClass.get(of);
	if (limits === undefined) {
		const options = requireActor(of).options as LimitOptions;
		const { timeout: given, runTimeout = 0, stopGrace = DEFAULT_STOP_GRACE_MS } = readLimits(of.name, options);
		const timeout = Math.min(given ?? 0, runTimeout) || given || runTimeout;
		const hookTimeout = timeout || (given ?? DEFAULT_TIMEOUT_MS);
		limits = {
			timeout,
			hookTimeout,
			hasRunTimeout: runTimeout > 0,
			stopGrace,
			mailbox: options.mailbox ?? DEFAULT_MAILBOX_CAPACITY,
		};
		limitsByClass.set(of, limits);
		for (const method of [options.reentrant ?? []].flat())
			if (!(method in of.prototype))
				warnOnce(
					`actor(${of.name}): reentrant lists "${String(method)}", which is not a method of the class`,
					"SKEIN_FUNCTION_OPTIONS",
				);
	}
	return limits;
}

type OtherOption = "restart" | "idleTimeout" | "staleReads" | "id" | "module";

const warnOfOptions = unknownOptionCheck<LimitOptions & Partial<Record<OtherOption, unknown>>>({
	restart: true,
	idleTimeout: true,
	staleReads: true,
	timeout: true,
	runTimeout: true,
	stopGrace: true,
	reentrant: true,
	mailbox: true,
	id: true,
	module: true,
});

/** @throws SKEIN_CONFIG_INVALID for an invalid duration or mailbox size */
export function readLimits(
	name: string,
	options: LimitOptions,
): Readonly<Record<"timeout" | "runTimeout" | "stopGrace", number | undefined>> {
	const { timeout, runTimeout, stopGrace, mailbox = DEFAULT_MAILBOX_CAPACITY } = options;
	warnOfOptions(options, `actor(${name})`);
	if (!(mailbox >= 1 && (Number.isInteger(mailbox) || mailbox === Number.POSITIVE_INFINITY)))
		throw new SkeinError("SKEIN_CONFIG_INVALID", `${name}: mailbox must be an integer from 1, but is ${mailbox}`);
	const read = (time: Duration | undefined, what: string): number | undefined =>
		time === undefined ? undefined : Math.min(MAX_TIMER_MS, parseDuration(time, `${name}: ${what}`));
	return {
		timeout: read(timeout, "timeout"),
		runTimeout: read(runTimeout, "runTimeout"),
		stopGrace: read(stopGrace, "stopGrace"),
	};
}

type PlacedLimits = Pick<LimitOptions, "timeout" | "runTimeout">;

/**
 * Undefined if all defaults apply.
 * @param placed the time limits that `place()` has for this actor
 */
export function callLimits(of: ActorClass, placed: PlacedLimits = {}): CallLimits | undefined {
	if (placed.timeout !== undefined || placed.runTimeout !== undefined) return readCallLimits(of, placed);
	if (!defaults.has(of)) defaults.set(of, readCallLimits(of));
	return defaults.get(of);
}

const defaults = new WeakMap<ActorClass, CallLimits | undefined>();

function readCallLimits(of: ActorClass, placed: PlacedLimits = {}): CallLimits | undefined {
	const options = requireActor(of).options as LimitOptions;
	const { timeout, runTimeout, stopGrace } = readLimits(of.name, options);
	const own = placed.timeout === undefined ? timeout : parseDuration(placed.timeout, "withTimeout");
	const ownRun = placed.runTimeout === undefined ? runTimeout : parseDuration(placed.runTimeout, "withRunTimeout");
	const declared = {
		timeout: own,
		others: timeout,
		runTimeout: ownRun,
		otherRunTimeout: runTimeout,
		stopGrace,
		reentrant: options.reentrant,
	};
	const given = Object.entries(declared).filter(([, value]) => value !== undefined);
	return given.length === 0 ? undefined : (Object.fromEntries(given) as CallLimits);
}

interface CallOptions {
	readonly timeout: number;
	readonly runTimeout?: number;
	readonly countsWaiting?: boolean;
	readonly oneWay?: boolean;
	readonly stopGrace?: number;
}

/** The same limits always give the same object, because a plan is compiled once for each. */
const cachedOptions = new Map<string, CallOptions>();
const MAX_CACHED_OPTIONS = 64;
const DEFAULT_CALLS: CallOptions = { timeout: DEFAULT_TIMEOUT_MS };

function internOptions(
	timeout: number,
	stopGrace: number | undefined,
	flag: "countsWaiting" | "oneWay" | false,
	runTimeout = 0,
): CallOptions {
	const key = `${timeout} ${stopGrace} ${flag} ${runTimeout}`;
	let options = cachedOptions.get(key);
	if (options === undefined) {
		options = {
			timeout,
			...(runTimeout > 0 && { runTimeout }),
			...(flag && { [flag]: true }),
			...(stopGrace === undefined ? {} : { stopGrace }),
		};
		if (cachedOptions.size >= MAX_CACHED_OPTIONS) cachedOptions.clear();
		cachedOptions.set(key, options);
	}
	return options;
}

/**
 * If the class sets a limit, limits count from the call on. Otherwise they start when the actor has started: programs for the first two
 * releases have actors that take longer to start than their calls may take, also with `withTimeout`.
 */
export function ordinaryCalls(limits: CallLimits | undefined): CallOptions {
	if (limits === undefined) return DEFAULT_CALLS;
	const { timeout, others = 0, runTimeout = 0, stopGrace } = limits;
	return internOptions(
		timeout ?? (runTimeout > 0 ? 0 : DEFAULT_TIMEOUT_MS),
		stopGrace,
		others > 0 && "countsWaiting",
		runTimeout,
	);
}

/** For streams and reentrant methods. */
export const otherCalls = ({ others = 0, otherRunTimeout, stopGrace }: CallLimits = {}): CallOptions =>
	internOptions(others, stopGrace, others > 0 && "countsWaiting", otherRunTimeout);

/** For `tell`. Nobody would learn that such a message was dropped, so it waits for the actor however long that takes. */
export const tellMessages = ({ others = 0, stopGrace }: CallLimits = {}): CallOptions =>
	internOptions(others, stopGrace, "oneWay");

/** Runs a message that has no caller who would end it. After `limit` milliseconds its signal fires. */
export function runWithin(task: RunningTask, limit: number, body: () => unknown): unknown {
	const isDone = task.goesOn(limit);
	const timer = task.clock.schedule(limit, () => task.abort());
	const onSettled = (): void => {
		timer.cancel();
		isDone();
	};
	let result: unknown;
	try {
		result = body();
	} catch (error) {
		onSettled();
		throw error;
	}
	if (isThenable(result)) result.then(onSettled, onSettled);
	else onSettled();
	return result;
}

/** Several parts wait for a method's result, and a query builder runs its query at each call of `then`. Other values stay as they are. */
export const toPromise = (result: unknown): unknown => (isThenable(result) ? Promise.resolve(result) : result);
