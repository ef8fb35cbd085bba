/** What programs and people do with a run: cancel it, signal it and retry it. */
import { randomUUID } from "node:crypto";
import { isSkeinError, realDate, SkeinError } from "@skein/kernel";
import { withRequestId } from "../request-ids.js";
import { CANCEL_SIGNAL, isRunId, type RunHead, rankOf, unknownRun } from "../run-records.js";
import type { NewSignal } from "../run-store.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { failedRuns } from "./failed-runs.js";
import { largeValues } from "./large-values.js";
import { findIn, isOpen, type Located, locateRun } from "./locate-run.js";
import { type BegunHead, retainedRun } from "./retained-run.js";
import { runEnds, wakeRun } from "./run-ends.js";
import { runLinks } from "./run-links.js";
import { runSignals } from "./run-messages.js";
import type { RunQueue } from "./run-queue.js";
import { ownChildren, type Remains, runRemains } from "./run-remains.js";
import { runSchedule } from "./run-schedule.js";
import { storedJournal } from "./stream-journal.js";
import { NOTHING } from "./streams.js";
import { unlistedFailures } from "./unlisted-failures.js";

/** The record that a request has begun to change. After an outage the request comes again, and may have had its effect (rule S4). */
const changing = new WeakMap<object, Located>();

export const runControl = {
	/** @throws SKEIN_DURABLE_UNKNOWN */
	async cancel(queue: RunQueue, id: string, isForced = false, request: object = {}): Promise<boolean> {
		const run = await requireRun(queue, id);
		const hasCancelled = changing.has(request) && run.head.status === "cancelled";
		return (await cancel(queue, run, isForced, request)) || hasCancelled;
	},

	async wake(queue: RunQueue, id: string): Promise<boolean> {
		const run = await locateRun(queue, id);
		if (run?.stream !== "waits") return !isOpen(run);
		const { head } = run;
		if (head.claim !== undefined) return false;
		if (head.isParked !== true) return true;
		return (await wakeNow(queue, { ...run, head: { ...head, worksAside: true } })) !== undefined;
	},

	/** Takes a run that has failed off the list of failed ones, and cancels its own children. Returns false if it was retried. */
	dismiss: (queue: RunQueue, run: Located): Promise<boolean> => discard(queue, run, false),

	/** Stores that a run is cancelled. Returns false if it had ended. */
	end: (queue: RunQueue, id: string, head: RunHead): Promise<boolean> =>
		runEnds.add(queue, id, head, { status: "cancelled", bytes: NOTHING }),

	/** @throws SKEIN_DURABLE_UNKNOWN */
	signal: (queue: RunQueue, id: string, signal: NewSignal): Promise<boolean> =>
		withRequestId(signal, async (request) => {
			const run = await requireRun(queue, id);
			if (run.head.cron !== undefined) return false;
			if (request.isRepeated && signal.key === undefined && (await runSignals.hasRequest(queue, id, request.id))) {
				await wakeRun(queue, id, ({ awaits }) => awaits !== "others");
				return true;
			}
			// The signal itself may have let the run end.
			if (!isOpen(run)) return request.isRepeated && runSignals.wasAdded(queue, id, request.id);
			await runSignals.add(queue, run, signal, request.id);
			return true;
		}),

	/** @throws SKEIN_DURABLE_UNKNOWN unless the run has failed or sleeps */
	async retry(queue: RunQueue, id: string, at = realDate(), request: object = {}): Promise<void> {
		const earlier = changing.get(request);
		if (earlier !== undefined) return finishRetry(queue, earlier);
		const failed = isRunId(id) ? await findFailed(queue, id) : undefined;
		if (failed !== undefined && (await resume(queue, failed, request))) return;
		const sleeping = isRunId(id) ? await findIn(queue, "waits", id) : undefined;
		if (sleeping === undefined || sleeping.head.claim !== undefined)
			throw new SkeinError("SKEIN_DURABLE_UNKNOWN", `there is no failed or sleeping workflow run ${id}`, {
				details: { run: id },
			});
		const { head } = sleeping;
		if (head.cron !== undefined) {
			const isDone = await runSchedule.trigger(queue, id, { ...sleeping, head: { ...head, cron: head.cron } }, at);
			return isDone ? undefined : runControl.retry(queue, id, at, request);
		}
		changing.set(request, sleeping);
		await wakeNow(queue, sleeping);
	},

	/** Retries a failed run, if `parent` has started it and is being retried itself. */
	async retryChild(queue: RunQueue, id: string, parent: string): Promise<void> {
		const failed = await findFailed(queue, id);
		if (failed?.head.parent === parent) await resume(queue, failed);
	},
};

