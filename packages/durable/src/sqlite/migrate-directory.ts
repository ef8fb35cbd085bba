/**
 * Converts the database of 0.3.0, whose table `records` imitates streams, to one row for each run. It has one run in memory at a time.
 * Journal entries, signals and reports keep their numbers, because notes in the journal refer to them.
 */
import { type Database, errorMessage, isSkeinError, SkeinError } from "@skein/kernel";
import { decidingStream, joinRecords, type RunRecords } from "../join-records.js";
import type { RecordedCall, RunHead } from "../run-records.js";
import { limitKeyOf, waitersOf } from "../sql/run-rows.js";
import { ITEM, STATE } from "../sql/tables.js";
import { readRecord, valueBytes } from "../stored-record.js";
import { ITEM_COLUMNS } from "../whole-run.js";

const PAGE_ROWS = 500;
/** The record of a rate limit does not say how long its period is. */
const LIMITS_RETENTION_MS = 366 * 24 * 3_600_000;
const RUN_STREAMS = "'runs', 'waits', 'failed', 'ends'";
const RUN_COLUMNS = "id state due since queue priority owner token signals waiters head args result".split(" ");

interface OldRow {
	readonly sequence: number;
	readonly stream: string;
	readonly id: string;
	readonly since: number;
	readonly bytes: Uint8Array;
	/** When a sleeping run wakes, or the lease of a claimed one ends. */
	readonly due: number;
	/** When the lease of a run in `runs` ends. 0 if it waits. */
	readonly free: number;
	readonly given: number;
}

/**
 * Must be called in a transaction, after the new tables were created.
 * @throws SKEIN_DURABLE_FORMAT if a record cannot be read
 */
export function migrateDirectory(database: Database, now: number): void {
	// Fencing tokens were the numbers of records.
	const [last] = database.prepare("SELECT seq FROM sqlite_sequence WHERE name = 'records'").all() as { seq: number }[];
	database.prepare("UPDATE settings SET value = ? WHERE name = 'token'").run(String(last?.seq ?? 0));
	convertRuns(database, now);
	linkChildren(database);
	wakeParents(database, now);
	openQueues(database, now);
	convertLimits(database);
	database.exec("INSERT INTO functions (id) SELECT DISTINCT json_extract(head, '$.function') FROM runs");
	// A process of 0.3.0 that has the file open fails at its next statement. It then opens the file again, and reports the new version.
	database.exec("DROP TABLE records");
}

/** The statement takes the last `sequence` that was read, and is ordered by it. */
function* pages<Row extends { readonly sequence: number }>(database: Database, sql: string): Generator<Row> {
	const statement = database.prepare(`${sql} LIMIT ${PAGE_ROWS}`);
	for (let rows = statement.all(0) as Row[]; rows.length > 0; rows = statement.all(rows.at(-1)!.sequence) as Row[])
		yield* rows;
}

function convertRuns(database: Database, now: number): void {
	const insert = (table: string, columns: readonly string[]): ReturnType<Database["prepare"]> =>
		database.prepare(`INSERT INTO ${table} (${columns}) VALUES (${columns.map(() => "?")})`);
	const [addRun, addItem] = [insert("runs", RUN_COLUMNS), insert("items", ["run", ...ITEM_COLUMNS])];
	const addOwner = database.prepare("INSERT OR IGNORE INTO owners (id, until, seen, exchange) VALUES (?, ?, ?, 0)");
	const recordsOf = database.prepare(
		`SELECT * FROM records INDEXED BY records_of_id WHERE stream IN (${RUN_STREAMS}, 'begun', 'progress', 'steps', 'signals') AND id = ? ORDER BY sequence`,
	);
	const all = `SELECT sequence, stream, id FROM records WHERE sequence > ? AND +stream IN (${RUN_STREAMS}) ORDER BY sequence`;
	for (const { stream, id } of pages<OldRow>(database, all)) {
		const rows = recordsOf.all(id) as OldRow[];
		const records = readRecords(rows);
		if (decidingStream(records) !== stream) continue;
		const run = joinRecords(id, records, now);
		const { free, due } = rows.findLast((row) => row.stream === stream)!;
		// A node of 0.3.0 may still be in a step. The run is freed as that of a lost node when its lease ends.
		const lease = Math.max(1, Math.ceil(stream === "runs" ? free : due));
		const row: Record<string, unknown> = { ...run, owner: run.state === STATE.running ? `0.3.0 ${lease}` : "" };
		if (run.state === STATE.running) addOwner.run(row.owner, lease, now);
		const seq = addRun.run(...RUN_COLUMNS.map((column) => row[column])).lastInsertRowid;
		for (const item of run.items) addItem.run(seq, ...ITEM_COLUMNS.map((column) => item[column]));
	}
}

