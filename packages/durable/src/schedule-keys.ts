/**
 * The keys of schedules that were given none. When a program starts again, it creates its schedules again, and must find the same
 * ones. Earlier releases use a short hash of the arguments, so the whole hash is used only if the short one is taken by others.
 */
import { hash } from "node:crypto";
import { runId } from "./run-records.js";
import type { NewRun, RunStore } from "./run-store.js";

const SHORT = 8;

export const scheduleKey = (name: string, args: Uint8Array, digits = SHORT): string =>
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

async function withFreeKey(store: RunStore, run: NewRun): Promise<NewRun> {
	const key = scheduleKey(run.head.function, run.args, Number.POSITIVE_INFINITY);
	const id = runId(key, run.head.function);
	const [long, short] = await Promise.all([store.find(id), store.history(run.id)]);
	const isTaken = short !== undefined && Buffer.compare(short.args, run.args) !== 0;
	return isTaken || long?.status === "sleeping" ? { ...run, id, head: { ...run.head, key } } : run;
}
