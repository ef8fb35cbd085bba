/** The journal of a run as it is stored: what the run has waited for and how that ended, in this order. */
import { isSkeinError, SkeinError } from "@skein/kernel";
import type { RecordedCall } from "../run-records.js";
import { valueBytes } from "../stored-record.js";

/**
 * What an entry is about. `time` is when a sleep or a wait ends, `attempt` says that another attempt has begun, `again` has the
 * numbers of the errors with which the function has failed and which the next attempt does not get, and `final` says that the
 * function has ended with an error that it would end with again. `changed` says that an attempt has stopped because the function
 * did not ask for the entry with that number, and `redo` that somebody has removed the error with that number. `send` is a signal,
 * cancel or retry for another run. `child` has the purpose of a call, `retry` the progress of a step's retries, and `wrote` the
 * offset of a step's first item in the stream. `threw` says after how many outcomes an attempt has failed by itself. `unseen`
 * names a wait whose step has ended without having seen its signal.
 */
export type EntryGroup = "step" | "sleep" | "signal" | "run" | "call" | "send" | (typeof NOTES)[number];

const NOTES = [
	"time",
	"attempt",
	"again",
	"final",
	"changed",
	"redo",
	"child",
	"retry",
	"wrote",
	"threw",
	"unseen",
] as const;

export const NOTHING: Uint8Array = new Uint8Array();

/** Names what is asked for, and the entry with its outcome. */
export const idOf = ({ group, name }: Pick<NewEntry, "group" | "name">): string => `${group} ${JSON.stringify(name)}`;

/** True for an entry that says something about the run, and that nobody waits for. */
export const isNote = ({ group }: Pick<NewEntry, "group">): boolean => (NOTES as readonly string[]).includes(group);

export interface NewEntry {
	readonly group: EntryGroup;
	/** Unique in its group. Only a step that has failed, or an error with `isCancel`, can be followed by another one of its name. */
	readonly name: string | number;
	/** Whether `bytes` is an error. */
	readonly failed?: boolean;
	readonly bytes: Uint8Array;
	/** The number of the signal that the run has got. */
	readonly signal?: number;
	/** For how many other outcomes the function waited when this one was stored. */
	readonly beside?: number;
	/** Set if a step has asked for it. A later attempt asks for it only if that step runs again. */
	readonly isInner?: true;
	/** For the error of a step inside a retried one: the attempt of that one, as `StepAttempt.scope`. Other attempts ignore it. */
	readonly scope?: string;
	/** For the result of a step inside another: the name of that one. */
	readonly outer?: string;
	/** For a send: the hash of its value. */
	readonly hash?: string;
	/** Set for the errors by which the function has learned that its run is to be cancelled. */
	readonly isCancel?: true;
	/** Set if such an error may only have reached a listener. */
	readonly isUnconfirmed?: true;
}

export type Named = Pick<NewEntry, "group" | "name">;

export interface JournalEntry extends NewEntry {
	/** Greater than that of every earlier entry of the run. */
	readonly number: number;
	/** The fencing token of the attempt. Absent in entries of releases that stored no errors and no order. */
	readonly token?: number;
	/** When it was stored, in ISO 8601. Absent for what this attempt has stored itself. */
	readonly since?: string;
}

/** Whether these are the outcomes of all that the function has asked for, so that none of its steps is running. */
export const leaveNothingOpen = (entries: readonly NewEntry[]): boolean =>
	entries.every(({ beside }) => beside !== undefined && beside < entries.length);

/** What a durable call is for. */
export interface Purpose {
	readonly function: string;
	/** Of its key and its arguments. */
	readonly hash: string;
}

export function readPurpose({ bytes }: Pick<NewEntry, "bytes">): Purpose {
	const [name, hash] = valueBytes.toValue(bytes) as [string, string];
	return { function: name, hash };
}

/** The name of the step that `patched` stores. */
export const patchStep = (id: string): string => `patch ${id}`;

/** The name that `waitFor` was given. That of the entry also has the number of the wait, and its step. */
export const awaitedSignal = ({ name }: Pick<NewEntry, "name">): string =>
	String(name).replace(/ \d+(?: in ".*"(?: \(retry [\d.]+\))?)?$/s, "");

/** The name of the step that creates the link of a signal. */
export const linkStep = (signal: string): string => `link of the signal ${signal}`;

/** The start of the name of a `call` entry that has started no run, but has found one by its key. */
export const LOOKUP = "lookup ";

/** The id of the run whose end a `run` entry has. Its name may also have the position of a call. */
export const awaitedRun = ({ name }: Pick<NewEntry, "name">): string => String(name).split(" ")[0]!;

/** What the next attempt gets, and what it does not get, because it tries that again. */
export function splitEntries(entries: readonly JournalEntry[]): Readonly<Record<"kept" | "again", JournalEntry[]>> {
	const numbers = new Set(
		entries.flatMap(({ group, bytes }) => (group === "again" ? (valueBytes.toValue(bytes) as number[]) : [])),
	);
	const isKept = ({ group, number }: JournalEntry): boolean => group !== "again" && !numbers.has(number);
	return { kept: entries.filter(isKept), again: entries.filter((entry) => !isKept(entry)) };
}

/**
 * Returns a function that says whether the function must ask for an outcome at its place in the journal. It need not if a release
 * without an order has stored it, if a step has asked for it, or if it may have followed from an error that somebody has removed.
 */
