/** Stores new runs, and decides what a call gets whose key has been used. */
import { NOTHING } from "../journal/stored-journal.js";
import { reuseHolder, warnOfReplacedRun } from "../key-warnings.js";
import { keyOfOpenRun, numberedKey, type RunHead, runId } from "../run-records.js";
import { findStoreFault } from "../store-fault.js";
import { cancelRow } from "./control-writes.js";
import { InboxFault } from "./damaged-rows.js";
import type { AddedRun } from "./database.js";
import { heldRuns } from "./prune-runs.js";
import { headOf, isOpen, type RunRow, type RunRows, waitersOf } from "./run-rows.js";
import { saveSchedule } from "./schedules.js";
import { ITEM, STATE } from "./tables.js";

/** The id of the row that names the latest run of a key that has had several. No key and no function can have it. */
export const pointerId = (key: string, name: string): string => runId(key, `\nlatest ${name}`);

/** The ids under which 0.2.0, or the function with an earlier id, may have stored the key. */
export const earlierIds = (key: string, aliases: readonly string[]): string[] => [
	runId(key),
	...aliases.map((name) => runId(key, name)),
];

/** The runs that `addRuns` inspects first. */
export function idsOf({ id, head, aliases, isDebounced }: AddedRun): readonly string[] {
	if (head.hasOwnKey === true) return head.parent === undefined ? [id] : [id, head.parent];
	const pointers = [head.function, ...aliases].map((name) => pointerId(head.key, name));
	return isDebounced ? pointers.slice(0, 1) : [id, ...earlierIds(head.key, aliases), ...pointers];
}

/** Returns for each run the id of the one that now has its key. The rows of `idsOf` must be loaded. */
export async function addRuns(rows: RunRows, asked: readonly AddedRun[], keep: number): Promise<(string | Error)[]> {
	const runs = asked.map((run) => inGeneration(rows, run));
	await rows.load(runs.flatMap((run) => (run.head.hasOwnKey === true ? [run.id] : latestIds(rows, run))));
	const ids: (string | Error)[] = [];
	for (const run of runs) {
		try {
			if (run.head.hasOwnKey === true) ids.push(addOwn(rows, run));
			else ids.push(run.isDebounced ? debounce(rows, run) : await addKeyed(rows, run, keep));
		} catch (error) {
			// A request fails alone, but every exchange would take this row again.
			throw "seq" in run && findStoreFault(error) ? new InboxFault(run.seq as number, error) : error;
		}
	}
	for (const [index, { head, receipt }] of runs.entries()) {
		const id = ids[index];
		if (receipt !== undefined && head.hasOwnKey !== true && typeof id === "string")
			rows.create(receipt, NOTHING).waiters = id;
	}
	await rows.flush();
	await linkToParents(rows, runs, ids);
	return ids;
}

/** A parent's own children end with it, and the runs that it has got by their keys are retained for it. */
async function linkToParents(
	rows: RunRows,
	runs: readonly AddedRun[],
	ids: readonly (string | Error)[],
): Promise<void> {
	const links = runs.flatMap(({ head: { parent = "", hasOwnKey }, delay }, index) => {
		const id = ids[index]!;
		if (parent === "" || typeof id !== "string" || (hasOwnKey === true && delay > 0)) return [];
		const [owner, kind, head] =
			hasOwnKey === true ? [rows.get(parent), ITEM.child, id] : [rows.get(id), ITEM.caller, parent];
		return owner === undefined ? [] : [{ seq: owner.seq, kind, head }];
	});
	if (links.length === 0) return;
	// Tokens are unique, also after a move to another store.
	const numbers = await rows.tx.nextTokens(links.length);
	for (const [index, { seq, kind, head }] of links.entries())
		rows.items.add(seq, kind, { number: numbers[index]!, head, bytes: NOTHING });
}

/** The runs that the pointers of the key name. */
function latestIds(rows: RunRows, { head, aliases }: AddedRun): readonly string[] {
	const pointers = [head.function, ...aliases].flatMap((name) => rows.get(pointerId(head.key, name)) ?? []);
	return pointers.flatMap(waitersOf);
}

/** A new run under a used key makes the same calls as the old one, and must not get that one's children. */
function inGeneration(rows: RunRows, run: AddedRun): AddedRun {
	const { head } = run;
	const parent = head.hasOwnKey === true && head.parent !== undefined ? rows.get(head.parent) : undefined;
	const generation = parent && headOf(parent).generation;
	if (generation === undefined) return run;
	const key = numberedKey(head.key, generation);
	return { ...run, id: runId(key, head.function), head: { ...head, key } };
}

