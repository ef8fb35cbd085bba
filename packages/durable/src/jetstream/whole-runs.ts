/** Reads whole runs from the streams, for `skein durable move`. */
import { isSkeinError, realDate } from "@skein/kernel";
import { decidingStream, joinRecords, type RunRecords, type StreamRecord } from "../join-records.js";
import { numberedKey } from "../run-records.js";
import { pointerId } from "../sql/add-runs.js";
import { STATE } from "../sql/tables.js";
import { readRecord } from "../stored-record.js";
import { PAGE_BYTES, type RunTransfer, sizeOf, type WholeRun, type WholeRunPage } from "../whole-run.js";
import { largeValues } from "./large-values.js";
import { findEnd, findIn, locatedIn, locateRun } from "./locate-run.js";
import { runSignals } from "./run-messages.js";
import { noteId, runNotes } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { runViews } from "./run-views.js";
import { storedJournal } from "./stream-journal.js";
import { type Listed, STREAMS, type Stored, type ValueKind } from "./streams.js";

/** In a drained queue, runs move only to later streams of this list. */
const ORDER = ["failed", "waits", "runs", "ends", "notes"] as const;
const PAGE_RECORDS = 100;

export function transferOf(queue: RunQueue): RunTransfer {
	return {
		async isBusy() {
			if ((await queue.deliveries()).running > 0) return true;
			// Runs with a priority or a limit are claimed where they wait.
			for (let after: string | undefined; ; ) {
				const { runs, next } = await runViews.list(queue, { status: "running", limit: 1, after });
				if (runs.length > 0 || next === undefined) return runs.length > 0;
				after = next;
			}
		},
		lastToken: async () => (await queue.manager.streams.info(STREAMS.begun)).state.last_seq,
		exportRuns: (after) => exportRuns(queue, after),
	};
}

/** `after` has the index of the stream and the last record that was read. */
async function exportRuns(queue: RunQueue, after = "0 0"): Promise<WholeRunPage> {
	let [place = 0, sequence = 0] = after.split(" ").map(Number);
	const { running, last } = await queue.deliveries();
	// The number of the last record in `runs` that a node may have.
	const taken = running > 0 ? last : 0;
	const runs: WholeRun[] = [];
	const problems: WholeRunPage["problems"][number][] = [];
	for (let read = 0, bytes = 0; place < ORDER.length && read < PAGE_RECORDS && bytes < PAGE_BYTES; read += 1) {
		const [record] = await queue.list(ORDER[place]!, 1, { after: sequence });
		sequence = record?.sequence ?? 0;
		if (record === undefined) place += 1;
		try {
			const run = record && (await runAt(queue, ORDER[place]!, record, taken));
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
	taken: number,
): Promise<WholeRun | undefined> {
	if (stream !== "notes") return readRun(queue, id, stream, taken);
	if (id.startsWith(noteId("latest", ""))) return readPointer(queue, readRecord<Latest>(bytes).head);
	if (!id.startsWith(noteId("end", ""))) return undefined;
	const child = id.slice(noteId("end", "").length);
	return (await queue.find("ends", child)) === undefined ? readRun(queue, child, "ends", taken) : undefined;
}

async function readRun(queue: RunQueue, id: string, stream: string, taken: number): Promise<WholeRun | undefined> {
	const [failed, waits, runs, end] = await Promise.all([
		findIn(queue, "failed", id),
		findIn(queue, "waits", id),
		findIn(queue, "runs", id),
		findEnd(queue, id),
	]);
	const ends = end && locatedIn("ends", id, end);
	if (decidingStream({ failed, waits, runs, ends }) !== stream) return undefined;
	const [begun, progress, waiters] = await Promise.all([
		queue.find("begun", id),
		queue.find("progress", id),
		runNotes.find(queue, "waiters", id),
	]);
	const hasFailed = stream === "failed" || ends?.head.status === "failed";
	const canGoOn = ends === undefined || hasFailed;
	const journal = canGoOn ? await storedJournal.list(queue, id) : [];
	const signals = canGoOn ? await runSignals.list(queue, id, 0) : [];
	const signalKeys = canGoOn ? await runSignals.keys(queue, { failed, waits, runs, ends }[stream]!) : [];
	const now = realDate();
	// The values of records that were left behind may be gone.
	const records = {
		[stream]: await withValue(
			queue,
			stream === "ends" && !ends!.head.isCopy ? "results" : "arguments",
			{ failed, waits, runs, ends }[stream],
		),
		...(hasFailed && stream === "ends" ? { failed: await withValue(queue, "arguments", failed) } : {}),
		...(stream === "runs"
			? { runs: { ...(await withValue(queue, "arguments", runs)), isRunning: runs!.sequence <= taken } }
			: {}),
		begun: await withValue(queue, "results", begun),
		progress: await withValue(queue, "results", progress),
		steps: journal.map(({ number, since, bytes, ...head }) => ({
			sequence: number,
			since: Date.parse(since!),
			head,
			body: bytes,
		})),
		signals: signals.map(({ number, name, bytes }) => ({ sequence: number, since: now, head: { name }, body: bytes })),
		signalKeys,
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
