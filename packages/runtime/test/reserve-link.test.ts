// Tests where calls go when the first of two links to a node has broken. After a crash, the second one breaks a moment later.
import { setImmediate as nextTurn } from "node:timers/promises";
import { registerFunction } from "@skein/registry";
import { expect, it, onTestFinished } from "vitest";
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
	const pings: (() => void)[] = [];
	Object.assign(here, { ping: (onPong: () => void) => pings.push(onPong) });
	cluster.program.membership.accept(here);
	cluster.nodes[0]!.membership.accept(there);
	first.lose(new Error("reset"));
	await nextTurn();
	const nodesOfCalls = () => new Set([1, 2, 3, 4].map((number) => cluster.spawn(ID, number).node));
	const spawnPinned = () => cluster.spawn(ID, 1, { node: "a" });
	return { cluster, first, nodesOfCalls, spawnPinned, pong: () => pings[0]!() };
}

it("calls go to other nodes for a second", async () => {
	const { cluster, nodesOfCalls } = await breakFirstLink();
	expect(nodesOfCalls()).toEqual(new Set(["b"]));
	cluster.clock.advance(1_000);
	expect(nodesOfCalls()).toContain("a");
});

it("calls that no other node can run wait until the second link responds, and keep their order", async () => {
	const { spawnPinned, pong } = await breakFirstLink();
	const calls = [spawnPinned(), spawnPinned()];
	expect(calls.map(({ isQueued }) => isQueued)).toEqual([true, true]);
	pong();
	expect([...calls, spawnPinned()].map(({ sentAs }) => sentAs)).toEqual([1, 2, 3]);
});

it("they wait for at most a second, even if another link breaks", async () => {
	const { cluster, first, spawnPinned } = await breakFirstLink();
	const call = spawnPinned();
	cluster.clock.advance(999);
	cluster.program.dispatcher.onLinkLost(first, new Error("reset"));
	expect(call.isQueued).toBe(true);
	cluster.clock.advance(1);
	expect(call).toMatchObject({ node: "a", state: "remote" });
});

it("a full pending queue fails only the calls that exceed the window of the second link", async () => {
	const { cluster, spawnPinned } = await breakFirstLink();
	for (let count = 0; count < 1_000; count += 1) cluster.spawn(ID, 1, { node: "c", waitForNodes: true });
	for (let count = 0; count < 50; count += 1) expect(spawnPinned().isQueued).toBe(true);
	await expect(spawnPinned().handle).rejects.toMatchObject({ code: "SKEIN_OVERLOADED" });
});
