/** A run that this node has taken from the queue, and its lease. */
import type { Clock, Timer } from "@skein/kernel";
import type { RunQueue } from "./run-queue.js";

/** Makes a request over the present connection, and again after an outage. */
export type UseQueue = <T>(request: (queue: RunQueue) => Promise<T>, signal?: AbortSignal) => Promise<T>;

/** A run that this node has. Nobody else has it until its lease ends. */
export interface TakenRun {
	readonly id: string;
	/** How often the run was given to a node, including this time. */
	readonly deliveries: number;
	readonly bytes: Uint8Array;
	/** The number of its record in `runs`, or in `waits` at the time of the claim. */
	readonly sequence: number;
	/** When its record in `runs` was stored, in milliseconds since 1970. Absent if the run was claimed in `waits`. */
	readonly queuedAt?: number;
	/** Notifies the server that somebody still works on the run. */
	extend(): void;
	/** Removes the run from the queue. */
	done(): void;
	/** Lets other nodes take the run. */
	giveBack(): void;
	/** Resolves when the server knows what this node has reported about a run that it has claimed in `waits`. */
	written?(): Promise<void>;
}

/** Renews the lease of a run as long as this node works on it, even while the thread with the run is busy. */
export class Lease {
	readonly #clock: Clock;
	readonly #run: TakenRun;
	/** Milliseconds. */
	readonly #length: number;
	#extended: number;
	#timer: Timer;

	constructor(run: TakenRun, length: number, clock: Clock) {
		this.#clock = clock;
		this.#run = run;
		this.#length = length;
		this.#extended = clock.now();
		this.#timer = this.#scheduleRenewal();
	}

	/** False after this process was stopped or blocked for too long, because another node may have the run by then. */
	get isValid(): boolean {
		return this.#clock.now() - this.#extended < this.#length;
	}

	release(): void {
		this.#timer.cancel();
	}

	#scheduleRenewal(): Timer {
		return this.#clock.schedule(this.#length / 3, () => {
			if (this.isValid) this.#extended = this.#clock.now();
			this.#run.extend();
			this.#timer = this.#scheduleRenewal();
		});
	}
}
