/** Applies users' functions to batches of rows. A synchronous function costs no promise for each row. */
import { forEachConcurrently } from "@skein/files";
import { checkpoint, isThenable } from "@skein/kernel";
import type { AnyFunction } from "@skein/registry";
import { findCurrentTask } from "@skein/runtime/seam";
import { invalid, show } from "../check-arguments.js";
import { bind } from "./load-functions.js";
import type { Batches, Step } from "./task.js";

/** The calls of an asynchronous function that one task has in flight. */
const MAX_CONCURRENT_ROWS = 16;
const MAX_FLATTENED_ROWS = 4096;

export async function* applyStep(batches: Batches, step: Step): AsyncGenerator<unknown[]> {
	const fn = bind(step.fn);
	if (step.kind === "mapBatches") {
		for await (const batch of resize(batches, step.size)) {
			throwIfAborted();
			yield* flatten([await fn(batch)], step.kind);
		}
		return;
	}
	for await (const rows of batches) {
		const results = await mapRows(rows, fn);
		if (step.kind === "map") yield results;
		else if (step.kind === "filter") yield rows.filter((_, at) => results[at]);
		else yield* flatten(results, step.kind);
	}
}

/**
 * A task's signal also fires when its node drains. The task should finish then, unless a user's function has read the signal.
 * That one may have returned early, so the partition must run again on another node.
 */
export function throwIfAborted(): void {
	checkpoint();
	// Tasks on the main thread have no checkpoints.
	const task = findCurrentTask();
	if (task?.aborted === true || task?.isSignalTaken === true) task.ownSignal.throwIfAborted();
}

/** A checkpoint costs as much as a simple function. So after the first rows of a batch, only every 16th has one. */
export function checkpointAt(row: number): void {
	if (row < 16 || row % 16 === 0) checkpoint();
}

function mapRows(rows: readonly unknown[], fn: AnyFunction): unknown[] | Promise<unknown[]> {
	const results: unknown[] = [];
	for (const row of rows) {
		const result = fn(row);
		results.push(result);
		if (isThenable(result)) return mapRemaining(rows, fn, results);
		checkpointAt(results.length);
	}
	return results;
}

/** Continues after the first promise, which is the last of `results`. It settles when no call is in flight. */
export async function mapRemaining(rows: readonly unknown[], fn: AnyFunction, results: unknown[]): Promise<unknown[]> {
	const first = results.length - 1;
	await forEachConcurrently([...rows.keys()].slice(first), MAX_CONCURRENT_ROWS, async (at) => {
		results[at] = await (at === first ? results[at] : fn(rows[at]));
		throwIfAborted();
	});
	return results;
}

async function* resize(batches: Batches, size: number): AsyncGenerator<unknown[]> {
	const batch: unknown[] = [];
	for await (const rows of batches) for (const row of rows) if (batch.push(row) === size) yield batch.splice(0);
	if (batch.length > 0) yield batch;
}

async function* flatten(results: readonly unknown[], method: string): AsyncGenerator<unknown[]> {
	const batch: unknown[] = [];
	// Batches grow, so that `take(1)` does not wait for thousands of rows of a slow generator.
	let size = Array.isArray(results[0]) ? MAX_FLATTENED_ROWS : 1;
	const fills = (row: unknown): boolean => {
		if (isThenable(row)) throw invalid(method, "a row is a promise; return Promise.all(rows) instead");
		if (batch.push(row) < size) return false;
		size = Math.min(2 * size, MAX_FLATTENED_ROWS);
		return true;
	};
	for (const result of results) {
		const rows = typeof result === "object" && result !== null ? result : {};
		if (Symbol.iterator in rows) {
			for (const row of rows as Iterable<unknown>) if (fills(row)) yield batch.splice(0);
		} else if (Symbol.asyncIterator in rows) {
			for await (const row of rows as AsyncIterable<unknown>) if (fills(row)) yield batch.splice(0);
		} else throw invalid(method, `the function returned ${show(result)}; return an array of rows, which may be empty`);
	}
	yield batch;
}
