/** The files of a directory with runs: the database with its log, and the doorbell by which its processes wake each other. */
import { closeSync, constants, type FSWatcher, mkdirSync, openSync, watch, writeSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { type Database, networkOf, nextTurn, openSqlite, realDate, SkeinError } from "@skein/kernel";
import { migrateDirectory } from "./migrate-directory.js";
import { CREATE_TABLES } from "./sqlite-host.js";

export type { Database };

/** `PRAGMA user_version` of the file. */
const FORMAT_VERSION = 2;
export const FILE = "runs.sqlite";
/** `news` has the latest hints of each process for the others, in JSON. */
const TABLES = `${CREATE_TABLES};
CREATE TABLE news (number INTEGER PRIMARY KEY, origin TEXT NOT NULL, body TEXT NOT NULL);
PRAGMA user_version = ${FORMAT_VERSION};`;

export interface DatabaseOptions {
	readonly directory: string;
	/** `full` also keeps the last commits when the machine loses power. */
	readonly sync: "normal" | "full";
}

/** @throws SKEIN_DURABLE_FORMAT, SKEIN_DURABLE_UNCONFIGURED */
export function openDatabase({ directory, sync }: DatabaseOptions): Database {
	mkdirSync(directory, { recursive: true });
	refuseRemote(directory);
	const database = openSqlite(join(directory, FILE), { sync, missing });
	// A checkpoint waits for the disk twice, so there are fewer than by default.
	if (database.checkpoint === undefined) database.exec("PRAGMA wal_autocheckpoint = 4000");
	// Of several processes that open a new file at the same time, one creates the tables.
	database.exec("BEGIN IMMEDIATE");
	const [{ user_version: version } = { user_version: 0 }] = database.prepare("PRAGMA user_version").all() as {
		readonly user_version: number;
	}[];
	try {
		if (version < FORMAT_VERSION) database.exec(TABLES);
		if (version === 1) migrateDirectory(database, realDate());
		database.exec("COMMIT");
	} catch (error) {
		// This rolls the transaction back.
		database.close();
		throw error;
	}
	// Only now, because a migration may sort more than fits in memory.
	database.exec("PRAGMA temp_store = MEMORY");
	if (version <= FORMAT_VERSION) return database;
	database.close();
	throw new SkeinError(
		"SKEIN_DURABLE_FORMAT",
		`${directory} has workflow runs of version ${version}; this release reads versions up to ${FORMAT_VERSION}`,
	);
}

function missing(reason: string): SkeinError {
	const message = `workflows need SQLite here, but ${reason}, or set a server, durable: { server: "nats://127.0.0.1:4222" }`;
	return new SkeinError("SKEIN_DURABLE_UNCONFIGURED", message);
}

function refuseRemote(directory: string): void {
	const system = networkOf(directory);
	if (system === undefined) return;
	throw new SkeinError(
		"SKEIN_DURABLE_UNCONFIGURED",
		`${directory} is on a network file system (${system}), where several machines would corrupt the runs; set a server instead, durable: { server: "nats://host:4222" }, or a local directory as durable.store`,
	);
}

/** How often the write-ahead log is flushed. */
const WRITES_PER_FLUSH = 1_000;

/**
 * Returns a function that counts writes, and flushes the write-ahead log in the background. A checkpoint must flush it while all
 * requests wait, and then finds little to do. SQLite has no locks on this file, so closing it drops none.
 */
export function flushAhead(directory: string): (writes: number) => void {
	let count = 0;
	let isFlushing = false;
	const flush = async (): Promise<void> => {
		const log = await open(join(directory, `${FILE}-wal`), "r+");
		await log.datasync().finally(() => log.close());
	};
	return (writes) => {
		count += writes;
		if (count < WRITES_PER_FLUSH || isFlushing) return;
		[count, isFlushing] = [0, true];
		const done = (): void => {
			isFlushing = false;
		};
		// The checkpoint flushes the log itself, and reports a failing disk.
		flush().then(done, done);
	};
}

const DOORBELL_FILE = "runs.bell";

export interface Doorbell {
	readonly ring: () => void;
	close(): void;
}

/**
 * How the processes of a directory notify each other that they have stored something: each writes to a small file,
 * which all of them watch. Watching the database itself would wake them for each page, and before the commit can be
 * read.
 * @param onRing is called after any process has rung, including this one
 */
export function openDoorbell(directory: string, onRing: () => void): Doorbell {
	const path = join(directory, DOORBELL_FILE);
	const file = openSync(path, constants.O_WRONLY | constants.O_CREAT);
	let isDue = false;
	let isClosed = false;
	const onChange = (): void => {
		if (isDue) return;
		isDue = true;
		nextTurn(() => {
			isDue = false;
			if (!isClosed) onRing();
		});
	};
	let watcher: FSWatcher | undefined;
	try {
		watcher = watch(path, { persistent: false }, onChange).on("error", () => undefined);
	} catch {
		// The machine has reached its limit of watched files. Changes are still polled once a second.
	}
	return {
		ring() {
			try {
				writeSync(file, ".", 0);
			} catch {
				// The disk is full. The others poll once a second.
			}
		},
		close() {
			isClosed = true;
			watcher?.close();
			closeSync(file);
		},
	};
}
