/** Opens SQLite files with `node:sqlite`. */
import { statSync } from "node:fs";
import { platform } from "./platform.js";
import { realClock } from "./real-world.js";
import { warnIfShared } from "./shared-file-systems.js";
import { markRunning } from "./sqlite-exit.js";

/** The part of `DatabaseSync` that the stores use. Values come back as numbers, strings, bytes and null. */
export interface Database {
	exec(sql: string): void;
	prepare(sql: string): {
		all(...values: readonly unknown[]): unknown[];
		get(...values: readonly unknown[]): unknown;
		run(...values: readonly unknown[]): { readonly lastInsertRowid: number | bigint };
		setReturnArrays(isOn: boolean): void;
		columns(): readonly { readonly name: string }[];
	};
	/** Copies a large write-ahead log into the database. Absent if SQLite does that automatically. */
	checkpoint?(): void;
	close(): void;
}

/** How long a statement waits for another process that writes. */
const BUSY_TIMEOUT_MS = 10_000;
/** About the size at which SQLite itself runs a checkpoint. */
const MAX_WAL_BYTES = 4 * 1024 * 1024;
/** 3.51.3 is the first version without the WAL-reset bug. */
const REPAIRED_VERSION = 3_051_003;

export interface SqliteOptions {
	/** `full` also keeps the last commits when the machine loses power. */
	readonly sync: "normal" | "full";
	/** Returns the error if this process has no SQLite. `reason` says why, and what to do. */
	readonly missing: (reason: string) => Error;
}

/** Opens a file that several processes use. Write to it with `inOneCommit`. @throws what `missing` returns */
export function openSqlite(file: string, options: SqliteOptions): Database {
	const database = connect(file, options);
	warnIfShared(file);
	const [{ version }] = database.prepare("SELECT sqlite_version() AS version").all() as [{ readonly version: string }];
	const number = version.split(".", 3).reduce((sum, part) => sum * 1_000 + Number(part), 0);
	return number >= REPAIRED_VERSION ? database : withLockedCheckpoints(database, options);
}

/** Opens a database in the memory of this thread. @throws what `missing` returns */
export const openSqliteInMemory = (missing: SqliteOptions["missing"]): Database => open(":memory:", missing);

/**
 * In older versions of SQLite, such as that of Deno 2.8, a checkpoint can lose commits if another process resets the write-ahead log at the same
 * moment (sqlite.org/wal.html, "The WAL-Reset Bug"). Only a writer resets the log, so checkpoints run here while the write lock is held. A
 * connection cannot run one inside its own transaction, so a second connection does.
 */
function withLockedCheckpoints(database: Database, options: SqliteOptions): Database {
	database.exec("PRAGMA wal_autocheckpoint = 0");
	// A reset shrinks the file to this size, so a larger file means that a checkpoint is due.
	database.exec(`PRAGMA journal_size_limit = ${MAX_WAL_BYTES}`);
	// The log is next to the target of a symbolic link.
	const [{ file: path }] = database.prepare("PRAGMA database_list").all() as [{ readonly file: string }];
	let second: Database | undefined;
	return {
		exec: (sql) => database.exec(sql),
		prepare: (sql) => database.prepare(sql),
		checkpoint() {
			if ((statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0) <= MAX_WAL_BYTES) return;
			database.exec("BEGIN IMMEDIATE");
			try {
				second ??= connect(path, options);
				second.exec("PRAGMA wal_checkpoint(PASSIVE)");
			} catch {
				// As with SQLite's own checkpoints, the log keeps the data, and the next transaction tries again. It may be the one that frees a full disk.
			}
			database.exec("ROLLBACK");
		},
		close() {
			second?.close();
			database.close();
		},
	};
}

function connect(file: string, { sync, missing }: SqliteOptions): Database {
	const database = open(file, missing);
	database.exec(`PRAGMA busy_timeout = ${BUSY_TIMEOUT_MS}`);
	enableWal(database);
	database.exec(`PRAGMA synchronous = ${sync === "full" ? "FULL" : "NORMAL"}`);
	// On macOS, a plain `fsync` leaves the data in the drive's cache. Other systems ignore these settings.
	database.exec(`PRAGMA ${sync === "full" ? "fullfsync" : "checkpoint_fullfsync"} = ON`);
	return database;
}

const WAL_RETRY_MS = 5;

/** SQLite ignores `busy_timeout` here if another process creates the file at the same moment, because waiting could deadlock. */
function enableWal(database: Database): void {
	const deadline = realClock.now() + BUSY_TIMEOUT_MS;
	for (;;) {
		try {
			database.exec("PRAGMA journal_mode = WAL");
			return;
		} catch (error) {
			if (!String(error).includes("database is locked") || realClock.now() >= deadline) throw error;
			sleep(WAL_RETRY_MS);
		}
	}
}

let neverNotified: Int32Array | undefined;

function sleep(milliseconds: number): void {
	neverNotified ??= new Int32Array(new SharedArrayBuffer(4));
	Atomics.wait(neverNotified, 0, 0, milliseconds);
}

/** How often `beginSoon` asks for the lock, and the milliseconds between two tries. */
const [QUICK_TRIES, QUICK_DELAY_MS] = [20, 0.15];

/** Begins a write transaction. SQLite would sleep for 1, 2 and then 5 ms if another process has the lock, which is longer than most hold it. */
export function beginSoon(database: Pick<Database, "exec">): void {
	database.exec("PRAGMA busy_timeout = 0");
	try {
		for (let tries = 0; tries < QUICK_TRIES; tries += 1) {
			try {
				database.exec("BEGIN IMMEDIATE");
				return;
			} catch {
				// The last try reports the error.
				sleep(QUICK_DELAY_MS);
			}
		}
	} finally {
		database.exec(`PRAGMA busy_timeout = ${BUSY_TIMEOUT_MS}`);
	}
	database.exec("BEGIN IMMEDIATE");
}

/** Runs `change` in a transaction. */
export function inOneCommit<T>(database: Pick<Database, "exec" | "checkpoint">, change: () => T): T {
	database.checkpoint?.();
	database.exec("BEGIN IMMEDIATE");
	try {
		const result = change();
		database.exec("COMMIT");
		return result;
	} catch (error) {
		// A full disk has already ended it.
		try {
			database.exec("ROLLBACK");
		} catch {}
		throw error;
	}
}

function open(file: string, missing: SqliteOptions["missing"]): Database {
	// An import would fail for all users of this package where the module is missing.
	const sqlite = process.getBuiltinModule("node:sqlite") as typeof import("node:sqlite") | undefined;
	if (sqlite === undefined)
		throw missing(
			platform.isBun
				? "this version of Bun has no node:sqlite; use Node.js"
				: "node:sqlite is disabled; start Node.js without --no-experimental-sqlite",
		);
	markRunning();
	return new sqlite.DatabaseSync(file);
}
