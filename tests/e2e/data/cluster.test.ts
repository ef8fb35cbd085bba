// Runs datasets on two nodes, which are processes with small object stores. The last test kills one.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { createRuntime, type Runtime } from "skein";
import { fromItems, readJsonl } from "skein/data";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { spelled } from "../fixtures/dataset-steps.js";
import { batchesOn, inZoneTwo, killingB, nodeOf, passedOn, sorted } from "../fixtures/datasets.js";

vi.setConfig({ testTimeout: 240_000 });

const directory = mkdtempSync(join(tmpdir(), "skein-data-"));
/** Three times the memory of a store. */
const ROWS = Array.from({ length: 1_200 }, (_, n) => ({ key: (n * 7) % 1_200, text: `${n}`.padEnd(10_000) }));
const compressed = readJsonl<{ key: number }>(join(directory, "rows.gz"), { partitionSize: "1Mi" });
const keysIn = async (name: string) =>
	(await readJsonl<{ key: number }>(join(directory, name)).toArray()).map(({ key }) => key);
let nodes: NodeProcess[];
let runtime: Runtime;

beforeAll(async () => {
	writeFileSync(join(directory, "rows.gz"), gzipSync(ROWS.map((row) => JSON.stringify(row)).join("\n")));
	vi.stubEnv("SKEIN_OBJECTS_MEMORY", "4Mi");
	vi.stubEnv("SKEIN_OBJECTS_FOLDER", directory);
	const start = (name: string, ...flags: string[]) =>
		startNode(name, `unix://${join(directory, name)}`, "--entry", fixture("datasets.ts"), ...flags);
	nodes = [await start("a", "--entry", fixture("dataset-steps.ts"))];
	nodes.push(await start("b", "--label", "zone=two"));
	vi.unstubAllEnvs();
	runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: nodes.map(({ address }) => address) } });
	await vi.waitUntil(() => ["a", "b"].every((name) => runtime.nodes().some((node) => node.name === name)), 60_000);
}, 240_000);

afterAll(async () => {
	await runtime.shutdown();
	await Promise.all(nodes.map((node) => node.kill()));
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

it("takes a partition that exceeds the stores' memory through a placed stage, in order", () =>
	runtime.run(async () => {
		await passedOn(compressed, runtime.place().onNode("b")).writeJsonl(`${directory}/placed/`);
		expect(await keysIn("placed")).toEqual(ROWS.map(({ key }) => key));
		expect(await compressed.toArray()).toEqual(ROWS);
	}));

it("sorts such a partition, and writes each row once although a node is lost", () =>
	runtime.run(async () => {
		const killed = join(directory, "killed");
		await killingB(sorted(compressed), killed).writeJsonl(`${directory}/out/`);
		expect(existsSync(killed)).toBe(true);
		expect(await keysIn("out")).toEqual([...ROWS.keys()]);
	}));
