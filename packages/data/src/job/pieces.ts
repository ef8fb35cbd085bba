/**
 * Divides files and items into the inputs of tasks. The division depends only on the data, and not on the cluster, so
 * sums of floats and the files of a resumed job are the same everywhere.
 */
import { ByteWriter, encodeValue } from "@skein/codec";
import { listFiles } from "@skein/files";
import { invalid } from "../check-arguments.js";
import type { Source } from "../formats/format.js";
import { partitionsOf } from "../formats/partitions.js";
import type { Plan } from "../plan.js";
import type { Input } from "../task/task.js";

/** A partition that is ready to be processed. */
export interface Piece {
	readonly input: Input;
	readonly bytes: number;
	/** Plain data that differs if the rows do. */
	readonly identity: unknown;
}

/** The runtime can recompute a lost result only if the arguments of its call were below 1 MiB. */
export const MAX_INLINE_BYTES = 512 * 1024;
/** A small input is divided, too, because the function may be slow. */
const WANTED_PARTITIONS = 32;
const MIN_PARTITION_BYTES = 64 * 1024;
const MAX_PARTITION_BYTES = 16 * 1024 * 1024;
const MAX_MEASURED_FILES = 1_000;

export async function* filePieces(source: Source, plan: Plan, signal: AbortSignal): AsyncGenerator<Piece> {
	const partitionBytes = plan.partitionBytes ?? (await choosePartitionBytes(source, signal));
	for await (const partition of partitionsOf(source, { partitionBytes, signal }))
		yield { input: { kind: "files", source, partition }, bytes: partition.bytes, identity: partition };
}

async function choosePartitionBytes({ addresses }: Source, signal: AbortSignal): Promise<number> {
	let bytes = 0;
	let files = 0;
	const share = (): number => Math.max(MIN_PARTITION_BYTES, Math.ceil(bytes / WANTED_PARTITIONS));
	for (const address of addresses) {
		// Some web servers reveal a size only with a download.
		if (/^https?:/i.test(address)) return MAX_PARTITION_BYTES;
		for await (const { size } of listFiles(address, { signal })) {
			bytes += size;
			files += 1;
			if (share() >= MAX_PARTITION_BYTES) return MAX_PARTITION_BYTES;
			if (files === MAX_MEASURED_FILES) return share();
		}
	}
	return share();
}

/** Iterators and streams that a run has read. Another run would silently get no rows. */
const consumed = new WeakSet<object>();

export async function* itemPieces(
	input: Iterable<unknown> | AsyncIterable<unknown>,
	plan: Plan,
): AsyncGenerator<Piece> {
	if (consumed.has(input))
		throw invalid("fromItems", "an earlier run has read this iterator; pass an array to run a dataset twice");
	if ("next" in input || "pipe" in input || "getReader" in input) consumed.add(input);
	const batch = plan.steps.find((step) => step.kind === "mapBatches")?.size ?? 1;
	const writer = new ByteWriter();
	const items: unknown[] = [];
	let seen = 0;
	const cut = (): Piece => {
		const piece = { input: { kind: "items", items: items.splice(0) }, bytes: writer.position } as const;
		writer.position = 0;
		return { ...piece, identity: piece.input.items };
	};
	for await (const item of input) {
		encodeValue(writer, item, `item ${seen} of fromItems`);
		items.push(item);
		seen += 1;
		// Without a known length, partitions grow with what has been read.
		const wanted = (Array.isArray(input) ? input.length : seen) / WANTED_PARTITIONS;
		const isFull = plan.partitionBytes === undefined && items.length >= wanted && items.length % batch === 0;
		if (isFull || writer.position >= Math.min(plan.partitionBytes ?? Infinity, MAX_INLINE_BYTES)) yield cut();
	}
	if (items.length > 0) yield cut();
}
