/** The part of an exchange that a node with threads does: it wakes what is due, frees the runs of lost nodes, and claims runs. */
import { ClaimList } from "./claim-list.js";
import type { Demand, Outcome } from "./exchange.js";
import { claimRanked, openQueues } from "./ranked-queues.js";
import type { RunRow, RunRows } from "./run-rows.js";
import { tick } from "./schedules.js";
import { STATE } from "./tables.js";

/** How many runs one exchange wakes or frees. */
const BATCH_SIZE = 500;
/** The delay until a node polls again for rows that another transaction had locked. */
const LOCKED_RETRY_MS = 50;
/** The delay until it polls again for what it may not take, such as runs whose function it lacks. */
const BLOCKED_RETRY_MS = 1_000;

/** For this long after its wake, a run is reserved for the node that has its function in memory. */
const AFFINITY_MS = 250;

const PLAIN = `state = ${STATE.waiting} AND (owner = '' OR owner = ? OR due <= ?) ORDER BY due, seq LIMIT ?`;

/** The earliest time of each kind, or null. */
interface Outlook {
	readonly waiting: number | null;
	readonly wake: number | null;
	readonly queue: number | null;
	readonly lease: number | null;
	readonly needs: string | null;
	readonly drained: string | null;
	/** The number of the node's last exchange that the store has. */
	readonly exchange: number | null;
}

const OUTLOOK = `SELECT
	(SELECT min(due) FROM skein.runs WHERE state = ${STATE.waiting}) AS waiting,
	(SELECT min(due) FROM skein.runs WHERE state = ${STATE.sleeping}) AS wake,
	(SELECT min(due) FROM skein.queues) AS queue,
	(SELECT min(until) FROM skein.owners WHERE until > 0 AND id <> ?) AS lease,
	(SELECT max(needs) FROM skein.queues) AS needs,
	(SELECT value FROM skein.settings WHERE name = 'drained') AS drained,
	(SELECT exchange FROM skein.owners WHERE id = ?) AS exchange`;

export async function claimRuns(
	rows: RunRows,
	owner: string,
	demand: Demand,
): Promise<Pick<Outcome, "claims" | "next" | "needed" | "hasLapsedLease">> {
	const { tx, now } = rows;
	const readOutlook = async (): Promise<Outlook> => (await tx.all<Outlook>(OUTLOOK, owner, owner))[0]!;
	const isDue = (time: number | null): boolean => time !== null && time <= now;
	let outlook = await readOutlook();
	const woken = isDue(outlook.wake) ? await wakeDue(rows) : 0;
	const freed = isDue(outlook.lease) && demand.recovers ? await freeLost(rows, owner) : 0;
	const hasLostCommits = outlook.exchange !== null && outlook.exchange < (demand.lastWrite ?? 0);
	if (hasLostCommits) await freeOwn(rows, owner);
	if ((await openQueues(rows)) || woken + freed > 0 || hasLostCommits) outlook = await readOutlook();

	const claims = new ClaimList(rows, owner);
	const total = outlook.drained === "1" ? 0 : demand.total;
	const max = Math.min(total, demand.ranked);
	const lowest = outlook.waiting === null && !demand.hasBacklog ? Number.MIN_SAFE_INTEGER : 0;
	// If the queues share their slots, neither may overtake the other.
	const before = total < demand.plain + demand.ranked ? outlook.waiting : null;
	const ranked = { maxRuns: max, lowest, before, functions: demand.functions, claims };
	const hasChangedQueues = max > 0 && isDue(outlook.queue) && (await claimRanked(rows, ranked));
	const hasRankedCapacity = claims.all.length < max;
	const plain = outlook.waiting === null ? 0 : Math.min(demand.plain, total - claims.all.length);
	const waiting = plain > 0 ? await claims.read(PLAIN, owner, Math.floor(now - AFFINITY_MS), plain) : [];
	await claims.start(waiting);
	const isLocked = plain > 0 && waiting.length === 0;
	const hasLeftRanked = before !== null && waiting.length > 0 && claims.all.length < total;

	const after = (time: number | null, ifDue: number): number =>
		time === null ? Number.POSITIVE_INFINITY : time > now ? time - now : ifDue;
	const next = Math.min(
		after(outlook.wake, woken > 0 ? 0 : LOCKED_RETRY_MS),
		after(outlook.lease, freed > 0 ? 0 : BLOCKED_RETRY_MS),
		hasRankedCapacity
			? after(outlook.queue, hasChangedQueues || hasLeftRanked ? 0 : await untilNextQueue(rows, outlook))
			: Number.POSITIVE_INFINITY,
		claims.isFull ? 0 : isLocked ? LOCKED_RETRY_MS : waiting.length < plain ? AFFINITY_MS : Number.POSITIVE_INFINITY,
	);
	const needed = outlook.needs
		? await tx.all<{ needs: string }>("SELECT DISTINCT needs FROM skein.queues WHERE needs > ''")
		: [];
	return {
		claims: claims.all,
		next: Number.isFinite(next) ? next : undefined,
		hasLapsedLease: isDue(outlook.lease),
		needed: needed.map(({ needs }) => needs),
	};
}

