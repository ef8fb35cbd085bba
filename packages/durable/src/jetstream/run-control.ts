/** What programs and people can do with runs: look at them, cancel them, and retry them. */
import { realDate, SkeinError } from "@skein/kernel";
import { type JournalEntry, storedJournal } from "./journal/stored-journal.js";
import { keptRun } from "./kept-run.js";
import { largeValues } from "./large-values.js";
import { runSignals } from "./run-messages.js";
import type { RunQueue, RunStream, Stored } from "./run-queue.js";
import type { EndHead, RunHead } from "./run-records.js";
import { isRunId, rankOf, runId } from "./run-records.js";
import { runSchedule } from "./run-schedule.js";
import { readRecord, valueBytes, writeRecord } from "./stored-record.js";

/**
 * The status of a run: `waiting` for a node, `running`, `sleeping` (suspended until a timer, a signal or its next
 * retry), `completed` with a result, `failed` permanently, or `cancelled`.
 */
export type RunStatus = "waiting" | "running" | "sleeping" | EndHead["status"];

export interface FoundRun extends Omit<RunHead, "retries">, Partial<Pick<RunHead, "retries">> {
	readonly id: string;
	readonly status: RunStatus;
	/** When this record was stored, in ISO 8601. */
	readonly since: string;
	readonly body: Uint8Array;
	/** What `body` contains. */
	readonly holds: "arguments" | "result" | "error" | "nothing";
}

/** What the journal has of a durable call that a run has made. */
export interface MadeCall {
	readonly run: string;
	/** Whether it ends with the run: it has no key, delay or schedule of its own. */
	readonly isOwn: boolean;
}

export const runControl = {
	/** @throws SKEIN_DURABLE_UNKNOWN */
	async find(queue: RunQueue, id: string): Promise<FoundRun> {
		if (!isRunId(id)) throw runControl.unknown(id);
		// A run is always in at least one stream. It may move while the streams are read, but it cannot move twice that
		// fast.
		const found = (await look(queue, id)) ?? (await look(queue, id));
		if (found !== undefined) return found;
		throw runControl.unknown(id);
	},

	/** What the run has waited for, also after it has ended well. */
	async journal(queue: RunQueue, { id, status }: FoundRun): Promise<readonly JournalEntry[]> {
		const journal = status === "completed" ? [] : await storedJournal.list(queue, id);
		// It may have ended meanwhile.
		return journal.length > 0 ? journal : ((await keptRun.find(queue, id))?.journal ?? []);
	},

	/**
	 * The run with this key that was stored before its function got a new id, or by a release whose ids were made of the key
	 * alone. Undefined if there is none.
	 * @param functions the id of the function, and its earlier ones
	 */
	async earlier(queue: RunQueue, key: string, functions: readonly string[]): Promise<string | undefined> {
		const ids = [runId(key), ...functions.slice(1).map((name) => runId(key, name))];
		const found = await Promise.all(
			ids.map(async (id) => {
				const records = await Promise.all((["runs", "waits", "ends"] as const).map((stream) => queue.find(stream, id)));
				const known = records.find((record) => record !== undefined);
				return known !== undefined && functions.includes(readRecord<RunHead>(known.bytes).head.function);
			}),
		);
		return ids.find((_, index) => found[index]);
	},

	/**
	 * The ids of the runs with this key, one for each function.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	async withKey(queue: RunQueue, key: string): Promise<readonly string[]> {
		if (isRunId(key)) return [key];
		const ids = new Set((await queue.has(runId(key))) ? [runId(key)] : []);
		for (const stream of ["runs", "waits", "failed", "ends"] as const)
			for (const { id, bytes } of await queue.list(stream, Number.POSITIVE_INFINITY))
				if (readRecord<RunHead>(bytes).head.key === key) ids.add(id);
		if (ids.size > 0) return [...ids];
		throw new SkeinError("SKEIN_DURABLE_UNKNOWN", `no workflow run with the key ${JSON.stringify(key)} is stored`);
	},

	unknown: (id: string): SkeinError =>
		new SkeinError("SKEIN_DURABLE_UNKNOWN", `no workflow run ${id} is stored`, { details: { run: id } }),

	/**
	 * Keeps the run from starting, or makes its signal fire if it is running. A failed run is removed from the list of
	 * failed ones. Returns false if it had ended before.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	async cancel(queue: RunQueue, id: string): Promise<boolean> {
		const { function: name, key } = await runControl.find(queue, id);
		const end: EndHead = { status: "cancelled", function: name, key };
		const isFirst = await queue.add("ends", id, writeRecord(end, new Uint8Array()));
		// Nodes do not look for the end of a run that nobody has begun.
		await queue.beginFirst(id, writeRecord({ node: "" }, new Uint8Array()));
		for (const stream of ["runs", "waits", "failed"] as const) {
			const stored = await queue.find(stream, id);
			if (stored === undefined) continue;
			await queue.remove(stream, stored);
			await largeValues.remove(queue, readRecord<RunHead>(stored.bytes).head);
		}
		const calls = (await storedJournal.list(queue, id)).filter(
			({ group, failed }) => group === "call" && failed !== true,
		);
		await queue.clear("steps", id);
		await queue.clear("signals", id);
		queue.tell("cancelled", id);
		for (const { bytes } of calls) {
			const { run, isOwn } = valueBytes.toValue(bytes) as MadeCall;
			if (isOwn && (await queue.has(run))) await runControl.cancel(queue, run);
		}
		return isFirst;
	},

	/**
	 * Tells the run something. It is kept until the run waits for it. Returns false if the run had ended before.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	async signal(queue: RunQueue, id: string, name: string, value: Uint8Array): Promise<boolean> {
		const { status } = await runControl.find(queue, id);
		if (status === "completed" || status === "failed" || status === "cancelled") return false;
		await runSignals.add(queue, id, name, value);
		await runControl.wake(queue, id);
		return true;
	},

	/** Lets a run go on that waits for something. Others stay as they are. */
	async wake(queue: RunQueue, id: string): Promise<void> {
		for (let isDone = false; !isDone; ) {
			const { sequence = 0, bytes } = (await queue.find("waits", id)) ?? {};
			if (bytes === undefined) return;
			const { head, body } = readRecord<RunHead>(bytes);
			if (head.isParked !== true || head.claim !== undefined) return;
			const record = writeRecord({ ...head, due: realDate() }, body);
			isDone = (await queue.put("waits", id, record, { sequence, rank: rankOf(head) })) !== undefined;
		}
	},

	/**
	 * Retries a failed run with all its retries, and wakes a sleeping one.
	 * @throws SKEIN_DURABLE_UNKNOWN for other runs
	 */
	async retry(queue: RunQueue, id: string): Promise<void> {
		const failed = await queue.find("failed", id);
		const sleeping = failed === undefined ? await queue.find("waits", id) : undefined;
		if (sleeping !== undefined && view(id, "waits", sleeping).status === "sleeping") {
			const { head } = readRecord<RunHead>(sleeping.bytes);
			await queue.put("waits", id, sleeping.bytes, { sequence: sleeping.sequence, rank: rankOf(head) });
			return;
		}
		if (failed === undefined)
			throw new SkeinError("SKEIN_DURABLE_UNKNOWN", `there is no failed or sleeping workflow run ${id}`, {
				details: { run: id },
			});
		const { head, body } = readRecord<RunHead>(failed.bytes);
		await storedJournal.renewWaits(queue, id);
		// The record of its last attempt may still be there, and would keep the new one out.
		const last = await queue.find("runs", id);
		const end = await queue.find("ends", id);
		if (end !== undefined && last !== undefined) await queue.remove("runs", last);
		if (end !== undefined) await queue.remove("ends", end);
		const { function: name, key, retries, contract, calls, priority, limit, cron, value, hasJournal, parent } = head;
		const kept = { function: name, key, retries, contract, calls, priority, limit, cron, value, hasJournal, parent };
		const restarted = Object.fromEntries(
			Object.entries(kept).filter(([, one]) => one !== undefined),
		) as unknown as RunHead;
		await runSchedule.once(queue, id, { head: restarted, body });
		await queue.remove("failed", failed);
	},

	/** Retries a failed run, if `parent` has started it and is being retried itself. */
	async retryChild(queue: RunQueue, id: string, parent: string): Promise<void> {
		const failed = await queue.find("failed", id);
		if (failed !== undefined && readRecord<RunHead>(failed.bytes).head.parent === parent)
			await runControl.retry(queue, id);
	},

	/** Whether a node has a run, or had one when it was lost. */
	async areRunning(queue: RunQueue): Promise<boolean> {
		if ((await queue.count()).running > 0) return true;
		// Runs with a priority or a limit are claimed where they wait.
		const waiting = await runControl.list(queue, "waits", Number.POSITIVE_INFINITY);
		return waiting.some(({ status }) => status === "running");
	},

	/** The oldest `most` runs of a stream. */
	async list(queue: RunQueue, stream: RunStream, most: number): Promise<readonly FoundRun[]> {
		const isTaken = stream === "runs" ? await queue.taken() : undefined;
		return (await queue.list(stream, most)).map(({ id, ...stored }) => view(id, stream, stored, isTaken));
	},
};

