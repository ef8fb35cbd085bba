// Tests the checkpoints of an SQLite that has the WAL-reset bug: that of libsql.
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { type Database, inOneCommit, openSqlite } from "../src/open-sqlite.js";

const MB = 1024 * 1024;

it("with libsql, no other connection can write during a checkpoint, and the log stays small", () => {
	const Libsql = createRequire(import.meta.url)("libsql") as { new (file: string): Database; prototype: Database };
	const folder = mkdtempSync(join(tmpdir(), "skein-sqlite-"));
	const file = join(folder, "test.sqlite");
	const builtIn = vi.spyOn(process, "getBuiltinModule").mockReturnValue(undefined);
	const database = openSqlite(file, { sync: "normal", missing: () => new Error("missing libsql") });
	const other = new Libsql(file);
	onTestFinished(() => {
		vi.restoreAllMocks();
		for (const one of [database, other]) one.close();
		rmSync(folder, { recursive: true });
	});
	other.exec("PRAGMA busy_timeout = 0");
	const { exec } = Libsql.prototype;
	let checkpoints = 0;
	const writes: string[] = [];
	vi.spyOn(Libsql.prototype, "exec").mockImplementation(function (this: Database, sql) {
		exec.call(this, sql);
		if (!sql.includes("wal_checkpoint")) return;
		checkpoints += 1;
		try {
			other.exec("INSERT INTO blobs VALUES (1)");
		} catch (error) {
			writes.push((error as Error).message);
		}
	});
	database.exec("CREATE TABLE blobs (bytes BLOB)");
	for (let count = 0; count < 14; count += 1) {
		inOneCommit(database, () => database.exec(`INSERT INTO blobs VALUES (zeroblob(${MB}))`));
		expect(statSync(`${file}-wal`).size).toBeLessThan(6 * MB);
	}
	builtIn.mockRestore();
	expect(database.prepare("PRAGMA wal_autocheckpoint").all()).toEqual([{ wal_autocheckpoint: 0 }]);
	expect([checkpoints, writes]).toEqual([3, Array(3).fill("database is locked")]);
	expect(other.prepare("SELECT count(*) AS count FROM blobs").all()).toEqual([{ count: 14 }]);
});
