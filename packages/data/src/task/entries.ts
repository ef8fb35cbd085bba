/** The work of a shuffle inside tasks: giving rows their keys, splitting them into ranges, and sorting one range. */
import type { AnyFunction } from "@skein/registry";
import { BlockWriter, copierOf, inBatches } from "./blocks.js";
import { type Compare, comparerOf, identityOf } from "./keys.js";
import { bind } from "./load-functions.js";
import { isThenable, mapRows } from "./steps.js";
import type { Batches, Cut, Entry, Shuffle, TaskResult } from "./task.js";

/** Rows that are encoded soon after they were made are cheap for the garbage collector. */
const MAX_PENDING_ENTRIES = 128;
const SAMPLES = 48;
/** Steps of the golden ratio cover a block evenly, also if its keys repeat with a period. */
const SAMPLE_STEP = (Math.sqrt(5) - 1) / 2;

type Group = [key: unknown, value: unknown];
type Groups = Map<unknown, Group>;

interface KeyedBatch {
	readonly rows: readonly unknown[];
	readonly keys: readonly unknown[];
	next: number;
}

/** For a `groupBy`, this already combines the rows of each key. */
export async function* toEntries(batches: Batches, { key, fold }: Shuffle): AsyncGenerator<Entry[]> {
	const keyOf = bind(key);
	if (fold === undefined) {
		for await (const rows of batches) yield (await mapRows(rows, keyOf)).map((one, at): Entry => [one, rows[at]]);
		return;
	}
	const initial = copierOf(fold === "count" ? 0 : fold.initial);
	const add = fold === "count" ? (count: unknown) => (count as number) + 1 : bind(fold.add);
	const groups: Groups = new Map();
	for await (const rows of batches) {
		const batch = { rows, keys: await mapRows(rows, keyOf), next: 0 };
		while (batch.next < rows.length) {
			const waiting = addRows(batch, groups, { initial, add });
			if (waiting !== undefined) waiting[1] = await waiting[1];
		}
	}
	yield [...groups.values()];
}

/** Stops at a group whose value is a promise, and returns it. V8 optimizes this loop better outside of a generator. */
function addRows(
	batch: KeyedBatch,
	groups: Groups,
	{ initial, add }: Record<"initial" | "add", AnyFunction>,
): Group | undefined {
	const { rows, keys } = batch;
	while (batch.next < rows.length) {
		const key = keys[batch.next];
		let group = groups.get(identityOf(key));
		if (group === undefined) {
			// A substring would retain the whole text that it was cut from. This copies it.
			group = [typeof key === "string" ? ` ${key}`.slice(1) : key, initial()];
			groups.set(identityOf(group[0]), group);
		}
		group[1] = add(group[1], rows[batch.next++]);
		if (isThenable(group[1])) return group;
	}
	return undefined;
}

/** Merges the entries of each key of a `groupBy`. Those of a `sortBy` stay as they are. */
export async function* mergeEntries(batches: Batches, { fold }: Shuffle): AsyncGenerator<Entry[]> {
	if (fold === undefined) return yield* batches as AsyncIterable<Entry[]>;
	const merge = fold === "count" ? (a: unknown, b: unknown) => (a as number) + (b as number) : bind(fold.merge);
	const groups: Groups = new Map();
	for await (const entries of batches) {
		for (const [key, value] of entries as Entry[]) {
			const identity = identityOf(key);
			const group = groups.get(identity);
			if (group === undefined) groups.set(identity, [key, value]);
			else {
				const merged = merge(group[1], value);
				group[1] = isThenable(merged) ? await merged : merged;
			}
		}
	}
	yield [...groups.values()];
}

/** Returns one more block than there are cuts. Each keeps the order of its entries. */
export async function toRanges(
	batches: AsyncIterable<Entry[]>,
	shuffle: Shuffle,
	cuts: readonly Cut[],
): Promise<Omit<TaskResult, "summary">> {
	const compare = comparerOf(shuffle);
	const ranges = Array.from({ length: cuts.length + 1 }, () => ({
		writer: new BlockWriter(),
		pending: [] as Entry[],
		keys: [] as unknown[],
	}));
	for await (const entries of batches) {
		for (const entry of entries) {
			const { writer, pending, keys } = ranges[rangeOf(entry[0], cuts, compare)]!;
			keys.push(entry[0]);
			if (pending.push(entry) === MAX_PENDING_ENTRIES) writer.add(pending.splice(0));
		}
	}
	const blocks = ranges.map(({ writer, pending }) => writer.add(pending).finish());
	const statistics = ranges.map(({ keys }, at) => ({
		rows: keys.length,
		bytes: blocks[at]!.bytes.length,
		keys: sample(keys, compare),
	}));
	return { blocks, statistics };
}

export async function* toSortedRows(batches: Batches, shuffle: Shuffle): AsyncGenerator<unknown[]> {
	const compare = comparerOf(shuffle);
	const all: Entry[] = [];
	for await (const entries of mergeEntries(batches, shuffle)) for (const entry of entries) all.push(entry);
	for (const batch of inBatches(all.sort((a, b) => compare(a[0], b[0]))))
		yield batch.map(([key, value]) => (shuffle.fold === undefined ? value : { key, value }));
}

function rangeOf(key: unknown, cuts: readonly Cut[], compare: Compare): number {
	let low = 0;
	for (let high = cuts.length; low < high; ) {
		const middle = (low + high) >> 1;
		const order = compare(key, cuts[middle]!.key);
		if (order < 0 || (order === 0 && cuts[middle]!.isAfter)) high = middle;
		else low = middle + 1;
	}
	return low;
}

function sample(keys: unknown[], compare: Compare): unknown[] {
	if (keys.length <= SAMPLES) return keys.sort(compare);
	const first = keys.reduce((a, b) => (compare(b, a) < 0 ? b : a));
	const last = keys.reduce((a, b) => (compare(b, a) > 0 ? b : a));
	const samples = Array.from({ length: SAMPLES }, (_, n) => keys[Math.floor(((n * SAMPLE_STEP) % 1) * keys.length)]);
	return [first, ...samples, last].sort(compare);
}
