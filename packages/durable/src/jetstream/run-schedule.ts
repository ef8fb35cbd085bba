/**
 * Runs that start later, and schedules, which create a run at each of their times. Both are stored among the sleeping
 * runs. The key of a scheduled run is its time, so that it runs once, however many nodes wake the schedule.
 *
 * Runs for different times have different keys, so with `overlap` a conditional write of the schedule decides which one is created.
 * That write comes first, and names the time in `starting`. Whoever reads such a record creates the run before anything else.
 */
import { isDeepStrictEqual } from "node:util";
import { realDate } from "@skein/kernel";
import { type CronRule, keyOfOpenRun, type RunHead, rankOf, stillOpen } from "../run-records.js";
import { hasSameTimes, nextTime, planTick, runAt } from "../schedule-times.js";
import { readRecord, type StoredRecord, writeRecord } from "../stored-record.js";
import { findLeftovers } from "./key-leftovers.js";
import { isOpen, locateRun } from "./locate-run.js";
import { runEnds, wakeRun } from "./run-ends.js";
import type { RunQueue } from "./run-queue.js";
import { definedOf, type Stored, type StreamHead } from "./streams.js";

/** A schedule that is woken more than this before its time was woken by `skein durable retry` of 0.3.0. */
const MAX_EARLY_WAKE_MS = 1_000;
/** After this time, a node creates the run that a lost process has chosen. */
const START_TIMEOUT_MS = 1_000;

export type ScheduleHead = RunHead & Pick<StreamHead, "starting"> & { readonly cron: CronRule };
type Schedule = StoredRecord<ScheduleHead>;
type StoredSchedule = Schedule & Pick<Stored, "sequence">;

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
			if (there !== undefined && (await finishStart(queue, id, there as Schedule, there.sequence))) continue;
			if (there === undefined && !(await clearKey(queue, id))) continue;
			const time = hasSameTimes(cron, head.cron) ? { due, owed } : { due: nextTime(head.cron, realDate()) };
			const sequence = there?.sequence ?? 0;
			const next = { head: { ...head, ...definedOf({ last, ...time }) }, body };
			if ((await put(queue, id, next, sequence)) !== undefined) return;
		}
	},

	/**
	 * Creates the run of a schedule that is due, and sets the schedule's next time. If another node was faster, nothing
	 * changes.
	 */
	async tick(queue: RunQueue, id: string, { sequence, since, bytes }: Stored): Promise<void> {
		if (await runEnds.removeIfCancelled(queue, "waits", id)) return;
		const { head: stored, body } = readRecord<ScheduleHead>(bytes);
		if (await finishStart(queue, id, { head: stored, body }, sequence)) return;
		const now = realDate();
		const { owed, due = now, ...head } = stored;
		const times = { owed, due: owed === undefined && due - now > MAX_EARLY_WAKE_MS ? Date.parse(since) : due };
		const last = await blockingRun(queue, head);
		const { action, ...next } = planTick(head.cron, times, now, last !== undefined);
		if (action === "wait") await runEnds.addWaiter(queue, last!, id);
		const schedule = { head: { ...head, ...next }, body };
		if (typeof action === "number" && head.cron.overlap !== undefined) {
			await startAlone(queue, id, { ...schedule, sequence }, action);
			return;
		}
		if (typeof action === "number") await createRun(queue, id, schedule, action);
		await put(queue, id, schedule, sequence);
		if (action === "wait" && (await runEnds.times(queue, [last!])).length > 0) await wakeRun(queue, id);
	},

	/**
	 * Creates the run for the time `at`, unless it exists, and leaves the schedule's next time as it is. Returns false if the schedule
	 * has changed since it was read, and must be read again.
	 */
	async trigger(queue: RunQueue, id: string, schedule: StoredSchedule, at: number): Promise<boolean> {
		const { head, sequence } = schedule;
		if (await finishStart(queue, id, schedule, sequence)) return false;
		if (head.last === runAt(id, head, at).id) return true;
		const last = await blockingRun(queue, head);
		if (last !== undefined) throw stillOpen(last);
		if (head.cron.overlap !== undefined) return startAlone(queue, id, schedule, at);
		await createRun(queue, id, schedule, at);
		return true;
	},
};

export function isSameSchedule(stored: StoredRecord<StreamHead>, { head, body }: StoredRecord<RunHead>): boolean {
	const { due, last, owed, starting, ...known } = stored.head;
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

/** Creates a run of a schedule with `overlap`. Returns false, and creates none, if the schedule has changed since it was read. */
async function startAlone(queue: RunQueue, id: string, stored: StoredSchedule, at: number): Promise<boolean> {
	const { head, body } = stored;
	const chosen = { head: { ...head, last: runAt(id, head, at).id, starting: at }, body };
	const sequence = await put(queue, id, chosen, stored.sequence);
	return sequence !== undefined && finishStart(queue, id, chosen, sequence);
}

/** Creates the run that the record has chosen. Returns false if there is none. Otherwise the record is replaced, here or by others. */
async function finishStart(queue: RunQueue, id: string, schedule: Schedule, sequence: number): Promise<boolean> {
	const { starting, ...head } = schedule.head;
	if (starting === undefined) return false;
	const finished = { head, body: schedule.body };
	await createRun(queue, id, finished, starting);
	await put(queue, id, finished, sequence);
	return true;
}

async function createRun(queue: RunQueue, id: string, { head, body }: Schedule, at: number): Promise<void> {
	const { cron, due, last, owed, ...run } = head;
	const { id: createdId, key } = runAt(id, head, at);
	await runSchedule.once(queue, createdId, { head: { ...run, key }, body });
}

/** Returns the number of the new record, or undefined if the present one is not the one that `sequence` names. */
function put(queue: RunQueue, id: string, { head, body }: Schedule, sequence: number): Promise<number | undefined> {
	const due = head.starting === undefined ? head.due! : realDate() + START_TIMEOUT_MS;
	return queue.put("waits", id, writeRecord(head, body), { due, sequence });
}
