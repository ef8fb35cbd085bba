/** Warns when a key gives a call something that will never do its work. Programs may rely on getting it, so nothing is refused. */
import { warnOnce } from "@skein/kernel";
import type { RunHead } from "./run-records.js";
import type { NewRun } from "./run-store.js";

interface Holder {
	readonly id: string;
	readonly isSchedule: boolean;
	readonly isCancelled: boolean;
}

/** Returns the id of the run or schedule that a call gets instead of a new run. */
export function reuseHolder({ head, delay }: Omit<NewRun, "args">, { id, isSchedule, isCancelled }: Holder): string {
	if (isSchedule) warnOfKey(head, "belongs to a schedule, so this call starts no run; give it another key");
	else if (id === head.parent)
		warnOfKey(head, "belongs to the calling run itself, so no other run starts; use sleep() and continueAsNew()");
	else if (isCancelled && delay > 0)
		warnOfKey(head, 'belongs to a cancelled run, so nothing is scheduled; to reschedule, set reuse: "after-failure"');
	return id;
}

export const warnOfReplacedRun = (head: RunHead): void =>
	warnOfKey(head, "belonged to a completed run, whose result this schedule replaces; give schedules their own keys");

const warnOfKey = ({ function: name, key }: RunHead, problem: string): void =>
	warnOnce(`workflows: the key ${JSON.stringify(key)} of ${name} ${problem}`, "SKEIN_FUNCTION_OPTIONS", name + problem);
