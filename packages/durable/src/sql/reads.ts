/** The read-only queries. They take no locks. */
import { NOTHING } from "../journal/stored-journal.js";
import { endedHead, isReceipt, isRunId, type RunStatus, runId, shownHead } from "../run-records.js";
import type { FoundRun, QueueCounts, Report, RunEnd, RunHistory, RunPage, RunQuery, Signal } from "../run-store.js";
import { earlierIds, pointerId } from "./add-runs.js";
import type { Queries, Reader } from "./database.js";
import type { Reply, Request } from "./exchange.js";
import { OUTPUT_READS } from "./output-reads.js";
import { readItems, readJournal } from "./run-items.js";
import { headOf, isOpen, type RunRow } from "./run-rows.js";
import { ITEM, ifSmall, STATE } from "./tables.js";
import { TRANSFER_READS } from "./whole-runs.js";

type Shown = Pick<RunRow, "seq" | "id" | "state" | "due" | "since" | "head">;

/** What is known of a run that somebody waits for. */
export interface RunState {
	readonly id: string;
	/** The fencing token of its attempt. 0 unless it is running. */
	readonly token: number;
	readonly end?: RunEnd | undefined;
	/** When it has ended, in milliseconds since 1970. */
	readonly at?: number;
}

const SHOWN = "SELECT seq, id, state, due, since, head FROM skein.runs";
/** By the values of `STATE`. */
const STATUSES: readonly RunStatus[] = [
	"waiting",
	"waiting",
	"running",
	"sleeping",
	"completed",
	"failed",
	"cancelled",
	"failed",
];
/** Runs that wait only for others have a later time. */
const MAX_SHOWN_MS = 367 * 24 * 3_600_000;

/** A string that is not an id may have a NUL, which PostgreSQL refuses. */
const rowOf = async (db: Reader, id: string): Promise<Shown | undefined> =>
	isRunId(id) ? (await db.all<Shown>(`${SHOWN} WHERE id = ?`, id))[0] : undefined;

