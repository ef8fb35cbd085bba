import type { SharedValue } from "@skein/runtime/seam";
import { expect, it } from "vitest";
import { withLineage } from "../src/job/job-blocks.js";

/** Reads the two lost blocks of a task. Each has the number of its run as its value. */
async function readLost(checksumOf: (run: number) => number): Promise<unknown[]> {
	let runs = 0;
	const { blocks } = await withLineage(async () => {
		const run = ++runs;
		const address = { id: `${run}`, node: "a" };
		const data = { address, byteLength: 1, copies: {}, isGone: run === 1, read: () => run, async free() {} };
		return {
			summary: { rows: 2, rowsRead: 2, skipped: 0, problems: [] },
			blocks: [0, 1].map((range) => ({ range, count: 2, bytes: 1, keys: [], checksum: checksumOf(run), data })),
		};
	});
	return Promise.all(blocks.map(({ data }) => (data as SharedValue).value()));
}

it("restores all lost blocks of a task in one run (B1)", async () => {
	expect(await readLost(() => 0)).toEqual([2, 2]);
});

it("fails if the second run has other rows (B2)", async () => {
	await expect(readLost((run) => run)).rejects.toThrow("make the functions deterministic");
});
