/**
 * Runs that start later, and schedules, which make a run at each of their times. Both are stored among the sleeping
 * runs.
 *
 * S1  the key of a scheduled run is its time, so that it runs once, however many nodes wake the schedule.
 */
import { realDate } from "@skein/kernel";
import { nextTick } from "@skein/kernel/next-tick";
import type { RunQueue, Stored } from "./run-queue.js";
import type { RunHead } from "./run-records.js";
import { rankOf, runId } from "./run-records.js";
import { readRecord, writeRecord } from "./stored-record.js";

/** In milliseconds. A time that is further in the past counts as missed. */
const LATE = 60_000;
/** In milliseconds. If a schedule is woken earlier than this before its time, somebody has done it by hand. */
const EARLY = 1_000;

export const runSchedule = {
	/** Stores a run that starts after `delay` milliseconds. Returns false if there is one with this id. */
	async once(queue: RunQueue, id: string, { head, body, delay = 0 }: SingleRun): Promise<boolean> {
		const rank = rankOf(head);
		if (delay === 0 && rank === undefined) return queue.add("runs", id, writeRecord(head, body));
		const others = await Promise.all([queue.find("runs", id), queue.find("ends", id)]);
		if (others.some((other) => other !== undefined)) return false;
		const due = realDate() + delay;
		return queue.add("waits", id, writeRecord({ ...head, due }, body), { due, rank });
	},

	/** Stores a schedule. It replaces a different one with the same id. */
	async repeat(queue: RunQueue, id: string, { head, body }: Scheduled): Promise<void> {
		const there = await queue.find("waits", id);
		if (there !== undefined && isSame(there, head, body)) return;
		// The schedule may have been cancelled before.
		const end = await queue.find("ends", id);
		if (end !== undefined) await queue.remove("ends", end);
		await putNext(queue, id, { head, body }, realDate());
	},

	/** Makes the run of a schedule that is due, and sets the schedule's next time. */
	async tick(queue: RunQueue, id: string, { sequence, bytes }: Stored): Promise<void> {
		const { head, body } = readRecord<ScheduleHead>(bytes);
		const now = realDate();
		const { due = now, cron, ...run } = head;
		const at = due - now > EARLY ? now : due;
		if (now - at < LATE || cron.missed === "run") {
			const key = `${head.key} at ${new Date(at).toISOString()}`;
			// Nodes older than 0.3.0 may wake a schedule that it has stored, and must make the same run.
			const isEarlier = id === runId(head.key);
			await runSchedule.once(queue, runId(key, isEarlier ? undefined : head.function), { head: { ...run, key }, body });
		}
		await putNext(queue, id, { head, body }, Math.max(now, at), sequence);
	},
};

export type ScheduleHead = RunHead & Required<Pick<RunHead, "cron">>;

export interface Scheduled {
	readonly head: ScheduleHead;
	readonly body: Uint8Array;
}

export interface SingleRun {
	readonly head: RunHead;
	readonly body: Uint8Array;
	/** Milliseconds. */
	readonly delay?: number;
}

/**
 * @param sequence the number of the record that must be replaced: if another node was faster, nothing happens; absent
 * to replace any record
 */
async function putNext(
	queue: RunQueue,
	id: string,
	{ head, body }: Scheduled,
	after: number,
	sequence?: number,
): Promise<void> {
	const due = nextTick(head.cron.expression, head.cron.timeZone, after);
	await queue.put("waits", id, writeRecord({ ...head, due }, body), { due, sequence });
}

function isSame({ bytes }: Stored, head: RunHead, body: Uint8Array): boolean {
	const there = readRecord<RunHead>(bytes);
	const { due: _, ...known } = there.head;
	return JSON.stringify(known) === JSON.stringify(head) && Buffer.compare(there.body, body) === 0;
}
