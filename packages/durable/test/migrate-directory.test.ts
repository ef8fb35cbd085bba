// Tests the conversion of a database of 0.3.0 in states that a killed process leaves. `tests/upgrade/workflow-directory.test.ts` uses that release itself.
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Database, openSqlite } from "@skein/kernel";
import { expect, it, onTestFinished } from "vitest";
import { STATE } from "../src/sql/tables.js";
import { openDatabase } from "../src/sqlite/open-directory.js";
import { valueBytes, writeRecord } from "../src/stored-record.js";

const FUTURE = Date.UTC(2100, 0);
const HEAD = { function: "sell", key: "key", retries: 0 };

/** Returns a copy of a real database of 0.3.0, and a function that adds a record to it and returns the record's number. */
function oldDirectory(): {
	readonly old: Database;
	put(stream: string, id: string, head: object, value?: unknown): number;
	open(): Database;
} {
	const directory = mkdtempSync(join(tmpdir(), "skein-version-1-"));
	copyFileSync(join(import.meta.dirname, "fixtures/runs-1.sqlite"), join(directory, "runs.sqlite"));
	const old = openSqlite(join(directory, "runs.sqlite"), { sync: "normal", missing: (reason) => new Error(reason) });
	const opened = [old];
	onTestFinished(() => {
		for (const database of opened) database.close();
		rmSync(directory, { recursive: true });
	});
	const insert = old.prepare("INSERT INTO records (stream, id, since, bytes, due) VALUES (?, ?, 1, ?, ?)");
	return {
		old,
		put: (stream, id, head, value) =>
			Number(
				insert.run(stream, id, writeRecord(head, valueBytes.ofResult(value)), "due" in head ? head.due : 0)
					.lastInsertRowid,
			),
		open: () => opened[opened.push(openDatabase({ directory, sync: "normal" })) - 1]!,
	};
}

const column = (database: Database, name: string): Record<string, unknown> =>
	Object.fromEntries(
		database
			.prepare(`SELECT id, ${name} AS value FROM runs`)
			.all()
			.map((row) => Object.values(row as object)),
	);

it("a run with records in several streams becomes one row, in the state that 0.3.0 would have given it", () => {
	const { put, open } = oldDirectory();
	for (const id of ["ended", "asleep"]) put("runs", id, HEAD);
	put("ends", "ended", { ...HEAD, status: "completed" });
	put("waits", "asleep", { ...HEAD, due: FUTURE });
	put("runs", "woken", { ...HEAD, woke: put("waits", "woken", { ...HEAD, due: FUTURE }) });
	for (const id of ["retried", "expired"]) put("failed", id, HEAD);
	put("runs", "retried", HEAD);
	for (let index = 0; index < 600; index += 1) put("runs", `many ${index}`, HEAD);
	expect(column(open(), "state")).toMatchObject({
		...{ ended: STATE.completed, asleep: STATE.sleeping, woken: STATE.waiting },
		...{ retried: STATE.waiting, expired: STATE.failed, "many 599": STATE.waiting },
	});
});

it("a parent becomes a waiter of its open and its ended children, and a run with an unread signal is due", () => {
	const { put, open } = oldDirectory();
	const parked = { ...HEAD, due: FUTURE, isParked: true };
	for (const id of ["parent", "signalled"]) put("waits", id, parked);
	put("runs", "open", { ...HEAD, parent: "parent" });
	put("ends", "ended", { ...HEAD, status: "completed" });
	const call = put("steps", "parent", { group: "call", name: 0 }, { run: "ended", isOwn: true });
	const taken = put("signals", "parent", { name: "go" });
	const got = put("steps", "parent", { group: "signal", name: "go", signal: taken });
	put("signals", "signalled", { name: "go" });
	const database = open();
	expect(column(database, "waiters")).toMatchObject({ open: "parent", ended: "parent" });
	expect(column(database, `due < ${FUTURE}`)).toMatchObject({ parent: 0, signalled: 1 });
	expect(column(database, "signals").parent).toBe(taken);
	expect(column(database, "(SELECT group_concat(number) FROM items WHERE run = seq)").parent).toBe(`${call},${got}`);
});

it("a record that cannot be read is named, and the database stays as it was", () => {
	const { old, put, open } = oldDirectory();
	const number = put("runs", "later", { ...HEAD, version: 99 });
	expect(open).toThrow(`record ${number} of later cannot be read`);
	expect(old.prepare("PRAGMA user_version").all()).toEqual([{ user_version: 1 }]);
	old.exec(`DELETE FROM records WHERE sequence = ${number}`);
	expect(Object.values(column(open(), "state")).sort()).toEqual([STATE.waiting, STATE.completed]);
});

it("a parent is due if a process was killed between storing the end of its child and waking it", () => {
	const { put, open } = oldDirectory();
	put("waits", "parent", { ...HEAD, due: FUTURE, isParked: true });
	put("steps", "parent", { group: "call", name: 0 }, { run: "child", isOwn: true });
	put("runs", "child", { ...HEAD, parent: "parent" });
	put("ends", "child", { ...HEAD, status: "completed" });
	expect(column(open(), `due < ${FUTURE}`).parent).toBe(1);
});
