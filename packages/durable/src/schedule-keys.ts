/**
 * The keys of schedules that were given none. When a program starts again, it creates its schedules again, and must find the same
 * ones. Earlier releases use a short hash of the arguments, so the whole hash is used only if the short one is taken by others.
 */
import { hash } from "node:crypto";
import { runId } from "./run-records.js";
import type { NewRun, RunStore } from "./run-store.js";

const [SHORT_HASH_DIGITS, FULL_HASH_DIGITS] = [8, 64];

export const scheduleKey = (name: string, args: Uint8Array, digits = SHORT_HASH_DIGITS): string =>
	`${name} ${hash("sha256", args).slice(0, digits)}`;

/** The latest add of each short id that is in flight. The next one must see what it stores. */
const adding = new Map<string, Promise<unknown>>();

/** Stores a schedule, and returns its id. */
export function addSchedule(store: RunStore, run: NewRun): Promise<string> {
	const { id, head, args } = run;
	if (head.key !== scheduleKey(head.function, args)) return store.add(run);
	const add = async (): Promise<string> => store.add(await withFreeKey(store, run));
	const added = adding.get(id)?.then(add, add) ?? add();
	adding.set(id, added);
	return added.finally(() => adding.get(id) === added && adding.delete(id));
}

/** The key of the schedule that has these arguments, also from before a rename of its function, or else one that is free. */
async function withFreeKey(store: RunStore, run: NewRun): Promise<NewRun> {
	const { head, args, aliases } = run;
	const withKey = (key: string): NewRun => ({ ...run, id: runId(key, head.function), head: { ...head, key } });
	/** Undefined if no schedule has the id. */
	const hasSameArguments = async (id: string): Promise<boolean | undefined> => {
		const [found, history] = await Promise.all([store.find(id), store.history(id)]);
		return found?.cron === undefined || history === undefined ? undefined : Buffer.compare(history.args, args) === 0;
	};
	for (const name of [head.function, ...aliases])
		for (const key of [scheduleKey(name, args, FULL_HASH_DIGITS), scheduleKey(name, args)]) {
			// The id of 0.2.0 is made of the key alone.
			const found = await Promise.all([runId(key, name), runId(key)].map(hasSameArguments));
			if (found.includes(true)) return withKey(key);
		}
	return (await hasSameArguments(run.id)) === false ? withKey(scheduleKey(head.function, args, FULL_HASH_DIGITS)) : run;
}