/** Some queues may be due although this node cannot take from them. They must not hide those that are due later. */
async function untilNextQueue({ tx, now }: RunRows, { queue }: Outlook): Promise<number> {
	if (queue === null || queue > now) return BLOCKED_RETRY_MS;
	const [{ due } = { due: null }] = await tx.all<{ due: number | null }>(
		"SELECT min(due) AS due FROM skein.queues WHERE due > ?",
		now,
	);
	return Math.min(BLOCKED_RETRY_MS, (due ?? Number.POSITIVE_INFINITY) - now);
}

async function wakeDue(rows: RunRows): Promise<number> {
	const due = await rows.select(
		`state = ${STATE.sleeping} AND due <= ? ORDER BY due, seq LIMIT ${BATCH_SIZE} FOR UPDATE SKIP LOCKED`,
		rows.now,
	);
	for (const row of due) {
		const head = rows.headOrSkip(row);
		if (head === undefined) continue;
		if (head.cron === undefined) rows.enqueue(row, head, row.due);
		else await tick(rows, row);
	}
	await rows.flush();
	return due.length;
}

async function freeLost(rows: RunRows, owner: string): Promise<number> {
	const expired = "until > 0 AND until <= ? AND id <> ?";
	const lost = await rows.select(
		`state = ${STATE.running} AND owner IN (SELECT id FROM skein.owners WHERE ${expired}) LIMIT ${BATCH_SIZE} FOR UPDATE SKIP LOCKED`,
		...[rows.now, owner],
	);
	await requeue(rows, lost);
	await rows.write(
		`UPDATE skein.owners SET until = 0 WHERE id IN (SELECT id FROM skein.owners WHERE ${expired}
		AND id NOT IN (SELECT owner FROM skein.runs WHERE state = ${STATE.running}) FOR UPDATE SKIP LOCKED)`,
		...[rows.now, owner],
	);
	return lost.length;
}

/** After a failover, the store may have runs as running that the node has released. Its lease would hold them for ever. */
async function freeOwn(rows: RunRows, owner: string): Promise<void> {
	const own = await rows.select(`state = ${STATE.running} AND owner = ? FOR UPDATE`, owner);
	// The node then aborts the attempts that it still has.
	for (const { id } of own) rows.changed.add(id);
	await requeue(rows, own);
}

/** The runs keep their places in the queue, so they are claimed first. */
async function requeue(rows: RunRows, lost: readonly RunRow[]): Promise<void> {
	for (const row of lost) {
		const head = rows.headOrSkip(row);
		if (head === undefined) continue;
		const attempts = (head.attempts ?? head.failures ?? 0) + 1;
		rows.enqueue(row, { ...head, attempts, lost: (head.lost ?? 0) + 1 }, row.due);
	}
	await rows.flush();
}
