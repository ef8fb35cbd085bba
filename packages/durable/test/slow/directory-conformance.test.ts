import { EventEmitter } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { openStore } from "@skein/durable/service";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { openDatabase } from "../../src/sqlite/open-directory.js";
import { type StoreKind, storeConformance } from "../conformance/store-conformance.js";
import { DAY, HOUR, newRun } from "../conformance/store-under-test.js";

const parent = mkdtempSync(join(tmpdir(), "skein-conformance-"));
afterAll(() => rmSync(parent, { recursive: true }));

/** The thread of the store can load only built files. */
const open = openStore as unknown as NonNullable<StoreKind["open"]>;

storeConformance({ create: () => ({ store: `file:${mkdtempSync(join(parent, "runs-"))}` }), open });

const PAID = { name: "paid", bytes: new Uint8Array() };

function connect(directory: string): ReturnType<typeof open> {
	const settings = { server: undefined, store: `file:${directory}`, isChosen: true, login: {} };
	const connection = open({ ...settings, sync: "normal", idle: HOUR, lease: HOUR, keep: HOUR });
	onTestFinished(() => connection.close());
	return connection;
}

/** Ends the store's thread in place of its next reply. */
function loseReply(onLoss?: () => void): void {
	const emit = vi.spyOn(Worker.prototype, "emit").mockImplementation(function (this: Worker, event, ...values) {
		if (event !== "message" || !("number" in Object(values[0])))
			return EventEmitter.prototype.emit.call(this, event, ...values);
		emit.mockRestore();
		onLoss?.();
		// The thread throws on this.
		this.postMessage(null);
		return true;
	});
}

it("a signal, a retry and a cancel each count once if the store's thread dies between its commit and its reply", async () => {
	const connection = connect(mkdtempSync(join(parent, "runs-")));
	const id = await connection.use((store) => store.add(newRun(undefined, { delay: DAY })));
	loseReply();
	await connection.use((store) => store.signal(id, PAID));
	expect.soft(await connection.use((store) => store.signals(id, 0))).toHaveLength(1);
	loseReply();
	expect.soft(await connection.use((store) => store.retry(id)).catch(String)).toBeUndefined();
	loseReply();
	expect(await connection.use((store) => store.cancel(id))).toBe(true);
});

it("a signal is sent again if the store's thread dies without having committed it", async () => {
	const directory = mkdtempSync(join(parent, "runs-"));
	const database = openDatabase({ directory, sync: "normal" });
	onTestFinished(() => database.close());
	// A deferred constraint lets only the commit fail.
	database.exec(`CREATE TABLE orphans (run INTEGER REFERENCES runs (seq) DEFERRABLE INITIALLY DEFERRED);
		CREATE TRIGGER fails AFTER INSERT ON items BEGIN INSERT INTO orphans VALUES (-1); END`);
	const connection = connect(directory);
	const id = await connection.use((store) => store.add(newRun()));
	loseReply(() => database.exec("DROP TRIGGER fails"));
	await connection.use((store) => store.signal(id, PAID));
	expect(await connection.use((store) => store.signals(id, 0))).toHaveLength(1);
	expect(database.prepare("SELECT run FROM orphans").all()).toEqual([]);
});
