/** Joins the records that a run has in streams, in a directory of 0.3.0 or on a NATS server, to one row with its items. */
import { SkeinError } from "@skein/kernel";
import type { JournalEntry } from "./journal/stored-journal.js";
import { type EndHead, type RunHead, rankOf } from "./run-records.js";
import type { OutputItem } from "./run-store.js";
import { ITEM, STATE, signalKeyItem } from "./sql/tables.js";
import { valueBytes } from "./stored-record.js";
import type { WholeItem, WholeRun } from "./whole-run.js";

export interface StreamRecord<Head> {
	readonly sequence: number;
	/** In milliseconds since 1970. */
	readonly since: number;
	readonly head: Head;
	/** The value itself, even if it is stored in an object store. */
	readonly body: Uint8Array;
}

export interface OpenRecord extends StreamRecord<RunHead & { readonly starting?: number }> {
	/** How often a node has taken the run from this record. */
	readonly deliveries?: number;
	readonly isRunning?: boolean;
}

export interface SignalKey {
	readonly name: string;
	readonly key: string;
	/** In milliseconds since 1970. */
	readonly since: number;
}

export interface RunRecords {
	readonly runs?: OpenRecord | undefined;
	readonly waits?: OpenRecord | undefined;
	readonly failed?: StreamRecord<RunHead> | undefined;
	readonly ends?: StreamRecord<EndHead> | undefined;
	readonly begun?: StreamRecord<{ readonly attempt?: number; readonly holds?: "arguments" | "journal" }> | undefined;
	readonly progress?: StreamRecord<object> | undefined;
	readonly steps: readonly StreamRecord<Partial<JournalEntry>>[];
	readonly signals: readonly StreamRecord<{ readonly name?: string }>[];
	/** The keys of its signals, including those that it has taken. A key may be listed twice. */
	readonly signalKeys?: readonly SignalKey[];
	readonly stream?: readonly OutputItem[];
	readonly state?: readonly OutputItem[];
	/** Its own children, including those that the journal does not have yet. */
	readonly children?: readonly string[];
	/** The runs that have got it by its key. */
	readonly callers?: readonly string[];
	/** The runs that are known to wait for this one, besides its parent. */
	readonly waiters?: readonly string[] | undefined;
}

type Sequenced = { readonly sequence: number; readonly head: object } | undefined;

/** Returns the stream whose record says what has become of the run. A process that was killed may have left others behind. */
export function decidingStream(
	records: { readonly [Stream in "runs" | "waits" | "failed" | "ends"]?: Sequenced },
): "runs" | "waits" | "failed" | "ends" | undefined {
	const { runs, waits, failed, ends } = records;
	if (ends !== undefined) return "ends";
	if (waits !== undefined && waits.sequence !== (runs?.head as RunHead | undefined)?.woke) return "waits";
	return runs === undefined ? failed && "failed" : "runs";
}

/** The run must have a `decidingStream`. */
export function joinRecords(id: string, records: RunRecords, now: number): WholeRun {
	const stream = decidingStream(records);
	const isOpen = stream === "runs" || stream === "waits";
	const { head, journal, ...row } = isOpen ? openRun(records[stream]!, records, now) : endedRun(records);
	const taken = new Set(journal.map(({ signal }) => signal));
	const canContinue = isOpen || row.state === STATE.failed;
	const signals = canContinue ? records.signals.filter(({ sequence }) => !taken.has(sequence)) : [];
	const { begun, progress } = records;
	const hasBegun = journal.length > 0 || (head.attempts ?? head.failures) !== undefined;
	const rank = row.state <= STATE.running ? rankOf(head) : undefined;
	const parent = isOpen && head.parent !== undefined ? [head.parent] : [];
	return {
		...row,
		id,
		state: row.state === STATE.waiting && rank !== undefined ? STATE.ranked : row.state,
		// A process may have been killed between storing a signal and waking the run.
		due: head.isParked === true && signals.length > 0 ? Math.min(row.due, now) : row.due,
		queue: rank === undefined ? "" : `${rank.group} ${rank.needs ?? ""}`,
		priority: rank?.priority ?? 0,
		token: begun?.sequence ?? journal.reduce((last, { token = 0 }) => Math.max(last, token), hasBegun ? 1 : 0),
		signals: journal.reduce((last, { signal = 0 }) => Math.max(last, signal), records.signals.at(-1)?.sequence ?? 0),
		waiters: [...new Set([...parent, ...(records.waiters ?? [])])].join(" "),
		head: JSON.stringify(head, (key, value: unknown) => (STREAM_FIELDS.has(key) ? undefined : value)),
		items: [
			...journal.map(({ number, since, bytes, ...entry }) => ({
				...{ kind: ITEM.entry, number, bytes, head: JSON.stringify(entry) },
				since: since === undefined ? row.since : Date.parse(since),
			})),
			...signals.map((signal) => itemOf(ITEM.signal, signal, JSON.stringify({ name: signal.head.name }))),
			...keyItems(canContinue ? (records.signalKeys ?? []) : []),
			...(progress === undefined ? [] : [itemOf(ITEM.report, progress, "")]),
			...linkItems(ITEM.child, canContinue ? records.children : [], row.since),
			...linkItems(ITEM.caller, records.callers, row.since),
			...(["stream", "state"] as const).flatMap((channel) =>
				(records[channel] ?? []).map(({ bytes, ...head }) => ({
					kind: ITEM[channel],
					number: head.offset,
					since: row.since,
					head: JSON.stringify(head),
					bytes,
				})),
			),
		],
	};
}

