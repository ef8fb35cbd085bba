/**
 * Divides files and items into the inputs of tasks. The division depends only on the data, and not on the cluster, so
 * sums of floats and the files of a resumed job are the same everywhere.
 */
import type { Match } from "@skein/files";
import { type Clock, isThenable } from "@skein/kernel";
import { invalid } from "../check-arguments.js";
import { filesOf, isOnWeb } from "../formats/addresses.js";
import type { Source } from "../formats/format.js";
import { partitionsOf } from "../formats/partitions.js";
import type { Plan } from "../plan.js";
import { BlockWriter } from "../task/blocks.js";
import type { Input } from "../task/task.js";
import type { BlockReference } from "./job-blocks.js";
import { collect } from "./map-in-order.js";

/** A partition that is ready to be processed. */
export interface Piece {
	readonly input: Input<BlockReference>;
	readonly bytes: number;
	/** Plain data that differs if the rows do. */
	readonly identity: unknown;
}

/** The runtime retries a call whose input was lost only if its other arguments are below 1 MiB. */
export const MAX_INLINE_BYTES = 512 * 1024;
/** A small input is divided, too, because the function may be slow. */
export const TARGET_PARTITIONS = 32;
const MIN_PARTITION_BYTES = 64 * 1024;
const MAX_PARTITION_BYTES = 16 * 1024 * 1024;
const MAX_MEASURED_FILES = 1_000;
const TICK = Symbol("tick");
const TICK_MS = 100;

/** Resolves when all files are listed. They are still split while the pieces are read. */
export async function listedFilePieces(source: Source, plan: Plan, signal: AbortSignal): Promise<AsyncIterable<Piece>> {
	const files = await collect(filesOf(source, signal));
	async function* listing(): AsyncGenerator<Match> {
		yield* files;
	}
	return filePieces(source, plan, signal, listing());
}

export async function* filePieces(
	source: Source,
	plan: Plan,
	signal: AbortSignal,
	listing: AsyncGenerator<Match> = filesOf(source, signal),
): AsyncGenerator<Piece> {
	const measured: Match[] = [];
	async function* files(): AsyncGenerator<Match> {
		yield* measured;
		yield* listing;
	}
	try {
		const partitionBytes = plan.partitionBytes ?? (await choosePartitionBytes(listing, measured));
		for await (const partition of partitionsOf(source, { partitionBytes, signal, files: files() })) {
			// A copy of a file has the same rows.
			const identity = { ...partition, ranges: partition.ranges.map(({ inode: _, ...range }) => range) };
			yield { input: { kind: "files", source, partition }, bytes: partition.bytes, identity };
		}
	} finally {
		await listing.return(undefined);
	}
}

/** Moves the first files of the listing to `measured`. */
async function choosePartitionBytes(listing: AsyncIterator<Match>, measured: Match[]): Promise<number> {
	let share = 0;
	while (measured.length < MAX_MEASURED_FILES) {
		const { done, value: file } = await listing.next();
		if (done === true) break;
		measured.push(file);
		share += file.size / TARGET_PARTITIONS;
		// Some web servers reveal a size only with a download.
		if (share >= MAX_PARTITION_BYTES || isOnWeb(file.address)) return MAX_PARTITION_BYTES;
	}
	return Math.max(MIN_PARTITION_BYTES, Math.ceil(share));
}

/** Iterators and streams that a run has read. Another run would silently get no rows. */
const consumed = new WeakSet<object>();
/** Others, such as database cursors, show that they are used up only by having no items any more. */
const hadItems = new WeakSet<object>();
const READ_TWICE = "an earlier run has read this iterator; pass an array to run a dataset twice";

/** @param clock if given, a partition also ends when the input is slow, so that the reader gets what has arrived */
export async function* itemPieces(
	input: Iterable<unknown> | AsyncIterable<unknown>,
	plan: Plan,
	clock?: Clock,
): AsyncGenerator<Piece> {
	if (consumed.has(input)) throw invalid("fromItems", READ_TWICE);
	if ("next" in input || "pipe" in input || "getReader" in input) consumed.add(input);
	const batch = plan.steps.find((step) => step.kind === "mapBatches")?.size ?? 1;
	let writer = new BlockWriter();
	let seen = 0;
	const cut = (): Piece => {
		const block = writer.finish();
		writer = new BlockWriter();
		return { input: { kind: "blocks", blocks: [block] }, bytes: block.bytes.length, identity: block.bytes };
	};
	const fills = (item: unknown): boolean => {
		writer.add(item);
		seen += 1;
		// Without a known length, partitions grow with what has been read.
		const wanted = (Array.isArray(input) ? input.length : seen) / TARGET_PARTITIONS;
		const isFull = plan.partitionBytes === undefined && writer.count >= wanted && writer.count % batch === 0;
		return isFull || writer.byteLength >= Math.min(plan.partitionBytes ?? Infinity, MAX_INLINE_BYTES);
	};
	if (Symbol.asyncIterator in input) {
		for await (const item of clock === undefined ? input : withTicks(input, clock))
			if (item === TICK ? writer.count > 0 : fills(item)) yield cut();
		if (seen > 0) hadItems.add(input);
		else if (hadItems.has(input)) throw invalid("fromItems", READ_TWICE);
	} else for (const item of input) if (fills(isThenable(item) ? await item : item)) yield cut();
	if (writer.count > 0) yield cut();
}

/** Adds a TICK whenever the next item is late. */
async function* withTicks(input: AsyncIterable<unknown>, clock: Clock): AsyncGenerator<unknown> {
	const iterator = input[Symbol.asyncIterator]();
	try {
		for (;;) {
			const next = Promise.resolve(iterator.next());
			const isLate = await new Promise((resolve, reject) => {
				const timer = clock.schedule(TICK_MS, () => resolve(true));
				next.finally(() => timer.cancel()).then(() => resolve(false), reject);
			});
			if (isLate) yield TICK;
			const { done, value } = await next;
			if (done === true) return;
			yield value;
		}
	} finally {
		await iterator.return?.();
	}
}
