/** What the node that has claimed a run sends to the thread of its attempt, and what the thread returns when its call ends early. */
import { type Duration, type Fence, isSkeinError, SkeinError } from "@skein/kernel";
import type { RunHead } from "../run-records.js";

export interface RunFacts
	extends Partial<
		Pick<RunHead, "key" | "generation" | "restarts" | "steps" | "onCancel" | "stalls" | "cordons" | "stops">
	> {
	/** The token with which the function was suspended, if it may still be in memory. */
	readonly resumes?: number;
	/** `durable.idle` in milliseconds, unless it is the default. */
	readonly idle?: number;
	/** Set if an earlier attempt has called the function. */
	readonly hasRun?: true;
	/** Set if the journal is known to be empty. */
	readonly isNew?: true;
	readonly worksAside?: true;
	/** The `timeout` that the setting `functions` gives the function on the claiming node. */
	readonly configuredTimeout?: Duration;
}

/** Why a call has ended although its run has not. */
export interface Parked {
	/**
	 * `replaced` if a later attempt has begun, `interrupted` if the node stops, `stalls` if it needs another thread, and `continues`
	 * after `continueAsNew`. A node of 0.3.0 knows only the first, and parks the run otherwise.
	 */
	readonly why: "waits" | "replaced" | "interrupted" | "stalls" | "continues";
	/** When the run continues by itself, in milliseconds since 1970. Undefined if it only waits for others. */
	readonly until: number | undefined;
	/** The number of the last signal that the run knows. Undefined if it waits for none. */
	readonly signal: number | undefined;
	/** The runs whose end it waits for. */
	readonly runs: readonly string[];
	/** The thread that keeps the function in memory. */
	readonly thread?: number | undefined;
	/** The arguments of `continueAsNew`. */
	readonly args?: Uint8Array;
}

export const DEFAULT_IDLE_MS = 60_000;

/** The parts of a fence that follow from the head. A plain job has none. */
export function writeFacts(
	head: RunHead,
	idle: number,
	isNew: boolean,
	configuredTimeout?: Duration,
): Pick<Fence, "facts" | "needsFacts" | "thread"> {
	const { generation, restarts, steps, onCancel, home, worksAside, stalls, cordons, stops } = head;
	const isPlain = head.hasOwnKey === true && (head.parent ?? head.attempts ?? steps ?? onCancel) === undefined;
	if (isPlain && idle === DEFAULT_IDLE_MS && configuredTimeout === undefined)
		return isNew ? { facts: '{"isNew":true}' } : {};
	const facts = JSON.stringify({
		key: head.hasOwnKey === true && head.parent === undefined ? undefined : head.key,
		...{ generation, restarts, steps, onCancel, worksAside, stalls, cordons, stops, configuredTimeout },
		isNew: isNew || undefined,
		resumes: home?.token,
		idle: idle === DEFAULT_IDLE_MS ? undefined : idle,
		hasRun: head.hasJournal ?? (head.attempts ? true : undefined),
	});
	if (facts === "{}") return {};
	return { facts, needsFacts: (restarts ?? steps ?? onCancel) !== undefined, thread: home?.thread };
}

export const readFacts = ({ facts }: Fence): RunFacts => (facts === undefined ? {} : (JSON.parse(facts) as RunFacts));

export const suspension = (run: string, why: Parked["why"], waits: Partial<Parked> = {}): SkeinError =>
	new SkeinError("SKEIN_DURABLE_SLEEPS", `the run ${run} is suspended`, {
		details: { why, until: 0, runs: [], ...waits },
	});

export const cancelledRun = (run: string, name: string): SkeinError =>
	new SkeinError("SKEIN_DURABLE_CANCELLED", `the run ${run} of ${name} was cancelled`, { details: { run } });

/** An error that was too large to be sent arrives without its `errors`, and a program may assign anything to them. */
export const hasErrors = (error: unknown): error is AggregateError =>
	error instanceof AggregateError && Array.isArray(error.errors);

/** `Promise.any` wraps the errors of its waits. */
export const isCancelOf = (run: string, error: unknown): boolean =>
	hasErrors(error)
		? error.errors.length > 0 && error.errors.every((one) => isCancelOf(run, one))
		: isSkeinError(error, "SKEIN_DURABLE_CANCELLED") && error.details?.run === run;
