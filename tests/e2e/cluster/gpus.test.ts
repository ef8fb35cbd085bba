// Tests GPUs from the placement to the task. The machine needs no GPU, because Skein only counts them and gives them
// names.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Placer, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clusterOf } from "../../support/cluster-of.js";
import { createGate } from "../../support/create-gate.js";
import { startNode } from "../../support/start-node.js";
import { devices, holdDevices } from "../fixtures/functions.js";

interface Holder {
	readonly node: string;
	readonly gpus: readonly number[];
}

interface Run extends Holder {
	/** The tasks that held their devices when this one started. */
	readonly others: readonly Holder[];
}

/** Makes `count` calls. None ends before `together` of them hold their devices, and then they end one at a time. */
async function holdInTurn(placer: Placer, count: number, together: number): Promise<Run[]> {
	const runs: Run[] = [];
	const holding: (Holder & { end(): PromiseLike<void> })[] = [];
	const started = Array.from({ length: count }, async () => {
		const gate = createGate();
		const call = placer.spawnFn(holdDevices, gate.file);
		const { done, value } = await call.progress.next();
		if (done === true) await call;
		runs.push({ ...(value as Holder), others: [...holding] });
		const end = (): PromiseLike<void> => {
			gate.open();
			return call;
		};
		holding.push({ ...(value as Holder), end });
	});
	const endAll = async (): Promise<void> => {
		for (let left = count; left > 0; left -= 1) {
			await expect.poll(() => holding.length).toBeGreaterThanOrEqual(left === count ? together : 1);
			await holding.shift()!.end();
		}
	};
	await Promise.all([...started, endAll()]);
	return runs;
}

// Nodes in this process get their devices from the configuration, and others from a variable.
describe.each(["memory", "nats"] as const)("over %s", (transport) => {
	it("a task learns which devices it holds, and no two hold one", async ({ skip }) => {
		const gpus = [
			{ model: "H200", memory: "141Gi" },
			{ model: "L4", memory: "24Gi" },
		];
		const cluster = await clusterOf(transport, {}, { gpus });
		if (cluster.missing !== undefined) skip(cluster.missing);
		const { program } = cluster;
		const runs = await holdInTurn(program.place().onGpuNodes(1), 30, 4);
		for (const node of ["a", "b"]) {
			const here = runs.filter((run) => run.node === node);
			expect(new Set(here.flatMap(({ gpus }) => gpus))).toEqual(new Set([0, 1]));
			for (const one of here) {
				expect(one.gpus).toHaveLength(1);
				const others = one.others.filter((other) => other.node === node);
				expect(others.flatMap(({ gpus }) => gpus)).not.toContain(one.gpus[0]);
			}
		}
		expect((await program.place().onGpuNodes(2).spawnFn(devices)).gpus).toEqual([0, 1]);
		expect((await program.place().onGpuNodes({ count: 1, model: "L4" }).spawnFn(devices)).gpus).toEqual([1]);
		expect((await program.spawnFn(devices)).gpus).toEqual([]);
		await expect(program.place().onGpuNodes({ count: 1, memory: "200Gi" }).spawnFn(devices)).rejects.toThrow(
			/lack gpu 200Gi \(need 1, have 0\)/,
		);
		await cluster.close();
	});
});

describe("nodes of one process", () => {
	it("share out the devices of the machine, and the program has none", async () => {
		const gpus = [{ index: 2 }, { index: 5 }, { index: 7 }];
		await using runtime = await createRuntime({ node: { gpus }, localNodes: 2, pool: { threads: 2 } });
		const runs = await holdInTurn(runtime.place().onGpuNodes(1), 6, 3);
		const held = (name: string) => new Set(runs.filter(({ node }) => node === name).flatMap((run) => run.gpus));
		expect([held("node-1"), held("node-2")]).toEqual([new Set([2, 5]), new Set([7])]);
	});
});

describe("skein node --gpu", () => {
	it("takes the model and the memory of its devices", async () => {
		const folder = mkdtempSync(join(tmpdir(), "skein-gpus-"));
		const flags = ["--gpu", "2", "--gpu-model", "L4", "--gpu-memory", "24Gi"];
		await using node = await startNode("described", `unix://${join(folder, "a")}`, ...flags);
		await using program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
		const device = { model: "L4", memory: 24 * 2 ** 30 };
		expect(program.nodes().find(({ name }) => name === "described")).toMatchObject({
			gpus: [
				{ index: 0, ...device },
				{ index: 1, ...device },
			],
			free: { gpu: 2 },
		});
		rmSync(folder, { recursive: true, force: true });
	});
});

describe("one node with two devices", () => {
	let node: Runtime;
	beforeAll(async () => {
		node = await createRuntime({ node: { name: "here", gpus: [{ index: 3 }, { index: 8 }] }, pool: { threads: 4 } });
	});
	afterAll(() => node.shutdown());

	it("puts shares of a device on one, and keeps the other whole", async () => {
		const shared = node.place().onGpuNodes(0.25);
		const runs = await holdInTurn(shared, 4, 4);
		expect(new Set(runs.flatMap(({ gpus }) => gpus)).size).toBe(1);
		expect(node.nodes()[0]).toMatchObject({ free: { gpu: 2 }, gpuFree: [1, 1] });
	});

	it("gives devices to a call that only this node's threads may run, and to one that a task makes", async () => {
		const blocking = node.place().withResources({ gpu: 1 });
		expect((await blocking.spawnFn(devices)).gpus).toHaveLength(1);
		expect(await node.spawnFn(devices)).toMatchObject({ nested: [expect.any(Number)] });
	});
});
