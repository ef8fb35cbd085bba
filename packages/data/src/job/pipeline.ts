/** Takes partitions through the stages of a plan. Each continues as soon as it can, so the stages run concurrently. */
import { endingOf, type Plan, type Stage, stagesOf } from "../plan.js";
import type { Output, Step, TaskResult } from "../task/task.js";
import type { Job, StageProgress } from "./job.js";
import type { BlockReference } from "./job-blocks.js";
import { collect, type Limits, mapInOrder } from "./map-in-order.js";
import { filePieces, itemPieces, listedFilePieces, type Piece } from "./pieces.js";
import { Shuffler } from "./shuffle.js";

/** Files are listed this far ahead of the tasks, so that the remaining time is known early. */
const MAX_LISTED_PARTITIONS = 100_000;

export interface PipelineOptions {
	/** The name of what the last stage does with the rows, if that is more than returning or counting them. */
	readonly ending?: string;
	/** True if the reader will probably stop early, so that nothing is listed ahead. */
	readonly isLazy?: boolean;
	/** True if the files must be listed before the pipeline opens. Those before a shuffle are, in any case. */
	readonly listsFirst?: boolean;
	/** Called with each partition of the files or items. */
	readonly onInput?: ((piece: Piece) => Promise<void>) | undefined;
}

interface RunningStage {
	readonly stage: Stage;
	readonly steps: readonly Step[];
	/** It starts with the first task, so that its rate does not count the wait for earlier stages. */
	progress?: StageProgress;
}

/** Runs everything before the plan's last shuffle, and returns the rest. */
export async function openPipeline(job: Job, plan: Plan, options: PipelineOptions = {}): Promise<Pipeline> {
	const { origin } = plan;
	const all = await piecesOf(job, plan, options);
	const stages: RunningStage[] = [];
	for (const stage of stagesOf(plan, options.ending)) {
		const steps: Step[] = [];
		for (const { place: _, ...step } of stage.steps) steps.push({ ...step, fn: await job.send(step.fn) });
		stages.push({ stage, steps });
	}
	async function* counted(): AsyncGenerator<Piece> {
		let count = 0;
		for await (const piece of all) {
			if (!("of" in origin)) await options.onInput?.(piece);
			count += 1;
			yield piece;
		}
		pipeline.setTotal(count);
	}
	const isLazy = options.isLazy === true || ("items" in origin && !Array.isArray(origin.items));
	const limits = { ...job.limits, ahead: MAX_LISTED_PARTITIONS };
	const pipeline = new Pipeline(
		job,
		stages,
		isLazy ? counted() : mapInOrder(counted(), async (piece) => piece, limits),
	);
	return pipeline;
}

async function piecesOf(job: Job, plan: Plan, options: PipelineOptions): Promise<AsyncIterable<Piece>> {
	const { origin } = plan;
	const { onInput, ending, listsFirst } = options;
	if ("source" in origin) return (listsFirst ? listedFilePieces : filePieces)(origin.source, plan, job.signal);
	if ("items" in origin)
		return itemPieces(origin.items, plan, ending === undefined && job.isPartial ? job.clock : undefined);
	const { key, fold, descending } = origin.shuffle;
	const shuffle = {
		key: await job.send(key),
		fold: typeof fold === "object" ? await job.sendFold(fold) : fold,
		descending,
	};
	const before = await openPipeline(job, origin.of, { ending: endingOf(shuffle), onInput });
	const results = await collect(before.results({ kind: "entries", shuffle }, job.summaryLimits));
	return new Shuffler(job, shuffle).pieces(results.flatMap(({ blocks }) => blocks));
}

interface Processed extends TaskResult<BlockReference> {
	/** Empty for the last result of a partition. In file names, the others sort before it, in order. */
	readonly suffix: string;
}

export const numbered = (index: number): string => String(index).padStart(6, "0");

export class Pipeline {
	readonly #job: Job;
	readonly #stages: readonly RunningStage[];
	readonly pieces: AsyncIterable<Piece>;
	#total: number | undefined;

	constructor(job: Job, stages: readonly RunningStage[], pieces: AsyncIterable<Piece>) {
		this.#job = job;
		this.#stages = stages;
		this.pieces = pieces;
	}

	/** Processes all partitions, and yields their results in order. */
	async *results(output: Output, limits: Limits): AsyncGenerator<Processed> {
		for await (const results of mapInOrder(this.pieces, (piece) => this.process(piece, () => output), limits))
			yield* results;
		for (const { progress } of this.#stages) progress?.finish();
	}

	/** Lists the partitions for a caller that processes them itself. */
	list(): Promise<Piece[]> {
		return collect(mapInOrder(this.pieces, async (piece) => piece, this.#job.limits));
	}

	setTotal(partitions: number): void {
		this.#total = partitions;
		for (const { progress } of this.#stages) progress?.setTotal(partitions);
	}

	/** Rows between stages stay on their nodes. Each of their blocks gets a task, so there may be several results. */
	async process(
		{ input, bytes }: Omit<Piece, "identity">,
		outputOf: (suffix: string) => Output,
		{ at = 0, suffix = "" } = {},
	): Promise<Processed[]> {
		const running = this.#stages[at]!;
		running.progress ??= this.#job.track(running.stage.names.join(" → "), this.#total);
		const { stage, steps, progress } = running;
		const isLast = at === this.#stages.length - 1;
		const output: Output = isLast ? outputOf(suffix) : { kind: "rows", isKept: true };
		const result = await this.#job.run({ input, steps, output }, stage);
		progress.add(result.summary, bytes, suffix === "" ? 1 : 0);
		if (isLast) return [{ ...result, suffix }];
		const results: Processed[] = [];
		for (const [n, { data, bytes }] of result.blocks.entries()) {
			const next = { at: at + 1, suffix: n === result.blocks.length - 1 ? suffix : `${suffix}-${at}-${numbered(n)}` };
			results.push(...(await this.process({ input: { kind: "blocks", blocks: [data] }, bytes }, outputOf, next)));
		}
		return results;
	}
}
