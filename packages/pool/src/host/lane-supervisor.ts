/**
 * Starts, replaces and ends the threads of a pool, and decides what becomes of the calls of a thread that has ended
 * (P4, P5, P8). The thread host runs the threads.
 */
import { type Clock, type Frame, type PoolCall, type PoolOwner, SkeinError } from "@skein/kernel";
import type { PreloadReply } from "../lane-messages.js";
import type { Lane } from "./lane.js";
import { type LaneFailures, takeUnstarted, whyEnded } from "./lane-failures.js";
import { LeavingLanes } from "./leaving-lanes.js";
import type { OpenCalls } from "./open-calls.js";
import type { QueuedCalls } from "./queued-calls.js";
import { NO_QUOTA, type RecycleLimits, Recycler } from "./recycler.js";
import {
	createOwnThread,
	createThreadHost,
	type ThreadHost,
	type ThreadHostOptions,
	type ThreadHostOwner,
} from "./thread-host.js";
import { WarmUp } from "./warm-up.js";

/** How long a thread has to reap its killed child processes. Any that it misses remain zombies until this process exits. */
const REAP_DELAY_MS = 50;
/** A thread that runs JavaScript exits sooner than this after it was terminated (P8). */
const EXIT_TIMEOUT_MS = 250;

export interface SupervisorOptions extends ThreadHostOptions {
	readonly clock: Clock;
	/** Absent if threads are not recycled. */
	readonly recycle?: RecycleLimits | undefined;
}

export interface SupervisedPool {
	readonly owner: PoolOwner;
	readonly calls: OpenCalls;
	/** Holds the list of lanes that accept new calls. */
	readonly queued: QueuedCalls;
	readonly failures: LaneFailures<Lane>;
	createLane(): Lane;
	/** How many calls threads have answered. */
	completed(): number;
	/** Sends queued calls at the end of this turn. */
	pumpSoon(): void;
}

export class LaneSupervisor {
	/** Undefined until the threads are started. */
	host: ThreadHost | undefined;
	threadsLost = 0;
	readonly warmUp: WarmUp<Lane>;
	readonly leaving: LeavingLanes<Lane>;
	readonly recycler: Recycler<Lane> | undefined;
	readonly #options: SupervisorOptions;
	readonly #pool: SupervisedPool;
	#messagesOfClosed = 0;
	#isClosing = false;

	constructor(options: SupervisorOptions, pool: SupervisedPool) {
		this.#options = options;
		this.#pool = pool;
		const { queued, owner } = pool;
		const lanes = (): readonly Lane[] => queued.lanes;
		this.warmUp = new WarmUp(lanes);
		const leaving = {
			keepsState: (lane: Lane) => (options.recycle ? queued.keyed.hasQueued(lane) : queued.keyed.has(lane)),
			onDrained: (lane: Lane) => queued.keyed.leave(lane),
			awaitsCalls: (lane: Lane) => owner.awaitsCalls?.(lane) === true,
			retire: (lane: Lane) => this.#retire(lane),
		};
		this.leaving = new LeavingLanes(leaving, options.clock);
		const recycled = { lanes, tasks: queued.limit, replace: (lane: Lane) => this.replace(lane) };
		this.recycler = options.recycle && new Recycler(recycled, options.clock);
	}

	/** How many messages were posted to threads. */
	get messages(): number {
		return this.#pool.queued.lanes.reduce((sum, lane) => sum + lane.messages, this.#messagesOfClosed);
	}

