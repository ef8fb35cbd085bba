/**
 * A node takes its runs here. Runs without a rank come from the queue, in their order. Runs with a priority or a limit
 * wait among the sleeping runs. Every node knows all of these that are due, so each can take the right one next, and the
 * server lets only one node succeed.
 *
 * R1  runs with a rank do not wait for those without: there are as many places for them as for those.
 * R2  a run with a negative priority starts only when no run without a rank waits.
 * R3  a run that only waits for a time, a signal or another run needs no place.
 */
import { setMaxListeners } from "node:events";
import { type Clock, isSkeinError, realDate, type Timer, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { ClaimedRun } from "./claimed-run.js";
import { isKeptFree } from "./queue-drain.js";
import type { QueueServer } from "./queue-server.js";
import { type ReadyRun, ReadyRuns } from "./ready-runs.js";
import { runLimits } from "./run-limits.js";
import type { RunHead } from "./run-records.js";
import type { Places, RunWorker } from "./run-worker.js";
import { readRecord } from "./stored-record.js";

/** There are more places than threads, because most tasks wait for something. */
const RUNS_PER_THREAD = 4;
/** After an error, a place stays empty for this many milliseconds. */
const RETRY = 5_000;
/** While runs may wait, this node looks at least once in this many milliseconds whether it can take one. */
const LOOK_AGAIN = 1_000;

export interface RunTakerOptions {
	readonly runtime: Runtime;
	readonly server: QueueServer;
	readonly worker: RunWorker;
	readonly clock: Clock;
	readonly threads: number;
}

export class RunTaker {
	readonly #options: RunTakerOptions;
	readonly #stopping = new AbortController();
	readonly #plain: RunPlaces;
	readonly #ranked: RunPlaces;
	readonly #ready = new ReadyRuns();
	#isQueueClosed = false;
	/** Until then, runs with a negative priority wait for others. In milliseconds since 1970. */
	#busyUntil = 0;
	/** Counts the places that were freed in any group. */
	#freed = 0;
	#timer: Timer | undefined;

	constructor(options: RunTakerOptions) {
		this.#options = options;
		this.#plain = new RunPlaces(options.threads * RUNS_PER_THREAD, () => this.start());
		this.#ranked = new RunPlaces(options.threads * RUNS_PER_THREAD, () => this.#takeRanked());
		// Node warns of more than ten listeners, but here each place for a run has one.
		setMaxListeners(0, this.#stopping.signal);
		options.server.onOpen((queue) =>
			queue.onTold("freed", (group) => {
				this.#freed += 1;
				this.#ready.free(group);
				this.#takeRanked();
			}),
		);
	}

	/** Lets each free place wait for a run of the queue. */
	start(): void {
		while (this.#plain.hasRoom && !this.#isStopping && !this.#isQueueClosed) this.#plain.hold(this.#takePlain());
	}

	/** The waker calls this with a run with a rank that is due. */
	add(run: ReadyRun): void {
		this.#ready.add(run);
		this.#takeRanked();
	}

	/** The waker calls this when another record has replaced that of the run. */
	remove(run: Pick<ReadyRun, "id" | "rank">): void {
		this.#ready.remove(run);
	}

	/** Takes no more runs, and resolves when the present ones have ended. */
	async drain(): Promise<void> {
		this.#stopping.abort();
		this.#timer?.cancel();
		await Promise.all([this.#plain.ended(), this.#ranked.ended()]);
	}

	get #isStopping(): boolean {
		return this.#stopping.signal.aborted;
	}

	async #takePlain(): Promise<void> {
		const { server, worker, clock, runtime } = this.#options;
		const { signal } = this.#stopping;
		try {
			if (isKeptFree(this.#options)) return await wait(clock, LOOK_AGAIN);
			const taken = await server.use((queue) => queue.take(signal, runtime.nodes()[0]?.name), undefined, signal);
			if (taken !== undefined) await worker.work(taken, this.#plain);
		} catch (error) {
			this.#isQueueClosed ||= isSkeinError(error, "SKEIN_RUNTIME_CLOSED");
			if (signal.aborted || this.#isQueueClosed) return;
			worker.warn(error);
			await wait(clock, RETRY);
		}
	}

	#takeRanked(): void {
		const now = realDate();
		while (this.#ranked.hasRoom && !this.#isStopping && !isKeptFree(this.#options)) {
			const run = this.#ready.take(now, this.#busyUntil > now ? 0 : Number.NEGATIVE_INFINITY);
			if (run === undefined) break;
			this.#ranked.hold(
				this.#claim(run).catch((error: unknown) => {
					this.#ready.putBack(run);
					if (!this.#isStopping) this.#options.worker.warn(error);
				}),
			);
		}
		this.#lookLater(now);
	}

	#lookLater(now: number): void {
		this.#timer?.cancel();
		if (this.#ready.isEmpty || this.#isStopping) return;
		const pause = Math.min(LOOK_AGAIN, this.#ready.nextTime(now) - now);
		this.#timer = this.#options.clock.schedule(pause, () => this.#takeRanked());
	}

	async #claim(run: ReadyRun): Promise<void> {
		const { server, worker } = this.#options;
		const { id, sequence, rank } = run;
		if (rank.priority < 0 && (await server.use((queue) => queue.waiting())) > 0) {
			this.#busyUntil = realDate() + LOOK_AGAIN;
			this.#ready.putBack(run);
			return;
		}
		const record = await server.use((queue) => queue.find("waits", id));
		// Another node has it, or it was cancelled.
		if (record?.sequence !== sequence) return;
		const { limit } = readRecord<RunHead>(record.bytes).head;
		if (limit !== undefined && !(await this.#enter(run, limit))) return;
		const taken = await ClaimedRun.take(id, record, { server, fail: (error) => worker.warn(error) });
		if (taken === undefined) return;
		try {
			await worker.work(taken, this.#ranked);
			await taken.written();
		} finally {
			if (limit !== undefined) await server.use((queue) => runLimits.leave(queue, limit, id));
		}
	}

	/** Returns false if the limit is reached. One run of a group asks at a time, because the others would ask in vain. */
	async #enter(run: ReadyRun, limit: NonNullable<RunHead["limit"]>): Promise<boolean> {
		const { group } = run.rank;
		const freed = this.#freed;
		this.#ready.hold(group, realDate() + LOOK_AGAIN);
		const again = await this.#options.server.use((queue) => runLimits.enter(queue, limit, run.id, run.sequence));
		if (again === undefined || this.#freed > freed) this.#ready.free(group);
		else this.#ready.hold(group, again);
		if (again === undefined) this.#takeRanked();
		else this.#ready.putBack(run);
		return again === undefined;
	}
}

/** So many runs of one kind are at work on a node. When a resting run goes on, there are more until one ends. */
class RunPlaces implements Places {
	readonly #most: number;
	readonly #onRoom: () => void;
	readonly #open = new Set<Promise<void>>();
	#resting = 0;

	constructor(most: number, onRoom: () => void) {
		this.#most = most;
		this.#onRoom = onRoom;
	}

	get hasRoom(): boolean {
		return this.#open.size - this.#resting < this.#most;
	}

	/** Keeps a place until the work has ended. */
	hold(work: Promise<void>): void {
		const held = work.then(() => {
			this.#open.delete(held);
			this.#onRoom();
		});
		this.#open.add(held);
	}

	changeResting(by: 1 | -1): void {
		this.#resting += by;
		if (by === 1) this.#onRoom();
	}

	async ended(): Promise<void> {
		await Promise.all(this.#open);
	}
}
