// Tests calls in a cluster with more nodes than each node has links.
import { currentTask, distributed } from "skein";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

const whichOfMany = distributed((): string => currentTask().node);
const numbers: number[] = [];
const noteNumber = distributed((number: number): void => void numbers.push(number));

it("calls reach nodes without an open link, in order, and so do gangs", async () => {
	await using cluster = createTestCluster({ nodes: 34 });
	const { program } = cluster;
	const names = Array.from({ length: 34 }, (_, index) => `node-${index + 1}`);
	// After this time, the links that nobody uses are closed.
	await cluster.advance("70s");
	expect(program.nodes()).toHaveLength(35);
	expect(program.metrics().links).toBeLessThan(20);
	for (const name of names.slice(0, 10)) {
		numbers.length = 0;
		await Promise.all([1, 2, 3, 4].map((number) => program.place().onNode(name).spawnFn(noteNumber, number)));
		expect(numbers).toEqual([1, 2, 3, 4]);
	}
	const members = Array.from({ length: 28 }, () => [whichOfMany] as const);
	const gang = await Promise.all(program.place().spawnGroup(members, "STRICT_SPREAD"));
	expect(new Set(gang).size).toBe(28);
	expect(await Promise.all(names.map((name) => program.place().onNode(name).spawnFn(whichOfMany)))).toEqual(names);
	expect(program.metrics().links).toBe(34);
});
