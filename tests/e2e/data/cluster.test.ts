// Runs datasets on two nodes, which are processes with small object stores. The last test kills one.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { fromItems, readJsonl } from "skein/data";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { spelled } from "../fixtures/dataset-steps.js";
import { batchesOn, inZoneTwo, killingB, nodeOf, sorted } from "../fixtures/datasets.js";

vi.setConfig({ testTimeout: 240_000 });

const directory = mkdtempSync(join(tmpdir(), "skein-data-"));
let nodes: NodeProcess[];
let runtime: Runtime;

beforeAll(async () => {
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

it("sorts more than the stores' memory, and writes each row once although a node is lost", () =>
	runtime.run(async () => {
		const rows = Array.from({ length: 1_200 }, (_, n) => ({ key: (n * 7) % 1_200, text: `${n}`.padEnd(10_000) }));
		const killed = join(directory, "killed");
		await killingB(sorted(fromItems(rows, { partitionSize: "1Mi" })), killed).writeJsonl(`${directory}/out/`);
		expect(existsSync(killed)).toBe(true);
		const written = await readJsonl<{ key: number }>(`${directory}/out/`).toArray();
		expect(written.map(({ key }) => key)).toEqual([...rows.keys()]);
	}));
