/** Removes runs whose retention is over, with all that belongs to them, in batches that hold up no exchange for long. */
import type { RunHead } from "../run-records.js";
import { damagedRun, parseObject } from "./damaged-rows.js";
import { isOpen, type RunRow, type RunRows, waitersOf } from "./run-rows.js";
import { ITEM, STATE } from "./tables.js";

const BATCH_RUNS = 500;
/** The entries of journals and streams in a batch. A single run may have more. */
const BATCH_ITEMS = 10_000;
const DAY_MS = 24 * 3_600_000;
const FAILED_RETENTION_MS = 30 * DAY_MS;

/** Returns whether more may have expired. @param keep in milliseconds */
export async function pruneRuns(rows: RunRows, keep: number): Promise<boolean> {
	const { now } = rows;
	const expired: RunRow[] = [];
	for (const state of [STATE.completed, STATE.cancelled, STATE.dismissed, STATE.failed, STATE.pointer]) {
		const before = Math.max(0, Math.floor(now - (state === STATE.failed ? Math.max(keep, FAILED_RETENTION_MS) : keep)));
		const condition = `state = ${state} AND due < ? ORDER BY due, seq LIMIT ? FOR UPDATE SKIP LOCKED`;
		if (expired.length < BATCH_RUNS)
			expired.push(...(await rows.select(condition, before, BATCH_RUNS - expired.length)));
	}
	const held = await heldRuns(rows, expired);
	for (const row of held) rows.save(Object.assign(row, { due: now }));
	const unheld = expired.flatMap((row) => (held.has(row) ? [] : [row.seq]));
	await rows.flush();
	const removed = await rows.items.firstRuns(unheld, BATCH_ITEMS);
	await rows.items.clear(removed);
	if (removed.length > 0) await rows.write("DELETE FROM skein.runs WHERE seq IN (?)", removed);
	if (expired.length === BATCH_RUNS || removed.length < unheld.length) return true;
	const unlocked = "FOR UPDATE SKIP LOCKED";
	await rows.write(
		`DELETE FROM skein.limits WHERE limit_key IN (SELECT limit_key FROM skein.limits WHERE expires < ? ${unlocked})`,
		now,
	);
	await rows.write(
		`DELETE FROM skein.owners WHERE id IN (SELECT id FROM skein.owners WHERE until = 0 AND seen < ? ${unlocked})`,
		now - DAY_MS,
	);
	return false;
}

/** Those of the runs that another one still needs, or may need because they are damaged. */
export async function heldRuns(rows: RunRows, ended: readonly RunRow[]): Promise<ReadonlySet<RunRow>> {
	const callers = await rows.items.links(
		ended.map(({ seq }) => seq),
		ITEM.caller,
	);
	const named = new Map(ended.map((row) => [row, namedBy(row)]));
	const damaged = ended.filter((row) => named.get(row) === undefined);
	for (const { id } of damaged) rows.problems.push(damagedRun(id));
	const holdersOf = (row: RunRow): readonly string[] => [...(named.get(row) ?? []), ...callers.get(row.seq)!];
	const holders = await rows.tx.all<Pick<RunRow, "id" | "state">>("SELECT id, state FROM skein.runs WHERE id IN (?)", [
		...new Set(ended.flatMap(holdersOf)),
	]);
	const states = new Map(holders.map((holder) => [holder.id, holder]));
	const isHeld = (row: RunRow): boolean =>
		holdersOf(row).some((id) => {
			const holder = states.get(id);
			return holder !== undefined && (row.state === STATE.pointer || isOpen(holder) || holder.state === STATE.failed);
		});
	return new Set([...damaged, ...ended.filter(isHeld)]);
}

/** The runs that may still ask for the result of this one. For a pointer, it is the run that it names. Undefined if it is damaged. */
function namedBy(row: RunRow): readonly string[] | undefined {
	const head = parseObject(row.head) as Partial<RunHead> | undefined;
	return head && (head.parent === undefined ? waitersOf(row) : [head.parent, ...waitersOf(row)]);
}
