/** Tests how soon other nodes do the work of one that has died or drains. */
import { currentTask, distributed } from "skein";
import { defineJob, diffuse } from "skein/mesh";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

/** The pieces in the order in which they began, and on which node. */
const begun: { readonly node: string; readonly piece: number }[] = [];
const sleepFor = distributed(async (piece: number): Promise<number> => {
	begun.push({ node: currentTask().node, piece });
	await new Promise((resolve) => setTimeout(resolve, 5_000));
	return piece;
});
const plus = distributed((one: number, other: number): number => one + other);
const job = defineJob({ split: (pieces: number[]) => pieces, work: sleepFor, merge: plus });

it.each([1, 2, 3])("after a death, its work begins on other nodes within a second (seed %i)", async (seed) => {
	begun.length = 0;
	await using cluster = createTestCluster({ nodes: 8, seed });
	const sum = cluster.program.run(() => diffuse(job, [1, 2, 3, 4]));
	for (let time = 0; begun.length < 4; time += 100) {
		expect(time).toBeLessThan(10_000);
		await cluster.advance("100ms");
	}
	const [{ node }] = begun as [(typeof begun)[0]];
	const lost = begun.filter((one) => one.node === node).map(({ piece }) => piece);
	cluster.kill(node);
	await cluster.advance("1s");
	const again = begun.slice(4).map(({ piece }) => piece);
	expect(again.sort()).toEqual(lost.sort());
	expect(await sum).toBe(10);
});

it("other nodes do the pieces of a node that drains", async () => {
	begun.length = 0;
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	const pieces = Array.from({ length: 60 }, (_, piece) => piece);
	const sum = cluster.program.run(() => diffuse(job, pieces));
	await cluster.advance("3s");
	void cluster.runtimeOf(begun.at(-1)!.node)!.shutdown({ grace: "1m" });
	expect(await sum).toBe(1_770);
});
