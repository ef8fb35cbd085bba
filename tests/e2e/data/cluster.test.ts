// Runs datasets on two nodes, which are processes with small object stores. The last test kills one.

import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { type RealStore, startRealStore } from "@skein/testkit";
import { createRuntime, type Runtime } from "skein";
import { fromItems, readCsv, readJsonl, readParquet } from "skein/data";
import { afterAll, beforeAll, expect, it, type TestContext, vi } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { spelled } from "../fixtures/dataset-steps.js";
import { batchesOn, inZoneTwo, joined, killingB, killingC, nodeOf, passedOn, sorted } from "../fixtures/datasets.js";

vi.setConfig({ testTimeout: 240_000 });

const directory = mkdtempSync(join(tmpdir(), "skein-data-"));
/** Three times the memory of a store. */
const ROWS = Array.from({ length: 1_200 }, (_, n) => ({ key: (n * 7) % 1_200, text: `${n}`.padEnd(10_000) }));
const compressed = readJsonl<(typeof ROWS)[0]>(join(directory, "rows.gz"), { partitionSize: "1536Ki" });
/** The two rows of each group are in different partitions. */
const plain = readJsonl<(typeof ROWS)[0]>(join(directory, "rows.jsonl"), { partitionSize: "1536Ki" });
const keysIn = async (name: string) =>
	(await readJsonl<{ key: number }>(join(directory, name)).toArray()).map(({ key }) => key);
let nodes: NodeProcess[];
let runtime: Runtime;
let store: RealStore;

const useStore = (): unknown => Object.entries(store.env).map(([name, value]) => vi.stubEnv(name, value));

/** Serves ranges of the file until the test ends, and returns its URL. */
async function serveCsv(context: TestContext, csv: Buffer, before?: (from: number) => Promise<void>): Promise<string> {
	const web = createServer(async ({ headers }, response) => {
		const [from = 0, to = 0] = headers.range!.match(/\d+/g)!.map(Number);
		await before?.(from);
		const range = `bytes ${from}-${Math.min(to, csv.length - 1)}/${csv.length}`;
		response.writeHead(206, { etag: '"1"', "content-range": range }).end(csv.subarray(from, to + 1));
	}).listen(0, "127.0.0.1");
	context.onTestFinished(() => web.close().closeAllConnections());
	await once(web, "listening");
	return `http://127.0.0.1:${(web.address() as AddressInfo).port}/notes.csv`;
}

beforeAll(async () => {
	const lines = ROWS.map((row) => JSON.stringify(row)).join("\n");
	writeFileSync(join(directory, "rows.jsonl"), lines);
	writeFileSync(join(directory, "rows.gz"), gzipSync(lines));
	store = await startRealStore();
	useStore();
	const config = join(directory, "a.json");
	mkdirSync(join(directory, "served"));
	writeFileSync(config, JSON.stringify({ files: { data: { folder: "served", write: true } } }));
	vi.stubEnv("SKEIN_OBJECTS_MEMORY", "4Mi");
	vi.stubEnv("SKEIN_OBJECTS_FOLDER", directory);
	const start = (name: string, ...flags: string[]) =>
		startNode(name, `unix://${join(directory, name)}`, "--entry", fixture("datasets.ts"), ...flags);
	nodes = [await start("a", "--entry", fixture("dataset-steps.ts"), "--config", config)];
	nodes.push(await start("b", "--label", "zone=two", "--seed", nodes[0]!.address));
	vi.unstubAllEnvs();
	runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: nodes.map(({ address }) => address) } });
	await vi.waitUntil(() => ["a", "b"].every((name) => runtime.nodes().some((node) => node.name === name)), 60_000);
}, 240_000);

afterAll(async () => {
	await runtime.shutdown();
	await Promise.all([store.stop(), ...nodes.map((node) => node.kill())]);
	rmSync(directory, { recursive: true });
});

it("places a stage by its option or by its function", () =>
	runtime.run(async () => {
		const rows = batchesOn(nodeOf(fromItems([1, 2, 3, 4])), runtime.place().onNode("b"));
		expect(rows.explain()).toBe('1. fromItems → map\n2. mapBatches on {"node":"b"}');
		expect(await rows.toArray({ place: runtime.place().onNode("a") })).toEqual(["aaab", "ab"]);
		expect(
			await fromItems([..."1234"])
				.map(inZoneTwo)
				.toArray(),
		).toEqual(["1b", "2b", "3b", "4b"]);
	}));

it("leaves out a node that lacks a function, and names it if there is no other", () =>
	runtime.run(async () => {
		const digits = spelled(fromItems([1, 2, 3, 4, 5, 6]), 1);
		expect(await digits.toArray()).toEqual([..."123456"]);
		await expect(digits.count({ place: runtime.place().onNode("b") })).rejects.toThrow("node b does not have");
	}));

