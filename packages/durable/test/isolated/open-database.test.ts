// Tests that files with durable runs of earlier releases are read (docs/COMPATIBILITY.md), whichever SQLite wrote them.
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { networkOf } from "@skein/kernel";
import { expect, it, vi } from "vitest";
import { STATE } from "../../src/sql/tables.js";
import { openDatabase } from "../../src/sqlite/open-directory.js";
import { SqliteHost, storeError } from "../../src/sqlite/sqlite-host.js";
import { valueBytes } from "../../src/stored-record.js";
import { textOf } from "../conformance/fake-node.js";
import { newRun } from "../conformance/store-under-test.js";

vi.mock("@skein/kernel", async (original) => {
	const kernel = await original<typeof import("@skein/kernel")>();
	return { ...kernel, networkOf: vi.fn(kernel.networkOf) };
});

interface Row {
	readonly head: string;
	readonly args: Uint8Array;
	readonly result: Uint8Array;
}

it("runs in a file of version 1 are read: one that waits, one that has ended with its result, and its steps", ({
	onTestFinished,
}) => {
	const directory = mkdtempSync(join(tmpdir(), "skein-version-1-"));
	onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
	copyFileSync(join(import.meta.dirname, "../fixtures/runs-1.sqlite"), join(directory, "runs.sqlite"));
	const database = openDatabase({ directory, sync: "normal" });
	const rowIn = (state: number) =>
		database.prepare("SELECT head, args, result FROM runs WHERE state = ?").all(state)[0] as Row;
	const waiting = rowIn(STATE.waiting);
	expect(JSON.parse(waiting.head)).toMatchObject({ key: "18", function: "orders/sell" });
	expect(valueBytes.toArguments(waiting.args)).toEqual([18]);
	expect(valueBytes.toValue(rowIn(STATE.completed).result)).toBe("sold 17");
	database.close();
});

it.each([
	["normal", 1],
	["full", 2],
] as const)("with sync: %s, SQLite waits for the disk as it is asked to", (sync, synchronous) => {
	const directory = mkdtempSync(join(tmpdir(), "skein-sync-"));
	const database = openDatabase({ directory, sync });
	expect(database.prepare("PRAGMA synchronous").all()).toEqual([{ synchronous }]);
	expect(database.prepare("PRAGMA fullfsync").all()).toEqual([{ fullfsync: sync === "full" ? 1 : 0 }]);
	database.close();
	rmSync(directory, { recursive: true });
});

it("a directory on a network file system is refused, and a server is named", ({ onTestFinished }) => {
	const directory = mkdtempSync(join(tmpdir(), "skein-remote-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	vi.mocked(networkOf).mockReturnValueOnce("NFS");
	expect(() => openDatabase({ directory, sync: "normal" })).toThrow(/network file system \(NFS\).*durable: { server/);
});

it("two connections read and write one file", async (context) => {
	const directory = mkdtempSync(join(tmpdir(), "skein-two-connections-"));
	context.onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
	const own = openDatabase({ directory, sync: "normal" });
	const other = openDatabase({ directory, sync: "normal" });
	const [first, second] = [own, other].map(
		(database) => new SqliteHost({ database, now: () => 1, lease: 9, keep: 9 }),
	) as [SqliteHost, SqliteHost];
	const add = (host: SqliteHost, args: string) =>
		host.exchange({
			owner: args,
			number: 1,
			requests: [{ number: 1, operation: "add", values: [newRun(args, { args })] }],
		});
	const demand = { plain: 1, ranked: 0, total: 1, functions: [], hasRuns: false, recovers: false };
	const claim = async (host: SqliteHost, owner: string): Promise<string[]> =>
		(await host.exchange({ owner, number: 2, requests: [], demand })).claims.map(({ args }) => textOf(args));
	await add(first, "by the first");
	await add(second, "by the second");
	expect([await claim(second, "a"), await claim(first, "b"), await claim(first, "c")]).toEqual([
		["by the first"],
		["by the second"],
		[],
	]);
	own.close();
	other.close();
});

it.each(["EMFILE: too many open files, open 'runs.bell'", "ENFILE: file table overflow", "out of memory"])(
	"a shortage of the machine is an outage, and not a damaged store: %s",
	(message) => expect(storeError(new Error(message)).code).toBe("SKEIN_TRANSPORT_UNREACHABLE"),
);
