// Tests that groups keep their values and their order in a block, whether or not they are written as JSON.
import { expect, it } from "vitest";
import { readBlocks } from "../src/task/blocks.js";
import { toEntryBlocks } from "../src/task/output-blocks.js";
import type { Block } from "../src/task/task.js";

it("reads back each group exactly", async () => {
	const values = [0.1 + 0.2, -0, "\ud800", Number.NaN, '\ufeff"東京"\n', Infinity, 1e300, undefined, 2n, new Date(0)];
	const batches = [...values.map((value) => ["key", value]), Array.from({ length: 3_000 }, (_, n) => n)];
	const shuffle = { key: { id: "key", captured: [], encoded: [] }, descending: false, fold: "count" } as const;
	const blocks = await toEntryBlocks(batches, { kind: "entries", shuffle }, 4_096);
	expect(blocks.length).toBeGreaterThan(1);
	expect([...readBlocks(blocks.map(({ data }) => data as Block))].flat()).toStrictEqual(batches.flat());
});
