/**
 * Runs with a priority, a limit or a missing function wait in queues, one for each limit and function. A claim inspects
 * only the queues that may start a run, so a full limit costs nothing, however many runs wait behind it.
 */
import { type LimitRule, MAX_STOPPING_MS } from "../run-records.js";
import type { ClaimList } from "./claim-list.js";
import { parseStarts } from "./damaged-rows.js";
import { limitKeyOf, type RunRow, type RunRows } from "./run-rows.js";
import { STATE } from "./tables.js";

/** The end of a run reopens its queue at once. This covers a limit that later runs have raised. */
const POLL_INTERVAL_MS = 5_000;

interface Queue {
	readonly name: string;
	readonly limit_key: string;
	priority: number;
}

export interface RankedDemand {
	readonly maxRuns: number;
	/** Runs with a lower priority stay. */
	readonly lowest: number;
	/** Since when the oldest plain run waits, if later runs without a priority must stay. */
	readonly before: number | null;
	readonly functions: readonly string[];
	readonly claims: ClaimList;
}

/** Opens the queues that have got runs or free slots in this transaction. Returns false if there are none. */
export async function openQueues(rows: RunRows): Promise<boolean> {
	const { filledQueues, freedLimits, now } = rows;
	if (filledQueues.size + freedLimits.size === 0) return false;
	await rows.tx.lockQueues();
	for (const [name, priority] of filledQueues) {
		const limit = limitKeyOf(name);
		await rows.write(
			`INSERT INTO skein.queues AS q (name, limit_key, needs, priority, due) VALUES (?, ?, ?, ?, ?) ON CONFLICT (name) DO UPDATE
			SET priority = CASE WHEN q.priority > excluded.priority THEN q.priority ELSE excluded.priority END,
			due = CASE WHEN q.due < excluded.due THEN q.due ELSE excluded.due END`,
			...[name, limit, name.slice(limit.length + 1), priority, now],
		);
	}
	if (freedLimits.size > 0)
		await rows.write("UPDATE skein.queues SET due = ? WHERE limit_key IN (?)", now, [...freedLimits]);
	filledQueues.clear();
	freedLimits.clear();
	rows.hasWork = true;
	return true;
}

/** Starts runs, those with the highest priority first. Returns whether it has changed a queue. */
export async function claimRanked(rows: RunRows, demand: RankedDemand): Promise<boolean> {
	const { maxRuns, lowest, before, functions, claims } = demand;
	const { tx, now } = rows;
	await tx.lockQueues();
	const queues = await tx.all<Queue>(
		"SELECT name, limit_key, priority FROM skein.queues WHERE due <= ? AND needs IN (?) AND priority >= ? ORDER BY priority DESC, due LIMIT ?",
		...[now, ["", ...functions], lowest, maxRuns + 1],
	);
	let hasChanged = false;
	for (let left = maxRuns; left > 0 && queues.length > 0 && !claims.isFull;) {
		const queue = queues.shift()!;
		const first = await claims.read(
			`state = ${STATE.ranked} AND queue = ? AND priority >= ? ORDER BY priority DESC, due, seq LIMIT ?`,
			...[queue.name, queues[0]?.priority ?? lowest, left],
		);
		const waiting = before === null ? first : await aheadOfPlain(rows, first, before);
		const head = waiting[0] && rows.headOrSkip(waiting[0]);
		if (waiting.length > 0 && head === undefined) {
			await rows.flush();
			// The queue stays due, so the next exchange reads it again.
			hasChanged = true;
			continue;
		}
		const limit = head?.limit;
		const { count, due } =
			limit === undefined ? { count: waiting.length, due: now } : await admit(rows, queue, limit, waiting.length);
		await claims.start(waiting.slice(0, count));
		left -= count;
		const priority = await saveQueue(rows, queue, due);
		const isChanged = count > 0 || due > now || priority !== queue.priority;
		hasChanged ||= isChanged;
		if (!isChanged || priority === undefined || priority < lowest || due > now) continue;
		queues.push({ ...queue, priority });
		queues.sort((one, other) => other.priority - one.priority);
	}
	return hasChanged;
}

/** Returns those of the runs that go before the oldest plain one. Within one millisecond, the order of storing decides. */
async function aheadOfPlain({ tx }: RunRows, runs: readonly RunRow[], time: number): Promise<RunRow[]> {
	const sql = `SELECT seq FROM skein.runs WHERE state = ${STATE.waiting} AND due = ? ORDER BY seq LIMIT 1`;
	const [plain] = runs.some(({ due }) => due === time) ? await tx.all<Pick<RunRow, "seq">>(sql, time) : [];
	const plainSeq = plain?.seq ?? Number.POSITIVE_INFINITY;
	return runs.filter(({ priority, due, seq }) => priority > 0 || due < time || (due === time && seq < plainSeq));
}

/** Returns the highest priority in the queue, or undefined if it is empty and was removed. */
async function saveQueue(rows: RunRows, { name }: Queue, due: number): Promise<number | undefined> {
	const sql = `SELECT priority FROM skein.runs WHERE state = ${STATE.ranked} AND queue = ? ORDER BY priority DESC LIMIT 1`;
	const [best] = await rows.tx.all<Pick<Queue, "priority">>(sql, name);
	if (best === undefined) await rows.write("DELETE FROM skein.queues WHERE name = ?", name);
	else await rows.write("UPDATE skein.queues SET priority = ?, due = ? WHERE name = ?", best.priority, due, name);
	return best?.priority;
}

/** Says how many of `wanted` runs the limit lets start, and when it may let the next one. It records these starts. */
async function admit(
	rows: RunRows,
	{ limit_key: key }: Queue,
	{ key: name, concurrency, rate, per }: LimitRule,
	wanted: number,
): Promise<{ readonly count: number; readonly due: number }> {
	const { tx, now } = rows;
	let freeSlots = Number.POSITIVE_INFINITY;
	if (concurrency !== undefined) {
		const counted = "SELECT count(*) FROM skein.runs WHERE queue LIKE ? AND state";
		const [slots] = await tx.all<{ taken: number }>(
			`SELECT (${counted} = ${STATE.running}) + (${counted} = ${STATE.cancelled} AND due > ? AND owner <> '') AS taken`,
			...[`${key} %`, `${key} %`, Math.floor(now - MAX_STOPPING_MS)],
		);
		freeSlots = Math.max(0, concurrency - slots!.taken);
	}
	let count = Math.min(wanted, freeSlots);
	if (rate !== undefined) {
		const [stored] = await tx.all<{ starts: string }>("SELECT starts FROM skein.limits WHERE limit_key = ?", key);
		const known = parseStarts(stored?.starts ?? "[]");
		if (known === undefined)
			rows.problems.push(`the rate limit ${JSON.stringify(name)} is damaged, so its runs wait for one period`);
		const starts = known?.filter((at) => at >= now - per) ?? Array.from({ length: rate }, () => now);
		count = Math.max(0, Math.min(count, rate - starts.length));
		starts.push(...Array.from({ length: count }, () => now));
		if (count > 0 || known === undefined)
			await rows.write(
				`INSERT INTO skein.limits (limit_key, expires, starts) VALUES (?, ?, ?)
				ON CONFLICT (limit_key) DO UPDATE SET expires = excluded.expires, starts = excluded.starts`,
				...[key, Math.ceil(now + per), JSON.stringify(starts)],
			);
		if (starts.length >= rate) return { count, due: Math.floor(starts.at(-rate)! + per) + 1 };
	}
	return { count, due: count < freeSlots ? now : now + POLL_INTERVAL_MS };
}
