/** Opens SQLite files. Node's own SQLite is used where it can be imported without a flag, and the package `libsql` elsewhere. Both use the same files. */
import { statfsSync } from "node:fs";
import { createRequire } from "node:module";

/** What both have. Values come back as numbers, strings, bytes and null. */
export interface Database {
	exec(sql: string): void;
	prepare(sql: string): {
		all(...values: readonly unknown[]): unknown[];
		get(...values: readonly unknown[]): unknown;
		run(...values: readonly unknown[]): { readonly lastInsertRowid: number | bigint };
	};
	close(): void;
}

/** Network file systems, by the numbers that Linux gives them. Their locks and shared memory do not hold between machines. */
const REMOTE = new Map([
	[0x6969, "NFS"],
	[0x517b, "SMB"],
	[0xff534d42, "CIFS"],
	[0xfe534d42, "SMB"],
	[0x5346414f, "AFS"],
	[0x00c36400, "Ceph"],
	[0x0bd00bd0, "Lustre"],
]);

/** How long a statement waits for another process that writes. */
const BUSY_TIMEOUT_MS = 10_000;

export interface SqliteOptions {
	/** `full` also keeps the last commits when the machine loses power. */
	readonly sync: "normal" | "full";
	/** Returns the error if this machine has no SQLite. */
	readonly missing: (cause: unknown) => Error;
}

/** Opens a file that several processes use. @throws what `missing` returns */
export function openSqlite(file: string, { sync, missing }: SqliteOptions): Database {
	const database = open(file, missing);
	database.exec(`PRAGMA busy_timeout = ${BUSY_TIMEOUT_MS}`);
	database.exec("PRAGMA journal_mode = WAL");
	database.exec(`PRAGMA synchronous = ${sync === "full" ? "FULL" : "NORMAL"}`);
	return database;
}

/** Runs `change` in a transaction. */
export function inOneCommit<T>(database: Pick<Database, "exec">, change: () => T): T {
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
	const native = process.getBuiltinModule?.("node:sqlite") as
		| { DatabaseSync: new (file: string) => Database }
		| undefined;
	if (native !== undefined) return new native.DatabaseSync(file);
	let Libsql: new (file: string) => Database;
	try {
		Libsql = createRequire(import.meta.url)("libsql");
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "MODULE_NOT_FOUND") throw error;
		throw missing(error);
	}
	return new Libsql(file);
}

/** Returns the name of the network file system on which the directory is, or undefined. */
export const networkOf = (folder: string): string | undefined =>
	process.platform === "linux" ? REMOTE.get(statfsSync(folder).type >>> 0) : undefined;
