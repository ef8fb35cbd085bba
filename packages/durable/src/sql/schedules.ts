/**
 * A schedule is a sleeping row that creates a run at each of its times. The key of such a run names its time, so it is
 * created once.
 */
import { errorMessage } from "@skein/kernel";
import { type CronRule, type RunHead, stillOpen } from "../run-records.js";
import { hasSameTimes, MISSED_AFTER_MS, nextTime, planTick, runAt, type Tick } from "../schedule-times.js";
import type { RunArgs } from "./database.js";
import { headOf, isOpen, type RunRow, type RunRows } from "./run-rows.js";

type ScheduleHead = RunHead & { readonly cron: CronRule };

/** Returns the id of the schedule. One that is stored again with the same times keeps its next one. */
export function saveSchedule(rows: RunRows, row: RunRow, head: ScheduleHead, args: RunArgs): string {
	const { cron, last, owed } = isOpen(row) ? headOf(row) : ({} as Partial<RunHead>);
	const isSame = hasSameTimes(cron, head.cron);
	const kept = { ...(last === undefined ? {} : { last }), ...(isSame && owed !== undefined ? { owed } : {}) };
	row.args = args;
	rows.sleep(row, { ...head, ...kept }, isSame ? row.due : nextTime(head.cron, rows.now));
	return row.id;
}

/** Creates the run of a schedule that is due, and sets the schedule's next time. */
export async function tick(rows: RunRows, row: RunRow): Promise<void> {
	const { now } = rows;
	const { owed, problem, ...head } = headOf(row) as ScheduleHead;
	const before = await blockingRun(rows, head);
	let plan: Tick;
	try {
		plan = planTick(head.cron, { due: row.due, owed }, now, before !== undefined);
	} catch (error) {
		// This node may lack the time zone. Other runs must continue.
		return rows.sleep(row, { ...headOf(row), problem: errorMessage(error) }, now + MISSED_AFTER_MS);
	}
	const { action, due, ...debt } = plan;
	if (action === "wait") rows.addWaiter(before!, row.id);
	const created = typeof action === "number" ? await createRun(rows, row, action) : {};
	rows.sleep(row, { ...head, ...created, ...debt }, due);
}

/** Creates the run for the time `at`, unless it exists, and leaves the schedule's next time as it is. */
export async function trigger(rows: RunRows, row: RunRow, at: number): Promise<void> {
	const head = headOf(row);
	if (head.last === runAt(row.id, head, at).id) return;
	const before = await blockingRun(rows, head);
	if (before !== undefined) throw stillOpen(before.id);
	rows.sleep(row, { ...head, ...(await createRun(rows, row, at)) }, row.due);
}

/** The previous run, if it is open and the schedule allows no overlap. */
async function blockingRun(rows: RunRows, { cron, last }: RunHead): Promise<RunRow | undefined> {
	const before = cron?.overlap === undefined || last === undefined ? undefined : await rows.find(last);
	return before !== undefined && isOpen(before) ? before : undefined;
}

/** Returns what the schedule must remember. */
async function createRun(rows: RunRows, row: RunRow, at: number): Promise<Pick<RunHead, "last">> {
	const { cron, last, owed, problem, ...head } = headOf(row);
	const { id, key } = runAt(row.id, head, at);
	if ((await rows.find(id)) === undefined)
		rows.enqueue(rows.create(id, { table: "runs", seq: row.seq }), { ...head, key });
	return cron?.overlap === undefined ? {} : { last: id };
}
