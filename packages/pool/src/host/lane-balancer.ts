/** Keeps all threads busy: it decides when queued calls are sent, and when an idle thread steals calls from a busy one (P3). */
import type { Clock, FailingRunners } from "@skein/kernel";
import type { Lane } from "./lane.js";
import { LaneWatch } from "./lane-watch.js";
import type { QueuedCalls } from "./queued-calls.js";

/** An idle lane takes half of the unstarted calls of another one if they are at least this many microseconds of work. */
const MIN_STEAL = 200;

export interface LaneBalancerOptions {
	readonly queued: QueuedCalls;
	readonly failing: FailingRunners<Lane>;
	readonly clock: Clock;
	/** Whether calls are in flight. */
	isBusy(): boolean;
	/** Replaces the threads that have reached a limit of `pool.recycle`. */
	recycle(): void;
}

export class LaneBalancer {
	readonly watch: LaneWatch<Lane>;
	readonly #options: LaneBalancerOptions;
	#isPumpScheduled = false;

	constructor(options: LaneBalancerOptions) {
		this.#options = options;
		const watched = {
			lanes: () => options.queued.lanes,
			isBusy: options.isBusy,
			pump: () => this.#pump(),
			move: (from: Lane, to: Lane) => this.#move(from, to),
		};
		this.watch = new LaneWatch(watched, options.clock);
	}

	/** Sends queued calls at the end of this turn. */
	pumpSoon(): void {
		if (this.#isPumpScheduled) return;
		this.#isPumpScheduled = true;
		queueMicrotask(() => {
			this.#isPumpScheduled = false;
			this.#options.queued.pump();
		});
	}

	/** Called when everything that the lane's thread has sent so far was processed. */
	onTurn(lane: Lane): void {
		this.#options.queued.adaptive?.sample(lane);
		this.#pump();
		this.watch.turn();
		const { lanes } = this.#options.queued;
		if (lane.waiting > 0 || lanes.length === 1 || !lanes.includes(lane)) return;
		const busiest = lanes.reduce((most, other) => (other.backlog > most.backlog ? other : most));
		if (busiest.movable > 1 && busiest.backlog >= MIN_STEAL) this.#move(busiest, lane);
	}

	#pump(): void {
		this.#options.recycle();
		this.#options.queued.pump();
	}

	#move(from: Lane, to: Lane): void {
		if (!this.#options.failing.paused().has(to)) this.#options.queued.move(from, to);
	}
}