export function findOrder(entries: readonly JournalEntry[]): (entry: JournalEntry) => boolean {
	const removed = entries.filter(({ group }) => group === "redo");
	return ({ token, number, isInner }) =>
		token !== undefined &&
		isInner !== true &&
		!removed.some((redo) => Number(redo.name) < number && number < redo.number);
}

/** The timers of the waits that timed out and that the function retries. Without them, their timeouts start again. */
export function staleTimers(entries: readonly JournalEntry[]): readonly JournalEntry[] {
	const { kept, again } = splitEntries(entries);
	const late = new Set(again.flatMap(({ group, name }) => (group === "signal" ? [name] : [])));
	return kept.filter(({ group, name }) => group === "time" && late.has(name));
}

/** What a `wrote` note has: an offset, or a list of that and the steps around its step, the outermost first. */
export const readWrote = ({ bytes }: Pick<NewEntry, "bytes">): readonly [number, ...string[]] =>
	[valueBytes.toValue(bytes)].flat() as [number, ...string[]];

/** The steps that have written to the stream and have no outcome since, with the offsets of their first items. */
export function unfinishedWrites(entries: readonly JournalEntry[]): Map<string, number> {
	const offsets = new Map<string, number>();
	for (const { group, name, bytes } of entries) {
		if (group === "wrote") offsets.set(String(name), readWrote({ bytes })[0]);
		else if (group === "step") offsets.delete(String(name));
	}
	return offsets;
}

/** The last failed step that a retry of the run skips, if that retry would repeat nothing else. */
export function nameSkippedStep(entries: readonly JournalEntry[]): string | undefined {
	if (entries.some(({ group }) => group === "again")) return undefined;
	const steps = entries.filter(({ group, isInner, isCancel }) => group === "step" && !isInner && !isCancel);
	const skipped = [...new Map(steps.map((entry) => [entry.name, entry])).values()].findLast(({ failed }) => failed);
	return skipped && idOf(skipped);
}

/** Names the steps, children and sends that have succeeded since a step failed, also before earlier retries of steps. They may have undone work. */
export function nameEffectsAfter(entries: readonly JournalEntry[], step: string): readonly string[] {
	const first = entries.reduce((min, { group, name, failed, number }) => {
		if (group === "redo") return Math.min(min, Number(name));
		return group === "step" && name === step && failed === true ? Math.min(min, number) : min;
	}, Number.POSITIVE_INFINITY);
	return entries
		.filter(
			({ group, number, failed }) => number > first && failed !== true && ["step", "call", "send"].includes(group),
		)
		.map(idOf);
}

/** What had failed, according to the `final` note. Those of earlier releases do not say. */
export function nameFinalError(entries: readonly JournalEntry[]): string {
	const last = entries.at(-1);
	return last?.group === "final" && last.bytes.length > 0 ? String(valueBytes.toValue(last.bytes)) : "a step";
}

/** One event in the history of a run, as `DurableRun.journal()` returns it. */
export interface JournalLine {
	/** When it was stored, in ISO 8601. */
	readonly at: string;
	/** The kind of event. `call` is a child run that was started, and `run` is a run whose result was received. */
	readonly what: "step" | "sleep" | "signal" | "run" | "call";
	/** The name of a step or signal, the id of a run, or the sequence number of a sleep or call. */
	readonly name: string;
	/** The result of the step or run, or the value of the signal. */
	readonly value?: unknown;
	/** The error, in place of `value`, if it failed. */
	readonly error?: unknown;
}

const SHOWN: ReadonlySet<string> = new Set<JournalLine["what"]>(["step", "sleep", "signal", "run", "call"]);

/** The journal of a run, for people and programs that inspect it. */
export const journalLines = (entries: readonly JournalEntry[]): readonly JournalLine[] =>
	entries.flatMap(({ group, name, since = "", failed, bytes }) => {
		if (!SHOWN.has(group)) return [];
		const value = valueBytes.toValue(bytes);
		const line = {
			at: since,
			what: group as JournalLine["what"],
			name: group === "run" ? awaitedRun({ name }) : group === "signal" ? awaitedSignal({ name }) : String(name),
		};
		return [{ ...line, ...(failed === true ? { error: value } : value === undefined ? {} : { value }) }];
	});

/** The durable calls that a run has made. */
export const callsOf = (
	journal: readonly Pick<JournalEntry, "group" | "failed" | "bytes">[],
): readonly RecordedCall[] =>
	journal.flatMap(({ group, failed, bytes }) =>
		group === "call" && failed !== true ? [valueBytes.toValue(bytes) as RecordedCall] : [],
	);

export type Outcome = Pick<NewEntry, "failed" | "bytes">;

export const failure = (error: unknown): Outcome => ({ failed: true, bytes: valueBytes.ofError(error) });

/** A value that cannot be stored is a failure. */
export function success(value: unknown, step?: string): Outcome {
	try {
		return { bytes: valueBytes.ofResult(value) };
	} catch (error) {
		if (step === undefined || !isSkeinError(error)) return failure(error);
		const message = `the step ${JSON.stringify(step)} has run, but its result cannot be stored, so a retry of the run repeats it: ${error.message}`;
		return failure(new SkeinError(error.code, message, error));
	}
}
