/**
 * Turns what a task passes on into blocks of bounded size. Each large one goes to the node's object store as soon as it
 * is full, so the memory of a task does not grow with its partition.
 */
import { crc32 } from "node:zlib";
import { findCurrentTask, openObjectStore, SMALL_VALUE_BYTES } from "@skein/runtime/seam";
import { BATCH_VALUES, BlockWriter, suitsJson } from "./blocks.js";
import { type Compare, comparerOf } from "./keys.js";
import type { Batches, Block, Cut, OfferReport, Output, OutputBlock } from "./task.js";

const SAMPLE_KEYS = 48;
/** Steps of the golden ratio cover a block evenly, also if its keys repeat with a period. */
const SAMPLE_STEP = (Math.sqrt(5) - 1) / 2;

/** Returns at least one block. */
export async function toRowBlocks(
	batches: Batches,
	{ limit = Infinity, isKept = false }: Output & { kind: "rows" },
	blockBytes: number,
): Promise<OutputBlock[]> {
	const blocks: OutputBlock[] = [];
	let writer = new BlockWriter();
	let wanted = limit;
	for await (const rows of batches) {
		for (const row of rows.slice(0, wanted)) {
			if (writer.byteLength >= blockBytes) {
				blocks.push(await finish(writer));
				writer = new BlockWriter();
			}
			writer.add(row);
		}
		wanted -= rows.length;
		if (wanted <= 0) break;
	}
	return [...blocks, await finish(writer, isKept)];
}

/** There is one more range than there are cuts. Each keeps the order of its entries, and has no empty block. */
export async function toEntryBlocks(
	batches: Batches,
	{ shuffle, cuts = [] }: Output & { kind: "entries" },
	blockBytes: number,
): Promise<OutputBlock[]> {
	const compare = comparerOf(shuffle);
	const blocks: OutputBlock[] = [];
	const open = () => ({ writer: new BlockWriter(), keys: [] as unknown[] });
	const ranges = Array.from({ length: cuts.length + 1 }, open);
	const flush = async (range: number): Promise<void> => {
		const { writer, keys } = ranges[range]!;
		ranges[range] = open();
		if (keys.length > 0) blocks.push({ ...(await finish(writer)), range, keys: sample(keys, compare) });
	};
	for await (const entries of batches) {
		if (shuffle.fold !== undefined && entries.every(suitsJson)) {
			for (const [range, part] of splitEntries(entries, cuts, compare).entries()) {
				for (let at = 0; at < part.length; at += BATCH_VALUES) {
					const { writer, keys } = ranges[range]!;
					const batch = part.slice(at, at + BATCH_VALUES);
					keys.push(...batch.filter((_, index) => index % 2 === 0));
					writer.addAsJson(batch);
					if (writer.byteLength >= blockBytes) await flush(range);
				}
			}
			continue;
		}
		for (let at = 0; at < entries.length; at += 2) {
			const range = rangeOf(entries[at], cuts, compare);
			const { writer, keys } = ranges[range]!;
			keys.push(entries[at]);
			if (writer.add(entries[at]).add(entries[at + 1]).byteLength >= blockBytes) await flush(range);
		}
	}
	for (const range of ranges.keys()) await flush(range);
	return blocks;
}

async function finish(writer: BlockWriter, isKept = true): Promise<OutputBlock> {
	const block = writer.finish();
	const bytes = block.bytes.length;
	const known = { count: writer.count, bytes, checksum: crc32(block.bytes), range: 0, keys: [] };
	return { ...known, data: isKept && bytes > SMALL_VALUE_BYTES ? await keep(block) : block };
}

/** Only older reports can be dropped, and the task waits until the job has acted on this one. */
async function keep(block: Block): Promise<string> {
	const task = findCurrentTask()!;
	return (await openObjectStore()).offer(task, block, (offer) =>
		task.report({ "skein.block": offer } satisfies OfferReport),
	);
}

function splitEntries(entries: unknown[], cuts: readonly Cut[], compare: Compare): unknown[][] {
	if (cuts.length === 0) return [entries];
	const parts = Array.from({ length: cuts.length + 1 }, (): unknown[] => []);
	for (let at = 0; at < entries.length; at += 2)
		parts[rangeOf(entries[at], cuts, compare)]!.push(entries[at], entries[at + 1]);
	return parts;
}

function rangeOf(key: unknown, cuts: readonly Cut[], compare: Compare): number {
	let low = 0;
	for (let high = cuts.length; low < high;) {
		const middle = (low + high) >> 1;
		const order = compare(key, cuts[middle]!.key);
		if (order < 0 || (order === 0 && cuts[middle]!.isAfter)) high = middle;
		else low = middle + 1;
	}
	return low;
}

function sample(keys: unknown[], compare: Compare): unknown[] {
	if (keys.length <= SAMPLE_KEYS) return keys.sort(compare);
	const first = keys.reduce((a, b) => (compare(b, a) < 0 ? b : a));
	const last = keys.reduce((a, b) => (compare(b, a) > 0 ? b : a));
	const samples = Array.from(
		{ length: SAMPLE_KEYS },
		(_, n) => keys[Math.floor(((n * SAMPLE_STEP) % 1) * keys.length)],
	);
	return [first, ...samples, last].sort(compare);
}
