/**
 * How many tasks of one asynchronous function may be in flight in one thread. A task that has started cannot move, so
 * the thread should have just enough of them to stay busy. This class only computes; `AdaptiveLimits` measures for it.
 *
 * C1  The thread may start a window of work, in milliseconds. The limit is that window divided by the cost of a task,
 *     which is the thread's busy time per finished task. The window grows by the time that the thread idles while calls
 *     are held back, and shrinks slowly while it is busy.
 * C2  If the limit is reached and no task finishes although the event loop is idle or responsive, the tasks are parked: they no
 *     longer count, and the limit multiplies until one finishes. So tasks that wait for each other never deadlock.
 * C3  A thread that is blocked gets no higher limit.
 * C4  Other work in the thread makes tasks look expensive. So a busy thread tries a higher limit now and then, and
 *     keeps it if throughput follows (`ThroughputProbe`).
 * C5  After tasks that waited long, the next burst starts small again, because it may compute instead.
 * C6  The window also starts small again if the tasks of one burst become much more expensive.
 */
import { ThroughputProbe } from "./throughput-probe.js";

/** One task can compute while the other one waits. */
const MIN_LIMIT = 2;
/** The smallest window once a task has finished. It lets short tasks travel in batches. */
const MIN_WINDOW_MS = 4;
/** The window shrinks by this share of the busy time, so the thread idles for at most about this share. */
const WINDOW_DECAY = 0.03;
/** More idle time in one sample means that the thread that runs the pool was late, which says nothing about the tasks. */
const MAX_CREDIT_MS = 5;
/** The same if the thread has run out of tasks, so that only a pool that is often late gets a larger window. */
const MAX_EMPTY_CREDIT_MS = 2;
/** Cheaper tasks commit little work to a thread, so their window grows CHEAP_GAIN times as fast. */
const CHEAP_MS = 0.5;
const CHEAP_GAIN = 4;
/** The cost is a moving average over about this much busy time. */
const COST_SPAN_MS = 50;
/** C6 applies if the cost has grown by this factor, and is no longer cheap. */
const COST_JUMP_FACTOR = 6;
/** Tasks are parked after the thread has idled for ten times their cost, within these bounds (C2). */
const [MIN_STALL_MS, MAX_STALL_MS] = [1, 500];
/** The cost that is assumed for this until a task has finished. */
const ASSUMED_COST_MS = 0.5;
/** In a busy thread, tasks are parked after this time and this many turns. Writing a file takes about four turns. */
const [BUSY_STALL_MS, BUSY_STALL_TURNS] = [250, 8];
/** By how much consecutive stalls multiply the limit. The last factor repeats. */
const STALL_FACTORS = [2, 2, 4, 8];
/** C5 applies if the tasks of a burst were in flight for this long on average. */
const LONG_WAIT_MS = 40;
/** The next burst stays small until a task finishes, or the thread has idled for this share of that time, or for the maximum. */
const [RESTART_SHARE, MAX_RESTART_MS] = [0.1, 20];

/** What a thread has done since the last sample. */
export interface LoadSample {
	readonly busyMs: number;
	readonly idleMs: number;
	/** Whether its event loop has run. It only matters while `needsTurns` is true. */
	readonly hasTurned: boolean;
	/** Whether a call had to wait for this limit. */
	readonly isHeld: boolean;
	/** Whether the thread has calls of other functions, too. */
	readonly isShared: boolean;
}

export class ConcurrencyLimit {
	value: number = MIN_LIMIT;
	/** In milliseconds. Undefined until a task has finished. */
	cost: number | undefined;
	#window = 0;
	/** Since the window last started small. */
	#lowestCost = Number.POSITIVE_INFINITY;
	readonly #probe = new ThroughputProbe();
	#running = 0;
	#parked = 0;
	/** Counts all stalls. Tasks that started in an earlier epoch are parked. */
	#epoch = 0;
	/** The stalls since a task last finished. */
	#stalls = 0;
	/** Since the last reset: how long all tasks together were in flight, and how many have finished. */
	#burst = { taskMs: 0, finished: 0 };
	/** How much longer the thread must idle before the limit may grow (C5). */
	#restartMs = 0;
	/** Since the last sample. */
	#finished = 0;
	/** Since a task last finished or the limit last multiplied. */
	#quiet = { idleMs: 0, busyMs: 0, turns: 0 };
	/** The busy time since a task last finished. */
	#unchargedMs = 0;
	/** The two sums of the moving average. */
	#average = { busyMs: 0, tasks: 0 };

	/**
	 * @param cost what another thread has measured
	 * @param unmeasured how many tasks the thread had before the first sample began
	 */
	constructor(cost: number | undefined, unmeasured = 0) {
		this.cost = cost;
		this.#finished = -unmeasured;
	}

	/** Whether the next sample should report if the event loop is responsive. */
	get needsTurns(): boolean {
		return this.#quiet.busyMs >= BUSY_STALL_MS / 4;
	}

