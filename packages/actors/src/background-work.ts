/** Decides whether a finished program waits for work that its spawned actors have left in their thread. */
import { type Clock, warnOnce } from "@skein/kernel";
import { findLoopActivity } from "@skein/runtime/seam";

/** A native addon may hold the thread until a disposer closes it, so the wait for one is limited. */
const MAX_HELD_MS = 10_000;

export class BackgroundWork {
	readonly #clock: Clock;
	#heldSince: number | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	isPending(): boolean {
		const activity = findLoopActivity();
		this.#heldSince = activity === "held" ? (this.#heldSince ?? this.#clock.now()) : undefined;
		return activity === "held" ? !this.#isOverdue : activity === "busy";
	}

	/** Called when the actors leave. */
	warnIfCutOff(): void {
		if (!this.#isOverdue) return;
		const message = `the program has finished, but a native addon has kept the thread of an actor alive for ${MAX_HELD_MS} ms, and any work that it still does is cut off; await that work, or call stopActor() before the end`;
		warnOnce(message, "SKEIN_ACTOR_GONE");
	}

	get #isOverdue(): boolean {
		return this.#heldSince !== undefined && this.#clock.now() - this.#heldSince >= MAX_HELD_MS;
	}
}
