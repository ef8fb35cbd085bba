/**
 * The lanes whose threads were replaced. They get no new calls, and each is ended when it has nothing left to do.
 *
 * V1  a thread stays as long as it has a call, or holds the state of keys. With `pool.recycle`, state counts only while a
 *     call with a key is in flight. Actors have one such call as long as they live.
 * V2  it also stays while calls that its tasks have made are in flight, because they would be aborted with it.
 */
import type { Clock } from "@skein/kernel";

/** The milliseconds between two checks for V2. */
const POLL_MS = 100;

export interface LeavingLane {
	readonly inFlight: number;
	readonly keyed: number;
	/** Whether its tasks have ever made a call. */
	readonly hasMadeCalls: boolean;
}

export interface LeavingOwner<L> {
	keepsState(lane: L): boolean;
	awaitsCalls(lane: L): boolean;
	/** Called when the thread must get no more calls with a key. */
	onDrained(lane: L): void;
	/** Ends the idle thread. */
	retire(lane: L): void;
}

export class LeavingLanes<L extends LeavingLane> {
	readonly lanes = new Set<L>();
	readonly #owner: LeavingOwner<L>;
	readonly #clock: Clock;
	/** Those that have finished their own calls. */
	readonly #drained = new WeakSet<L>();

	constructor(owner: LeavingOwner<L>, clock: Clock) {
		this.#owner = owner;
		this.#clock = clock;
	}

	/** Whether the thread could end as far as its own calls are concerned (V1). */
	isDrained(lane: L): boolean {
		return lane.inFlight === 0 && lane.keyed === 0 && !this.#owner.keepsState(lane);
	}

	/** Called when a lane may have finished its last call. */
	check(lane: L): void {
		if (!this.lanes.has(lane) || this.#drained.has(lane) || !this.isDrained(lane)) return;
		this.#drained.add(lane);
		this.#owner.onDrained(lane);
		if (lane.hasMadeCalls) this.#poll(lane);
		else this.#owner.retire(lane);
	}

	/** Two checks in a row must find no call, because the reply to one call often leads to the next. */
	#poll(lane: L): void {
		const wasIdle = !this.#owner.awaitsCalls(lane);
		this.#clock.schedule(POLL_MS, () => {
			if (!this.lanes.has(lane)) return;
			if (wasIdle && !this.#owner.awaitsCalls(lane)) this.#owner.retire(lane);
			else this.#poll(lane);
		});
	}
}
