// Runs datasets in the default runtime of a test. cluster.test.ts has real nodes, and programs.test.ts whole programs.
import { randomUUID } from "node:crypto";
import { setMaxListeners } from "node:events";
import {
	chmodSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { PassThrough, Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { place } from "skein";
import { type DatasetKey, fromItems, readJsonl, readLines, readParquet } from "skein/data";
import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from "vitest";
import {
	blocking,
	countedByReusedAsyncKey,
	countedByReusedKey,
	failingAt,
	indexedFrom,
	indexesByKey,
	lookedUp,
	paged,
	promised,
	shared,
	sortedByKey,
	spelled,
	waiting,
	withoutReturn,
} from "../fixtures/dataset-steps.js";
import { logged, passedOn } from "../fixtures/datasets.js";

vi.setConfig({ testTimeout: 240_000 });

const range = (length: number): number[] => Array.from({ length }, (_, n) => n);

let directory: string;
const at = (name: string): string => join(directory, name);
const read = (name: string): string => readFileSync(at(name), "utf8");

beforeEach(() => {
	directory = mkdtempSync(join(tmpdir(), "skein data ü%41-"));
	mkdirSync(at("in"));
	for (const [n, line] of ["first", "empty", "last"].entries()) writeFileSync(at(`in/${n}.txt`), `${line}\n`);
});

afterEach(() => {
	vi.restoreAllMocks();
	rmSync(directory, { recursive: true });
});

describe("steps", () => {
	it("are fused, and keep the order and types of rows", async () => {
		const rows = spelled(fromItems(range(2_000)), 3);
		expect(rows.explain()).toBe("1. fromItems → filter → map → flatMap");
		const all = await rows.toArray();
		expectTypeOf(all).toEqualTypeOf<string[]>();
		expect(all).toEqual(range(667).flatMap((n) => [...String(3 * n)]));
		expect(await rows.count()).toBe(all.length);
	});

	it("reduce in order, with a large captured table", async () => {
		const table = new Map(range(20_000).map((n) => [n, `#${n}`]));
		expect(await lookedUp(fromItems(range(70), { partitionSize: 1 }), table)).toEqual(range(70).map((n) => `#${n}`));
		expect(await lookedUp(fromItems([]), new Map())).toEqual([]);
	});

	it.each([0, 1, 2])("fail if a reducer does not return its object (%i)", async (n) => {
		await expect(withoutReturn(fromItems([n])).toArray()).rejects.toThrow(/reduce: .* returned (?:nothing|a number)/);
	});

	it("get a copy of each item, whether it is plain, large or cyclic", async () => {
		const cyclic: unknown[] = [];
		cyclic.push(cyclic);
		const values = [...range(1_100), new Uint8Array(20_000), cyclic, new RangeError("row"), ...range(100)];
		function* reusing(item = { value: undefined as unknown }): Generator<object> {
			for (const value of values) yield Object.assign(item, { value });
		}
		expect(await fromItems(reusing(), { partitionSize: "1Mi" }).toArray()).toEqual(values.map((value) => ({ value })));
	});

	it("run for few rows in take", async () => {
		writeFileSync(at("in/0.txt"), range(5_000).join("\n"));
		expect(await logged(readLines(at("in")), directory).take(2)).toEqual(["0!", "1!"]);
		expect(read("log")).toBe("0\n1\n");
		expect(await paged(fromItems([7])).take(1)).toEqual([7]);
	});

	it("fail with the error of an asynchronous function", async () => {
		await expect(failingAt(fromItems(range(500)), 77).count()).rejects.toThrow(new RangeError("row 77"));
	});

	it("fail although an earlier partition never ends", async () => {
		await expect(waiting(fromItems([at("started"), at("missing/file")])).count()).rejects.toThrow("ENOENT");
	});

	it("get the lines that an emitter has before the run reads it", async () => {
		const lines = createInterface(Readable.from(["a\nb\n"]));
		await fromItems(lines).writeLines(at("lines"));
		expect(read("lines")).toBe("a\nb\n");
		await expect(fromItems(lines).count()).rejects.toThrow("an earlier run has read");
	});

	it("refuse a cursor that an earlier run has used up", async () => {
		const stream = Readable.from([1]);
		const cursor = fromItems({ [Symbol.asyncIterator]: () => stream[Symbol.asyncIterator]() });
		expect(await cursor.count()).toBe(1);
		await expect(cursor.count()).rejects.toThrow("an earlier run has read");
	});

	it("take what has arrived from an idle stream", async () => {
		const live = new PassThrough({ objectMode: true });
		for (const n of range(33)) live.write(n);
		expect(await fromItems(live).take(33)).toEqual(range(33));
	});

	it("stop for a signal", async () => {
		const stop = new AbortController();
		const counting = waiting(fromItems([at("started")])).count({ signal: stop.signal });
		await vi.waitUntil(() => readdirSync(directory).includes("started"), 60_000);
		stop.abort();
		await expect(counting).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
	});

	it("share a signal without a warning about listeners", async () => {
		using warn = vi.spyOn(process, "emitWarning");
		const signal = new AbortController().signal;
		// Node.js has no limit by default, and Bun this one.
		setMaxListeners(10, signal);
		const counts = await Promise.all(range(12).map((n) => fromItems(range(n)).count({ signal })));
		expect([counts, warn.mock.calls]).toEqual([range(12), []]);
	});

	it("stop for a signal within a batch of synchronous calls", async () => {
		const stop = new AbortController();
		const counting = blocking(fromItems(range(300), { partitionSize: "1Mi" }), at("log")).count({
			signal: stop.signal,
		});
		await vi.waitUntil(() => existsSync(at("log")), 60_000);
		stop.abort();
		await expect(counting).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect(read("log")).toBe(".");
	});

	it("close an endless input when a loop ends, and refuse to read it again", async () => {
		let isClosed = false;
		function* naturals(): Generator<number> {
			try {
				for (let n = 0; ; n += 1) yield n;
			} finally {
				isClosed = true;
			}
		}
		const rows = fromItems(naturals());
		for await (const n of rows) if (n === 10) break;
		await vi.waitUntil(() => isClosed, 60_000);
		await expect(rows.count()).rejects.toThrow("an earlier run has read this iterator");
	});

	it("say what is wrong with an argument", async () => {
		const hidden = { rows: fromItems([1]) };
		expect(() => hidden.rows.map((n) => n)).toThrow("state its type");
		expect(() => hidden.rows.map(range)).toThrow("(row) => range(row)");
		await expect(hidden.rows.count({ progres: true } as never)).rejects.toThrow('unknown option "progres"');
		await expect(hidden.rows.writeLines(at("one"), { resume: true })).rejects.toThrow("cannot be resumed");
		await expect(promised(hidden.rows).count()).rejects.toThrow("a row is a promise");
		await expect(shared(hidden.rows).toArray()).rejects.toThrow("cannot contain references");
		await expect(indexesByKey(fromItems([{ key: {} as never, index: 0 }])).count()).rejects.toThrow("cannot be a key");
	});

	it("report their progress and the skipped rows", async () => {
		const print = vi.spyOn(console, "error").mockImplementation(() => undefined);
		const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		writeFileSync(at("a.jsonl"), "100\n200\n{no\n");
		await readJsonl(at("a.jsonl"), { onBadRow: "skip", partitionSize: 4 }).count({ progress: true });
		expect(print.mock.lastCall?.[0]).toMatch(/^readJsonl: 3 partitions in \S+, 2 rows, 0.0 MB, \S+ rows\/s$/);
		expect(warn.mock.lastCall?.[0]).toMatch(/skipped 1 bad row:\n.*a.jsonl, line 3: /);
	});
});

describe("shuffles", () => {
	it("equal a stable sort and a sequential grouping, for any skew and partition size", async () => {
		const keys = fc.array(fc.oneof(fc.constant(5), fc.nat(9), fc.nat()), { maxLength: 80, size: "max" });
		const property = fc.asyncProperty(
			keys,
			fc.integer({ min: 40, max: 600 }),
			fc.boolean(),
			async (all, partitionSize, descending) => {
				const rows = all.map((key, index) => ({ key, index }));
				const dataset = fromItems(rows, { partitionSize });
				expect(await sortedByKey(dataset, descending).toArray()).toEqual(
					rows.toSorted((a, b) => (descending ? b.key - a.key : a.key - b.key)),
				);
				const groups = [...new Set(all)]
					.sort((a, b) => a - b)
					.map((key) => ({ key, value: range(all.length).filter((n) => all[n] === key) }));
				expect(await indexesByKey(dataset).toArray()).toEqual(groups);
			},
		);
		await fc.assert(property, { numRuns: 15, seed: 1 });
	});

	it("sort dates by their time", async () => {
		const rows = [3, Number.NaN, 20, 3, -1].map((time, index) => ({ key: new Date(time), index }));
		expect((await sortedByKey(fromItems(rows), true).toArray()).map(({ index }) => index)).toEqual([2, 0, 3, 4, 1]);
	});

	it("compare keys of all types by value, and put missing ones last", async () => {
		const present: DatasetKey[] = [true, 1, 2n, new Date(1), "\0true", "1", ["a"], ["a", 1], ["a,1"]];
		const missing = [Number.NaN, null, undefined];
		const rows = [...missing, ...present].map((key) => ({ key, index: 0 }));
		const groups = await indexesByKey(fromItems([...rows, ...structuredClone(rows)])).toArray();
		expect(groups).toEqual([...present, ...missing].map((key) => ({ key, value: [0, 0] })));
		const descending = await sortedByKey(fromItems(rows), true).toArray();
		expect(descending.map(({ key }) => key)).toEqual([...present.toReversed(), ...missing]);
	});

	it("keep keys apart if the function reuses one array and date", async () => {
		const groups = await countedByReusedKey(fromItems([1, 2, 3], { partitionSize: "1Ki" }), [new Date(0)]).toArray();
		expect(groups).toEqual([1, 2, 3].map((time) => ({ key: [new Date(time)], value: 1 })));
	});

	it.each(["array", "date"] as const)("keep keys apart if an async function reuses one %s", async (reused) => {
		const times = [...Array(40).keys()];
		const groups = await countedByReusedAsyncKey(
			fromItems(times, { partitionSize: "1Ki" }),
			[new Date(0)],
			reused,
		).toArray();
		expect(groups).toEqual(times.map((time) => ({ key: [new Date(time)], value: 1 })));
	});
});

describe("writers", () => {
	const write = (name: string, resume = false, suffix = "!") =>
		logged(readLines(at("in")), directory, suffix).writeLines(at(name), { resume });

	it("replace nothing if every row is bad", async () => {
		writeFileSync(at("a.jsonl"), "bad\n");
		const rows = readJsonl(at("a.jsonl"), { onBadRow: "skip" });
		for (const to of ["a.jsonl", "out/"]) await expect(rows.writeJsonl(at(to))).rejects.toThrow("every row");
		writeFileSync(at("a.jsonl"), `${read("a.jsonl")}1\n`);
		await rows.writeJsonl(at("a.jsonl"));
		expect(read("a.jsonl")).toBe("1\n");
	});

	it("replace nothing if every row is bad, even when they resume", async () => {
		writeFileSync(at("a.jsonl"), "bad\n");
		await fromItems([1]).writeJsonl(at("out/"));
		const run = () => readJsonl(at("a.jsonl"), { onBadRow: "skip" }).writeJsonl(at("out/"), { resume: true });
		await expect(run()).rejects.toThrow("every row");
		await expect(run()).rejects.toThrow("every row");
		expect([readdirSync(at("out")), read("out/part-000000.jsonl")]).toEqual([["part-000000.jsonl"], "1\n"]);
	});

	it("leave an existing file as it is if the run fails", async () => {
		await write("out/all.txt");
		writeFileSync(at("broken"), "");
		await expect(write("out/all.txt", false, "?")).rejects.toThrow("broken");
		expect([readdirSync(at("out")), read("out/all.txt")]).toEqual([["all.txt"], "first!\nlast!\n"]);
	});

	it("replace only their own files in a directory, and never their input", async () => {
		await write("out/", true);
		writeFileSync(at("out/part-20260101.txt"), "");
		await fromItems(["new"]).writeLines(at("out/"));
		await expect(readLines(at("out")).writeLines(at("out/"))).rejects.toThrow("that it would replace");
		expect(readdirSync(at("out"))).toEqual(["part-000000.txt", "part-20260101.txt"]);
	});

	it("leave a directory as it was if the run fails", async () => {
		writeFileSync(at("broken"), "");
		await expect(write("out/")).rejects.toThrow("broken");
		expect(readdirSync(at("out"))).toEqual([]);
		await fromItems(["old"]).writeLines(at("out/"));
		await expect(write("out/")).rejects.toThrow("broken");
		expect([readdirSync(at("out")), read("out/part-000000.txt")]).toEqual([["part-000000.txt"], "old\n"]);
	});

	it("rewrite a file that the reader names, but not one that it finds", async () => {
		await expect(write("in/0.txt")).rejects.toThrow("that it would replace");
		await logged(readLines(at("in/0.txt")), directory).writeLines(at("in/0.txt"));
		expect(read("in/0.txt")).toBe("first!\n");
	});

	it("resume the replacement of earlier parts, even after some were renamed", async () => {
		const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		await fromItems([..."abcd"]).writeLines(at("out/"));
		writeFileSync(at("broken"), "");
		await expect(write("out/", true)).rejects.toThrow("broken");
		expect(await readLines(at("out/")).toArray()).toEqual([..."abcd"]);
		for (const name of ["broken", "log", "out/part-000002.txt"]) rmSync(at(name));
		mkdirSync(at("out/part-000002.txt"));
		await expect(write("out/", true)).rejects.toThrow(/EISDIR.* both old and new parts/);
		await expect(readLines(at("out/")).count()).rejects.toThrow("is incomplete");
		rmSync(at("out/part-000002.txt"), { recursive: true });
		await write("out/", true);
		expect([read("log"), await readLines(at("out/")).toArray()]).toEqual(["last\n", ["first!", "last!"]]);
		expect(warn).not.toHaveBeenCalled();
	});

	it("refuse parts whose columns differ without a header to show it", async () => {
		const rows = fromItems([
			{ a: 1, b: 2 },
			{ b: 2, a: 1 },
		]);
		await expect(rows.writeCsv(at("out/"), { header: false })).rejects.toThrow("different columns");
		await expect(rows.writeCsv(at("out/"), { header: false, resume: true })).rejects.toThrow("to resume");
	});

	it("refuse parts with conflicting columns or types, even when they resume", async () => {
		for (const resume of [false, true, true]) {
			await expect(fromItems([{ a: "9" }, { a: 1 }]).writeParquet(at("p/"), { resume })).rejects.toThrow("in one part");
			await expect(fromItems([{ a: 1 }, { b: 2 }]).writeCsv(at("c/"), { resume })).rejects.toThrow("different col");
		}
	});

	it("give all Parquet parts the columns and types that some of them lack", async () => {
		const rest = { date: new Date(1), json: { a: ["ü"] }, bytes: Uint8Array.of(255), text: "", is: false };
		const rows = fromItems([
			{ a: null, id: 1, ...rest },
			{ a: 0.5, id: 2n ** 60n },
		]);
		const nulls = Object.fromEntries(Object.keys(rest).map((name) => [name, null]));
		for (const resume of [false, true, true]) {
			await rows.writeParquet(at("out/"), { resume });
			const [first, second] = await readParquet(at("out/")).toArray();
			expect([first, second]).toEqual([
				{ a: null, id: 1n, ...rest },
				{ a: 0.5, id: 2n ** 60n, ...nulls },
			]);
		}
	});

	it("give all Parquet parts the column order of the first", async () => {
		await fromItems([
			{ b: 1, a: 2 },
			{ a: 3, b: 4 },
		]).writeParquet(at("out/"));
		expect(JSON.stringify(await readParquet(at("out/part-000001.parquet")).toArray())).toBe('[{"b":4,"a":3}]');
	});

	it("refuse to delete a file whose number looks like a date", async () => {
		writeFileSync(at("in/part-202601.txt"), "");
		await expect(fromItems(["new"]).writeLines(at("in/"))).rejects.toThrow("would delete part-202601");
	});

	it("keep private parts private", async () => {
		await write("out/");
		chmodSync(at("out/part-000000.txt"), 0o600);
		await write("out/");
		expect(statSync(at("out/part-000002.txt")).mode & 0o777).toBe(0o600);
	});

	it("are not disturbed by a later job that is refused or fails (W5)", async () => {
		const live = new PassThrough({ objectMode: true });
		live.write("old");
		const earlier = fromItems(live).writeLines(at("out/"));
		await vi.waitUntil(() => existsSync(at("out/part-000000.txt")), 60_000);
		writeFileSync(at("broken"), "");
		await expect(write("out/")).rejects.toThrow("broken");
		await expect(readLines(at("none")).writeLines(at("out/"), { resume: true })).rejects.toThrow("ENOENT");
		await expect(fromItems([1]).writeJsonl(at("out/"))).rejects.toThrow("in another format");
		live.end("old");
		await earlier;
		expect(readdirSync(at("out")).map((name) => read(`out/${name}`))).toEqual(["old\n", "old\n"]);
	});

	it("give way to a later job in their directory (W4)", async () => {
		const live = new PassThrough({ objectMode: true });
		live.write("old");
		const earlier = fromItems(live).writeLines(at("out/"));
		await vi.waitUntil(() => existsSync(at("out/part-000000.txt")), 60_000);
		await fromItems(["new", "new"]).writeLines(at("out/"));
		live.end("old");
		await expect(earlier).rejects.toMatchObject({ code: "SKEIN_FILES_CONFLICT" });
		expect(readdirSync(at("out")).map((name) => read(`out/${name}`))).toEqual(["new\n", "new\n"]);
	});

	it("remove the drafts of a killed job, but not one that is being written", async () => {
		await write("out/");
		const drafts = [-3_600, 3_600].map((seconds) => {
			const draft = at(`out/.skein-draft-${randomUUID()}`);
			writeFileSync(draft, "");
			utimesSync(draft, 0, statSync(draft).mtimeMs / 1_000 + seconds);
			return draft;
		});
		writeFileSync(at("out/.skein-writer-killed"), "");
		await write("out/");
		expect(drafts.map(existsSync)).toEqual([false, true]);
	});

	it("leave a readable directory if there are no rows", async () => {
		await fromItems([]).writeParquet(at("out/"));
		expect(await readParquet(at("out")).count()).toBe(0);
	});

	it("resume with the partitions that are not finished", async () => {
		writeFileSync(at("broken"), "");
		await expect(write("out/", true)).rejects.toThrow("broken");
		for (const name of ["broken", "log"]) rmSync(at(name));
		await write("out/", true);
		expect(read("log")).toBe("last\n");
		expect(await readLines(at("out/")).toArray()).toEqual(["first!", "last!"]);
	});

	it("resume with a part that was truncated after the job had finished", async () => {
		using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
		await fromItems(["old"]).writeLines(at("replaced/"));
		for (const to of ["replaced/", "new/"]) {
			await write(to, true);
			writeFileSync(at(`${to}part-000000.txt`), "fir");
			rmSync(at("log"));
			await write(to, true);
			expect(await readLines(at(to)).toArray()).toEqual(["first!", "last!"]);
			expect(read("log")).toBe("first\n");
		}
		expect(warn).toHaveBeenCalledTimes(2);
	});

	it("resume with a deleted part of a partition that has several", async () => {
		const items = [..."abc"].map((letter) => letter.repeat(150_000));
		writeFileSync(at("a.txt.gz"), gzipSync(items.join("\n")));
		const rows = passedOn(readLines(at("a.txt.gz"), { partitionSize: "128Ki" }), place());
		await fromItems(["old"]).writeLines(at("replaced/"));
		for (const to of ["replaced/", "new/"]) {
			await rows.writeLines(at(to), { resume: true });
			rmSync(at(`${to}part-000000-0-000001.txt`));
			await rows.writeLines(at(to), { resume: true });
			expect((await readLines(at(to)).toArray()).map((line) => line[0])).toEqual([..."abc"]);
		}
	});

	it("start over with other code if the failed run has written nothing", async () => {
		await expect(failingAt(fromItems([1]), 1).writeLines(at("out/"), { resume: true })).rejects.toThrow("row 1");
		await fromItems(["fixed"]).writeLines(at("out/"), { resume: true });
		expect(await readLines(at("out/")).toArray()).toEqual(["fixed"]);
	});

	it("refuse to resume if the same keys have other rows", async () => {
		const run = (index: string) => {
			writeFileSync(at("index"), index);
			return indexesByKey(indexedFrom(fromItems([1, 2]), at("index"))).writeJsonl(at("out/"), { resume: true });
		};
		await run("1");
		await run("1");
		await expect(run("2")).rejects.toThrow("gave other rows");
	});

	it("refuse to resume with other variables, inputs or a later format", async () => {
		await write("out/", true);
		await expect(write("out/", true, "?")).rejects.toMatchObject({ code: "SKEIN_DATA_CHANGED" });
		writeFileSync(at("in/0.txt"), "changed\n");
		await expect(write("out/", true)).rejects.toThrow("the inputs have changed");
		writeFileSync(at("out/.skein-dataset.json"), '{"version":2}');
		await expect(write("out/", true)).rejects.toThrow("has format 2");
	});
});