/** A retry does not wait for the sweep to list the run. */
async function findFailed(queue: RunQueue, id: string): Promise<Located | undefined> {
	const failed = await findIn(queue, "failed", id);
	if (failed !== undefined) return failed;
	await unlistedFailures.restore(queue, id);
	return findIn(queue, "failed", id);
}

async function requireRun(queue: RunQueue, id: string): Promise<Located> {
	const run = isRunId(id) ? await locateRun(queue, id) : undefined;
	if (run === undefined) throw unknownRun(id);
	return run;
}

/** For a cancelled run it does everything again, because an outage may have interrupted it. */
async function cancel(queue: RunQueue, run: Located, isForced = false, request: object = {}): Promise<boolean> {
	const { id, head } = run;
	if (head.status === "completed") return false;
	if (isOpen(run)) changing.set(request, run);
	const mayUndo = isOpen(run) && head.onCancel !== undefined && head.cron === undefined && !isForced;
	if (mayUndo && (await hasBegun(queue, run))) return requestCancel(queue, run);
	const isFirst = isOpen(run) && (await runControl.end(queue, id, head));
	if ((await discard(queue, run, isFirst)) || isFirst) return isFirst;
	// It has ended or was retried meanwhile. The next run with its key is left alone.
	const now = await locateRun(queue, id, 3);
	return now !== undefined && now.head.generation === head.generation && cancel(queue, now, isForced, request);
}

/**
 * Removes the records of a cancelled or failed run, and cancels its own children. Returns false, and does nothing, if it is neither,
 * or has failed after `run` was read.
 * @param isFirst whether the caller has cancelled it
 */
async function discard(queue: RunQueue, run: Located, isFirst: boolean): Promise<boolean> {
	const { id, head } = run;
	await unlistedFailures.discard(queue, run);
	const [remains, ...records] = await Promise.all([
		runRemains.read(queue, id),
		...(["runs", "waits", "failed"] as const).map((stream) => findIn(queue, stream, id)),
	]);
	const ended = await locateRun(queue, id);
	if (ended === undefined || isOpen(ended) || ended.head.status === "completed") return false;
	if (ended.head.status === "cancelled") {
		// Nodes do not look for the end of a new run, and an attempt that has begun must store nothing more.
		const last = await queue.find("begun", id);
		if (isFirst || last === undefined || readRecord<BegunHead>(last.bytes).head.node !== "")
			await queue.put("begun", id, writeRecord({ node: "" }, NOTHING));
		queue.emit("cancelled", id);
		if (isFirst && remains.journal.length > 0) await keepJournal(queue, run, remains);
	} else {
		// The records that were read may be those of a retry, and lack the one in `failed`.
		if (ended.sequence !== run.sequence || ended.since !== run.since) return false;
		if (records[2] !== undefined && !(await failedRuns.discard(queue, id, records[2]))) return false;
	}
	for (const record of records) {
		if (record === undefined) continue;
		await queue.remove(record.stream, record);
		await largeValues.remove(queue, record.head);
	}
	await runEnds.removeIfCancelled(queue, "waits", id);
	for (const child of await ownChildren(queue, remains)) {
		const found = await locateRun(queue, child);
		if (found !== undefined) await cancel(queue, found);
	}
	await runRemains.remove(queue, remains);
	await runEnds.announce(queue, id, head);
	return true;
}

/** The record in `begun` expires during a first attempt that outlasts `durable.keep`. */
const hasBegun = async (queue: RunQueue, { id, head }: Located): Promise<boolean> =>
	(head.attempts ?? (await queue.find("begun", id)) ?? (await queue.find("steps", id))) !== undefined;

