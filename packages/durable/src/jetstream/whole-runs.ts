/** Reads whole runs from the streams, for `skein durable move`. */
import { isSkeinError, realDate } from "@skein/kernel";
import { decidingStream, joinRecords, type OpenRecord, type RunRecords, type StreamRecord } from "../join-records.js";
import { numberedKey } from "../run-records.js";
import { pointerId } from "../sql/add-runs.js";
import { STATE } from "../sql/tables.js";
import { readRecord } from "../stored-record.js";
import { PAGE_BYTES, type RunTransfer, sizeOf, type WholeRun, type WholeRunPage } from "../whole-run.js";
import { largeValues } from "./large-values.js";
import { type Leases, LeaseWatch } from "./lease-watch.js";
import { findEnd, findIn, isOpen, type Located, locatedIn, locateRun } from "./locate-run.js";
import { countLosses } from "./retained-run.js";
import { runEnds, wakeRun } from "./run-ends.js";
import { CALLERS, runLinks } from "./run-links.js";
import { runSignals } from "./run-messages.js";
import { noteId, runNotes } from "./run-notes.js";
import { runOutput } from "./run-output.js";
import type { RunQueue } from "./run-queue.js";
import { storedJournal } from "./stream-journal.js";
import { type Listed, STREAMS, type Stored, type ValueKind } from "./streams.js";
import { unlistedFailures } from "./unlisted-failures.js";

/** In a drained queue, runs move only to later streams of this list. */
const ORDER = ["failed", "waits", "runs", "ends", "notes"] as const;
const PAGE_RECORDS = 100;

export function transferOf(queue: RunQueue): RunTransfer {
	const watch = new LeaseWatch(queue);
	return {
		isBusy: async () => (await watch.read()).isBusy || hasClaims(queue),
		lastToken: async () => (await queue.manager.streams.info(STREAMS.begun)).state.last_seq,
		exportRuns: async (after) => exportRuns(queue, await watch.read(), after),
	};
}

/** Runs with a priority or a limit are claimed where they wait. A renewal moves the record to the end of the stream. */
async function hasClaims(queue: RunQueue): Promise<boolean> {
	for (let [one] = await queue.list("waits", 1); one !== undefined;) {
		if (isClaimed(locatedIn("waits", one.id, one))) return true;
		[one] = await queue.list("waits", 1, { after: one.sequence });
	}
	return false;
}

/** A claimed run is due when its lease ends. */
const isClaimed = ({ head }: Located): boolean => head.claim !== undefined && head.due! > realDate();

/** Whether a node has the run now, and how many attempts have begun from its record if none has. */
async function attemptsOf(
	queue: RunQueue,
	run: Located,
	leases: Leases,
): Promise<Pick<OpenRecord, "isRunning" | "deliveries">> {
	const { id, sequence, since } = run;
	if (run.stream === "waits") return { isRunning: isClaimed(run) };
	if (sequence > leases.last || leases.has(sequence)) return { isRunning: leases.has(sequence) };
	// It has been delivered at least once, so the next delivery would be at least the second.
	const next = { id, sequence, deliveries: 2, queuedAt: Date.parse(since) };
	return { isRunning: false, deliveries: await countLosses(queue, next) };
}

/** `after` has the index of the stream and the last record that was read. */
async function exportRuns(queue: RunQueue, leases: Leases, after = "0 0"): Promise<WholeRunPage> {
	let [place = 0, sequence = 0] = after.split(" ").map(Number);
	const runs: WholeRun[] = [];
	const problems: WholeRunPage["problems"][number][] = [];
	for (let read = 0, bytes = 0; place < ORDER.length && read < PAGE_RECORDS && bytes < PAGE_BYTES; read += 1) {
		const [record] = await queue.list(ORDER[place]!, 1, { after: sequence });
		sequence = record?.sequence ?? 0;
		if (record === undefined) place += 1;
		try {
			const run = record && (await runAt(queue, ORDER[place]!, record, leases));
			if (run === undefined) continue;
			runs.push(run);
			bytes += sizeOf(run);
		} catch (error) {
			if (!isSkeinError(error, "SKEIN_DURABLE_FORMAT") && !isSkeinError(error, "SKEIN_DURABLE_UNKNOWN")) throw error;
			problems.push({ id: record!.id, reason: error.message });
		}
	}
	return { runs, problems, next: place < ORDER.length ? `${place} ${sequence}` : undefined };
}

