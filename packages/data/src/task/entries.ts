/**
 * The work of a shuffle inside tasks: giving rows their keys, combining groups, and sorting one range. An entry is a key
 * with the user's row or the value of the group. In a batch of entries, keys and values alternate.
 */
import { isThenable } from "@skein/kernel";
import type { AnyFunction } from "@skein/registry";
import { BATCH_VALUES, InitialValue } from "./blocks.js";
import { type Group, Groups } from "./groups.js";
import { copyKey, mutablePartsOf, orderOf } from "./keys.js";
import { bind } from "./load-functions.js";
import { checkpointAt, mapRemaining, throwIfAborted } from "./steps.js";
import type { Batches, Shuffle } from "./task.js";

/** Groups are passed on after exactly this many rows, which bounds their memory and is the same in each run. */
const MAX_COMBINED_ROWS = 2 ** 18;

interface KeyedBatch {
	readonly rows: readonly unknown[];
	/** Empty unless the key function has returned a promise. Then it has the keys from that row on. */
	readonly keys: unknown[];
	next: number;
	end: number;
}

/** For a `groupBy`, this already combines the rows of each key. */
export async function* toEntries(batches: Batches, { key, fold }: Shuffle): AsyncGenerator<unknown[]> {
	const keyOf = bind(key);
	if (fold === undefined) {
		for await (const rows of batches) yield interleave(await keysOf(rows, keyOf), rows);
		return;
	}
	const initial = new InitialValue(fold === "count" ? 0 : fold.initial);
	const add = fold === "count" ? (count: unknown) => (count as number) + 1 : bind(fold.add);
	const groups = new Groups();
	let combined = 0;
	for await (const rows of batches) {
		const batch = { rows, keys: [], next: 0, end: 0 };
		while (batch.next < rows.length) {
			const start = batch.next;
			batch.end = Math.min(rows.length, start + MAX_COMBINED_ROWS - (combined % MAX_COMBINED_ROWS));
			const waiting = addRows(batch, groups, { keyOf, initial, add });
			if (waiting !== undefined) await waiting;
			throwIfAborted();
			combined += batch.next - start;
			if (batch.next > start && combined % MAX_COMBINED_ROWS === 0) yield groups.drain();
		}
	}
	yield groups.drain();
}

/** Dates and arrays are copied at once, because the function may reuse them for the next row. */
function keysOf(rows: readonly unknown[], keyOf: AnyFunction): unknown[] | Promise<unknown[]> {
	const keys: unknown[] = [];
	for (const row of rows) {
		const key = keyOf(row);
		keys.push(typeof key === "object" ? copyKey(key) : key);
		if (isThenable(key)) return awaitKeys(rows, keyOf, keys);
		checkpointAt(keys.length);
	}
	return keys;
}

/**
 * Continues after the first promise, which is the last of `keys`. If two concurrent calls return the same date or array,
 * one may have overwritten the other's key. So both are repeated, and the rest of the batch is done one row at a time.
 */
async function awaitKeys(rows: readonly unknown[], keyOf: AnyFunction, keys: unknown[]): Promise<unknown[]> {
	const owners = new Map<object, number>();
	const serial = new Set<number>();
	const accept = (key: unknown, at: number): unknown => {
		if (typeof key !== "object") return key;
		for (const part of mutablePartsOf(key)) {
			const owner = owners.get(part) ?? at;
			if (owner === at) owners.set(part, at);
			else serial.add(owner).add(at);
		}
		return copyKey(key);
	};
	const settle = (result: unknown, at: number) => Promise.resolve(result).then((key) => accept(key, at));
	const first = keys.length - 1;
	keys[first] = settle(keys[first], first);
	const start = (at: number): unknown => (serial.size > 0 ? serial.add(at) : settle(keyOf(rows[at]), at));
	await mapRemaining([...rows.keys()], start, keys);
	for (const at of [...serial].sort((a, b) => a - b)) {
		keys[at] = copyKey(await keyOf(rows[at]));
		throwIfAborted();
	}
	return keys;
}

function interleave(keys: readonly unknown[], rows: readonly unknown[]): unknown[] {
	const entries: unknown[] = [];
	for (let at = 0; at < rows.length; at += 1) entries.push(keys[at], rows[at]);
	return entries;
}

/** Stops at a key or value that is a promise, and then returns one. V8 optimizes this loop better outside of a generator. */
function addRows(
	batch: KeyedBatch,
	groups: Groups,
	{ keyOf, initial, add }: { keyOf: AnyFunction; initial: InitialValue; add: AnyFunction },
): Promise<unknown> | undefined {
	const { rows, keys, end } = batch;
	while (batch.next < end) {
		const key = keys.length === 0 ? keyOf(rows[batch.next]) : keys[batch.next];
		if (isThenable(key)) {
			keys[batch.next] = key;
			return awaitKeys(rows, keyOf, keys);
		}
		const group = groups.find(key) ?? groups.add(key, initial.copy());
		group.value = add(group.value, rows[batch.next++]);
		if (isThenable(group.value)) return awaitValue(group);
		checkpointAt(batch.next);
	}
	return undefined;
}

async function awaitValue(group: Group): Promise<void> {
	group.value = await group.value;
}

/** Merges the entries of each key of a `groupBy`. Those of a `sortBy` stay as they are. */
export async function* mergeEntries(batches: Batches, { fold }: Shuffle): AsyncGenerator<unknown[]> {
	if (fold === undefined) return yield* batches;
	const merge = fold === "count" ? (a: unknown, b: unknown) => (a as number) + (b as number) : bind(fold.merge);
	const groups = new Groups();
	for await (const entries of batches) {
		for (let at = 0; at < entries.length; at += 2) {
			const key = entries[at];
			const value = entries[at + 1];
			const group = groups.find(key);
			if (group === undefined) groups.add(key, value);
			else {
				const merged = merge(group.value, value);
				group.value = isThenable(merged) ? await merged : merged;
			}
		}
	}
	yield groups.drain();
}

export async function* toSortedRows(batches: Batches, shuffle: Shuffle): AsyncGenerator<unknown[]> {
	const [keys, rows]: [unknown[], unknown[]] = [[], []];
	for await (const entries of mergeEntries(batches, shuffle)) {
		for (let at = 0; at < entries.length; at += 2) {
			keys.push(entries[at]);
			rows.push(shuffle.fold === undefined ? entries[at + 1] : { key: entries[at], value: entries[at + 1] });
		}
	}
	const order = orderOf(keys, shuffle);
	for (let at = 0; at < order.length; at += BATCH_VALUES) yield order.slice(at, at + BATCH_VALUES).map((n) => rows[n]);
}
