// Tests that the reply of a task that has outlived its deadline never settles a later call.
import { SLOT_MASK } from "@skein/kernel";
import { registerFunction } from "@skein/registry";
import { expect, it, onTestFinished } from "vitest";
import { SimulatedCluster } from "./simulated-cluster.js";

const ID = "late-replies/echo";
registerFunction((number: number) => number, { id: ID });
/** After this many calls in a row, their ids repeat. */
const GENERATIONS = 2_048;

/** Starts a call whose task still runs after its deadline. */
async function start(where: string) {
	const cluster = new SimulatedCluster(["a"], (number) => number);
	onTestFinished(() => cluster.close());
	await cluster.join();
	const node = cluster.nodes[0]!;
	const link = cluster.links[0]!;
	const caller = where === "another node" ? cluster.program : node;
	const deliver = (): void => {
		link.deliver(Number.POSITIVE_INFINITY);
		link.other.deliver(Number.POSITIVE_INFINITY);
		link.deliver(Number.POSITIVE_INFINITY);
	};
	const begin = (number: number, timeout?: number) => {
		const call = cluster.spawn(ID, number, timeout === undefined ? undefined : { timeout }, caller);
		deliver();
		node.pool.start();
		return call;
	};
	const end = (at: number): void => {
		node.pool.end(at);
		deliver();
	};
	const overdue = begin(0, 10);
	cluster.clock.advance(10);
	deliver();
	expect(overdue.status).toBe("cancelled");
	return { caller, link, begin, end, slot: overdue.call & SLOT_MASK };
}

it.each(["another node", "its own node"])("a late reply from %s does not settle a later call", async (where) => {
	const { caller, begin, end, slot } = await start(where);
	for (let number = 1; number < GENERATIONS; number += 1) {
		begin(number);
		end(1);
	}
	const last = begin(GENERATIONS);
	end(0);
	expect(last.phase).toBe("running");
	end(0);
	expect(last.value).toBe(GENERATIONS);
	expect(caller.dispatcher.pending.size).toBe(0);
	expect([begin(1), begin(2)].map(({ call }) => call & SLOT_MASK)).toContain(slot);
});

it("the slot of an overdue call is used again when its link has ended", async () => {
	const { caller, link, begin, slot } = await start("another node");
	expect(caller.dispatcher.pending.size).toBe(0);
	caller.dispatcher.onLinkLost(link, new Error("lost"));
	expect(begin(1).call & SLOT_MASK).toBe(slot);
});
