/**
 * Runs that start later, and schedules, which create a run at each of their times. Both are stored among the sleeping
 * runs. The key of a scheduled run is its time, so that it runs once, however many nodes wake the schedule.
 */
import { isDeepStrictEqual } from "node:util";
import { realDate } from "@skein/kernel";
import { type CronRule, keyOfOpenRun, type RunHead, rankOf, stillOpen } from "../run-records.js";
import { hasSameTimes, nextTime, planTick, runAt } from "../schedule-times.js";
import { readRecord, type StoredRecord, writeRecord } from "../stored-record.js";
import { findLeftovers } from "./key-leftovers.js";
import { findIn, isOpen, locateRun } from "./locate-run.js";
import { runEnds, wakeRun } from "./run-ends.js";
import type { RunQueue } from "./run-queue.js";
import { definedOf, type Stored } from "./streams.js";

/** In milliseconds. If a schedule is woken earlier than this before its time, `skein durable retry` of 0.3.0 has done it. */
const EARLY = 1_000;

export type ScheduleHead = RunHead & { readonly cron: CronRule };
type Schedule = StoredRecord<ScheduleHead>;

export interface SingleRun extends StoredRecord<RunHead> {
	/** Milliseconds. */
	readonly delay?: number;
}

export const runSchedule = {
	/** Stores a run that starts after `delay` milliseconds. Returns false if there is one with this id. */
	async once(queue: RunQueue, id: string, { head, body, delay = 0 }: SingleRun): Promise<boolean> {
		const rank = rankOf(head);
		if (delay === 0 && rank === undefined) return queue.add("runs", id, writeRecord(head, body));
		const others = await Promise.all([queue.find("runs", id), queue.find("ends", id)]);
		if (others.some((other) => other !== undefined)) return false;
		const due = realDate() + delay;
		// Without a delay it is due at once, also for a node whose clock is behind. A later run could overtake it otherwise.
		return queue.add("waits", id, writeRecord({ ...head, due }, body), { due: delay === 0 ? 0 : due, rank });
	},

	/**
	 * Stores a schedule. One that is stored again with the same times keeps its next one.
	 * @throws SKEIN_FUNCTION_OPTIONS if an open run has its key
	 */
	async repeat(queue: RunQueue, id: string, { head, body }: Schedule): Promise<void> {
		for (;;) {
			const found = await locateRun(queue, id);
			const there = isOpen(found) ? found : undefined;
			if (there !== undefined && there.head.cron === undefined) throw keyOfOpenRun(head);
			const { due, last, owed, cron } = there?.head ?? ({} as Partial<RunHead>);
			if (there !== undefined && isSameSchedule(there, { head, body })) return;
			if (there === undefined && !(await clearKey(queue, id))) continue;
			const time = hasSameTimes(cron, head.cron) ? { due, owed } : { due: nextTime(head.cron, realDate()) };
			const sequence = there?.sequence ?? 0;
			if (await put(queue, id, { head: { ...head, ...definedOf({ last, ...time }) }, body }, sequence)) return;
		}
	},

	/**
	 * Creates the run of a schedule that is due, and sets the schedule's next time. If another node was faster, nothing
	 * changes.
	 */
	async tick(queue: RunQueue, id: string, { sequence, since, bytes }: Stored): Promise<void> {
		if (await runEnds.removeIfCancelled(queue, "waits", id)) return;
		const { head: stored, body } = readRecord<ScheduleHead>(bytes);
		const now = realDate();
		const { owed, due = now, ...head } = stored;
		const times = { owed, due: owed === undefined && due - now > EARLY ? Date.parse(since) : due };
		const last = await blockingRun(queue, head);
		const { action, ...next } = planTick(head.cron, times, now, last !== undefined);
		if (action === "wait") await runEnds.addWaiter(queue, last!, id);
		const made = typeof action === "number" ? await makeRun(queue, id, { head, body }, action) : {};
		await put(queue, id, { head: { ...head, ...made, ...next }, body }, sequence);
		if (action === "wait" && (await runEnds.times(queue, [last!])).length > 0) await wakeRun(queue, id);
	},

	/** Creates the run for the time `at`, unless it exists, and leaves the schedule's next time as it is. */
	async trigger(queue: RunQueue, id: string, schedule: Schedule, at: number): Promise<void> {
		if (schedule.head.last === runAt(id, schedule.head, at).id) return;
		const last = await blockingRun(queue, schedule.head);
		if (last !== undefined) throw stillOpen(last);
		const made = await makeRun(queue, id, schedule, at);
		while (made.last !== undefined) {
			const there = await findIn(queue, "waits", id);
			if (there === undefined || (await put(queue, id, { ...there, head: { ...there.head, ...made } }, there.sequence)))
				return;
		}
	},
};

export function isSameSchedule(stored: StoredRecord<RunHead>, { head, body }: StoredRecord<RunHead>): boolean {
	const { due, last, owed, ...known } = stored.head;
	return isDeepStrictEqual(known, head) && Buffer.compare(stored.body, body) === 0;
}

/** Removes what an earlier run, or a cancelled schedule, has left. Returns false if the key has been used meanwhile. */
async function clearKey(queue: RunQueue, id: string): Promise<boolean> {
	const leftovers = await findLeftovers(queue, id);
	if (leftovers === undefined) return true;
	const there = await locateRun(queue, id, 3);
	if (there !== undefined && (isOpen(there) || !leftovers.includes(there))) return false;
	return leftovers.remove();
}

/** The id of the previous run, if it is open and the schedule allows no overlap. */
async function blockingRun(queue: RunQueue, { cron, last }: ScheduleHead): Promise<string | undefined> {
	return cron.overlap !== undefined && last !== undefined && isOpen(await locateRun(queue, last)) ? last : undefined;
}

/** Returns what the schedule must remember. */
async function makeRun(
	queue: RunQueue,
	id: string,
	{ head, body }: Schedule,
	at: number,
): Promise<Pick<RunHead, "last">> {
	const { cron, due, last, owed, ...run } = head;
	const { id: made, key } = runAt(id, head, at);
	await runSchedule.once(queue, made, { head: { ...run, key }, body });
	return cron.overlap === undefined ? {} : { last: made };
}

/** Returns false if the present record is not the one that `sequence` names. */
const put = async (
	queue: RunQueue,
	id: string,
	{ head, body }: StoredRecord<RunHead>,
	sequence: number,
): Promise<boolean> =>
	(await queue.put("waits", id, writeRecord(head, body), { due: head.due!, sequence })) !== undefined;
