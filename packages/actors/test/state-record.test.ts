import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { openFileStore } from "../src/state/file-store.js";
import { decodeState, encodeState, nameOf, readRecord, writeRecord } from "../src/state/state-record.js";

describe("a saved state", () => {
	it("of version 1 is read", async () => {
		const store = openFileStore(fileURLToPath(new URL("fixtures/state-1", import.meta.url)));
		const identity = { entry: "skein-e2e/Cart", key: 'Kept Ünder "1"' };
		const { bytes, revision } = (await store.load(nameOf(identity)))!;
		expect(revision).toBe(1);
		expect(decodeState(readRecord(identity, bytes).only!)).toEqual({
			items: ["pear", "plum"],
			since: new Date(0),
			sizes: new Map([["pear", 3n]]),
		});
	});

	it("of version 2 is read, with the names of its fields", async () => {
		const store = openFileStore(fileURLToPath(new URL("fixtures/state-2", import.meta.url)));
		const identity = { entry: "skein-e2e/Order", key: 'Kept Ünder "1"' };
		const { bytes } = (await store.load(nameOf(identity)))!;
		const { only, named } = readRecord(identity, bytes);
		expect(only).toBeUndefined();
		expect([...named].map(([name, value]) => [name, decodeState(value)])).toEqual([
			["total", 12n],
			["10", ["pear"]],
			["größe\n", undefined],
		]);
	});

	it("of a later version, or that is none, is refused", () => {
		const identity = { entry: "my-app/Cart", key: "ann" };
		const text = Buffer.from(writeRecord(identity, { only: encodeState(5), named: new Map() })).toString("latin1");
		const later = Buffer.from(text.replace('"version":1', '"version":3'), "latin1");
		expect(() => readRecord(identity, later)).toThrow(
			/a state of version 3 for the actor my-app\/Cart "ann"; this release reads versions 1 and 2/,
		);
		for (const none of ["", "hello", "null\n", "{}\n"])
			expect(() => readRecord(identity, Buffer.from(none))).toThrow(/data that is not a saved state/);
	});

	it("has a name of its own for each key", () => {
		const keys = ["a", "A", "a ", "", "a/b", "a\\b", "..", "\ud800", "\ud801", "\ufffd", "é", "e\u0301"];
		expect(new Set(keys.map((key) => nameOf({ entry: "x", key }))).size).toBe(keys.length);
		for (const key of keys) expect(nameOf({ entry: "x", key })).toMatch(/^[0-9a-f]{64}$/);
	});
});