function readRecords(rows: readonly OldRow[]): RunRecords {
	const records: Record<string, unknown> = {};
	const lists: Record<string, unknown[]> = { steps: [], signals: [] };
	for (const row of rows) {
		const { stream, sequence, since, due, free, given } = row;
		const { head, body } = recordIn<RunHead>(row);
		// `skein durable retry` has changed only the column.
		const isWoken = stream === "waits" && due === 0 && head.cron === undefined;
		const taken = stream === "runs" ? { deliveries: given, isRunning: free > 0 } : {};
		const record = { sequence, since, head: isWoken ? { ...head, due: since } : head, body, ...taken };
		if (stream in lists) lists[stream]!.push(record);
		else records[stream] = record;
	}
	return { ...records, ...lists } as unknown as RunRecords;
}

function recordIn<Head>({ sequence, id, bytes }: OldRow): ReturnType<typeof readRecord<Head>> {
	try {
		return readRecord<Head>(bytes);
	} catch (cause) {
		if (!isSkeinError(cause)) throw cause;
		const message = `the workflow runs of 0.3.0 were not upgraded, because record ${sequence} of ${id} cannot be read: ${errorMessage(cause)}. Restore a backup, or delete that row of the table "records" in runs.sqlite`;
		throw new SkeinError("SKEIN_DURABLE_FORMAT", message, { cause });
	}
}

/** Ends did not name their parents. As a waiter, a parent is woken by the end of its child, which is retained for it. */
function linkChildren(database: Database): void {
	const addWaiter = database.prepare(
		"UPDATE runs SET waiters = ltrim(waiters || ' ' || ?) WHERE id = ? AND instr(waiters, ?) = 0",
	);
	const calls = `SELECT items.rowid AS sequence, runs.id, bytes FROM items CROSS JOIN runs ON runs.seq = items.run
		WHERE items.rowid > ? AND kind = ${ITEM.entry} AND (state <= ${STATE.sleeping} OR state = ${STATE.failed})
		AND json_extract(items.head, '$.group') = 'call' AND json_extract(items.head, '$.failed') IS NOT 1 ORDER BY items.rowid`;
	for (const { id, bytes } of pages<OldRow>(database, calls))
		addWaiter.run(id, (valueBytes.toValue(bytes) as RecordedCall).run, id);
}

/** A process that was killed after it had stored an end has left the run's record behind, and may not have woken the parent. */
function wakeParents(database: Database, now: number): void {
	const wake = database.prepare(
		`UPDATE runs SET due = min(due, ?) WHERE id = ? AND state = ${STATE.sleeping} AND json_extract(head, '$.isParked')`,
	);
	const left = `SELECT sequence, records.id, bytes, waiters FROM records CROSS JOIN runs ON runs.id = records.id
		WHERE sequence > ? AND +stream IN ('runs', 'waits') AND state > ${STATE.sleeping} ORDER BY sequence`;
	for (const row of pages<OldRow & { readonly waiters: string }>(database, left))
		for (const id of [recordIn<RunHead>(row).head.parent ?? [], waitersOf(row)].flat()) wake.run(now, id);
}

function openQueues(database: Database, now: number): void {
	const add = database.prepare(
		`INSERT INTO queues (name, limit_key, needs, priority, due) VALUES (?, ?, ?, ?, ?)
		ON CONFLICT (name) DO UPDATE SET priority = max(priority, excluded.priority)`,
	);
	const ranked = `SELECT seq AS sequence, queue, priority FROM runs WHERE seq > ? AND +state = ${STATE.ranked} ORDER BY seq`;
	for (const { queue, priority } of pages<{ sequence: number; queue: string; priority: number }>(database, ranked))
		add.run(queue, limitKeyOf(queue), queue.slice(limitKeyOf(queue).length + 1), priority, now);
}

/** The stream `limits` also says whether the queue is drained. */
function convertLimits(database: Database): void {
	const add = database.prepare("INSERT OR REPLACE INTO limits (limit_key, expires, starts) VALUES (?, ?, ?)");
	for (const row of pages<OldRow>(
		database,
		"SELECT * FROM records WHERE sequence > ? AND stream = 'limits' ORDER BY sequence",
	)) {
		const { isDrained, started = [] } = recordIn<{ isDrained?: boolean; started?: [at: number][] }>(row).head;
		if (isDrained === true) database.exec("INSERT INTO settings (name, value) VALUES ('drained', '1')");
		if (started.length > 0)
			add.run(row.id, Math.ceil(row.since + LIMITS_RETENTION_MS), JSON.stringify(started.map(([at]) => at)));
	}
}
