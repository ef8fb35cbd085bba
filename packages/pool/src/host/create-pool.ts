/**
 * The pool gives each call to the lane with the least work, and keeps the other calls in a queue.
 *
 * A lane gets about ten milliseconds of estimated work in advance (P1). So short calls are sent in large batches, and
 * threads have work while this thread is busy. Calls that wait in one lane while another is idle move there (P3). The
 * threads start with the first call.
 *
 * P1  a lane is given a call only while its backlog is under BACKLOG microseconds and fewer than LANE_LIMIT calls run
 *     in it.
 * P2  every submitted call is answered exactly once.
 * P3  a call that no thread has started is never delayed by a busy thread while another one is idle: the idle thread
 *     gets half of the calls that the busy one has not started, as far as it has places for their tasks.
 * P4  a call that no thread has started is not lost with its thread but goes to another one. The exceptions are a call
 *     that more than RETURNS threads have lost in this way, and frames that were posted beside the ring.
 * P5  if a thread could not import a module, the next call imports it again in another thread. The first thread ends
 *     when the calls that it runs have ended. A thread that ends while it imports a module counts as not able to import
 *     it.
 * P6  a thread in which calls fail that work in others gets fewer calls, not more (`FailingRunners`).
 * P7  a task that was asked to stop and does not is answered at the end of its grace period, and its thread is replaced if
 *     the task blocks it (`OverdueTasks`).
 * P8  the calls of a thread that was ended are answered within EXIT_TIMEOUT_MS, even if native code still holds it.
 */
import { failureFrame } from "@skein/codec";
import {
	AbortMode,
	bareFrame,
	type Clock,
	drawOrigin,
	type Frame,
	FrameKind,
	frameKind,
	frameRemaining,
	LostCause,
	type Pool,
	type PoolCall,
	type PoolOwner,
	type PoolStats,
	type Random,
	SkeinError,
	SlotTable,
	stationWatch,
} from "@skein/kernel";
import type { PreloadReply } from "../lane-messages.js";
import { WorkEstimate } from "../work-estimate.js";
import { askThreads } from "./ask-threads.js";
import { Lane } from "./lane.js";
import { LaneFailures, takeUnstarted, whyEnded } from "./lane-failures.js";
import { LaneWatch } from "./lane-watch.js";
import { LeavingLanes } from "./leaving-lanes.js";
import { OverdueTasks } from "./overdue-tasks.js";
import { BACKLOG } from "./pick-lane.js";
import { QueuedCalls } from "./queued-calls.js";
import { NO_QUOTA, type RecycleLimits, Recycler } from "./recycler.js";
import { RunTimeouts } from "./run-timeouts.js";
import {
	createOwnThread,
	createThreadHost,
	type ThreadHost,
	type ThreadHostOptions,
	type ThreadHostOwner,
} from "./thread-host.js";
import { WarmUp } from "./warm-up.js";

/**
 * A thread whose programs were killed has this many milliseconds to notice it. The system keeps an entry for each of the others
 * until this process ends.
 */
const NOTICED = 50;
/** A thread that runs JavaScript exits sooner than this after it was terminated (P8). */
const EXIT_TIMEOUT_MS = 250;
/** An idle lane takes half of the unstarted calls of another one if they are at least this many microseconds of work. */
const WORTH_MOVING = 200;

export interface PoolOptions extends ThreadHostOptions {
	readonly clock: Clock;
	/** The clock of `runTimeout`. Default: `clock`. */
	readonly callClock?: Clock;
	readonly random: Random;
	/** Absent if threads are not recycled. */
	readonly recycle?: RecycleLimits | undefined;
	/** Whether the memory of tasks decides how many are under way, where no number is set (`MemoryLimits`). */
	readonly watchesMemory?: boolean;
}

export interface PoolOfThreads extends Pool {
	/** The same threads for calls that belong together by this key. They run in one thread, in order (`KeyedCalls`). */
	of(key: number): Pool;
	/** All calls that have no answer, also those with a key. */
	open(): readonly PoolCall[];
	/** Closes the lanes and answers nobody, as if the process was killed. Only simulated nodes need this. */
	abandon(): void;
}

