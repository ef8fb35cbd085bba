/** The work of a shuffle inside tasks: giving rows their keys, splitting them into ranges, and sorting one range. */
import { BlockWriter, copierOf, inBatches } from "./blocks.js";
import { type Compare, comparerOf, identityOf } from "./keys.js";
import { bind } from "./load-functions.js";
import { isThenable, mapRows } from "./steps.js";
import type { Batches, Cut, Entry, Shuffle, TaskResult } from "./task.js";

const SAMPLES = 48;
/** Steps of the golden ratio cover a block evenly, also if its keys repeat with a period. */
const SAMPLE_STEP = (Math.sqrt(5) - 1) / 2;

type Groups = Map<unknown, [key: unknown, value: unknown]>;

/** For a `groupBy`, this already combines the rows of each key. */
export async function toEntries(batches: Batches, { key, fold }: Shuffle): Promise<Entry[]> {
	const keyOf = bind(key);
	if (fold === undefined) {
		const entries: Entry[] = [];
		for await (const rows of batches)
			for (const [at, one] of (await mapRows(rows, keyOf)).entries()) entries.push([one, rows[at]]);
		return entries;
	}
	const initial = copierOf(fold === "count" ? 0 : fold.initial);
	const add = fold === "count" ? (count: unknown) => (count as number) + 1 : bind(fold.add);
	const groups: Groups = new Map();
	const groupOf = (one: unknown): [unknown, unknown] => {
		const identity = identityOf(one);
		return groups.get(identity) ?? groups.set(identity, [one, initial()]).get(identity)!;
	};
	for await (const rows of batches) {
		const keys = await mapRows(rows, keyOf);
		for (let at = 0; at < rows.length; at += 1) {
			const group = groupOf(keys[at]);
			const value = add(group[1], rows[at]);
			group[1] = isThenable(value) ? await value : value;
		}
	}
	return [...groups.values()];
}

/** Returns one more range than there are cuts. Each keeps the order of its entries. */
export async function toRanges(batches: Batches, shuffle: Shuffle, cuts: readonly Cut[]): Promise<Entry[][]> {
	const compare = comparerOf(shuffle);
	const ranges = Array.from({ length: cuts.length + 1 }, (): Entry[] => []);
	for (const entry of await mergeEntries(batches, shuffle)) {
		let low = 0;
		for (let high = cuts.length; low < high; ) {
			const middle = (low + high) >> 1;
			const order = compare(entry[0], cuts[middle]!.key);
			if (order < 0 || (order === 0 && cuts[middle]!.isAfter)) high = middle;
			else low = middle + 1;
		}
		ranges[low]!.push(entry);
	}
	return ranges;
}

export async function* toSortedRows(batches: Batches, shuffle: Shuffle): AsyncGenerator<unknown[]> {
	const compare = comparerOf(shuffle);
	const entries = (await mergeEntries(batches, shuffle)).sort((a, b) => compare(a[0], b[0]));
	for (const batch of inBatches(entries))
		yield batch.map(([key, value]) => (shuffle.fold === undefined ? value : { key, value }));
}

export function encodeRanges(ranges: readonly Entry[][], shuffle: Shuffle): Omit<TaskResult, "summary"> {
	const blocks = ranges.map((entries) => new BlockWriter().add(entries).finish());
	const statistics = ranges.map((entries, at) => ({
		rows: entries.length,
		bytes: blocks[at]!.bytes.length,
		keys: sampleKeys(entries, comparerOf(shuffle)),
	}));
	return { blocks, statistics };
}

async function mergeEntries(batches: Batches, { fold }: Shuffle): Promise<Entry[]> {
	if (fold === undefined) {
		const all: Entry[] = [];
		for await (const entries of batches) for (const entry of entries) all.push(entry as Entry);
		return all;
	}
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
	return [...groups.values()];
}

function sampleKeys(entries: readonly Entry[], compare: Compare): unknown[] {
	if (entries.length <= SAMPLES) return sortKeys(entries, compare);
	let first = entries[0]!;
	let last = first;
	for (const entry of entries) {
		if (compare(entry[0], first[0]) < 0) first = entry;
		else if (compare(entry[0], last[0]) > 0) last = entry;
	}
	const samples = Array.from(
		{ length: SAMPLES },
		(_, n) => entries[Math.floor(((n * SAMPLE_STEP) % 1) * entries.length)]!,
	);
	return sortKeys([first, ...samples, last], compare);
}

const sortKeys = (entries: readonly Entry[], compare: Compare): unknown[] =>
	entries.toSorted((a, b) => compare(a[0], b[0])).map(([key]) => key);