async function look(queue: RunQueue, id: string): Promise<FoundRun | undefined> {
	const end = await queue.find("ends", id);
	const ended = end && view(id, "ends", end);
	// For a failed run, the list of failed ones has more details.
	const streams = ended === undefined ? (["waits", "runs", "failed"] as const) : (["failed"] as const);
	if (ended !== undefined && ended.status !== "failed") return ended;
	for (const stream of streams) {
		const stored = await queue.find(stream, id);
		if (stored !== undefined) return view(id, stream, stored, stream === "runs" ? await queue.taken() : undefined);
	}
	return ended;
}

/** In milliseconds. Runs that wait only for others have a later time. */
const MAX_SHOWN_MS = 367 * 24 * 3_600_000;
const HOLDS = { completed: "result", failed: "error", cancelled: "nothing" } as const;

/** @param isTaken says of the number of a record whether a node has the run */
function view(
	id: string,
	stream: RunStream,
	{ sequence, since, bytes }: Stored,
	isTaken: (sequence: number) => boolean = () => false,
): FoundRun {
	const { head, body } = readRecord<RunHead & Partial<EndHead>>(bytes);
	const known = { id, since, body };
	if (stream === "ends") return { ...head, ...known, status: head.status!, holds: HOLDS[head.status!] };
	const { claim, hasOwnKey: _, hasJournal, needsNode, lost, due, ...others } = head;
	const shown = due === undefined || due > realDate() + MAX_SHOWN_MS ? others : { ...others, due };
	const isAsleep = claim === undefined && (rankOf(head) === undefined || (head.due ?? 0) > realDate());
	const status = {
		runs: isTaken(sequence) ? "running" : "waiting",
		waits: isAsleep ? "sleeping" : claim === undefined ? "waiting" : "running",
		failed: "failed",
	} as const;
	return { ...shown, ...known, status: status[stream], holds: "arguments" };
}
