// Tests machines with the same configuration file. Their nodes, their callers, or both then have the same node.name.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterEach, expect, it } from "vitest";
import { type NodeProcess, startNode } from "../../support/start-node.js";
import { whereAmI } from "../fixtures/functions.js";

const directory = mkdtempSync(join(tmpdir(), "skein-names-"));
let nodes: NodeProcess[] = [];
let callers: Runtime[] = [];

afterEach(async () => {
	await Promise.all(callers.map((caller) => caller.shutdown()));
	await Promise.all(nodes.map((node) => node.kill()));
	rmSync(directory, { recursive: true, force: true });
});

it("two nodes and two callers of one name work side by side, and no call is lost", async () => {
	nodes = await Promise.all([1, 2].map((n) => startNode("service", `unix://${join(directory, `${n}.sock`)}`)));
	const config = {
		node: { name: "service" },
		pool: { threads: 0 },
		discovery: { static: nodes.map(({ address }) => address) },
	};
	callers = await Promise.all([createRuntime(config), createRuntime(config)]);
	const pids = new Set(nodes.map(({ child }) => child.pid));
	const shares = callers.map((caller) => ({ caller, used: new Set<number>() }));
	// A slow node may get no call of a round, because calls go to whoever is free. So each node also gets one by its name.
	for (let round = 0; round < 20 || shares.some(({ used }) => used.size < pids.size); round += 1) {
		for (const { caller, used } of shares) {
			const named = ["service#2", "service#3"].map((name) => caller.place().onNode(name).spawnFn(whereAmI));
			const places = await Promise.all(Array.from({ length: 20 }, () => caller.spawnFn(whereAmI)));
			for (const { pid } of places) used.add(pid);
			expect(new Set((await Promise.all(named)).map(({ pid }) => pid))).toEqual(pids);
		}
	}
	expect(callers[0]!.nodes().map(({ name }) => name)).toEqual(["service", "service#2", "service#3"]);
});