/** People can then see what the run had done. */
async function keepJournal(queue: RunQueue, run: Located, { journal }: Remains): Promise<void> {
	try {
		const kept = { node: "", attempt: run.head.attempts ?? 0, args: await largeValues.get(queue, "arguments", run) };
		await retainedRun.keep(queue, run.id, kept, await storedJournal.fill(queue, journal));
	} catch (error) {
		// A full server must still let runs be cancelled, and another cancel may have removed the values.
		if (!isSkeinError(error, "SKEIN_DURABLE_FULL") && !isSkeinError(error, "SKEIN_DURABLE_UNKNOWN")) throw error;
	}
}

/** The children that the run starts after the first request undo its work, and are left alone. */
async function requestCancel(queue: RunQueue, run: Located): Promise<boolean> {
	const { id } = run;
	await runSignals.add(queue, run, { name: CANCEL_SIGNAL, bytes: NOTHING, key: CANCEL_SIGNAL }, randomUUID());
	const sleeping = await findIn(queue, "waits", id);
	if (sleeping !== undefined && sleeping.head.claim === undefined) await wakeNow(queue, sleeping);
	const requestedAt = (await runSignals.list(queue, id, 0)).find(({ name }) => name === CANCEL_SIGNAL)?.at ?? 0;
	for (const { child, since } of await runLinks.list(queue, id)) {
		const found = child === undefined || Date.parse(since) > requestedAt ? undefined : await locateRun(queue, child);
		if (found !== undefined) await cancel(queue, found);
	}
	return true;
}

/** Wakes a sleeping run if a cancel has come during its last attempt, and the function has not got it. */
export async function wakeForMissedCancel(queue: RunQueue, id: string): Promise<void> {
	const cancel = (await runSignals.list(queue, id, 0)).find(({ name }) => name === CANCEL_SIGNAL);
	if (cancel === undefined) return;
	const [sleeping, begun] = await Promise.all([findIn(queue, "waits", id), queue.find("begun", id)]);
	if (sleeping === undefined || sleeping.head.claim !== undefined) return;
	if (begun !== undefined && cancel.at < Date.parse(begun.since)) return;
	if (!(await storedJournal.listBare(queue, id)).some(({ isCancel }) => isCancel)) await wakeNow(queue, sleeping);
}

const wakeNow = (queue: RunQueue, { id, head, body, sequence }: Located): Promise<number | undefined> =>
	queue.put("waits", id, writeRecord({ ...head, due: realDate() }, body), { sequence, rank: rankOf(head) });

/** Does the rest of an interrupted retry. If the record is gone or replaced, the run has continued, and is left alone. */
async function finishRetry(queue: RunQueue, record: Located): Promise<void> {
	if (record.stream === "waits") await wakeNow(queue, record);
	else if ((await queue.find("failed", record.id))?.sequence === record.sequence) await resume(queue, record);
}

/** Lets a failed run continue with all its retries. Returns false if it has not failed yet, or has continued or was discarded since. */
async function resume(queue: RunQueue, failed: Located, request: object = {}): Promise<boolean> {
	const { id, body } = failed;
	// The record of its last attempt may still be there, and would keep the new one out.
	const last = await Promise.all([findIn(queue, "runs", id), findIn(queue, "waits", id)]);
	const [open, end] = [last.filter((record) => record !== undefined), await findIn(queue, "ends", id)];
	if (failed.mark === "discard" || (end === undefined ? open.length > 0 : end.head.status !== "failed")) {
		// A node stores the end after the record in `failed`. A later record is that of a run that has continued.
		if (end !== undefined || failed.mark !== undefined) await queue.remove("failed", failed);
		else if (open.every(({ since }) => since > failed.since)) await unlistedFailures.add(queue, id, failed);
		return false;
	}
	const retrying = await failedRuns.beginRetry(queue, failed);
	if (retrying === undefined) {
		const latest = await findIn(queue, "failed", id);
		return latest !== undefined && resume(queue, latest, request);
	}
	await storedJournal.renewWaits(queue, id);
	for (const record of open) await queue.remove(record.stream, record);
	if (end !== undefined) await queue.remove("ends", end);
	await runEnds.removeCopy(queue, id);
	const { failures, attempts, errors, lost, problem, needsNode, hasOwnKey, claim, woke, due, isParked, ...head } =
		failed.head;
	changing.set(request, retrying);
	await runSchedule.once(queue, id, { head: { ...head, attempts: 0 }, body });
	await queue.remove("failed", retrying);
	return true;
}
