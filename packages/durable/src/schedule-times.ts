/** Decides for all stores what a schedule does when it is due, and which time it keeps when it is stored again. */
import { nextTick } from "@skein/kernel/next-tick";
import { type CronRule, type RunHead, runId } from "./run-records.js";

/** A time that is further in the past counts as missed. A schedule that owes a run is woken this often. */
export const MISSED_AFTER_MS = 60_000;

export interface ScheduleTimes {
	/** When the schedule is woken. */
	readonly due: number;
	/** See `RunHead.owed`. */
	readonly owed?: number | undefined;
}

export interface Tick extends ScheduleTimes {
	readonly owed?: number;
	/** The time for which a run is created now, "wait" for the end of the previous run, or nothing. */
	readonly action: number | "wait" | undefined;
}

/** @param isBlocked whether the schedule allows no overlap, and its previous run is open */
export function planTick(cron: CronRule, { due, owed }: ScheduleTimes, now: number, isBlocked: boolean): Tick {
	const wasDown = now - due >= MISSED_AFTER_MS;
	const isQueued = cron.overlap === "queue";
	const isWanted = owed !== undefined || !wasDown || cron.missed === "run";
	const at = owed ?? due;
	// After an outage, one run stands for all times up to now.
	if (isWanted && isBlocked && isQueued)
		return { action: "wait", owed: wasDown ? now : at, due: now + MISSED_AFTER_MS };
	const action = isWanted && !isBlocked ? at : undefined;
	const next = nextTime(cron, isQueued && !wasDown ? at : Math.max(now, at));
	return next <= now ? { action, owed: next, due: now } : { action, due: next };
}

/** `missed` and `overlap` do not change the times of a schedule. */
export const hasSameTimes = (one: CronRule | undefined, other: CronRule): boolean =>
	one?.expression === other.expression && one.timeZone === other.timeZone;

export const nextTime = ({ expression, timeZone }: CronRule, after: number): number =>
	nextTick(expression, timeZone, after);

/** The run that a schedule creates for a time. */
export function runAt(schedule: string, head: RunHead, at: number): { readonly id: string; readonly key: string } {
	const key = `${head.key} at ${new Date(at).toISOString()}`;
	// Nodes older than 0.3.0 may wake a schedule that it has stored, and must create the same run.
	return { id: runId(key, schedule === runId(head.key) ? undefined : head.function), key };
}
