// Tests that wrong views of the cluster are mended, and what this costs.
import { expect, it } from "vitest";
import { SimulatedNodes } from "../simulated-nodes.js";

async function cluster(nodes: number): Promise<SimulatedNodes> {
	const all = new SimulatedNodes({ seed: 1 });
	for (let number = 0; number < nodes; number += 1) all.start(`node-${number}`, number === 0 ? [] : ["node-0"]);
	await all.until(() => all.isAgreed(), 10_000);
	await all.pass(120_000);
	return all;
}

const knows = (all: SimulatedNodes, name: string, other: string): boolean =>
	all.of(name).membership.find(other) !== undefined;

it("a node that missed which nodes joined, left and died learns it without a new announcement (W196)", async () => {
	const all = await cluster(60);
	const { membership } = all.of("node-7");
	const linked = membership.peers().map(({ name }) => name);
	// The end of its own links would notify it.
	const [left, dead, seed] = all.names().filter((name) => name !== "node-7" && !linked.includes(name));
	all.deaf = ["node-7"];
	all.start("late", [seed!]);
	await all.of(left!).membership.leave();
	all.kill(left!);
	all.kill(dead!);
	const isAnnounced = (name: string): boolean =>
		knows(all, name, "late") && !knows(all, name, left!) && !knows(all, name, dead!);
	await all.until(() => all.names().every((name) => ["node-7", "late"].includes(name) || isAnnounced(name)), 20_000);
	// The update has reached all nodes by now.
	await all.pass(5_000);
	expect([knows(all, "node-7", left!), knows(all, "node-7", dead!)]).toEqual([true, true]);
	all.deaf = [];
	await all.until(() => all.isAgreed(), 120_000);
});

it("a live node that one other declares dead becomes known to all again", async () => {
	const all = await cluster(60);
	const { membership } = all.of("node-7");
	const far = membership.members().find(({ connection }) => connection.link === undefined)!;
	const { instance, saidName: name, address } = far;
	const [peer] = membership.peers();
	membership.receive(peer!, {
		kind: "members",
		members: [{ instance, name, address, incarnation: 9, status: "dead" }],
	});
	expect(knows(all, "node-7", far.name)).toBe(false);
	await all.until(() => all.isAgreed(), 120_000);
});

it("each node sends as many messages in a cluster of 80 as in one of 40", async () => {
	const rates: number[] = [];
	for (const nodes of [40, 80]) {
		const all = await cluster(nodes);
		const before = all.sent;
		await all.pass(600_000);
		rates.push((all.sent - before) / nodes / 10);
	}
	// Two requests a minute, and no responses.
	for (const rate of rates) expect(rate).toBeCloseTo(2, 0);
});

it("a node that nobody reaches is forgotten, whoever has announced it", async () => {
	const all = await cluster(60);
	const { membership } = all.of("node-7");
	const node = { name: "ghost", labels: {}, taints: [], capacity: { cpu: 4 }, threads: 2 };
	const ghost = { instance: "ffff", name: "ghost", address: "memory://ghost", incarnation: 3, node };
	membership.receive(membership.peers()[0]!, { kind: "members", members: [ghost] });
	await all.until(() => all.names().every((name) => knows(all, name, "ghost")), 5_000);
	await all.until(() => all.isAgreed(), 60_000);
});
