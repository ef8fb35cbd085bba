// Tests where calls go when the first of two links to a node has broken. After a crash, the second one breaks a moment later.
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
	cluster.program.membership.accept(here);
	cluster.nodes[0]!.membership.accept(there);
	first.lose(new Error("reset"));
	await new Promise((resolve) => setImmediate(resolve));
	const nodesOfCalls = () => new Set([1, 2, 3, 4].map((number) => cluster.spawn(ID, number).node));
	return { cluster, nodesOfCalls };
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
