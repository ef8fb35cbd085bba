/** What happens while a run only waits: its time limit pauses, then it releases its slot, and then it is parked. */
import { AsyncResource } from "node:async_hooks";
import { type Clock, nextTurn, type Timer } from "@skein/kernel";

/** A shorter wait is not worth releasing the slot for. */
const RELEASE_DELAY_MS = 20;
/** How long a run must be idle before it is parked. */
export const PARK_DELAY_MS = 1_000;
/**
 * An attempt with a time limit that has waited this long in total is parked at its next wait. Its node cannot
 * distinguish waiting from a thread that is blocked, and would end it 30 s after the limit.
 */
const MAX_WAITED_MS = 20_000;

export interface WaitOptions {
	readonly clock: Clock;
	/** Releases the slot of the run. The result is called when the run needs one again. */
	readonly releaseSlot: () => () => void;
	/** By how many milliseconds the suspension is delayed. */
	readonly extraDelay?: () => number;
	/** Whether the run must not be suspended now. */
	readonly isPinned?: () => boolean;
	/** Returns undefined if the function has no time limit. */
	readonly workTime?: () => { readonly waited: number; pause(): () => void } | undefined;
}

/** `busy` with its journal or a step · `works` outside of steps while a wait is open · only `waits` */
export type WaitState = "busy" | "works" | "waits";

interface WaitingRun {
	readonly state: () => WaitState;
	/** True if it is sure to stay `busy` until the next `reset`. */
	readonly isBusy: () => boolean;
	readonly park: () => void;
}

export class RunWait {
	/** Whether the run has waited for long enough to be parked. */
	isDue = false;
	readonly #options: WaitOptions;
	readonly #run: WaitingRun;
	/** What happens here must not count as work of the function, whose code may have caused it. */
	readonly #scope = new AsyncResource("RunWait");
	#state: WaitState = "busy";
	#isCheckScheduled = false;
	#timer: Timer | undefined;
	/** Callbacks for when the run continues. */
	readonly #ends: (() => void)[] = [];

	constructor(options: WaitOptions, run: WaitingRun) {
		this.#options = options;
		this.#run = run;
	}

	/** Called when the run has got an outcome, or has asked for one. */
	reset(): void {
		this.#end();
		this.scheduleCheck();
	}

	/** Reads the state of the run in the next turn, when the function has done all that it can do now. */
	scheduleCheck(): void {
		if (this.#isCheckScheduled || (this.#state === "busy" && this.#run.isBusy())) return;
		this.#isCheckScheduled = true;
		nextTurn(() => this.#scope.runInAsyncScope(this.#read, this));
	}

	/** Releases the slot as for any wait, but never parks the run. */
	waitInMemory(): void {
		if (this.#timer === undefined) this.#begin(false);
	}

	#read(): void {
		this.#isCheckScheduled = false;
		const state = this.#run.state();
		if (state === this.#state) return;
		this.#end();
		this.#state = state;
		if (state === "waits") this.#begin(true);
		// Its work may be a promise that one of its waits settles, and what it waits for may need its slot.
		if (state === "works") this.#after(PARK_DELAY_MS, () => this.#releaseSlot());
	}

	#begin(parks: boolean): void {
		const time = this.#options.workTime?.();
		if (time !== undefined) this.#ends.push(time.pause());
		const [releaseMs, parkMs] = (time?.waited ?? 0) > MAX_WAITED_MS ? [0, 0] : [RELEASE_DELAY_MS, PARK_DELAY_MS];
		this.#after(releaseMs, () => {
			this.#releaseSlot();
			if (parks) this.#after(parkMs - releaseMs + (time ? 0 : (this.#options.extraDelay?.() ?? 0)), () => this.#park());
		});
	}

	#after(milliseconds: number, then: () => void): void {
		this.#timer = this.#options.clock.schedule(milliseconds, () => this.#scope.runInAsyncScope(then));
	}

	#releaseSlot(): void {
		this.#ends.push(this.#options.releaseSlot());
	}

	#park(): void {
		if (this.#options.isPinned?.() === true) return;
		this.isDue = true;
		this.#run.park();
	}

	#end(): void {
		this.#state = "busy";
		this.isDue = false;
		this.#timer?.cancel();
		this.#timer = undefined;
		for (const end of this.#ends.splice(0)) end();
	}
}
