/**
 * The time of a simulated cluster. It jumps from one timer to the next without waiting, but only while somebody waits
 * for it.
 *
 * T1  time does not move before all work of the present instant is done.
 * T2  one advance begins where the one before it ends.
 * T3  an instant at which nothing is sent to a thread takes one turn of the event loop. Most instants are such.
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
const TURNS = 6;
/** Code that yields in a loop until a timer has fired gets its timer after this many turns. */
const MAX_TURNS = 1_000;

/** Simulated time may advance by less than this while real I/O is in progress. */
const NEGLIGIBLE_MS = 1;

/** `isStirred` is set when a port of a thread was used. What follows from that cannot be seen before it arrives. */
export const ports = { isStirred: false };

interface Goal {
	readonly at: number;
	readonly reached: () => void;
}

export class SimulatedTime implements Clock {
	readonly #clock = createVirtualClock();
	readonly #isAwaited: () => boolean;
	readonly #isHeld: () => boolean;
	readonly #goals: Goal[] = [];
	readonly #outside = new AsyncResource("SimulatedTime");
	#isRunning = false;
	#isOver = false;

	/**
	 * @param isAwaited whether somebody waits for something that only time brings
	 * @param isHeld whether something must end first that happens in real time
	 */
	constructor(isAwaited: () => boolean, isHeld: () => boolean = () => false) {
		this.#isAwaited = isAwaited;
		this.#isHeld = isHeld;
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
		const from = this.#goals.at(-1)?.at ?? this.now();
		return new Promise((reached) => {
			this.#goals.push({ at: from + milliseconds, reached });
			this.#wake();
		});
	}

	/** Stops the time permanently. */
	stop(): void {
		this.#isOver = true;
		for (const { reached } of this.#goals.splice(0)) reached();
	}

	#wake(): void {
		if (this.#isRunning || this.#isOver) return;
		this.#isRunning = true;
		// Timer callbacks belong to no task, even if a task has triggered the advance.
		this.#outside.runInAsyncScope(() => void this.#run());
	}

	async #run(): Promise<void> {
		for (;;) {
			await new Promise<void>((resolve) => whenQuiet(resolve));
			if (this.#isOver) break;
			if (lazyImports.pending > 0) continue;
			if (this.#clock.next - this.now() > NEGLIGIBLE_MS && this.#isHeld()) continue;
			const [goal] = this.#goals;
			if (goal === undefined) {
				if (!this.#isAwaited()) break;
				this.#clock.step(Number.POSITIVE_INFINITY);
			} else if (!this.#clock.step(goal.at)) {
				this.#goals.shift();
				goal.reached();
			}
		}
		this.#isRunning = false;
	}
}

/** Calls back when nobody else waits for the next turn of the loop. A replay, for example, takes a turn for each stored outcome. */
function whenQuiet(callback: () => void, turns = 0): void {
	if (turns === 1 && !ports.isStirred) ports.isStirred = hasImmediate();
	const isBusy = turns === 0 || (ports.isStirred && (turns < TURNS || (turns < MAX_TURNS && hasImmediate())));
	if (isBusy) setImmediate(whenQuiet, callback, turns + 1);
	else {
		ports.isStirred = false;
		callback();
	}
}

const hasImmediate = (): boolean => process.getActiveResourcesInfo().includes("Immediate");
