/** The ways to run a plan. */

import { checkOptions, invalid, otherOptions, show } from "../check-arguments.js";
import { toAddress } from "../formats/addresses.js";
import type { Sink } from "../formats/format.js";
import { createSink } from "../formats/options.js";
import { writeRows } from "../formats/write-rows.js";
import type { Plan, UserFunction } from "../plan.js";
import { copierOf, readBlocks } from "../task/blocks.js";
import type { Fold } from "../task/task.js";
import { type DatasetRunOptions, Job } from "./job.js";
import { collect } from "./map-in-order.js";
import { openPipeline } from "./pipeline.js";
import { writeDirectory } from "./write-directory.js";

/** The options that all writers take. */
export interface DatasetWriteOptions extends DatasetRunOptions {
	/**
	 * Skips the partitions that an earlier run with `resume` has written to this directory. Fails with SKEIN_DATA_CHANGED
	 * if the inputs or the code have changed since. Default false.
	 */
	readonly resume?: boolean;
}

const RUN_OPTIONS = ["progress", "signal", "place"] as const;
const WRITERS = { lines: "writeLines", jsonl: "writeJsonl", csv: "writeCsv", parquet: "writeParquet" } as const;
/** `reduce` merges the results of this many partitions in one task. */
const MAX_UNMERGED = 32;

export async function count(plan: Plan, options: DatasetRunOptions): Promise<number> {
	checkOptions("count", options, RUN_OPTIONS);
	return withJob("count", options, async (job) => {
		const pipeline = await openPipeline(job, plan);
		let rows = 0;
		for await (const { summary } of pipeline.results({ kind: "count" }, job.summaryLimits)) rows += summary.rows;
		return rows;
	});
}

export async function toArray(plan: Plan, options: DatasetRunOptions): Promise<unknown[]> {
	checkOptions("toArray", options, RUN_OPTIONS);
	return withJob("toArray", options, async (job) => (await collect(batchesOf(job, plan))).flat());
}

export async function take(plan: Plan, limit: number, options: DatasetRunOptions): Promise<unknown[]> {
	checkOptions("take", options, RUN_OPTIONS);
	if (!Number.isInteger(limit) || limit < 0)
		throw invalid("take", `expected a whole number of at least 0, not ${show(limit)}`);
	if (limit === 0) return [];
	return withJob("take", options, async (job) => {
		const pipeline = await openPipeline(job, plan, { isLazy: true });
		const rows: unknown[] = [];
		// The first partition usually has enough rows. Each one that does not allows another concurrent task.
		let width = 1;
		const limits = { ...job.limits, running: () => Math.min(width, job.limits.running()) };
		for await (const { blocks } of pipeline.results({ kind: "rows", limit }, limits)) {
			for (const batch of readBlocks(blocks)) rows.push(...batch);
			if (rows.length >= limit) break;
			width += 1;
		}
		return rows.slice(0, limit);
	});
}

export async function reduce(plan: Plan, given: Fold<UserFunction>, options: DatasetRunOptions): Promise<unknown> {
	checkOptions("reduce", options, RUN_OPTIONS);
	return withJob("reduce", options, async (job) => {
		const fold = await job.sendFold(given);
		const merge = async ([initial, ...items]: unknown[]): Promise<unknown> => {
			const output = { kind: "reduce", fold: { ...fold, initial, add: fold.merge } } as const;
			return items.length === 0
				? initial
				: (await job.run({ input: { kind: "items", items }, steps: [], output })).value;
		};
		const pipeline = await openPipeline(job, plan, { ending: "reduce" });
		let values: unknown[] = [];
		for await (const { summary, value } of pipeline.results(
			{ kind: "reduce", fold },
			{ ...job.limits, ahead: MAX_UNMERGED },
		))
			if (summary.rows > 0 && values.push(value) > MAX_UNMERGED) values = [await merge(values)];
		return values.length === 0 ? copierOf(fold.initial)() : merge(values);
	});
}

export async function* iterate(plan: Plan): AsyncGenerator<unknown, void, undefined> {
	const job = new Job("for await", {});
	try {
		for await (const batch of batchesOf(job, plan)) for (const row of batch) yield row;
	} catch (error) {
		throw job.fail(error);
	} finally {
		await job.close();
	}
}

export async function write(
	plan: Plan,
	[format, to]: [Sink["format"], string],
	options: DatasetWriteOptions,
): Promise<void> {
	const method = WRITERS[format];
	const sink = createSink(format, otherOptions(method, options, [...RUN_OPTIONS, "resume"]));
	const { resume = false } = options;
	if (typeof to !== "string" || to === "") throw invalid(method, `expected a path or an address, not ${show(to)}`);
	const address = toAddress(to);
	if (address.endsWith("/"))
		return withJob(method, options, (job) => writeDirectory(job, plan, { method, sink, address, resume }));
	if (resume)
		throw invalid(
			method,
			'one file is written whole or not at all, so it cannot be resumed; end the name with "/" to write a file for each partition',
		);
	return withJob(method, options, (job) => writeRows(sink, address, batchesOf(job, plan)));
}

async function* batchesOf(job: Job, plan: Plan): AsyncGenerator<unknown[]> {
	const pipeline = await openPipeline(job, plan);
	for await (const { blocks } of pipeline.results({ kind: "rows" }, job.limits)) yield* readBlocks(blocks);
}

async function withJob<T>(method: string, options: DatasetRunOptions, run: (job: Job) => Promise<T>): Promise<T> {
	const job = new Job(method, options);
	try {
		job.signal.throwIfAborted();
		return await run(job);
	} catch (error) {
		throw job.fail(error);
	} finally {
		await job.close();
	}
}
