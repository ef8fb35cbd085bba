/** What programs and people do with a run: cancel it, signal it and retry it. */
import { realDate, SkeinError } from "@skein/kernel";
import { isRunId, type RunHead, rankOf, unknownRun } from "../run-records.js";
import type { NewSignal } from "../run-store.js";
import { writeRecord } from "../stored-record.js";
import { largeValues } from "./large-values.js";
import { findIn, isOpen, type Located, locateRun } from "./locate-run.js";
import { withRequestId } from "./request-ids.js";
import { runEnds } from "./run-ends.js";
import { runSignals } from "./run-messages.js";
import type { RunQueue } from "./run-queue.js";
import { ownChildren, runRemains } from "./run-remains.js";
import { runSchedule } from "./run-schedule.js";
import { storedJournal } from "./stream-journal.js";
import { NOTHING } from "./streams.js";

export const runControl = {
	/** @throws SKEIN_DURABLE_UNKNOWN */
	async cancel(queue: RunQueue, id: string): Promise<boolean> {
		return cancel(queue, await requireRun(queue, id));
	},

	/** Takes a run that has failed off the list of failed ones, and cancels its own children. */
	dismiss: cancel,

	/** Stores that a run is cancelled. Returns false if it had ended. */
	end: (queue: RunQueue, id: string, head: RunHead): Promise<boolean> =>
		runEnds.add(queue, id, head, { status: "cancelled", bytes: NOTHING }),

	/** @throws SKEIN_DURABLE_UNKNOWN */
	signal: (queue: RunQueue, id: string, signal: NewSignal): Promise<boolean> =>
		withRequestId(signal, async (request) => {
			const run = await requireRun(queue, id);
			if (run.head.cron !== undefined) return false;
			// The signal itself may have let the run end.
			if (!isOpen(run)) return request.isRepeated && runSignals.wasAdded(queue, id, request.id);
			await runSignals.add(queue, run, signal, request.id);
			return true;
		}),

	/** @throws SKEIN_DURABLE_UNKNOWN unless the run has failed or sleeps */
	async retry(queue: RunQueue, id: string): Promise<void> {
		const failed = isRunId(id) ? await findIn(queue, "failed", id) : undefined;
		if (failed !== undefined) return resume(queue, failed);
		const sleeping = isRunId(id) ? await findIn(queue, "waits", id) : undefined;
		if (sleeping === undefined || sleeping.head.claim !== undefined)
			throw new SkeinError("SKEIN_DURABLE_UNKNOWN", `there is no failed or sleeping workflow run ${id}`, {
				details: { run: id },
			});
		const { head, body, sequence } = sleeping;
		if (head.cron !== undefined) return runSchedule.trigger(queue, id, { head: { ...head, cron: head.cron }, body });
		await queue.put("waits", id, writeRecord({ ...head, due: realDate() }, body), { sequence, rank: rankOf(head) });
	},

	/** Retries a failed run, if `parent` has started it and is being retried itself. */
	async retryChild(queue: RunQueue, id: string, parent: string): Promise<void> {
		const failed = await findIn(queue, "failed", id);
		if (failed?.head.parent === parent) await resume(queue, failed);
	},
};

async function requireRun(queue: RunQueue, id: string): Promise<Located> {
	const run = isRunId(id) ? await locateRun(queue, id) : undefined;
	if (run === undefined) throw unknownRun(id);
	return run;
}

/** For a cancelled run it does everything again, because an outage may have interrupted it. */
async function cancel(queue: RunQueue, run: Located): Promise<boolean> {
	const { id, head } = run;
	const isFirst = isOpen(run) && (await runControl.end(queue, id, head));
	const [remains, ...records] = await Promise.all([
		runRemains.read(queue, id),
		...(["runs", "waits", "failed"] as const).map((stream) => findIn(queue, stream, id)),
	]);
	const over = await locateRun(queue, id);
	// It has completed, was resumed, or its key has the next run.
	if (over === undefined || isOpen(over) || over.head.status === "completed") return isFirst;
	if (over.head.status === "cancelled") {
		// Nodes do not look for the end of a new run, and an attempt that has begun must store nothing more.
		await queue.put("begun", id, writeRecord({ node: "" }, NOTHING));
		queue.tell("cancelled", id);
	}
	for (const record of records) {
		if (record === undefined) continue;
		await queue.remove(record.stream, record);
		await largeValues.remove(queue, record.head);
	}
	for (const child of await ownChildren(queue, remains)) {
		const found = await locateRun(queue, child);
		if (found !== undefined && found.head.status !== "completed") await cancel(queue, found);
	}
	await runRemains.remove(queue, remains);
	await runEnds.announce(queue, id, head);
	return isFirst;
}

/** Lets a failed run go on with all its retries. */
async function resume(queue: RunQueue, failed: Located): Promise<void> {
	const { id, body } = failed;
	await storedJournal.renewWaits(queue, id);
	// The record of its last attempt may still be there, and would keep the new one out.
	const last = await Promise.all([findIn(queue, "runs", id), findIn(queue, "waits", id)]);
	if ((await queue.find("ends", id)) !== undefined)
		for (const record of last) if (record !== undefined) await queue.remove(record.stream, record);
	await runEnds.remove(queue, id);
	const { failures, attempts, errors, lost, problem, needsNode, hasOwnKey, claim, woke, due, isParked, ...head } =
		failed.head;
	await runSchedule.once(queue, id, { head: { ...head, attempts: 0 }, body });
	await queue.remove("failed", failed);
}