/** Undefined if another record stands for the run, or if the record belongs to none. */
async function runAt(
	queue: RunQueue,
	stream: (typeof ORDER)[number],
	{ id, bytes }: Listed,
	leases: Leases,
): Promise<WholeRun | undefined> {
	if (stream === "ends" && "failedRecord" in readRecord<object>(bytes).head) await unlistedFailures.restore(queue, id);
	if (stream !== "notes") return readRun(queue, id, stream, leases);
	if (id.startsWith(noteId("latest", ""))) return readPointer(queue, readRecord<Latest>(bytes).head);
	if (!id.startsWith(noteId("end", ""))) return undefined;
	const child = id.slice(noteId("end", "").length);
	return (await queue.find("ends", child)) === undefined ? readRun(queue, child, "ends", leases) : undefined;
}

async function readRun(queue: RunQueue, id: string, stream: string, leases: Leases): Promise<WholeRun | undefined> {
	const [failed, waits, runs, end] = await Promise.all([
		findIn(queue, "failed", id),
		findIn(queue, "waits", id),
		findIn(queue, "runs", id),
		findEnd(queue, id),
	]);
	const ends = end && locatedIn("ends", id, end);
	if (decidingStream({ failed, waits, runs, ends }) !== stream) return undefined;
	const run = { failed, waits, runs, ends }[stream]!;
	const [begun, progress, waiters, links, callers] = await Promise.all([
		queue.find("begun", id),
		queue.find("progress", id),
		runNotes.find(queue, "waiters", id),
		runLinks.list(queue, id),
		runLinks.list(queue, CALLERS + id),
	]);
	if (ends !== undefined) {
		// The node that has stored the end may have been lost before it woke these. The target would not repair that, and the next pass copies them.
		const parent = (runs ?? waits)?.head.parent;
		if (waiters !== undefined) await runEnds.wakeWaiters(queue, id);
		if (parent !== undefined) await wakeRun(queue, parent, ({ awaits }) => awaits === undefined);
	}
	const hasFailed = stream === "failed" || ends?.head.status === "failed";
	const canContinue = ends === undefined || hasFailed;
	const journal = canContinue
		? await storedJournal.fill(queue, await storedJournal.listBare(queue, id, run.head.staleUntil))
		: [];
	const signals = canContinue ? await runSignals.list(queue, id, 0) : [];
	const signalKeys = canContinue ? await runSignals.keys(queue, run, links) : [];
	const now = realDate();
	// The values of records that were left behind may be gone.
	const records = {
		[stream]: {
			...(await withValue(queue, stream === "ends" && !run.head.isCopy ? "results" : "arguments", run)),
			...(isOpen(run) ? await attemptsOf(queue, run, leases) : {}),
		},
		...(hasFailed && stream === "ends" ? { failed: await withValue(queue, "arguments", failed) } : {}),
		begun: await withValue(queue, "results", begun),
		progress: await withValue(queue, "results", progress),
		steps: journal.map(({ number, since, bytes, ...head }) => ({
			sequence: number,
			since: Date.parse(since!),
			head,
			body: bytes,
		})),
		signals: signals.map(({ number, name, bytes, at }) => ({
			sequence: number,
			since: at,
			head: { name },
			body: bytes,
		})),
		signalKeys,
		stream: await runOutput.all(queue, id, "stream"),
		state: await runOutput.all(queue, id, "state"),
		children: links.flatMap(({ child }) => child ?? []),
		callers: callers.flatMap(({ caller }) => caller ?? []),
		waiters: waiters?.runs,
	};
	return joinRecords(id, records as RunRecords, now);
}

async function withValue(queue: RunQueue, kind: ValueKind, stored?: Stored): Promise<StreamRecord<object> | undefined> {
	if (stored === undefined) return undefined;
	const record = readRecord<object>(stored.bytes);
	const body = await largeValues.get(queue, kind, record);
	return { sequence: stored.sequence, since: Date.parse(stored.since), head: record.head, body };
}

interface Latest {
	readonly run: string;
	readonly generation: number;
}

/** The row that names the latest run of a key. */
async function readPointer(queue: RunQueue, { run, generation }: Latest): Promise<WholeRun | undefined> {
	const head = (await locateRun(queue, run))?.head;
	if (head === undefined) return undefined;
	const number = numberedKey("", generation);
	const isDebounced = head.key.endsWith(number);
	return {
		id: pointerId(isDebounced ? head.key.slice(0, -number.length) : head.key, head.function),
		...{ state: STATE.pointer, due: generation, since: generation, queue: "", priority: 0, token: generation },
		...{ signals: 0, waiters: run, head: "{}", args: new Uint8Array(), result: null, items: [] },
	};
}
