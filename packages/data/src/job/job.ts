/**
 * One run of a dataset. It owns the tasks, the blocks and the progress records of the run, and ends them when it
 * is closed. Placement and retries are the runtime's.
 */
import { availableParallelism } from "node:os";
import { hasReference } from "@skein/codec";
import {
	type Clock,
	createSharedController,
	findGlobalFlag,
	listenForAbort,
	SkeinError,
	type Timer,
} from "@skein/kernel";
import {
	callerOf,
	findCurrentTask,
	type MapTracker,
	openObjectStore,
	type Placer,
	place,
	SharedValue,
	SMALL_VALUE_BYTES,
	trackMap,
} from "@skein/runtime/seam";
import { invalid } from "../check-arguments.js";
import { locateBadRow } from "../formats/bad-rows.js";
import type { BadRow } from "../formats/format.js";
import type { Plan, Stage, UserFunction } from "../plan.js";
import { encode } from "../task/blocks.js";
import { markLaterThreads, PROCESS_ID } from "../task/code-hashes.js";
import {
	type Fold,
	MAX_REPORTED_ROWS,
	type SentFunction,
	type Summary,
	type Task,
	type TaskResult,
} from "../task/task.js";
import { type BlockReference, JobBlocks, withLineage } from "./job-blocks.js";
import type { Limits } from "./map-in-order.js";
import { Placement } from "./placement.js";

/** The options of the methods that run a dataset. */
export interface DatasetRunOptions {
	/** Shows the progress of each stage on stderr. Default false. */
	readonly progress?: boolean;
	/** Aborts the tasks. The run then fails with SKEIN_TASK_CANCELLED. */
	readonly signal?: AbortSignal;
	/** Where the tasks run, except those of a `mapBatches` that has its own `place`. Default: on all nodes. */
	readonly place?: Placer;
	/** Leaves out nodes whose code for a function, or for what it calls, differs from the program's. Default true. */
	readonly checkCode?: boolean;
}

export interface StageProgress extends Pick<MapTracker, "setTotal"> {
	/** Counts a finished task. @param bytes the size of its input */
	add(summary: Summary, bytes: number, partitions?: number): void;
	finish(): void;
}

/** A thread has its next partition while the result of the last one is in flight. */
const TASKS_PER_THREAD = 2;
/** Results without rows are small, so many of them may wait for one slow partition. */
const MAX_UNREAD_SUMMARIES = 4096;
/** Decoded rows take several times their encoded size. */
const RANGE_BYTES = 8 * 1024 * 1024;
/** After a failure, earlier partitions get this long to fail first, or to finish what a resumed job can use. */
const GRACE_MS = { plain: 2_000, resume: 60_000 };

