/** Computes when a repeating reminder is due. */
import { BoundedMap } from "@skein/kernel";
import { nextTick } from "@skein/kernel/next-tick";
import type { Repetition } from "./reminder-record.js";

const MINUTE_MS = 60_000;
/** A tick takes milliseconds to compute, and many actors have the same expression. */
const ticks = new BoundedMap<string, number>(100);

/**
 * Returns the first time of the schedule that is later than `after`.
 * @throws SKEIN_FUNCTION_OPTIONS for an invalid expression or time zone
 */
export function nextDue(repeat: Repetition, after: number): number {
	if ("every" in repeat) {
		const { every, from } = repeat;
		return from + (Math.floor((after - from) / every) + 1) * every;
	}
	const key = JSON.stringify([repeat.cron, repeat.timeZone, Math.floor(after / MINUTE_MS)]);
	const tick = ticks.get(key) ?? nextTick(repeat.cron, repeat.timeZone, after);
	ticks.set(key, tick);
	return tick;
}
