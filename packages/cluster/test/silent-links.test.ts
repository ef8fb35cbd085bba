// Tests clusters in which each node has a link to every other one, and some nodes do not reach each other.
import { describe, expect, it } from "vitest";
import { SimulatedNodes } from "./simulated-nodes.js";

/** Links end by themselves when one of their sides receives nothing. */
async function cluster(nodes: number, seed: number): Promise<SimulatedNodes> {
	const all = new SimulatedNodes({ seed, pings: true });
	for (let number = 1; number <= nodes; number += 1) all.start(`node-${number}`, number === 1 ? [] : ["node-1"]);
	await all.until(() => all.isAgreed(), 10_000);
	await all.pass(30_000);
	return all;
}

const eventsOf = (all: SimulatedNodes, name: string, node: string): string[] =>
	all.of(name).events.flatMap((event) => (event.node === node ? [event.kind] : []));

describe.each([
	[3, 1],
	[5, 2],
	[5, 3],
])("of %i nodes (seed %i)", (nodes, seed) => {
	it("none is lost because one other does not reach it: the others ask it (R1) (W126)", async () => {
		const all = await cluster(nodes, seed);
		all.part((from, to) => !(from === "node-2" && to === "node-3"));
		await all.pass(120_000);
		for (const name of all.names()) {
			for (const other of all.names()) expect(eventsOf(all, name, other)).not.toContain("lost");
			expect(all.of(name).membership.members()).toHaveLength(nodes - 1);
			expect(all.of(name).split.standing).toBe("whole");
		}
		expect(eventsOf(all, "node-2", "node-3")).toContain("suspected");
		// Calls from there would not arrive.
		expect(all.of("node-2").membership.find("node-3")).toMatchObject({ busy: true, silent: false });
		all.part(() => true);
		await all.until(() => all.isAgreed(), 60_000);
	});

	it("one that nobody reaches is lost for all, and meets them again (R2)", async () => {
		const all = await cluster(nodes, seed);
		all.part((from, to) => (from === "node-2") === (to === "node-2"));
		const isLost = (): boolean =>
			all.names().every((name) => all.of(name).membership.members().length === (name === "node-2" ? 0 : nodes - 2));
		await all.until(isLost, 30_000);
		all.part(() => true);
		await all.until(() => all.isAgreed(), 60_000);
	});
});

describe("of nodes that may not dial each other's addresses, as on different NATS servers", () => {
	const NAMES = ["a", "b", "c", "d"];
	async function linkedBySeeds(names = NAMES): Promise<SimulatedNodes> {
		const all = new SimulatedNodes({ pings: true, mayDial: false });
		for (const [at, name] of names.entries()) all.start(name, names.slice(0, at));
		await all.until(() => all.isAgreed(), 10_000);
		await all.pass(30_000);
		return all;
	}

	it("none is lost while another one reaches it, because it would keep its actors", async () => {
		const all = await linkedBySeeds();
		all.part((from, to) => ![from, to].includes("d") || [from, to].includes("a"));
		await all.pass(60_000);
		expect(eventsOf(all, "b", "d")).toContain("suspected");
		for (const name of NAMES) {
			expect(NAMES.flatMap((other) => eventsOf(all, name, other))).not.toContain("lost");
			expect(all.of(name).split.standing).toBe("whole");
		}
	});

	it.each(["crashes", "leaves"])(
		"one that has crashed is lost when the only node that reached it %s (G7)",
		async (end) => {
			const all = await linkedBySeeds([...NAMES, "e"]);
			all.part((from, to) => ![from, to].includes("d") || [from, to].includes("a"));
			await all.pass(60_000);
			if (end === "leaves") {
				await all.of("a").membership.leave();
				await all.pass(50);
			}
			for (const name of ["a", "d"]) all.kill(name);
			await all.pass(30_000);
			for (const name of ["b", "c", "e"]) {
				expect(
					all
						.of(name)
						.membership.members()
						.map((member) => member.name),
				).not.toContain("d");
			}
		},
	);

	it("one that refutes a suspicion only after it was lost is a member again", async () => {
		const all = await linkedBySeeds();
		all.part((from, to) => ![from, to].includes("d") || [from, to].includes("a"));
		await all.pass(5_000);
		// Its link to a stays open, but it does not learn of the suspicion in time.
		all.deaf = ["d"];
		await all.until(() => eventsOf(all, "b", "d").includes("lost"), 60_000);
		all.deaf = [];
		await all.until(() => all.of("b").membership.find("d") !== undefined, 120_000);
		expect(all.of("b").membership.find("d")).toMatchObject({ busy: true, silent: false });
	});

	it("none is lost when a node crashes that is not the only one to reach it (G7)", async () => {
		const all = await linkedBySeeds([...NAMES, "e"]);
		all.part((from, to) => ![from, to].includes("d") || [from, to].includes("a"));
		await all.pass(60_000);
		all.kill("e");
		await all.pass(60_000);
		for (const name of ["a", "b", "c"]) expect(eventsOf(all, name, "d")).not.toContain("lost");
	});

	it("the majority continues three idle timeouts after a partition", async () => {
		const all = await linkedBySeeds();
		all.part((from, to) => (from === "d") === (to === "d"));
		const standings = (): string[] => NAMES.map((name) => all.of(name).split.standing);
		await all.pass(25_000);
		expect(standings()).toEqual(["unsure", "unsure", "unsure", "cut-off"]);
		await all.pass(8_000);
		expect(standings()).toEqual(["whole", "whole", "whole", "cut-off"]);
	});
});
