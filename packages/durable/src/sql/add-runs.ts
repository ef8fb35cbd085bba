/** Stores new runs, and decides what a call gets whose key has been used. */
import { type RunHead, runId } from "../run-records.js";
import type { NewRun } from "../run-store.js";
import { headOf, isOpen, type RunRow, type RunRows } from "./run-rows.js";
import { saveSchedule } from "./schedules.js";
import { STATE } from "./tables.js";

const NOTHING = new Uint8Array();

/** The id of the row that names the latest run of a debounced key. No key and no function can have it. */
export const pointerId = (key: string, name: string): string => runId(key, `\ndebounce ${name}`);

/** The ids under which 0.2.0, or the function with an earlier id, may have stored the key. */
export const earlierIds = (key: string, aliases: readonly string[]): string[] => [
	runId(key),
	...aliases.map((name) => runId(key, name)),
];

/** The runs that `addRuns` looks at first. */
export function idsOf({ id, head, aliases, isDebounced }: NewRun): readonly string[] {
	if (head.hasOwnKey === true) return head.parent === undefined ? [id] : [id, head.parent];
	return isDebounced ? [pointerId(head.key, head.function)] : [id, ...earlierIds(head.key, aliases)];
}

/** Returns for each run the id of the one that now has its key. The rows of `idsOf` must be loaded. */
export async function addRuns(rows: RunRows, asked: readonly NewRun[], keep: number): Promise<(string | Error)[]> {
	const runs = asked.map((run) => inGeneration(rows, run));
	await rows.load(runs.flatMap(({ id, head }) => (head.hasOwnKey === true ? [id] : [])));
	const ids: (string | Error)[] = [];
	for (const run of runs) {
		if (run.head.hasOwnKey === true) ids.push(addOwn(rows, run));
		else ids.push(await (run.isDebounced ? debounce(rows, run) : addKeyed(rows, run, keep)));
	}
	await rows.flush();
	return ids;
}

/** A new run under a used key makes the same calls as the old one, and must not get that one's children. */
function inGeneration(rows: RunRows, run: NewRun): NewRun {
	const { head } = run;
	const parent = head.hasOwnKey === true && head.parent !== undefined ? rows.get(head.parent) : undefined;
	const generation = parent && headOf(parent).generation;
	if (generation === undefined) return run;
	const key = `${head.key} (${generation})`;
	return { ...run, id: runId(key, head.function), head: { ...head, key } };
}

function addOwn(rows: RunRows, { id, head, args, delay }: NewRun): string {
	if (rows.get(id) !== undefined) return id;
	const row = rows.create(id, args);
	rows.sleep(row, head, rows.now + delay);
	// The parent has made this call before it heard that it was cancelled.
	if (delay === 0 && head.parent !== undefined && rows.get(head.parent)?.state === STATE.cancelled)
		rows.end(row, STATE.cancelled, null);
	return id;
}

async function addKeyed(rows: RunRows, run: NewRun, keep: number): Promise<string | Error> {
	const { head, args, delay, aliases } = run;
	const names = [head.function, ...aliases];
	const found = [run.id, ...earlierIds(head.key, aliases)]
		.map((id) => rows.get(id))
		.filter((row): row is RunRow => row !== undefined && names.includes(headOf(row).function));
	if (head.cron !== undefined) {
		const row = found.find(isOpen) ?? (await emptyRow(rows, run));
		return saveSchedule(rows, row, { ...head, cron: head.cron }, args);
	}
	const holder = found.find((row) => holdsKey(row, run, rows.now - keep));
	if (holder !== undefined) return holder.id;
	const row = await emptyRow(rows, run);
	const generation = Math.max(rows.now, (headOf(row).generation ?? 0) + 1);
	rows.sleep(row, { ...head, generation }, rows.now + delay);
	return run.id;
}

/** @param expired the key of a run that has ended before this time is free */
function holdsKey(row: RunRow, { reuse, head }: NewRun, expired: number): boolean {
	if (isOpen(row) || isSameCall(row, head)) return true;
	if (row.since < expired || reuse === "after-end") return false;
	return reuse === undefined || row.state === STATE.completed;
}

const isSameCall = (row: RunRow, { call }: RunHead): boolean => call !== undefined && headOf(row).call === call;

/** The fencing token grows, so that no attempt of the earlier run can end this one. */
async function emptyRow(rows: RunRows, { id, args }: NewRun): Promise<RunRow> {
	const row = rows.get(id);
	if (row === undefined) return rows.create(id, args);
	await rows.items.clear([row.seq]);
	return Object.assign(row, { args, result: null, waiters: "", token: row.token + 1 });
}

async function debounce(rows: RunRows, { head, args, delay }: NewRun): Promise<string> {
	const id = pointerId(head.key, head.function);
	const pointer = rows.get(id) ?? rows.create(id, NOTHING);
	const latest = pointer.waiters === "" ? undefined : await rows.find(pointer.waiters);
	if (latest !== undefined && isSameCall(latest, head)) return latest.id;
	const isDelayed = latest?.state === STATE.sleeping && latest.token === 0;
	if (!isDelayed) pointer.token = Math.max(rows.now, pointer.token + 1);
	const key = `${head.key} (${pointer.token})`;
	const row = isDelayed ? latest : rows.create(runId(key, head.function), args);
	row.args = args;
	rows.sleep(row, { ...head, key, hasOwnKey: true }, rows.now + delay);
	pointer.waiters = row.id;
	rows.save(pointer);
	return row.id;
}
