/**
 * Regroups kept entries into ranges of keys that each fit in one task: an external distribution sort. A range that is
 * too large is split again, so neither the memory of a task nor the number of its inputs grows with the data.
 *
 * S1  the blocks of a range stay in the order of the input. So the sort is stable, and groups are merged in order.
 * S2  each split separates the first key of a range from its last, so the recursion ends.
 */
import { SMALL_VALUE_BYTES } from "@skein/runtime/seam";
import { type Compare, comparerOf } from "../task/keys.js";
import type { Cut, OutputBlock, Shuffle } from "../task/task.js";
import type { Job, StageProgress } from "./job.js";
import type { BlockReference } from "./job-blocks.js";
import { collect, mapInOrder } from "./map-in-order.js";
import { MAX_INLINE_BYTES, type Piece, TARGET_PARTITIONS } from "./pieces.js";

type StoredBlock = OutputBlock<BlockReference>;

/** More ranges would make blocks so small that they travel through the program. */
const MAX_RANGES = 32;
/** Samples are inexact, and a range that is a little too large would cost another pass. */
const FILL_FACTOR = 0.6;
/** A small block from each partition of a usual input. Merging those takes less time than another pass. */
const MAX_FEW_GROUPS_BYTES = TARGET_PARTITIONS * SMALL_VALUE_BYTES;

export class Shuffler {
	readonly #job: Job;
	readonly #shuffle: Shuffle;
	readonly #compare: Compare;
	#progress: StageProgress | undefined;
	#splits = 0;

	constructor(job: Job, shuffle: Shuffle) {
		this.#job = job;
		this.#shuffle = shuffle;
		this.#compare = comparerOf(shuffle);
	}

	/** Yields the ranges in the order of their keys. */
	async *pieces(blocks: readonly StoredBlock[]): AsyncGenerator<Piece> {
		yield* this.#ranges(blocks);
		this.#progress?.finish();
	}

	async *#ranges(blocks: readonly StoredBlock[]): AsyncGenerator<Piece> {
		if (blocks.length === 0) return;
		const load = blocks.reduce((sum, block) => sum + this.#loadOf(block), 0);
		if (load <= 1 || this.#areFewGroups(blocks)) return yield this.#pieceOf(blocks);
		const cuts = chooseCuts(blocks, Math.min(MAX_RANGES, Math.ceil(load / FILL_FACTOR)), this.#compare);
		const bundles = this.#bundle(blocks);
		if (cuts.length === 0) {
			// All keys are equal. Rows are then sorted already, but a group must be merged in one task.
			for (const bundle of this.#shuffle.fold === undefined ? bundles : [blocks]) yield this.#pieceOf(bundle);
			return;
		}
		this.#splits += bundles.length;
		this.#progress ??= this.#job.track("shuffle");
		this.#progress.setTotal(this.#splits);
		const parts = mapInOrder(bundles, (bundle) => this.#split(bundle, cuts), this.#job.summaryLimits);
		const split = (await collect(parts)).flat();
		// Splitting merges groups, so they may all fit now.
		if (this.#shuffle.fold !== undefined && this.#bundle(split).length === 1) return yield this.#pieceOf(split);
		for (let at = 0; at <= cuts.length; at += 1) yield* this.#ranges(split.filter(({ range }) => range === at));
	}

	/** Small blocks cannot be lost, so `MAX_INLINE_BYTES` does not apply to a task that has no others. */
	#areFewGroups(blocks: readonly StoredBlock[]): boolean {
		const fits = bytesOf(blocks) <= Math.min(this.#job.rangeBytes, MAX_FEW_GROUPS_BYTES);
		return this.#shuffle.fold !== undefined && fits && blocks.every(({ bytes }) => bytes <= SMALL_VALUE_BYTES);
	}

	async #split(bundle: readonly StoredBlock[], cuts: readonly Cut[]): Promise<readonly StoredBlock[]> {
		const { summary, blocks } = await this.#job.run({
			input: { kind: "blocks", blocks: bundle.map(({ data }) => data) },
			steps: [],
			output: { kind: "entries", shuffle: this.#shuffle, cuts },
		});
		// Each entry is read as two values.
		this.#progress?.add({ ...summary, rowsRead: summary.rowsRead / 2 }, bytesOf(bundle));
		return blocks;
	}

	#bundle(blocks: readonly StoredBlock[]): StoredBlock[][] {
		const bundles: StoredBlock[][] = [];
		let load = Infinity;
		for (const block of blocks) {
			load += this.#loadOf(block);
			if (load > 1) {
				bundles.push([]);
				load = this.#loadOf(block);
			}
			bundles.at(-1)!.push(block);
		}
		return bundles;
	}

	/** The share of one task's input that the block takes. Small blocks are sent inside the call. */
	#loadOf({ bytes }: StoredBlock): number {
		return (
			bytes / (bytes > SMALL_VALUE_BYTES ? this.#job.rangeBytes : Math.min(this.#job.rangeBytes, MAX_INLINE_BYTES))
		);
	}

	#pieceOf(blocks: readonly StoredBlock[]): Piece {
		return {
			input: { kind: "blocks", blocks: blocks.map(({ data }) => data), shuffle: this.#shuffle },
			bytes: bytesOf(blocks),
			// Equal keys do not show that the same rows have them.
			identity: blocks.map(({ count, checksum }) => [count, checksum]),
		};
	}
}

const bytesOf = (blocks: readonly StoredBlock[]): number => blocks.reduce((sum, { bytes }) => sum + bytes, 0);

/** Cuts at the quantiles of the samples. A frequent key gets a range of its own. Empty if all keys are equal. */
function chooseCuts(blocks: readonly StoredBlock[], ranges: number, compare: Compare): Cut[] {
	const samples = blocks
		.flatMap(({ keys, bytes }) => keys.map((key) => ({ key, bytes: bytes / keys.length })))
		.sort((a, b) => compare(a.key, b.key));
	const distinct: typeof samples = [];
	for (const sample of samples) {
		const last = distinct.at(-1);
		if (last !== undefined && compare(last.key, sample.key) === 0) last.bytes += sample.bytes;
		else distinct.push(sample);
	}
	if (distinct.length === 1) return [];
	const share = bytesOf(blocks) / ranges;
	const cuts: Cut[] = [];
	let filled = 0;
	for (const [at, { key, bytes }] of distinct.entries()) {
		const isLast = at === distinct.length - 1;
		if (at > 0 && (bytes >= share || (isLast && cuts.length === 0))) cuts.push({ key, isAfter: false });
		filled += bytes;
		if (filled < share || isLast) continue;
		cuts.push({ key, isAfter: true });
		filled = 0;
	}
	return cuts;
}
