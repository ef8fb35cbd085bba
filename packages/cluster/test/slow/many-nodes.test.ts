// Tests clusters with more nodes than each node has links.
import { describe, expect, it } from "vitest";
import { SimulatedNodes } from "../simulated-nodes.js";

/** Starts nodes that only know the address of the first one. */
async function cluster(nodes: number, seed = 1): Promise<SimulatedNodes> {
	const all = new SimulatedNodes({ seed });
	all.start("node-0", []);
	for (let number = 1; number < nodes; number += 1) all.start(`node-${number}`, ["node-0"]);
	expect(await all.until(() => all.isAgreed(), 10_000)).toBeLessThanOrEqual(3_000);
	return all;
}

const linksOf = (all: SimulatedNodes): number[] => all.names().map((name) => all.of(name).membership.peers().length);
const eventsOf = (all: SimulatedNodes, name: string, node: string): string[] =>
	all.of(name).events.flatMap((event) => (event.node === node ? [event.kind] : []));

describe("of 60 nodes with one address", () => {
	it("each knows all, and keeps links to few once nobody uses the others (N1) (W124)", async () => {
		const all = await cluster(60);
		await all.pass(120_000);
		expect(all.isAgreed()).toBe(true);
		expect(Math.min(...linksOf(all))).toBeGreaterThanOrEqual(4);
		expect(Math.max(...linksOf(all))).toBeLessThanOrEqual(30);
		const before = all.sent;
		await all.pass(60_000);
		// Only the requests of `Exchange` continue, each without a response. The delay before one is 15 s at least.
		expect(all.sent - before).toBeGreaterThan(0);
		expect(all.sent - before).toBeLessThanOrEqual(60 * 4);
	});

	it("each learns that one died, with a link to it or without (R2) (W125, W126)", async () => {
		const all = await cluster(60);
		await all.pass(120_000);
		all.kill("node-3");
		expect(await all.until(() => all.isAgreed(), 20_000)).toBeLessThanOrEqual(10_000);
		for (const name of all.names()) expect(eventsOf(all, name, "node-3")).toEqual(["joined", "suspected", "lost"]);
	});

	it("each learns at once that one left (W127)", async () => {
		const all = await cluster(60);
		await all.pass(120_000);
		await all.of("node-3").membership.leave();
		all.kill("node-3");
		expect(await all.until(() => all.isAgreed(), 20_000)).toBeLessThanOrEqual(2_000);
		for (const name of all.names()) expect(eventsOf(all, name, "node-3")).toEqual(["joined", "left"]);
	});

	it("no live node is declared lost because it lost links (R1) (W126)", async () => {
		const all = await cluster(60);
		await all.pass(120_000);
		all.part((from, to) => !(from === "node-3" && Number(to.slice(5)) % 2 === 1));
		await all.pass(30_000);
		for (const name of all.names()) expect(eventsOf(all, name, "node-3")).not.toContain("lost");
	});

	it("two sides of a partition reconnect, although each declared the other dead (R3)", async () => {
		const all = await cluster(60);
		await all.pass(120_000);
		const isLeft = (name: string): boolean => Number(name.slice(5)) < 25;
		all.part((from, to) => isLeft(from) === isLeft(to));
		await all.pass(60_000);
		expect([all.of("node-0").membership.members().length, all.of("node-59").membership.members().length]).toEqual([
			24, 34,
		]);
		all.part(() => true);
		expect(await all.until(() => all.isAgreed(), 200_000)).toBeLessThanOrEqual(120_000);
	});

	it.each([1, 3])(
		"%i that are cut off from all others notice it, also of those to which they had no link (R2)",
		async (few) => {
			const all = await cluster(60);
			await all.pass(120_000);
			const isFew = (name: string): boolean => Number(name.slice(5)) < few;
			all.part((from, to) => isFew(from) === isFew(to));
			const isNoticed = (): boolean =>
				all.names().every((name) => all.of(name).membership.members().length === (isFew(name) ? few : 60 - few) - 1);
			expect(await all.until(isNoticed, 60_000)).toBeLessThanOrEqual(30_000);
			all.part(() => true);
			expect(await all.until(() => all.isAgreed(), 200_000)).toBeLessThanOrEqual(120_000);
		},
	);

	it("one older than 0.2.0 gets a link from each, and keeps it (N2) (W128)", async () => {
		const all = await cluster(60);
		const old = all.start("old", ["node-5"], { tellsMembers: false, dialsLate: false });
		await all.pass(120_000);
		expect(old.peers()).toHaveLength(60);
	});
});

it("a node without a link is dialled when it is wanted, and one that does not respond is called by nobody", async () => {
	const all = await cluster(60);
	await all.pass(120_000);
	const { membership } = all.of("node-1");
	const [far, dead] = membership.members().filter(({ connection }) => connection.link === undefined);
	const dialled = membership.connect(far!);
	await all.pass(10);
	await dialled;
	expect(far!.connection.link).toBeDefined();
	all.part((from, to) => from !== dead!.name && to !== dead!.name);
	const inVain = membership.connect(dead!);
	await all.pass(10);
	await inVain;
	expect([dead!.connection.link, dead!.busy]).toEqual([undefined, true]);
});
