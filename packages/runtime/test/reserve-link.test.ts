// Tests where calls go when the first of two links to a node has broken. After a crash, the second one breaks a moment later.
import { setImmediate as nextTurn } from "node:timers/promises";
import { NO_BYTES } from "@skein/kernel";
import { registerFunction } from "@skein/registry";
import { expect, it, onTestFinished } from "vitest";
import type { PlanOverrides } from "../src/call/merge-options.js";
import { withChunk } from "../src/map/chunk-call.js";
import { SimulatedCluster } from "./simulated-cluster.js";
import { SimulatedLink } from "./simulated-link.js";

const ID = "reserve-link/echo";
registerFunction((number: number) => number, { id: ID });

async function breakFirstLink() {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number);
	onTestFinished(() => cluster.close());
	await cluster.join();
	const first = cluster.links.find(({ peer }) => peer.node.name === "a")!;
	const [here, there] = SimulatedLink.pair(first.other.peer, first.peer);
	cluster.program.membership.accept(here);
	cluster.nodes[0]!.membership.accept(there);
	first.lose(new Error("reset"));
	await nextTurn();
	const nodesOfCalls = () => new Set([1, 2, 3, 4].map((number) => cluster.spawn(ID, number).node));
	function spawnItem(attempts: number, overrides?: PlanOverrides) {
		const chunk = { attempts, budget: 1, omitsItem: false, asksThreads: false, captured: NO_BYTES, items: NO_BYTES };
		return cluster.spawn(ID, 1, { node: "a", ...overrides }, undefined, undefined, (call) =>
			Object.assign(call, { plan: withChunk(call.plan, chunk) }),
		);
	}
	return { cluster, first, nodesOfCalls, spawnItem };
}

it("calls go to other nodes for a second", async () => {
	const { cluster, nodesOfCalls } = await breakFirstLink();
	expect(nodesOfCalls()).toEqual(new Set(["b"]));
	cluster.clock.advance(1_000);
	expect(nodesOfCalls()).toContain("a");
});

it("a call that no other node can run uses the second link at once", async () => {
	const { cluster } = await breakFirstLink();
	expect(cluster.spawn(ID, 1, { node: "a" })).toMatchObject({ node: "a", state: "remote" });
});

it("so does a map item in its first attempt, with a short timeout, or when the pending queue is full", async () => {
	const { spawnItem } = await breakFirstLink();
	expect(spawnItem(0).state).toBe("remote");
	expect(spawnItem(1, { timeout: 100 }).state).toBe("remote");
	for (let count = 0; count < 1_000; count += 1) spawnItem(1);
	expect(spawnItem(1).state).toBe("remote");
});

it.each([
	[{}, 1_000],
	[{ timeout: 2_000 }, 200],
	[{ pendingTimeout: 2_000 }, 200],
])("the retry of a pinned map item with %j waits for %i ms, even if another link breaks", async (overrides, delay) => {
	const { cluster, first, spawnItem } = await breakFirstLink();
	const call = spawnItem(1, overrides);
	cluster.clock.advance(delay / 2);
	cluster.program.dispatcher.onLinkLost(first, new Error("reset"));
	await nextTurn();
	expect(call.phase).toBe("pending");
	cluster.clock.advance(delay / 2);
	await nextTurn();
	expect(call).toMatchObject({ node: "a", state: "remote" });
});
