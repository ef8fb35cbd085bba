/** Takes partitions through the stages of a plan. Each goes on as soon as it can, so the stages run concurrently. */
import { endingOf, type Plan, type Stage, stagesOf } from "../plan.js";
import type { Output, Step, TaskResult } from "../task/task.js";
import type { Job, Kept, StageProgress } from "./job.js";
import { collect, type Limits, mapInOrder } from "./map-in-order.js";
import { filePieces, itemPieces, type Piece } from "./pieces.js";
import { type KeptBlock, Shuffler } from "./shuffle.js";

/** Files are listed this far ahead of the tasks, so that the remaining time is known early. */
const MAX_LISTED_PARTITIONS = 100_000;

export interface PipelineOptions {
	/** The name of what the last stage does with the rows, if that is more than returning or counting them. */
	readonly ending?: string;
	/** True if the reader will probably stop early, so that nothing is listed ahead. */
	readonly isLazy?: boolean;
	/** Called with each partition of the files or items. */
	readonly onInput?: ((piece: Piece) => void) | undefined;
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
			if (!("of" in origin)) options.onInput?.(piece);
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

async function piecesOf(job: Job, plan: Plan, { onInput }: PipelineOptions): Promise<AsyncIterable<Piece>> {
	const { origin } = plan;
	if ("source" in origin) return filePieces(origin.source, plan, job.signal);
	if ("items" in origin) return itemPieces(origin.items, plan);
	const { key, fold, descending } = origin.shuffle;
	const shuffle = {
		key: await job.send(key),
		fold: typeof fold === "object" ? await job.sendFold(fold) : fold,
		descending,
	};
	const before = await openPipeline(job, origin.of, { ending: endingOf(shuffle), onInput });
	const blocks: KeptBlock[] = [];
	for await (const { kept, statistics } of before.results({ kind: "entries", shuffle }, job.summaryLimits))
		blocks.push({ ...statistics![0]!, kept: kept! });
	return new Shuffler(job, shuffle, plan.partitionBytes).pieces(blocks);
}

type Processed = TaskResult & { readonly kept?: Kept | undefined };

export class Pipeline {
	readonly #job: Job;
	readonly #stages: readonly RunningStage[];
	readonly #pieces: AsyncIterable<Piece>;
	#total: number | undefined;

	constructor(job: Job, stages: readonly RunningStage[], pieces: AsyncIterable<Piece>) {
		this.#job = job;
		this.#stages = stages;
		this.#pieces = pieces;
	}

	/** Processes all partitions, and yields their results in order. */
	async *results(output: Output, limits: Limits): AsyncGenerator<Processed> {
		yield* mapInOrder(this.#pieces, (piece) => this.process(piece, output), limits);
		for (const { progress } of this.#stages) progress?.finish();
	}

	/** Lists the partitions for a caller that processes them itself. */
	list(): Promise<Piece[]> {
		return collect(mapInOrder(this.#pieces, async (piece) => piece, this.#job.limits));
	}

	setTotal(partitions: number): void {
		this.#total = partitions;
		for (const { progress } of this.#stages) progress?.setTotal(partitions);
	}

	/** Rows between stages, and the entries for a shuffle, stay on their nodes. */
	async process({ input, bytes }: Omit<Piece, "identity">, output: Output, at = 0): Promise<Processed> {
		const job = this.#job;
		const running = this.#stages[at]!;
		running.progress ??= job.track(running.stage.names.join(" → "), this.#total);
		const { stage, steps, progress } = running;
		const isLast = at === this.#stages.length - 1;
		const task = { input, steps, output: isLast ? output : ({ kind: "rows" } as const) };
		const kept = isLast && output.kind !== "entries" ? undefined : await job.keep(task, stage);
		const result = await (kept === undefined ? job.run(task, stage) : job.describe(kept));
		progress.add(result.summary, bytes);
		if (input.kind === "results") await job.free(input.results as readonly Kept[]);
		if (isLast) return { ...result, kept };
		return this.process({ input: { kind: "results", results: [kept!] }, bytes: kept!.byteLength }, output, at + 1);
	}
}
