// Tests when the blocks of a shuffle need a pass that splits them.
import { SMALL_VALUE_BYTES } from "@skein/runtime/seam";
import { expect, it, vi } from "vitest";
import type { Job } from "../src/job/job.js";
import { collect } from "../src/job/map-in-order.js";
import { Shuffler } from "../src/job/shuffle.js";

const small = (count: number): number[] => Array.from({ length: count }, () => SMALL_VALUE_BYTES);

it.each([
	{ what: "32 small blocks of groups", fold: "count", sizes: small(32), isSplit: false },
	{ what: "more of them", fold: "count", sizes: small(33), isSplit: true },
	{
		what: "small blocks and one that can be lost",
		fold: "count",
		sizes: [...small(20), SMALL_VALUE_BYTES + 1],
		isSplit: true,
	},
	{ what: "small blocks of sorted rows", fold: undefined, sizes: small(32), isSplit: true },
] as const)("$what are split: $isSplit", async ({ fold, sizes, isSplit }) => {
	const run = vi.fn(async () => ({ blocks: [], summary: { rowsRead: 0 } }));
	const job = {
		run,
		rangeBytes: 128 * SMALL_VALUE_BYTES,
		summaryLimits: { running: () => 1, signal: new AbortController().signal },
		track: () => ({ setTotal() {}, add() {}, finish() {} }),
	};
	const data = { bytes: new Uint8Array(), ends: new Uint32Array() };
	const blocks = sizes.map((bytes) => ({ data, bytes, count: 4, checksum: 0, range: 0, keys: ["a", "b"] }));
	const shuffle = { key: { id: "key", captured: [], encoded: [] }, descending: false, fold };
	await collect(new Shuffler(job as unknown as Job, shuffle).pieces(blocks));
	expect(run.mock.calls.length > 0).toBe(isSplit);
});
