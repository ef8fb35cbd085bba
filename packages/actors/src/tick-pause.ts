/** Holds the ticks of the keyed actors of one thread while a finished program checks whether only they keep it running (`idle-rounds.ts`). */
import type { Clock, Timer } from "@skein/kernel";
import { stoppedBy } from "./callbacks.js";

/** The turns of the ticks that were held. */
export const delayedTicks: WeakSet<object> = new WeakSet();

/**
 * The turns that a stop does not reject, because they might have run before it without the pause. An actor that stops itself keeps none:
 * a tick could store the state that it has just deleted.
 */
export const ticksToKeep = (actor: object): WeakSet<object> | undefined =>
	stoppedBy.has(actor) ? undefined : delayedTicks;

export class TickPause {
	readonly #clock: Clock;
	/** For each actor, its ticks that are due. */
	readonly #held = new Map<object, (() => void)[]>();
	#timer: Timer | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	get isOn(): boolean {
		return this.#timer !== undefined;
	}

	/** Runs the tick at the end of the pause. */
	hold(actor: object, tick: () => void): void {
		this.#held.set(actor, [...(this.#held.get(actor) ?? []), tick]);
	}

	/** Runs the held ticks of an actor now. */
	release(actor: object): void {
		const ticks = this.#held.get(actor) ?? [];
		this.#held.delete(actor);
		for (const tick of ticks) tick();
	}

	/** Called when the program ends by itself. The ticks would send to actors that are stopping. */
	dropHeld(): void {
		this.#held.clear();
	}

	/** Starts a pause of this many milliseconds. One that is on ends first, so that no tick waits for two. */
	start(duration: number): void {
		this.end();
		this.#timer = this.#clock.schedule(duration, () => this.end());
	}

	/** Ends the pause, and runs the ticks that are held. */
	end(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
		for (const actor of this.#held.keys()) this.release(actor);
	}
}
