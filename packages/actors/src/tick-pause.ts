/** Holds the ticks of the keyed actors of one thread while a finished program checks whether only they keep it running (`idle-rounds.ts`). */
import type { Clock, Timer } from "@skein/kernel";

export class TickPause {
	readonly #clock: Clock;
	readonly #held: (() => void)[] = [];
	#timer: Timer | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	get isOn(): boolean {
		return this.#timer !== undefined;
	}

	/** Runs the tick at the end of the pause. */
	hold(tick: () => void): void {
		this.#held.push(tick);
	}

	/** Runs the ticks that are held, and starts a new pause of this many milliseconds unless that is 0. */
	restart(duration: number): void {
		this.#timer?.cancel();
		this.#timer = duration === 0 ? undefined : this.#clock.schedule(duration, () => this.restart(0));
		for (const tick of this.#held.splice(0)) tick();
	}
}