it("reads from a web server, and writes to and reads from a bucket and a node's directory", (context) =>
	runtime.run(async () => {
		if (store.missing !== undefined) context.skip(store.missing);
		useStore();
		await store.send("PUT", "/bucket");
		const csv = `id,note\n${Array.from({ length: 30 }, (_, id) => `${id},"ö\n${id}"\n`).join("")}`;
		const url = await serveCsv(context, Buffer.from(csv));
		const split = { partitionSize: 128 };
		await readCsv(url, split).writeParquet("s3://bucket/notes/");
		await readParquet("s3://bucket/notes/*.parquet", split).writeJsonl("skein://a/data/notes//");
		await readJsonl("skein://a/data/notes/", split).writeCsv("s3://bucket/notes.csv");
		await readCsv("s3://bucket/notes.csv", split).writeCsv("skein://a/data/notes.csv");
		expect(existsSync(join(directory, "served/notes/part-000002.jsonl"))).toBe(true);
		expect(readFileSync(join(directory, "served/notes.csv"), "utf8")).toBe(csv);
	}));

it("writes the first parts of a directory before it has split all of its input", (context) =>
	runtime.run(async () => {
		// Without quotes, each boundary needs the whole partition before it.
		const rows = 32_768;
		const csv = Buffer.from(`note\n${`${"x".repeat(1_023)}\n`.repeat(rows)}`);
		const output = join(directory, "early/");
		const firstPart = vi.waitUntil(() => existsSync(`${output}part-000000.jsonl`), { timeout: 100_000 });
		let held = 0;
		const url = await serveCsv(context, csv, async (from) => {
			if (from <= csv.length * 0.75) return;
			held += 1;
			await Promise.allSettled([firstPart]);
		});
		await Promise.all([firstPart, readCsv(url, { partitionSize: 2 ** 22 }).writeJsonl(output)]);
		expect(held).toBeGreaterThan(0);
		expect(await readJsonl(output).count()).toBe(rows);
	}));

it("keeps the rows of a directory that it reads and writes under two addresses", () =>
	runtime.run(async () => {
		await fromItems([{ key: 1 }, { key: 2 }]).writeJsonl(`${directory}/served/own/`);
		await readJsonl(`${directory}/served/own/`).writeJsonl("skein://a/data/own/");
		await expect(readJsonl("skein://a/data//own/").writeJsonl("skein://a/data/own/")).rejects.toThrow("would replace");
		expect(await keysIn("served/own")).toEqual([1, 2]);
	}));

it.for(["written", "sorted"])("repeats only the partitions of a lost node when rows are %s", (ending) =>
	runtime.run(async () => {
		const logs = mkdtempSync(join(directory, "logs-"));
		const keys = [...Array(18).keys()];
		// Each row is a partition, and so large that its block stays on its node.
		for (const key of keys)
			writeFileSync(join(logs, `${100 + key}.jsonl`), JSON.stringify({ key, text: "".padEnd(70_000) }));
		const flags = ["--entry", fixture("datasets.ts"), "--seed", nodes[0]!.address];
		await using _ = await startNode("c", `unix://${join(logs, "socket")}`, ...flags);
		await vi.waitUntil(() => runtime.nodes().some(({ name }) => name === "c"), 60_000);
		const rows = killingC(readJsonl<{ key: number }>(`${logs}/*.jsonl`), logs);
		await (ending === "sorted" ? sorted(rows) : rows).writeJsonl(`${directory}/${ending}/`);
		const keysOn = (node: string) => readFileSync(join(logs, node), "utf8").trim().split("\n").map(Number);
		expect(keysOn("c")).toHaveLength(4);
		const survived = [...keysOn("a"), ...keysOn("b")].sort((a, b) => a - b);
		// A part that `c` has written stays, but a block is lost with it.
		expect(survived).toEqual(ending === "sorted" ? keys : [...new Set(survived)]);
		expect(await keysIn(ending)).toEqual(keys);
	}),
);

it("takes a partition that exceeds the stores' memory through a placed stage, in order", () =>
	runtime.run(async () => {
		await passedOn(compressed, runtime.place().onNode("b")).writeJsonl(`${directory}/placed/`);
		expect(await keysIn("placed")).toEqual(ROWS.map(({ key }) => key));
		expect(await compressed.toArray()).toEqual(ROWS);
	}));

it.each([
	["such a partition", compressed],
	["as many rows from several partitions", plain],
])("groups %s in order, in tasks of bounded size, and not through the program", (_, rows) =>
	runtime.run(async () => {
		const before = runtime.metrics().traffic.received;
		const groups = await joined(rows).toArray();
		const received = runtime.metrics().traffic.received - before;
		const wordsOf = (key: number) => ROWS.filter((row) => row.key % 600 === key).map(({ text }) => text.trim());
		expect(groups).toMatchObject(
			Array.from({ length: 600 }, (_, key) => ({ key, words: wordsOf(key), length: 20_000 })),
		);
		for (const ofTask of Map.groupBy(groups, ({ task }) => task).values())
			expect(ofTask.length * 20_000).toBeLessThanOrEqual(1_536 * 1_024);
		expect(received).toBeLessThan(ROWS.length * 10_000);
	}),
);

it("sorts a partition that exceeds the stores' memory, and writes each row once although a node is lost", () =>
	runtime.run(async () => {
		const killed = join(directory, "killed");
		await killingB(sorted(compressed), killed).writeJsonl(`${directory}/out/`);
		expect(existsSync(killed)).toBe(true);
		expect(await keysIn("out")).toEqual([...ROWS.keys()]);
	}));
