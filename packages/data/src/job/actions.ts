/** The ways to run a plan. */
import { SharedValue } from "@skein/runtime/seam";
import { checkOptions, invalid, otherOptions, show } from "../check-arguments.js";
import { toAddress } from "../formats/addresses.js";
import type { Sink } from "../formats/format.js";
import { createSink, WRITERS } from "../formats/options.js";
import { writeRows } from "../formats/write-rows.js";
import type { Plan, UserFunction } from "../plan.js";
import { BlockWriter, InitialValue, readBlocks } from "../task/blocks.js";
import type { Block, Fold, OutputBlock } from "../task/task.js";
import { type DatasetRunOptions, Job } from "./job.js";
import type { BlockReference } from "./job-blocks.js";
import { collect } from "./map-in-order.js";
import { realAddress, refuseOverlap } from "./output-directory.js";
import type { Piece } from "./pieces.js";
import { openPipeline, type PipelineOptions } from "./pipeline.js";
import { writeDirectory } from "./write-directory.js";

/** The options that all writers take. */
export interface DatasetWriteOptions extends DatasetRunOptions {
	/**
	 * Skips the partitions that an earlier run with `resume` has written to this directory. Fails with SKEIN_DATA_CHANGED
	 * if the inputs or the code have changed since. Default false.
	 */
	readonly resume?: boolean;
}

const RUN_OPTIONS = ["progress", "signal", "place", "checkCode"] as const;
/** `reduce` merges the results of this many partitions in one task. */
const MAX_UNMERGED_RESULTS = 32;

export async function count(plan: Plan, options: DatasetRunOptions): Promise<number> {
	checkOptions("count", options, RUN_OPTIONS);
	return withJob(new Job("count", plan, options), async (job) => {
		const pipeline = await openPipeline(job, plan);
		let rows = 0;
		for await (const { summary } of pipeline.results({ kind: "count" }, job.summaryLimits)) rows += summary.rows;
		return rows;
	});
}

export async function toArray(plan: Plan, options: DatasetRunOptions): Promise<unknown[]> {
	checkOptions("toArray", options, RUN_OPTIONS);
	return withJob(new Job("toArray", plan, options), async (job) => (await collect(batchesOf(job, plan))).flat());
}

export async function take(plan: Plan, limit: number, options: DatasetRunOptions): Promise<unknown[]> {
	checkOptions("take", options, RUN_OPTIONS);
	if (!Number.isInteger(limit) || limit < 0)
		throw invalid("take", `expected a whole number of at least 0, not ${show(limit)}`);
	if (limit === 0) return [];
	return withJob(new Job("take", plan, options), async (job) => {
		const pipeline = await openPipeline(job, plan, { isLazy: true });
		const rows: unknown[] = [];
		// The first partition usually has enough rows. Each one that does not allows another concurrent task.
		let width = 1;
		const limits = { ...job.limits, running: () => Math.min(width, job.limits.running()) };
		for await (const { blocks } of pipeline.results({ kind: "rows", limit }, limits)) {
			for await (const batch of fetchRows(job, blocks)) rows.push(...batch);
			if (rows.length >= limit) break;
			width += 1;
		}
		return rows.slice(0, limit);
	});
}

export async function reduce(plan: Plan, given: Fold<UserFunction>, options: DatasetRunOptions): Promise<unknown> {
	checkOptions("reduce", options, RUN_OPTIONS);
	return withJob(new Job("reduce", plan, options), async (job) => {
		const fold = await job.sendFold(given);
		const merge = async ([initial, ...items]: unknown[]): Promise<unknown> => {
			const output = { kind: "reduce", fold: { ...fold, initial, add: fold.merge } } as const;
			if (items.length === 0) return initial;
			const blocks = items.map((item) => new BlockWriter().add(item).finish());
			return (await job.run({ input: { kind: "blocks", blocks }, steps: [], output })).value;
		};
		const pipeline = await openPipeline(job, plan, { ending: "reduce" });
		let values: unknown[] = [];
		for await (const { summary, value } of pipeline.results(
			{ kind: "reduce", fold },
			{ ...job.limits, ahead: MAX_UNMERGED_RESULTS },
		))
			if (summary.rows > 0 && values.push(value) > MAX_UNMERGED_RESULTS) values = [await merge(values)];
		return values.length === 0 ? new InitialValue(fold.initial).copy() : merge(values);
	});
}

export async function* iterate(plan: Plan): AsyncGenerator<unknown, void, undefined> {
	const job = new Job("for await", plan, {});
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
	const [method] = WRITERS[format];
	const sink = createSink(format, otherOptions(method, options, [...RUN_OPTIONS, "resume"]));
	const { resume = false } = options;
	if (typeof to !== "string" || to === "") throw invalid(method, `expected a path or an address, not ${show(to)}`);
	const address = toAddress(to);
	if (address.endsWith("/"))
		return withJob(new Job(method, plan, options), (job) => writeDirectory(job, plan, { sink, address, resume }));
	if (resume)
		throw invalid(
			method,
			'one file is written whole or not at all, so it cannot be resumed; end the name with "/" to write a file for each partition',
		);
	const real = await realAddress(address);
	const onInput = async (piece: Piece): Promise<void> => {
		// A file that the reader names itself is rewritten on purpose, and is replaced only after it has been read.
		if (real !== undefined && piece.input.kind === "files" && !piece.input.source.addresses.includes(address))
			await refuseOverlap(method, piece, (input) => input === real);
	};
	async function* batches(job: Job): AsyncGenerator<unknown[]> {
		yield* batchesOf(job, plan, { onInput });
		job.refuseOnlyBadRows();
	}
	await withJob(new Job(method, plan, options), (job) =>
		writeRows(sink, address, batches(job), { signal: job.signal }),
	);
}

async function* batchesOf(job: Job, plan: Plan, options?: PipelineOptions): AsyncGenerator<unknown[]> {
	const pipeline = await openPipeline(job, plan, options);
	for await (const { blocks } of pipeline.results({ kind: "rows" }, job.limits)) yield* fetchRows(job, blocks);
}

async function* fetchRows(job: Job, blocks: readonly OutputBlock<BlockReference>[]): AsyncGenerator<unknown[]> {
	for (const { data } of blocks) {
		job.signal.throwIfAborted();
		yield* readBlocks([data instanceof SharedValue ? ((await data.value()) as Block) : data]);
		await job.free([data]);
	}
}

async function withJob<T>(job: Job, run: (job: Job) => Promise<T>): Promise<T> {
	try {
		job.signal.throwIfAborted();
		return await run(job);
	} catch (error) {
		throw job.fail(error);
	} finally {
		await job.close();
	}
}
