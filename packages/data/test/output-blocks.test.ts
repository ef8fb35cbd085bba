// Tests that groups keep their values and their order in a block, whether or not they are written as JSON.
import { expect, it } from "vitest";
import { readBlocks } from "../src/task/blocks.js";
import { toEntryBlocks } from "../src/task/output-blocks.js";
import type { Block } from "../src/task/task.js";

const shuffle = { key: { id: "key", captured: [], encoded: [] }, descending: false, fold: "count" } as const;

it("gives each range its groups, in order", async () => {
	const batches = [
		["c", 1, "a", 2, "b", 3],
		["b", 4n, "a", 5n],
		["d", 6, "a", 7],
	];
	const cuts = [
		{ key: "a", isAfter: true },
		{ key: "c", isAfter: false },
	];
	const blocks = await toEntryBlocks(batches, { kind: "entries", shuffle, cuts }, 4_096);
	expect(blocks.map(({ range, data }) => [range, [...readBlocks([data as Block])].flat()])).toEqual([
		[0, ["a", 2, "a", 5n, "a", 7]],
		[1, ["b", 3, "b", 4n]],
		[2, ["c", 1, "d", 6]],
	]);
});

it("reads back each group exactly", async () => {
	const values = [0.1 + 0.2, -0, "\ud800", Number.NaN, '\ufeff"東京"\n', Infinity, 1e300, undefined, 2n, new Date(0)];
	const batches = [...values.map((value) => ["key", value]), Array.from({ length: 3_000 }, (_, n) => n)];
	const blocks = await toEntryBlocks(batches, { kind: "entries", shuffle }, 4_096);
	expect(blocks.length).toBeGreaterThan(1);
	expect([...readBlocks(blocks.map(({ data }) => data as Block))].flat()).toStrictEqual(batches.flat());
});
