/** State that each node has of its own, by the clock of the node, because simulated nodes share a thread. */
import { type Clock, callClock } from "@skein/kernel";

/** A `WeakMap` that needs no lookup for the clock of real threads. Each message reads several of these. */
export class ByClock<T> {
	readonly #others = new WeakMap<Clock, T>();
	#real: T | undefined;

	get(clock: Clock): T | undefined {
		return clock === callClock ? this.#real : this.#others.get(clock);
	}

	/** Returns the value. */
	set(clock: Clock, value: T): T {
		if (clock === callClock) this.#real = value;
		else this.#others.set(clock, value);
		return value;
	}
}
