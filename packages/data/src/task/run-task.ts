/** The one distributed function of datasets. It reads a partition, applies the fused steps, and makes the output. */
import { checkpoint, isThenable } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";
import type { StoredFile } from "../formats/format.js";
import { readPartition } from "../formats/read-partition.js";
import { writeRows } from "../formats/write-rows.js";
import { InitialValue, readBlocks } from "./blocks.js";
import { mergeEntries, toEntries, toSortedRows } from "./entries.js";
import { bind, loadFunctions } from "./load-functions.js";
import { toEntryBlocks, toRowBlocks } from "./output-blocks.js";
import { applyStep, throwIfAborted } from "./steps.js";
import {
	type Batches,
	type Fold,
	type Input,
	MAX_REPORTED_ROWS,
	type Output,
	type Summary,
	type Task,
	type TaskResult,
} from "./task.js";

export async function runTask(task: Task): Promise<TaskResult> {
	const refusal = await loadFunctions(task);
	const { input, steps, output } = task;
	const summary: Summary = { rowsRead: 0, rows: 0, skipped: 0, problems: [] };
	if (refusal !== undefined) return { blocks: [], summary, refusal };
	let batches = read(input, summary);
	if (output.kind === "rows" && output.limit !== undefined) batches = startSmall(batches, output.limit);
	batches = steps.reduce<Batches>(applyStep, counted(batches, summary, "rowsRead"));
	return { blocks: [], ...(await createOutput(counted(batches, summary, "rows"), task)), summary };
}

function read(input: Input, summary: Summary): Batches {
	if (input.kind === "blocks") {
		const batches = readBlocks(input.blocks);
		return input.shuffle === undefined ? batches : toSortedRows(batches, input.shuffle);
	}
	return readPartition(input.source, input.partition, {
		signal: abortSignal(),
		onBadRow(row) {
			summary.skipped += 1;
			if (summary.skipped <= MAX_REPORTED_ROWS) summary.problems.push(row);
		},
	});
}

/** The task's signal also fires when its node begins to drain. Reading `task.signal` would discard the result then. */
function abortSignal(): AbortSignal {
	throwIfAborted();
	const task = findCurrentTask()!;
	const aborted = new AbortController();
	task.ownSignal.addEventListener("abort", () => task.aborted && aborted.abort(task.ownSignal.reason));
	return aborted.signal;
}

/** Doubles the size of batches, so that `take(3)` does not call a slow function for a thousand rows. */
async function* startSmall(batches: Batches, first: number): AsyncGenerator<unknown[]> {
	let size = first;
	for await (const rows of batches)
		for (let at = 0; at < rows.length; at += size, size *= 2) yield rows.slice(at, at + size);
}

/** Leaves out empty batches. */
async function* counted(batches: Batches, summary: Summary, count: "rowsRead" | "rows"): AsyncGenerator<unknown[]> {
	for await (const rows of batches) {
		throwIfAborted();
		summary[count] += rows.length;
		if (rows.length > 0) yield rows;
	}
	// A function may have read the signal for the first time in the last batch.
	throwIfAborted();
}

async function createOutput(
	batches: AsyncGenerator<unknown[]>,
	{ output, blockBytes }: Task,
): Promise<Partial<TaskResult>> {
	switch (output.kind) {
		case "rows":
			return { blocks: await toRowBlocks(batches, output, blockBytes) };
		case "count":
			for await (const _ of batches);
			return {};
		case "reduce":
			return { value: await reduce(batches, output.fold) };
		case "entries": {
			const entries = (output.cuts === undefined ? toEntries : mergeEntries)(batches, output.shuffle);
			return { blocks: await toEntryBlocks(entries, output, blockBytes) };
		}
		case "file":
			return { file: await writeUnlessEmpty(batches, output) };
	}
}

async function reduce(batches: Batches, fold: Fold): Promise<unknown> {
	const add = bind(fold.add);
	let value = new InitialValue(fold.initial).copy();
	for await (const rows of batches) {
		for (const row of rows) {
			checkpoint();
			value = add(value, row);
			if (!isThenable(value)) continue;
			value = await value;
			throwIfAborted();
		}
	}
	return value;
}

/** A file without rows would have no columns, and other tools would refuse the directory because of it. */
async function writeUnlessEmpty(
	batches: AsyncGenerator<unknown[]>,
	{ sink, address }: Output & { kind: "file" },
): Promise<StoredFile | undefined> {
	const first = await batches.next();
	if (first.done === true) return undefined;
	async function* all(): AsyncGenerator<unknown[]> {
		yield first.value;
		yield* batches;
	}
	try {
		// A store may never respond. A write to a disk is awaited, so that the job finds all files that it must remove.
		return await writeRows(
			sink,
			address,
			all(),
			/^file:/i.test(address) ? undefined : { signal: abortSignal(), isKnown: true },
		);
	} finally {
		await batches.return(undefined);
	}
}