	/** Includes the lanes of replaced threads. */
	all(): Lane[] {
		return [...this.#pool.queued.lanes, ...this.leaving.lanes];
	}

	start(): void {
		const owner: ThreadHostOwner<Lane> = {
			createLane: () => this.#open(),
			onLeaves: (lane) => {
				this.warmUp.onUncaughtError(lane, this.#pool.completed());
				this.replace(lane);
			},
			onClosed: (lane, cause) => this.#onClosed(lane, cause),
			onFailed: (cause) => this.#onFailed(cause),
		};
		const { opening, recycle } = this.#options;
		const options = { ...this.#options, opening: { ...opening, maxMemory: recycle?.memory } };
		this.host = options.openHere ? createOwnThread(options, owner) : createThreadHost(options, owner);
	}

	/** Another thread replaces this one and takes the calls that it has not started. Returns false if none can start now. */
	replace(lane: Lane): boolean {
		if (lane.closed || this.leaving.lanes.has(lane)) return true;
		if (!this.host!.replace(lane, lane.verdict !== undefined || this.leaving.isDrained(lane))) return false;
		this.#remove(lane);
		this.leaving.lanes.add(lane);
		this.#reclaim(lane);
		this.leaving.check(lane);
		return true;
	}

	/**
	 * Terminates a thread with all its tasks. A replacement starts at once, because native code may hold this one for a long time.
	 * @param call the call that caused this
	 */
	terminate(lane: Lane, call: PoolCall | undefined, why: string): void {
		const whose = call === undefined ? "its tasks" : this.#pool.owner.function(call.target).id;
		lane.verdict = new SkeinError("SKEIN_TASK_EVICTED", `the worker thread was terminated because ${whose} ${why}`);
		this.replace(lane);
		const { clock, openHere } = this.#options;
		if (lane.endPrograms()) clock.schedule(REAP_DELAY_MS, () => lane.kill());
		else lane.kill();
		if (openHere !== undefined) return;
		clock.schedule(EXIT_TIMEOUT_MS, () => {
			lane.poll();
			this.#onClosed(lane, lane.verdict!);
		});
	}

	onPreloaded(lane: Lane, { preload, failure }: PreloadReply): void {
		if (failure === undefined) this.warmUp.onLoaded(lane, preload);
		else this.warmUp.fail(new SkeinError(failure.code, failure.message), preload);
		// The same thread can never import that module again (P5).
		if (failure?.code === "SKEIN_FUNCTION_LOAD") this.replace(lane);
	}

	/** Called when the thread has passed its limit of memory. */
	onFull(lane: Lane): void {
		lane.quota = 0;
		this.#reclaim(lane);
	}

	async close(reason: SkeinError): Promise<void> {
		this.#isClosing = true;
		this.warmUp.fail(reason);
		// A thread that waits for a child process could not end.
		for (const lane of this.all()) lane.endPrograms();
		await this.host?.close();
		for (const lane of this.all()) lane.close();
		this.#pool.calls.failAll(reason);
	}

	/** Closes the lanes without waiting for their threads, and answers nobody. */
	abandon(): void {
		void this.host?.close();
		for (const lane of this.all()) lane.close();
	}

	#open(): Lane {
		const { queued } = this.#pool;
		const lane = this.#pool.createLane();
		lane.since = this.#options.clock.now();
		lane.quota = this.#options.recycle?.tasks ?? NO_QUOTA;
		queued.lanes = [...queued.lanes, lane];
		this.warmUp.onOpened(lane);
		this.#pool.pumpSoon();
		return lane;
	}

	#remove(lane: Lane): void {
		const { queued } = this.#pool;
		queued.lanes = queued.lanes.filter((other) => other !== lane);
	}

	/** Ends a replaced thread that has nothing left to do, after it has disposed of its values. */
	#retire(lane: Lane): void {
		if (lane.verdict === undefined) this.host!.retire(lane, () => lane.kill());
	}

	#onClosed(lane: Lane, cause: Error): void {
		if (lane.closed) return;
		const { calls, queued, failures, owner } = this.#pool;
		lane.endPrograms(true);
		lane.close();
		failures.lanes.forget(lane);
		this.#remove(lane);
		this.#messagesOfClosed += lane.messages;
		const wasRetired = this.leaving.lanes.delete(lane) && lane.verdict === undefined;
		if (!wasRetired && !this.#isClosing) this.threadsLost += 1;
		const lost = whyEnded(lane, cause, owner);
		const { endedLoading } = lane;
		if (endedLoading < 0) this.warmUp.check();
		else this.warmUp.fail(new SkeinError("SKEIN_FUNCTION_LOAD", lost.message, { cause }), endedLoading);
		const keyed = new Set(calls.table.values().filter((call) => queued.keyed.isIn(lane, call)));
		queued.keyed.leave(lane);
		calls.failAll(lost, (call) => keyed.has(call));
		this.#reclaim(lane, lost);
		calls.loseAll(lane, lost);
		owner.onOriginClosed(lane);
	}

	/**
	 * Puts the calls that the thread never started back at the front of the queue. `lost` is the error for a call that
	 * too many threads have lost.
	 */
	#reclaim(lane: Lane, lost?: SkeinError): void {
		const answer = (call: PoolCall, frame: Frame): void => this.#pool.calls.answer(call, frame);
		const { calls, frames } = takeUnstarted(lane, lost, this.#pool.failures.imports, answer);
		this.#pool.queued.putBack(calls, frames);
		this.#pool.pumpSoon();
	}

	#onFailed(cause: Error): void {
		if (this.#pool.queued.lanes.length > 0) return;
		const error = new SkeinError("SKEIN_TASK_LOST", `could not start a worker thread: ${cause.message}`, { cause });
		void this.host?.close();
		this.host = undefined;
		this.warmUp.fail(error);
		this.#pool.calls.failAll(error);
	}
}