	/** Whether a millisecond of idle time can raise the limit noticeably. */
	get growsQuickly(): boolean {
		return this.#stalls > 0 || (this.cost ?? 0) < CHEAP_MS;
	}

	/** Called when a task first awaits something. Returns what `finish` needs. */
	start(): number {
		this.#running += 1;
		return this.#epoch;
	}

	finish(epoch: number): void {
		this.#running -= 1;
		this.#finished += 1;
		if (epoch === this.#epoch) return;
		this.#parked -= 1;
		this.#stalls = 0;
		this.#compute();
	}

	update(sample: LoadSample): void {
		const { busyMs, idleMs, isHeld } = sample;
		const finished = Math.max(0, this.#finished);
		this.#finished -= finished;
		this.#unchargedMs += busyMs;
		this.#burst.taskMs += this.#running * (busyMs + idleMs) + finished * idleMs;
		this.#burst.finished += finished;
		this.#restartMs = finished > 0 ? 0 : Math.max(0, this.#restartMs - Math.min(idleMs, MAX_CREDIT_MS));
		if (finished > 0) this.#onProgress(finished, sample);
		else this.#onQuiet(sample);
		if (isHeld && this.#restartMs === 0) {
			const credit = Math.min(idleMs, MAX_CREDIT_MS);
			if (this.cost !== undefined && this.cost < CHEAP_MS) this.#window += CHEAP_GAIN * credit;
			else this.#window += this.#running > 0 ? credit : Math.min(credit, MAX_EMPTY_CREDIT_MS);
		}
		if (this.#restartMs === 0)
			this.#probe.update({ busyMs, idleMs, finished, isHeld, limit: this.value - this.#parked });
		this.#compute();
	}

	/** Called when the thread has no task of the function, and no call waits for it. */
	reset(): void {
		const { taskMs, finished } = this.#burst;
		if (finished > 0) {
			const waitMs = taskMs / finished;
			this.#restartMs = waitMs < LONG_WAIT_MS ? 0 : Math.min(RESTART_SHARE * waitMs, MAX_RESTART_MS);
		}
		this.#window = this.#restartMs > 0 ? 0 : MIN_WINDOW_MS;
		this.#lowestCost = Number.POSITIVE_INFINITY;
		this.#burst = { taskMs: 0, finished: 0 };
		this.#finished = 0;
		if (this.cost !== undefined) this.#average = { busyMs: this.cost, tasks: 1 };
		this.#endSilence();
		this.#compute();
	}

	#onProgress(finished: number, { isHeld, isShared }: LoadSample): void {
		const busyMs = this.#unchargedMs;
		this.#window = Math.max(MIN_WINDOW_MS, this.#window - WINDOW_DECAY * busyMs);
		this.#endSilence();
		// A task that merely waited concurrently with other work would be charged for all of it.
		if (isShared && !isHeld && busyMs / finished > (this.cost ?? CHEAP_MS)) return;
		const kept = Math.exp(-busyMs / COST_SPAN_MS);
		const average = this.#average;
		average.busyMs = kept * average.busyMs + busyMs;
		average.tasks = kept * average.tasks + finished;
		this.cost = Math.max(0.001, average.busyMs / average.tasks);
		const hasJumped = this.cost > Math.max(CHEAP_MS, COST_JUMP_FACTOR * this.#lowestCost);
		if (hasJumped) this.#window = MIN_WINDOW_MS;
		if (hasJumped || this.cost < this.#lowestCost) this.#lowestCost = this.cost;
	}

	#onQuiet({ busyMs, idleMs, hasTurned, isHeld }: LoadSample): void {
		const quiet = this.#quiet;
		if (hasTurned && this.needsTurns) quiet.turns += 1;
		quiet.busyMs += busyMs;
		quiet.idleMs += idleMs;
		if (!isHeld || this.#running < this.value) return;
		const timeout = Math.min(10 * (this.cost ?? ASSUMED_COST_MS), MAX_STALL_MS) / 2 ** Math.max(0, this.#stalls - 1);
		const idles = this.#restartMs === 0 && quiet.idleMs >= Math.max(MIN_STALL_MS, timeout);
		const turns = quiet.busyMs >= BUSY_STALL_MS && quiet.turns >= (this.#stalls === 0 ? BUSY_STALL_TURNS : 1);
		if (!idles && !turns) return;
		this.#parked = this.#running;
		this.#epoch += 1;
		this.#stalls += 1;
		this.#quiet = { idleMs: 0, busyMs: 0, turns: 0 };
	}

	#endSilence(): void {
		this.#stalls = 0;
		this.#quiet = { idleMs: 0, busyMs: 0, turns: 0 };
		this.#unchargedMs = 0;
	}

	#compute(): void {
		const byCost = MIN_LIMIT + (this.cost === undefined ? 0 : Math.floor(this.#window / this.cost));
		const factor = this.#stalls === 0 ? 1 : STALL_FACTORS[Math.min(this.#stalls, STALL_FACTORS.length) - 1]!;
		this.value = this.#parked + Math.max(byCost, Math.floor(this.#probe.floor), (factor - 1) * this.#parked);
	}
}