export class Job {
	readonly method: string;
	/** How many bytes of blocks one task reads. */
	readonly rangeBytes: number;
	/** Whether the reader may want only the first rows. A later partition must then neither delay nor fail them. */
	readonly isPartial: boolean;
	readonly #options: DatasetRunOptions & { readonly resume?: boolean };
	readonly #placer: Placer;
	readonly #caller = callerOf(place());
	readonly #stop = createSharedController();
	readonly #placement: Placement;
	readonly #running = new Set<Promise<unknown>>();
	readonly #blocks = new JobBlocks();
	readonly #trackers: MapTracker[] = [];
	readonly #problems: BadRow[] = [];
	#skipped = 0;
	#hasRows = false;
	#failure: { readonly error: unknown } | undefined;
	#grace: Timer | undefined;
	readonly clock: Clock = this.#caller.clock;
	readonly signal: AbortSignal = this.#stop.signal;
	/** For tasks that return rows or values. */
	readonly limits: Limits = {
		running: () => TASKS_PER_THREAD * (this.#caller.threads?.() || availableParallelism()),
		signal: this.signal,
	};
	/** For tasks that return only a summary. */
	readonly summaryLimits: Limits = { ...this.limits, ahead: MAX_UNREAD_SUMMARIES };

	constructor(method: string, plan: Plan, options: DatasetRunOptions) {
		// A thread starts no task while it imports a module, so this would wait forever.
		if (findGlobalFlag("skein.thread") === true && findCurrentTask() === undefined)
			throw invalid(
				method,
				"a worker thread runs this dataset outside of a task, probably because a function uses a module-level variable that holds its result; move the code into a function, so that closures capture the result as a local variable",
			);
		this.method = method;
		this.isPartial = method === "take" || method === "for await";
		this.rangeBytes = plan.partitionBytes ?? RANGE_BYTES;
		this.#options = options;
		this.#placer = options.place ?? place();
		this.#placement = new Placement(this.#placer, this.signal);
		if (options.signal?.aborted === true) this.#abort();
		listenForAbort(options.signal, this.#abort);
	}

	/** Large captured values are shared, so that each node gets them once. */
	async send({ entry, captured }: UserFunction): Promise<SentFunction> {
		const sent: unknown[] = [];
		const encoded: number[] = [];
		for (const value of captured) {
			const bytes = hasReference(value) ? undefined : encode(value, `a variable that ${entry.id} captures`);
			if (bytes === undefined || bytes.length <= SMALL_VALUE_BYTES) sent.push(value);
			else {
				// A shared object is frozen, and code in sloppy mode would lose its changes to it without an error.
				const isCopied = typeof value === "object";
				if (isCopied) encoded.push(sent.length);
				const object = await (await openObjectStore()).store(isCopied ? bytes : value, this.#placer, entry.id);
				sent.push(new SharedValue({ object: this.#blocks.own(object) }));
			}
		}
		return { id: entry.fullId ?? entry.id, captured: sent, encoded };
	}

	async sendFold({ initial, add, merge }: Fold<UserFunction>): Promise<Fold> {
		const mustReturn = typeof initial === "object" && initial !== null;
		const send = async (fn: UserFunction): Promise<SentFunction> => ({ ...(await this.send(fn)), mustReturn });
		return { initial, add: await send(add), merge: await send(merge) };
	}

	/** Frees the blocks of the input afterwards. */
	async run(
		work: Omit<Task<BlockReference>, "blockBytes" | "check">,
		stage?: Stage,
	): Promise<TaskResult<BlockReference>> {
		// Smaller blocks would travel through the program.
		const blockBytes = Math.max(2 * SMALL_VALUE_BYTES, Math.min(RANGE_BYTES, this.rangeBytes));
		const check = this.#options.checkCode === false ? undefined : { program: PROCESS_ID, code: this.#placement.code };
		const task = { ...work, blockBytes, check };
		return withLineage(async () => {
			const result = await this.own(this.#placement.run(stage, (placer) => this.#blocks.run(task, placer)));
			markLaterThreads();
			if (task.input.kind === "blocks") await this.free(task.input.blocks);
			return result;
		}).catch((error: unknown) => {
			const grace = GRACE_MS[this.#options.resume === true ? "resume" : "plain"];
			if (!this.signal.aborted && !(this.isPartial && task.output.kind === "rows"))
				this.#grace ??= this.clock.schedule(grace, () => this.#stop.abort(this.fail(error)));
			throw error;
		});
	}

	/** Makes `stop` wait for the work. */
	own<T>(work: Promise<T>): Promise<T> {
		this.#running.add(work);
		return work.finally(() => this.#running.delete(work));
	}

	free(blocks: readonly BlockReference[]): Promise<void> {
		return this.#blocks.free(blocks.flatMap((block) => (block instanceof SharedValue && block.object) || []));
	}

	track(name: string, partitions?: number): StageProgress {
		const { clock } = this;
		const tracker = trackMap(this.#caller, {
			function: name,
			total: partitions,
			progress: this.#options.progress === true,
		});
		this.#trackers.push(tracker);
		tracker.count(0, 0, "0 rows");
		const start = clock.now();
		const total = { rows: 0, bytes: 0 };
		return {
			setTotal: tracker.setTotal,
			finish: () => tracker.end("done"),
			add: ({ rowsRead, skipped, problems }, bytes, partitions = 1) => {
				this.#skipped += skipped;
				this.#hasRows ||= rowsRead > 0;
				this.#problems.push(...problems.slice(0, MAX_REPORTED_ROWS - this.#problems.length));
				total.rows += rowsRead;
				total.bytes += bytes;
				const rate = (total.rows / Math.max(1, clock.now() - start)) * 1_000;
				const detail = `${whole(total.rows)} rows, ${(total.bytes / 1e6).toFixed(1)} MB, ${whole(rate)} rows/s`;
				tracker.count(partitions, 0, detail);
			},
		};
	}

	/** Marks the stages in progress as failed, and returns the error for the user. */
	fail(error: unknown): unknown {
		for (const tracker of this.#trackers) tracker.end(this.signal.aborted ? "aborted" : "failed");
		this.#failure ??= { error: this.signal.aborted ? this.signal.reason : error };
		return this.#failure.error;
	}

	/** Aborts the tasks in flight, and waits until they have stopped. */
	async stop(): Promise<void> {
		this.#options.signal?.removeEventListener("abort", this.#abort);
		this.#abort();
		this.#grace?.cancel();
		await Promise.allSettled(this.#running);
	}

	async close(): Promise<void> {
		await this.stop();
		for (const tracker of this.#trackers) tracker.end("done");
		await this.#blocks.free();
		if (this.#skipped > 0) await this.#reportSkipped();
	}

	get hasOnlyBadRows(): boolean {
		return this.#skipped > 0 && !this.#hasRows;
	}

	/** A wrong option can make every row bad, and a writer would then replace its output with nothing. */
	refuseOnlyBadRows(): void {
		if (!this.hasOnlyBadRows) return;
		const problem = `every row of the input is bad, so nothing was written; check the reader's options`;
		throw new SkeinError("SKEIN_DATA_ROW", `${this.method}: ${problem}. ${this.#problems[0]!.message}`);
	}

	async #reportSkipped(): Promise<void> {
		// If a file cannot be read again, the message still has the row's position in its partition.
		const locate = (row: BadRow): Promise<string> => locateBadRow(row, this.#options.signal).catch(() => row.message);
		const messages = await Promise.all(this.#problems.map(locate));
		const rows = `${whole(this.#skipped)} bad ${this.#skipped === 1 ? "row" : "rows"}`;
		const which = this.#skipped > this.#problems.length ? ", among them" : "";
		process.emitWarning([`the dataset skipped ${rows}${which}:`, ...messages].join("\n  "), "SkeinWarning");
	}

	readonly #abort = (): void =>
		this.#stop.abort(
			new SkeinError("SKEIN_TASK_CANCELLED", "the dataset was aborted", { cause: this.#options.signal?.reason }),
		);
}

const whole = (value: number): string => String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ",");
