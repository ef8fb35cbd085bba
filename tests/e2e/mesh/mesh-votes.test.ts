/** Tests the votes of a job on the nodes of a simulated cluster. */
import { currentTask, distributed } from "skein";
import { defineJob, diffuse } from "skein/mesh";
import { createTestCluster } from "skein/testing";
import { expect, it, vi } from "vitest";

/** One node has other results than all others. */
const square = distributed((number: number): { square: number } => ({
	square: currentTask().node === "node-2" ? -1 : number * number,
}));
const add = distributed((one: { square: number }, other: { square: number }): { square: number } => ({
	square: one.square + other.square,
}));
const squares = defineJob({ split: (numbers: number[]) => numbers, work: square, merge: add });
const plus = distributed((one: number, other: number): number => one + other);
const same = distributed((number: number): number => number);
const numbers = defineJob({ split: (all: number[]) => all, work: same, merge: plus });

it("warnings say which node was outvoted, and that there were too few nodes", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	try {
		await using cluster = createTestCluster({ nodes: 4 });
		const sum = (replicas: number) =>
			cluster.program.run(() => diffuse(squares, [1, 2, 3, 4, 5, 6, 7, 8], { replicas }));
		const outvoted = expect.stringMatching(/^diffuse: node-2 was outvoted: .* for [1-8] of its pieces$/);

		expect(await sum(3)).toEqual({ square: 204 });
		expect(warn.mock.calls.map(([message]) => message)).toEqual([outvoted]);

		warn.mockClear();
		expect(await sum(5)).toEqual({ square: 204 });
		const few = "diffuse: too few nodes could vote: some pieces have 4 of 5 votes";
		expect(warn.mock.calls.map(([message]) => message)).toEqual([outvoted, few]);
	} finally {
		warn.mockRestore();
	}
});

it("a job runs in each cluster of a process, one after the other", async () => {
	for (const seed of [1, 2]) {
		await using cluster = createTestCluster({ nodes: 3, seed });
		expect(await cluster.program.run(() => diffuse(numbers, [1, 2, 3]))).toBe(6);
	}
});

it.each([0, 6, 1.5])("replicas: %s is refused", async (replicas) => {
	await expect(diffuse(squares, [1], { replicas })).rejects.toThrow("replicas must be a whole number from 1 to 5");
});
