/**
 * Says whether a map runs one item at a time. It does so for the last attempt of items that were lost together, so that an
 * item that ends its thread does not take the others with it again.
 */
import type { Clock, Timer } from "@skein/kernel";
import type { MapPacer } from "./map-pacer.js";

/** The isolation ends if no item ends for this long, because the items may be waiting for each other. */
const MIN_STALL_MS = 10_000;
/** Slow items get this many times what they usually take. */
const STALL_PER_LATENCY = 4;

export class Isolation {
	readonly #clock: Clock;
	readonly #pacer: MapPacer;
	readonly #onStall: () => void;
	#timer: Timer | undefined;

	constructor(clock: Clock, pacer: MapPacer, onStall: () => void) {
		this.#clock = clock;
		this.#pacer = pacer;
		this.#onStall = onStall;
	}

	get isActive(): boolean {
		return this.#timer !== undefined;
	}

	/** Begins the isolation, or restarts its timeout. */
	extend(): void {
		this.#timer?.cancel();
		this.#timer = this.#clock.schedule(Math.max(MIN_STALL_MS, STALL_PER_LATENCY * this.#pacer.latencyMs), () => {
			this.#timer = undefined;
			this.#onStall();
		});
	}

	end(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
	}
}