export function createPool(options: PoolOptions, owner: PoolOwner): PoolOfThreads {
	return new ThreadPool(options, owner);
}

/** For the keys below this one, the pool keeps what `of` returns. */
const KEPT_KEYS = 256;

class ThreadPool implements PoolOfThreads {
	readonly #options: PoolOptions;
	readonly #owner: PoolOwner;
	readonly #calls = new SlotTable<PoolCall>();
	readonly #queued: QueuedCalls;
	readonly #estimate = new WorkEstimate(BACKLOG);
	readonly #leaving: LeavingLanes<Lane>;
	readonly #recycler: Recycler<Lane> | undefined;
	readonly #runTimeouts: RunTimeouts;
	readonly #warmUp = new WarmUp(() => this.#queued.lanes);
	readonly #failures: LaneFailures<Lane>;
	readonly #keyed: Pool[] = [];
	#host: ThreadHost | undefined;
	#completed = 0;
	#threadsLost = 0;
	#messagesOfLost = 0;
	#pumping = false;
	#closed: SkeinError | undefined;
	readonly #watch: LaneWatch<Lane>;
	readonly #overdue: OverdueTasks<Lane>;

	constructor(options: PoolOptions, owner: PoolOwner) {
		this.#options = options;
		this.#owner = owner;
		const watched = {
			lanes: () => this.#queued.lanes,
			isBusy: () => this.#calls.size > 0,
			pump: () => this.#pump(),
			move: (from: Lane, to: Lane) => this.#move(from, to),
		};
		this.#watch = new LaneWatch(watched, options.clock);
		this.#failures = new LaneFailures(options.clock);
		this.#queued = new QueuedCalls({
			...options,
			failing: this.#failures.lanes,
			estimate: this.#estimate,
			refuse: (call) => this.#failures.imports.size > 0 && this.#refuse(call),
		});
		const overdue = {
			lanes: () => this.#allLanes(),
			release: (call: PoolCall) => this.#release(call),
			calls: () => this.#calls.values(),
			end: (lane: Lane, call: PoolCall | undefined) => this.#end(lane, call, "blocked it past the grace period"),
		};
		this.#overdue = new OverdueTasks(overdue, options.clock, askThreads);
		this.#runTimeouts = new RunTimeouts(options.callClock ?? options.clock);
		const leaving = {
			keepsState: (lane: Lane) => this.#queued.keyed.has(lane),
			awaitsCalls: (lane: Lane) => owner.awaitsCalls?.(lane) === true,
			retire: (lane: Lane) => this.#retire(lane),
		};
		this.#leaving = new LeavingLanes(leaving, options.clock);
		const recycled = { lanes: watched.lanes, tasks: this.#queued.limit, replace: (lane: Lane) => this.#replace(lane) };
		this.#recycler = options.recycle && new Recycler(recycled, options.clock);
	}

	submit(call: PoolCall, frame: Frame): void {
		stationWatch.pass?.("pool");
		call.id = this.#calls.add(call);
		if (this.#closed !== undefined) {
			this.#answer(call, failureFrame(FrameKind.refused, this.#closed, call.id));
			return;
		}
		if (this.#failures.imports.size > 0 && this.#refuse(call)) return;
		this.#host ??= this.#start();
		// In its own thread nothing can be read while a call keeps the thread busy.
		if (this.#options.openHere === undefined) this.#watch.start();
		this.#queued.submit(call, frame);
	}

	takeBack(call: PoolCall): boolean {
		if (call.phase !== "queued") return this.#withdraw(call);
		this.#queued.forget(call);
		this.#answer(call, bareFrame(FrameKind.cancelled, call.id));
		return true;
	}

	abort(call: PoolCall, grace: number = Number.POSITIVE_INFINITY): void {
		call.aborted = true;
		if (this.takeBack(call)) return;
		if (call.phase !== "sent" && call.phase !== "started") return;
		(call.lane as Lane).send(bareFrame(FrameKind.abort, call.id));
		this.#overdue.asked(call, grace);
	}

	hurry(call: PoolCall): void {
		call.lane?.send(bareFrame(FrameKind.abort, call.id, AbortMode.hurry));
	}

	kill(call: PoolCall): void {
		call.aborted = true;
		if (call.phase === "queued") this.abort(call);
		else if (!this.#withdraw(call) && call.lane !== undefined) this.#end(call.lane as Lane, call, "was killed");
	}

	async warmUp(targets: readonly number[]): Promise<void> {
		if (this.#closed !== undefined) throw this.#closed;
		if (this.#options.threads === 0) return;
		this.#host ??= this.#start();
		await this.#warmUp.add(targets);
	}

	calls(): readonly PoolCall[] {
		return this.#calls.values().filter(({ key, isReleased }) => key === undefined && isReleased !== true);
	}

	of(key: number): Pool {
		// Many calls have the same few keys.
		if (key >= KEPT_KEYS) return this.#poolOf(key);
		this.#keyed[key] ??= this.#poolOf(key);
		return this.#keyed[key];
	}

	#poolOf(key: number): Pool {
		return {
			submit: (call, frame) => {
				call.key = key;
				this.submit(call, frame);
			},
			takeBack: (call) => this.takeBack(call),
			abort: (call, grace) => this.abort(call, grace),
			hurry: (call) => this.hurry(call),
			kill: (call) => this.kill(call),
			calls: () => this.#calls.values().filter((call) => call.key === key && call.isReleased !== true),
			stats: () => this.stats(),
			close: async () => undefined,
		};
	}

	stats(): PoolStats {
		const queued = this.#queued.size;
		return {
			threads: this.#options.threads,
			queued,
			running: this.#calls.size - queued,
			completed: this.#completed,
			threadsLost: this.#threadsLost,
			messages: this.#queued.lanes.reduce((sum, lane) => sum + lane.messages, this.#messagesOfLost),
		};
	}

	async close(): Promise<void> {
		if (this.#closed !== undefined) return;
		this.#closed = new SkeinError("SKEIN_RUNTIME_CLOSED", "the thread pool was closed before the call finished");
		this.#watch.stop();
		this.#overdue.stop();
		this.#warmUp.fail(this.#closed);
		// A thread that waits for a program could not end.
		for (const lane of this.#allLanes()) lane.endPrograms();
		await this.#host?.close();
		for (const lane of this.#allLanes()) lane.close();
		this.#failAll(this.#closed);
	}

	open(): readonly PoolCall[] {
		return this.#calls.values();
	}

	abandon(): void {
		this.#watch.stop();
		this.#overdue.stop();
		void this.#host?.close();
		for (const lane of this.#allLanes()) lane.close();
	}

	/** Returns false if the thread has the call, or if no thread does. */
	#withdraw(call: PoolCall): boolean {
		if ((call.lane as Lane | undefined)?.withdraw(call) !== true) return false;
		this.#answer(call, bareFrame(FrameKind.cancelled, call.id));
		// Queued calls may be waiting for the room that is now free, and no reply may arrive that would start them.
		this.#pumpSoon();
		return true;
	}

	#start(): ThreadHost {
		const owner: ThreadHostOwner<Lane> = {
			createLane: () => {
				const lane = new Lane(drawOrigin(this.#options.random), {
					memory: this.#queued.memory,
					runTimeouts: this.#runTimeouts,
					function: (index) => this.#owner.function(index),
					classModules: this.#owner.classModules ?? new Set(),
					find: (id) => this.#calls.get(id),
					take: (id) => this.#calls.delete(id),
					answered: (lane, call, reply) => this.#answered(lane, call, reply),
					onUpcall: (origin, frame) => this.#owner.onUpcall(origin, frame),
					onPreloaded: (lane, reply) => this.#preloaded(lane, reply),
					onFull: (lane) => this.#full(lane),
					onTurn: (lane) => this.#onTurn(lane),
				});
				lane.since = this.#options.clock.now();
				lane.quota = this.#options.recycle?.tasks ?? NO_QUOTA;
				this.#queued.lanes = [...this.#queued.lanes, lane];
				this.#warmUp.onOpened(lane);
				this.#pumpSoon();
				return lane;
			},
			onLeaves: (lane) => {
				this.#warmUp.onUncaughtError(lane, this.#completed);
				this.#replace(lane);
			},
			onClosed: (lane, cause) => this.#laneClosed(lane, cause),
			onFailed: (cause) => this.#failed(cause),
		};
		const options = {
			...this.#options,
			opening: { ...this.#options.opening, maxMemory: this.#options.recycle?.memory },
		};
		return options.openHere ? createOwnThread(options, owner) : createThreadHost(options, owner);
	}

	#allLanes(): Lane[] {
		return [...this.#queued.lanes, ...this.#leaving.lanes];
	}

	#pump(): void {
		this.#recycler?.check();
		this.#queued.pump();
	}

	#preloaded(lane: Lane, { preload, failure }: PreloadReply): void {
		if (failure === undefined) this.#warmUp.onLoaded(lane, preload);
		else this.#warmUp.fail(new SkeinError(failure.code, failure.message), preload);
		// The same thread can never import that module again (P5).
		if (failure?.code === "SKEIN_FUNCTION_LOAD") this.#replace(lane);
	}

	#full(lane: Lane): void {
		lane.quota = 0;
		this.#reclaim(lane);
	}

	#pumpSoon(): void {
		if (this.#pumping) return;
		this.#pumping = true;
		queueMicrotask(() => {
			this.#pumping = false;
			this.#queued.pump();
		});
	}

	#onTurn(lane: Lane): void {
		if (this.#leaving.lanes.size > 0) this.#leaving.check(lane);
		if (lane.ring.left > 0) this.#overdue.watch();
		this.#pump();
		this.#watch.turn();
		if (lane.waiting > 0 || lane.closed || this.#queued.lanes.length === 1 || this.#leaving.lanes.has(lane)) return;
		const busiest = this.#queued.lanes.reduce((most, other) => (other.backlog > most.backlog ? other : most));
		if (busiest.movable > 1 && busiest.backlog >= WORTH_MOVING) this.#move(busiest, lane);
	}

	#move(from: Lane, to: Lane): void {
		if (!this.#failures.lanes.paused().has(to)) this.#queued.move(from, to);
	}

	#answered(lane: Lane, call: PoolCall, reply: Frame): void {
		call.phase = "done";
		this.#completed += 1;
		if (call.aborted === true) this.#overdue.answered(call);
		if (this.#runTimeouts.timers.size > 0) this.#runTimeouts.clear(call);
		const { memory } = this.#queued;
		const isPaced = memory.of[call.target]?.isPaced === true;
		if (isPaced && call.hasHeld !== true && frameKind(reply.view, reply.start) === FrameKind.ok)
			memory.pace(call.target, false);
		const microseconds = frameRemaining(reply.view, reply.start);
		if (microseconds > 0) this.#estimate.learn(call.target, microseconds);
		if (!this.#failures.note(lane, call.target, reply)) return;
		if (call.key !== undefined) this.#queued.keyed.leave(lane);
		this.#replace(lane);
		lane.defineAnew(call.target);
	}

	/** Returns false if a thread may try to import the module of the call's function. */
	#refuse(call: PoolCall): boolean {
		const failure = this.#failures.imports.answer(call.target);
		if (failure !== undefined) this.#answer(call, failure);
		return failure !== undefined;
	}

	/** Another thread replaces this one and takes the calls that it has not started. Returns false if none can start now. */
	#replace(lane: Lane): boolean {
		if (lane.closed || this.#leaving.lanes.has(lane)) return true;
		if (!this.#host!.replace(lane, lane.verdict !== undefined || this.#leaving.isDrained(lane))) return false;
		this.#queued.lanes = this.#queued.lanes.filter((other) => other !== lane);
		this.#leaving.lanes.add(lane);
		this.#reclaim(lane);
		this.#leaving.check(lane);
		return true;
	}

	/** Ends a replaced thread that has nothing left to do, after it has disposed of its values. */
	#retire(lane: Lane): void {
		if (lane.verdict === undefined) this.#host!.retire(lane, () => lane.kill());
	}

	/**
	 * Ends a thread with all that runs there. Another one starts at once, because the system may hold this one for long.
	 * @param call the one on whose account this happens
	 */
	#end(lane: Lane, call: PoolCall | undefined, why: string): void {
		const whose = call === undefined ? "its tasks" : this.#owner.function(call.target).id;
		lane.verdict = new SkeinError("SKEIN_TASK_EVICTED", `the worker thread was terminated because ${whose} ${why}`);
		this.#replace(lane);
		const { clock, openHere } = this.#options;
		if (lane.endPrograms()) clock.schedule(NOTICED, () => lane.kill());
		else lane.kill();
		if (openHere !== undefined) return;
		clock.schedule(EXIT_TIMEOUT_MS, () => {
			lane.look();
			this.#laneClosed(lane, lane.verdict!);
		});
	}

	/** The call stays in the books of its lane, so that `OverdueTasks` still finds its task if that blocks the thread later. */
	#release(call: PoolCall): void {
		if (call.isReleased === true) return;
		call.isReleased = true;
		call.onReply(bareFrame(FrameKind.cancelled, call.id));
	}

	#answer(call: PoolCall, frame: Frame): void {
		this.#calls.delete(call.id);
		call.phase = "done";
		call.lane = undefined;
		if (call.aborted === true) this.#overdue.answered(call);
		this.#runTimeouts.clear(call);
		if (call.isReleased !== true) call.onReply(frame);
	}

	#laneClosed(lane: Lane, cause: Error): void {
		if (lane.closed) return;
		lane.endPrograms(true);
		lane.close();
		this.#failures.lanes.forget(lane);
		this.#queued.lanes = this.#queued.lanes.filter((other) => other !== lane);
		this.#messagesOfLost += lane.messages;
		const left = this.#leaving.lanes.delete(lane) && lane.verdict === undefined;
		if (!left && this.#closed === undefined) this.#threadsLost += 1;
		const lost = whyEnded(lane, cause, this.#owner);
		const { endedLoading } = lane;
		if (endedLoading < 0) this.#warmUp.check();
		else this.#warmUp.fail(new SkeinError("SKEIN_FUNCTION_LOAD", lost.message, { cause }), endedLoading);
		const keyed = new Set(this.#calls.values().filter((call) => this.#queued.keyed.isIn(lane, call)));
		this.#queued.keyed.leave(lane);
		this.#failAll(lost, (call) => keyed.has(call));
		this.#reclaim(lane, lost);
		for (const call of this.#calls.values()) {
			if (call.lane !== lane) continue;
			// The thread may not have exited yet. Only a call that was withdrawn will certainly never start.
			const could = call.key === undefined && lane.withdraw(call) ? LostCause.neverBegan : LostCause.mayHaveRun;
			this.#answer(call, failureFrame(FrameKind.lost, lost, call.id, could));
		}
		this.#owner.onOriginClosed(lane);
	}

	/**
	 * Puts the calls that the thread never started back at the front of the queue. `lost` is the error for a call that
	 * too many threads have lost.
	 */
	#reclaim(lane: Lane, lost?: SkeinError): void {
		const answer = (call: PoolCall, frame: Frame): void => this.#answer(call, frame);
		const { calls, frames } = takeUnstarted(lane, lost, this.#failures.imports, answer);
		this.#queued.putBack(calls, frames);
		this.#pumpSoon();
	}

	#failed(cause: Error): void {
		if (this.#queued.lanes.length > 0) return;
		const error = new SkeinError("SKEIN_TASK_LOST", `could not start a worker thread: ${cause.message}`, { cause });
		void this.#host?.close();
		this.#host = undefined;
		this.#warmUp.fail(error);
		this.#failAll(error);
	}

	#failAll(error: SkeinError, fails: (call: PoolCall) => boolean = () => true): void {
		for (const call of this.#calls.values()) {
			if (!fails(call)) continue;
			const kind = call.phase === "queued" ? FrameKind.refused : FrameKind.lost;
			if (call.phase === "queued") this.#queued.forget(call);
			const isUnread = (call.lane as Lane | undefined)?.withdraw(call) === true;
			this.#answer(call, failureFrame(kind, error, call.id, isUnread ? LostCause.neverBegan : LostCause.mayHaveRun));
		}
	}
}
