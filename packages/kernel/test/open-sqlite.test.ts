// Tests how files are opened, and the checkpoints of an SQLite that has the WAL-reset bug.
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished, vi } from "vitest";
import { inOneCommit, openSqlite, openSqliteInMemory } from "../src/open-sqlite.js";
import { sharedTypeIn } from "../src/shared-file-systems.js";

const MB = 1024 * 1024;

it("with an old SQLite, no other connection can write during a checkpoint, and the log stays small", () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-sqlite-"));
	const file = join(folder, "test.sqlite");
	const { exec, prepare } = DatabaseSync.prototype;
	vi.spyOn(DatabaseSync.prototype, "prepare").mockImplementation(function (this: DatabaseSync, sql) {
		return prepare.call(this, sql.replace("sqlite_version()", "'3.51.2'"));
	});
	const database = openSqlite(file, { sync: "normal", missing: () => new Error("missing") });
	const other = new DatabaseSync(file);
	onTestFinished(() => {
		vi.restoreAllMocks();
		for (const one of [database, other]) one.close();
		rmSync(folder, { recursive: true });
	});
	other.exec("PRAGMA busy_timeout = 0");
	let checkpoints = 0;
	const writes: string[] = [];
	vi.spyOn(DatabaseSync.prototype, "exec").mockImplementation(function (this: DatabaseSync, sql) {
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
	expect(database.prepare("PRAGMA wal_autocheckpoint").all()).toEqual([{ wal_autocheckpoint: 0 }]);
	expect([checkpoints, writes]).toEqual([3, Array(3).fill("database is locked")]);
	expect(other.prepare("SELECT count(*) AS count FROM blobs").all()).toEqual([{ count: 14 }]);
});

it("names the flag that has disabled SQLite", () => {
	using _builtIn = vi.spyOn(process, "getBuiltinModule").mockReturnValue(undefined);
	expect(() => openSqliteInMemory((reason) => new Error(reason))).toThrow("without --no-experimental-sqlite");
});

it("waits for another connection that is creating the file", () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-sqlite-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const open = () => openSqlite(join(folder, "test.sqlite"), { sync: "normal", missing: () => new Error("missing") });
	const other = open();
	other.exec("PRAGMA journal_mode = DELETE; BEGIN IMMEDIATE");
	using _sleep = vi.spyOn(Atomics, "wait").mockImplementationOnce(() => {
		other.exec("COMMIT");
		return "timed-out";
	});
	const database = open();
	expect(database.prepare("PRAGMA journal_mode").all()).toEqual([{ journal_mode: "wal" }]);
	for (const one of [database, other]) one.close();
});

it.each([
	["/mnt/c/runs", "9p"],
	["/mnt/c/disk/runs", undefined],
	["/mnt/cd/runs", undefined],
	["/my files/runs", "fuse.sshfs"],
	["/Volumes/a b/runs", "smbfs"],
])("the shared file system of %s is %s", (path, type) => {
	const table = String.raw`none / 9p rw 0 0
drvfs /mnt/c 9p rw 0 0
/dev/sdb /mnt/c/disk ext4 rw 0 0
me@host: /my\040files fuse.sshfs rw 0 0
//me@host/share on /Volumes/a b (smbfs, nodev)`;
	expect(sharedTypeIn(table, path)).toBe(type);
});