function addOwn(rows: RunRows, { id, head, args, delay }: AddedRun): string {
	if (rows.get(id) !== undefined) return id;
	const row = rows.create(id, args);
	rows.sleep(row, head, rows.now + delay);
	// The parent made this call before it learned that it was cancelled.
	if (delay === 0 && head.parent !== undefined && rows.get(head.parent)?.state === STATE.cancelled)
		rows.end(row, STATE.cancelled, null);
	return id;
}

async function addKeyed(rows: RunRows, run: AddedRun, keep: number): Promise<string | Error> {
	const { head, delay, aliases } = run;
	const names = [head.function, ...aliases];
	const found = [...latestIds(rows, run), run.id, ...earlierIds(head.key, aliases)]
		.map((id) => rows.get(id))
		.filter((row): row is RunRow => row !== undefined && names.includes(headOf(row).function));
	if (head.cron !== undefined) return addSchedule(rows, run, found.filter(isOpen));
	const [last] = found.toSorted((one, other) => other.since - one.since);
	const holder = found.find((row) => isOpen(row) || isSameCall(row, head));
	if (holder !== undefined) return idOfHolder(run, holder);
	if (last !== undefined && last.since >= rows.now - keep && holdsKey(last, run)) return idOfHolder(run, last);
	const isNext = found.length > 0 && (run.reuse !== undefined || (await heldRuns(rows, found)).size > 0);
	const row = isNext ? nextRow(rows, run) : await emptyRow(rows, run);
	// A retry of a failed one would create two open runs.
	for (const earlier of found) if (isNext && earlier.state === STATE.failed) await cancelRow(rows, earlier);
	const generation = Math.max(rows.now - 1, ...found.map((one) => headOf(one).generation ?? 0)) + 1;
	rows.sleep(row, { ...head, generation }, rows.now + delay);
	return row.id;
}

async function addSchedule(rows: RunRows, run: AddedRun, open: readonly RunRow[]): Promise<string | Error> {
	const { head, args, isCommitted } = run;
	let row = open.find((one) => headOf(one).cron !== undefined);
	if (row === undefined && open.length > 0) {
		if (isCommitted !== true) return keyOfOpenRun(head);
		row = nextRow(rows, run);
	}
	if (row === undefined && rows.get(run.id)?.state === STATE.completed) warnOfReplacedRun(head);
	return saveSchedule(rows, row ?? (await emptyRow(rows, run)), { ...head, cron: head.cron! }, args);
}

const idOfHolder = (run: AddedRun, row: RunRow): string =>
	reuseHolder(run, {
		id: row.id,
		isSchedule: headOf(row).cron !== undefined,
		isCancelled: row.state === STATE.cancelled,
	});

/** Whether a run that has ended keeps its key from this call. */
const holdsKey = ({ state }: RunRow, { reuse }: AddedRun): boolean =>
	reuse === undefined || (reuse === "after-failure" && state === STATE.completed);

const isSameCall = (row: RunRow, { call }: RunHead): boolean => call !== undefined && headOf(row).call === call;

/** No attempt of the earlier run has the token 0, which says that the run has not begun. */
async function emptyRow(rows: RunRows, { id, args }: AddedRun): Promise<RunRow> {
	const row = rows.get(id);
	if (row === undefined) return rows.create(id, args);
	await rows.items.clear([row.seq]);
	return Object.assign(row, { args, result: null, waiters: "", token: 0 });
}

/** A row with an id of its own, so that a caller that waits for an earlier run of the key gets that one's result. */
function nextRow(rows: RunRows, { head, args }: AddedRun): RunRow {
	const id = pointerId(head.key, head.function);
	const pointer = rows.get(id) ?? rows.create(id, NOTHING);
	const number = Math.max(rows.now, pointer.token + 1);
	const row = rows.create(runId(numberedKey(head.key, number), head.function), args);
	rows.save(Object.assign(pointer, { token: number, waiters: row.id, since: rows.now }));
	return row;
}

function debounce(rows: RunRows, run: AddedRun): string {
	const { head, args, delay } = run;
	const [latest] = latestIds(rows, { ...run, aliases: [] }).map((id) => rows.get(id));
	if (latest !== undefined && isSameCall(latest, head)) return latest.id;
	const isDelayed = latest?.state === STATE.sleeping && latest.token === 0 && headOf(latest).hasOwnKey === true;
	const row = isDelayed ? latest : nextRow(rows, run);
	const key = numberedKey(head.key, rows.get(pointerId(head.key, head.function))!.token);
	row.args = args;
	rows.sleep(row, { ...head, key, hasOwnKey: true }, rows.now + delay);
	return row.id;
}
