/**
 * The time of a simulated cluster. It jumps from one timer to the next without waiting, but only while somebody waits
 * for it.
 *
 * T1  time does not move before all work of the present instant is done.
 * T2  one advance begins where the one before it ends.
 * T3  an instant at which nothing is sent to a thread takes one turn of the event loop. That is the common case.
 */
import { AsyncResource } from "node:async_hooks";
import { type Clock, lazyImports, type Timer } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";

/**
 * The smallest step is this part of a millisecond. It is a power of two, so that sums and differences of times are
 * exact and no remainder has to be waited for.
 */
const TICKS_PER_MS = 1024;
/** A call needs three turns of the event loop to reach a thread, and so does its response. */
const ROUND_TRIP_TURNS = 6;
/** Code that yields in a loop until a timer has fired gets its timer after this many turns. */
const MAX_TURNS = 1_000;

/** Simulated time may advance by less than this while real I/O is in progress. */
const NEGLIGIBLE_MS = 1;

/** `wasUsed` is set when a `MessagePort` was used. A message in transit is invisible, so time then waits `ROUND_TRIP_TURNS` for it. */
export const ports = { wasUsed: false };

interface PendingAdvance {
	readonly at: number;
	readonly reached: () => void;
}

export class SimulatedTime implements Clock {
	readonly #clock = createVirtualClock();
	readonly #isAwaited: () => boolean;
	readonly #hasPendingIo: () => boolean;
	readonly #advances: PendingAdvance[] = [];
	readonly #rootContext = new AsyncResource("SimulatedTime");
	#isRunning = false;
	#isOver = false;

	/**
	 * @param isAwaited whether code waits for something that needs simulated time to advance
	 * @param hasPendingIo whether real I/O is in flight, which must finish first
	 */
	constructor(isAwaited: () => boolean, hasPendingIo: () => boolean = () => false) {
		this.#isAwaited = isAwaited;
		this.#hasPendingIo = hasPendingIo;
	}

	now(): number {
		return this.#clock.now();
	}

	schedule(milliseconds: number, callback: () => void): Timer {
		const timer = this.#clock.schedule(Math.ceil(milliseconds * TICKS_PER_MS) / TICKS_PER_MS, callback);
		this.#wake();
		return timer;
	}

	advance(milliseconds: number): Promise<void> {
		const from = this.#advances.at(-1)?.at ?? this.now();
		return new Promise((reached) => {
			this.#advances.push({ at: from + milliseconds, reached });
			this.#wake();
		});
	}

	/** Stops the time permanently. */
	stop(): void {
		this.#isOver = true;
		for (const { reached } of this.#advances.splice(0)) reached();
	}

	#wake(): void {
		if (this.#isRunning || this.#isOver) return;
		this.#isRunning = true;
		// Timer callbacks belong to no task, even if a task has triggered the advance.
		this.#rootContext.runInAsyncScope(() => void this.#run());
	}

	async #run(): Promise<void> {
		for (;;) {
			await new Promise<void>((resolve) => whenIdle(resolve));
			if (this.#isOver) break;
			if (lazyImports.pending > 0) continue;
			if (this.#clock.next - this.now() > NEGLIGIBLE_MS && this.#hasPendingIo()) continue;
			const [advance] = this.#advances;
			if (advance === undefined) {
				if (!this.#isAwaited()) break;
				this.#clock.step(Number.POSITIVE_INFINITY);
			} else if (!this.#clock.step(advance.at)) {
				this.#advances.shift();
				advance.reached();
			}
		}
		this.#isRunning = false;
	}
}

/** Calls back when no other code waits for the next turn of the event loop. A replay, for example, takes a turn for each stored outcome. */
function whenIdle(callback: () => void, turns = 0): void {
	if (turns === 1 && !ports.wasUsed) ports.wasUsed = hasImmediate();
	const isBusy = turns === 0 || (ports.wasUsed && (turns < ROUND_TRIP_TURNS || (turns < MAX_TURNS && hasImmediate())));
	if (isBusy) setImmediate(whenIdle, callback, turns + 1);
	else {
		ports.wasUsed = false;
		callback();
	}
}

const hasImmediate = (): boolean => process.getActiveResourcesInfo().includes("Immediate");
