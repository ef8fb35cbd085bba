// Tests the size of the batches in which a process writes to an SQL store.
import { SkeinError } from "@skein/kernel";
import { expect, it } from "vitest";
import { RequestBatches } from "../src/sql/request-batches.js";

const MB = 1_000_000;
const MAX_TRIES = 20;

/** A batch with more bytes than `link.capacity` times out, which looks like an outage. */
function start(capacity: number) {
	const link = { capacity, sizes: [] as number[] };
	const batches = new RequestBatches(async (requests) => {
		const size = requests.reduce((sum, { values }) => sum + Number(values[0]), 0);
		link.sizes.push(size);
		if (size > link.capacity) throw new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", "timeout");
		return requests.map(({ number }) => ({ number, value: true }));
	});
	/** Repeats the request, as `StoreConnection` does. Returns whether it was stored. */
	const write = (bytes: number, tries = MAX_TRIES): Promise<boolean> =>
		batches.request<boolean>("write", [bytes], bytes).catch(() => tries > 1 && write(bytes, tries - 1));
	return { link, writeAll: (sizes: readonly number[]) => Promise.all(sizes.map((bytes) => write(bytes))) };
}

it("writes that are too large for a slow link only together are all stored", async () => {
	expect(await start(3 * MB).writeAll(Array(40).fill(MB))).not.toContain(false);
});

it("a write that is too large for a slow link holds up no other", async () => {
	expect(await start(3 * MB).writeAll([10, 5 * MB, 10])).toEqual([true, false, true]);
});

it("after an outage, batches grow to their former size", async () => {
	const { link, writeAll } = start(0);
	await writeAll([MB, MB]);
	link.capacity = Number.POSITIVE_INFINITY;
	await writeAll(Array(200).fill(MB));
	expect(link.sizes.filter((size) => size >= 8 * MB)).not.toEqual([]);
});
