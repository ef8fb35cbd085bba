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

	it("of version 3 is read, with the versions of its values", () => {
		const identity = { entry: "my-app/Cart", key: "ann" };
		const read = (head: string) =>
			readRecord(identity, Buffer.from(`{"version":3,"actor":"my-app/Cart","key":"ann",${head}}\nabc`));
		expect(read('"versions":[2]')).toEqual({ only: Buffer.from("abc"), named: new Map(), versions: [2] });
		const { named, versions } = read('"fields":[["items",1],["total",2]],"versions":[1,7]');
		expect([[...named].join(" "), versions]).toEqual(["items,a total,bc", [1, 7]]);
	});

	it("keeps the format that earlier releases read while all its values have version 1", () => {
		const write = (versions: number[]) =>
			Buffer.from(
				writeRecord({ entry: "x", key: "k" }, { only: Buffer.from("abc"), named: new Map(), versions }),
			).toString();
		expect(write([1])).toBe('{"version":1,"actor":"x","key":"k"}\nabc');
		expect(write([2])).toBe('{"version":3,"actor":"x","key":"k","versions":[2]}\nabc');
	});

	it("of a later version, or of an unknown format, is refused", () => {
		const identity = { entry: "my-app/Cart", key: "ann" };
		const text = Buffer.from(writeRecord(identity, { only: encodeState(5), named: new Map() })).toString("latin1");
		const later = Buffer.from(text.replace('"version":1', '"version":4'), "latin1");
		expect(() => readRecord(identity, later)).toThrow(
			/a state of version 4 for the actor my-app\/Cart "ann"; this release reads versions 1 to 3/,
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