/** What only streams need in a head. */
const STREAM_FIELDS = new Set([
	"due",
	"claim",
	"woke",
	"value",
	"status",
	"isReused",
	"mayHaveOldChildren",
	"isCopy",
	"failedRecord",
	"hasLargeEntries",
	"staleUntil",
	"starting",
]);

interface Parts extends Pick<WholeRun, "state" | "due" | "since" | "args" | "result"> {
	readonly head: RunHead;
	readonly journal: readonly JournalEntry[];
}

function openRun(record: OpenRecord, { steps }: RunRecords, now: number): Parts {
	const { since, body, isRunning = record.head.claim !== undefined } = record;
	const { due = since, cron, claim, attempts, failures = 0, lost = 0, starting } = record.head;
	const parts = { since, args: body, result: null, journal: steps.map(entryOf) };
	// The run that a schedule has chosen may not be stored yet.
	if (starting !== undefined)
		return { ...parts, head: { ...record.head, owed: starting }, state: STATE.sleeping, due: Math.ceil(now) };
	if (!isRunning && (cron !== undefined || (record.head.due ?? 0) > now))
		return { ...parts, head: record.head, state: STATE.sleeping, due: Math.ceil(due) };
	// Streams count lost attempts in the deliveries of a record, and rows count them in the head.
	const earlier = (record.deliveries ?? claim?.times ?? 0) - (isRunning ? 1 : 0);
	const { isParked, ...head } = record.head;
	return {
		...parts,
		head: earlier > 0 ? { ...head, attempts: (attempts ?? failures) + earlier, lost: lost + earlier } : head,
		state: isRunning ? STATE.running : STATE.waiting,
		due: isRunning ? since : Math.ceil(Math.min(now, record.head.woke === undefined ? due : since)),
	};
}

function endedRun({ ends, failed, begun, steps }: RunRecords): Parts {
	const { since } = (ends ?? failed)!;
	if (failed !== undefined && (ends === undefined || ends.head.status === "failed")) {
		const { isParked, ...head } = failed.head;
		const result = ends?.body ?? expiredError(head);
		return { head, state: STATE.failed, due: since, since, args: failed.body, result, journal: steps.map(entryOf) };
	}
	const { head: end, body } = ends!;
	const head: RunHead = { ...end, retries: 0 };
	const parts = { head, due: since, since, args: null, result: body, journal: [] };
	if (end.status === "failed") return { ...parts, state: STATE.dismissed };
	const ended =
		end.status === "cancelled"
			? { ...parts, state: STATE.cancelled, result: null }
			: { ...parts, state: STATE.completed };
	if (begun?.head.holds === undefined) return ended;
	const [args, journal] =
		begun.head.holds === "arguments"
			? [begun.body, []]
			: (valueBytes.toValue(begun.body) as [Uint8Array, JournalEntry[]]);
	return { ...ended, head: { ...head, attempts: begun.head.attempt ?? 0 }, args, journal };
}

/** Streams retain a failed run for longer than its error. */
export const expiredError = ({ errors }: RunHead): Uint8Array =>
	valueBytes.ofError(
		new SkeinError(
			"SKEIN_DURABLE_UNKNOWN",
			`the run has failed, and only the text of its error is still stored: ${errors?.at(-1)?.message ?? "none"}`,
		),
	);

function entryOf({ sequence, since, head, body }: RunRecords["steps"][number]): JournalEntry {
	// Without a group, a name is that of a step, and a number that of a sleep's timer.
	const group = head.group ?? (typeof head.name === "string" ? "step" : "time");
	return { ...head, name: head.name!, group, number: sequence, since: new Date(since).toISOString(), bytes: body };
}

function keyItems(keys: readonly SignalKey[]): WholeItem[] {
	const items = new Map<number, WholeItem>();
	for (const { name, key, since } of keys) {
		let { number, head } = signalKeyItem(name, key);
		while (items.has(number) && items.get(number)!.head !== head) number += 1;
		items.set(number, { kind: ITEM.signalKey, number, since, head, bytes: new Uint8Array() });
	}
	return [...items.values()].sort((one, other) => one.number - other.number);
}

/** Their numbers are negative, because the target numbers later links with its fencing tokens. */
function linkItems(kind: number, runs: readonly string[] | undefined, since: number): WholeItem[] {
	return [...new Set(runs)].map((head, index, { length }) => ({
		kind,
		number: index - length,
		since,
		head,
		bytes: new Uint8Array(),
	}));
}

const itemOf = (kind: number, { sequence, since, body }: StreamRecord<object>, head: string): WholeItem => ({
	...{ kind, number: sequence, since, head },
	bytes: body,
});