export const READS = {
	...TRANSFER_READS,
	...OUTPUT_READS,

	async find(db: Reader, id: string): Promise<FoundRun | undefined> {
		const sql = `SELECT waiters FROM skein.runs WHERE id = ? AND state = ${STATE.pointer}`;
		const [receipt] = isRunId(id) && isReceipt(id) ? await db.all<Pick<RunRow, "waiters">>(sql, id) : [];
		const row = await rowOf(db, receipt?.waiters ?? id);
		return row && viewOf(row, await db.now);
	},

	async findByKey(db: Reader, key: string, functions: readonly string[] | undefined): Promise<readonly string[]> {
		const names = functions ?? (await db.all<{ id: string }>("SELECT id FROM skein.functions")).map(({ id }) => id);
		const ids = [...names.map((name) => pointerId(key, name)), ...earlierIds(key, names)];
		const rows = await db.all<Pick<RunRow, "id" | "state" | "since" | "waiters" | "head">>(
			"SELECT id, state, since, waiters, head FROM skein.runs WHERE id IN (?)",
			ids,
		);
		// An earlier run may end after the next one was stored.
		const storedAt = (row: Pick<RunRow, "head" | "since">): number => headOf(row).generation ?? row.since;
		rows.sort((one, other) => storedAt(other) - storedAt(one) || other.state - one.state);
		const found = new Map<string, string>();
		for (const name of names) {
			const own = (id: string): boolean => id === pointerId(key, name) || id === runId(key, name);
			const row = rows.find((one) => own(one.id) || (one.state !== STATE.pointer && headOf(one).function === name));
			// A pointer is pruned later than the run that it names.
			const run = row?.state === STATE.pointer ? await rowOf(db, row.waiters) : row;
			if (run !== undefined) found.set(name, run.id);
		}
		return [...found.values()].slice(0, functions === undefined ? undefined : 1);
	},

	async list(db: Reader, { status, limit, after }: RunQuery): Promise<RunPage> {
		const now = await db.now;
		const [state = STATE[status], due = -1, seq = 0, until = now] = after?.split(" ").map(Number) ?? [];
		const rows = await db.all<Shown>(
			`${SHOWN} WHERE state = ? AND (due, seq) > (?, ?) AND since <= ? ORDER BY due, seq LIMIT ?`,
			...[state, due, seq, until, Math.min(limit, Number.MAX_SAFE_INTEGER)],
		);
		const runs = rows.map((row) => viewOf(row, now));
		const last = rows.at(-1);
		if (last !== undefined && rows.length >= limit) return { runs, next: `${state} ${last.due} ${last.seq} ${until}` };
		return { runs, next: state === STATE.waiting ? `${STATE.ranked} -1 0 ${until}` : undefined };
	},

	async count(db: Reader): Promise<QueueCounts> {
		const [waiting, queued] = [`${STATE.waiting}, ${STATE.ranked}`, "FROM skein.runs WHERE state"];
		const [counts] = await db.all<Omit<QueueCounts, "oldestSeconds"> & { readonly oldest: number | null }>(`SELECT
			(SELECT count(*) ${queued} IN (${waiting})) AS waiting, (SELECT count(*) ${queued} = ${STATE.running}) AS running,
			(SELECT count(*) ${queued} = ${STATE.sleeping}) AS sleeping, (SELECT count(*) ${queued} = ${STATE.failed}) AS failed,
			(SELECT min(due) ${queued} IN (${waiting})) AS oldest`);
		const { oldest, ...others } = counts!;
		const now = await db.now;
		return { ...others, oldestSeconds: Math.max(0, (now - (oldest ?? now)) / 1_000) } as QueueCounts;
	},

	async isDrained(db: Reader): Promise<boolean> {
		return (await db.all("SELECT value FROM skein.settings WHERE name = 'drained' AND value = '1'")).length > 0;
	},

	/** Whether this is the latest exchange of its owner that has stored something. */
	async hasCommitted(db: Reader, owner: string, exchange: number): Promise<boolean> {
		return (await db.all("SELECT id FROM skein.owners WHERE id = ? AND exchange = ?", owner, exchange)).length > 0;
	},

	async history(db: Reader, id: string): Promise<RunHistory | undefined> {
		if (!isRunId(id)) return undefined;
		const sql = "SELECT seq, state, head, args FROM skein.runs WHERE id = ?";
		const [row] = await db.all<Shown & { readonly args: Uint8Array | null }>(sql, id);
		if (row === undefined || row.args === null) return undefined;
		const { attempts, failures = 0 } = headOf(row);
		const attempt = Math.max(0, (attempts ?? failures) - (STATUSES[row.state] === "failed" ? 1 : 0));
		return { args: row.args, attempt, journal: await readJournal(db, row.seq) };
	},

	/** Unknown runs are left out. */
	async states(db: Reader, ids: readonly string[], withResults: boolean): Promise<readonly RunState[]> {
		type Row = Pick<RunRow, "id" | "state" | "token" | "since" | "head" | "result"> & { readonly size?: number | null };
		const select = (more: string, some: readonly string[]): Promise<Row[]> =>
			db.all<Row>(`SELECT id, state, token, since, head${more} FROM skein.runs WHERE id IN (?)`, some);
		const small = withResults ? `, length(result) AS size, ${ifSmall("result")} AS result` : "";
		const rows: Row[] = [];
		for (const row of await select(small, ids.filter(isRunId))) {
			if (row.result === null && row.size) rows.push(...(await select(", result", [row.id])));
			else rows.push(row);
		}
		return rows.map((row) => {
			const { id, state, result } = row;
			if (isOpen(row)) return { id, token: state === STATE.running ? row.token : 0 };
			const status = STATUSES[state] as RunEnd["status"];
			return { id, token: 0, at: row.since, end: { status, function: headOf(row).function, bytes: result ?? NOTHING } };
		});
	},

	async signals(db: Reader, id: string, after: number): Promise<readonly Signal[]> {
		const row = await rowOf(db, id);
		const items = row === undefined ? [] : await readItems(db, row.seq, ITEM.signal, after);
		return items.map(({ number, since, head, bytes }) => ({
			number,
			name: (JSON.parse(head) as Signal).name,
			bytes,
			at: since,
		}));
	},

	/** The run is read first, because its last report is stored before its end. */
	async progress(db: Reader, id: string, after: number): Promise<Report | "open" | "ended" | undefined> {
		const row = await rowOf(db, id);
		if (row === undefined) return undefined;
		const [report] = await readItems(db, row.seq, ITEM.report, after);
		if (report !== undefined) return { number: report.number, bytes: report.bytes };
		return isOpen(row) ? "open" : "ended";
	},

	async isFinal(db: Reader, id: string, token: number): Promise<boolean> {
		const [last] = await db.all<{ head: string }>(
			`SELECT head FROM skein.items WHERE run = (SELECT seq FROM skein.runs WHERE id = ?) AND kind = ${ITEM.entry} ORDER BY number DESC LIMIT 1`,
			id,
		);
		const entry = JSON.parse(last?.head ?? "{}") as { readonly group?: string; readonly token?: number };
		return entry.group === "final" && entry.token === token;
	},
};

/** The reads run concurrently, so their statements share round trips. None is still running when this settles. */
export async function runReads(
	queries: Queries,
	now: Reader["now"],
	requests: readonly Request[],
): Promise<readonly Reply[]> {
	const db: Reader = { now, all: (sql, ...values) => queries.all(sql, ...values) };
	const replies = requests.map(async ({ number, operation, values }) => ({
		number,
		value: await Reflect.apply(READS[operation as keyof typeof READS], undefined, [db, ...values]),
	}));
	await Promise.allSettled(replies);
	return Promise.all(replies);
}

function viewOf(row: Shown, now: number): FoundRun {
	const { id, state, due } = row;
	const head = shownHead(headOf(row));
	const known = { id, status: STATUSES[state]!, since: new Date(row.since).toISOString() };
	if (state === STATE.completed || state === STATE.cancelled) return { ...endedHead(head), ...known };
	return { ...head, ...(state === STATE.sleeping && due <= now + MAX_SHOWN_MS ? { due } : {}), ...known };
}
