/** Decides whether a finished program waits for work that its spawned actors have left in their thread. */
import { type Clock, type PoolJobs, warnOnce, watchPoolJobs } from "@skein/kernel";
import { findLoopActivity } from "@skein/runtime/seam";

/** A native addon may hold the thread until a disposer closes it, so the wait for one is limited. */
const MAX_HELD_MS = 10_000;

export class BackgroundWork {
	readonly #clock: Clock;
	/** Counts only once the thread is held, because it slows down every callback. */
	#jobs: PoolJobs | undefined;
	#heldSince: number | undefined;
	#isOverdue = false;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** @param hasMessages whether a spawned actor has a message or a timer, which may change while the thread is checked */
	async find(hasMessages: () => boolean): Promise<"busy" | "calling" | "idle"> {
		const found = hasMessages() ? "busy" : await findLoopActivity();
		const activity = hasMessages() || (found === "held" && this.#jobs?.isBusy) ? "busy" : found;
		if (found === "held") this.#jobs ??= watchPoolJobs();
		const now = this.#clock.now();
		this.#heldSince = activity === "held" ? (this.#heldSince ?? now) : undefined;
		this.#isOverdue = now - (this.#heldSince ?? now) >= MAX_HELD_MS;
		if (activity !== "held") return activity;
		return this.#isOverdue ? "idle" : "busy";
	}

	/** Called when the session ends. The thread may go on to serve other programs. */
	close(): void {
		this.#jobs?.stop();
	}

	/** Called when the actors leave. */
	warnIfCutOff(): void {
		if (!this.#isOverdue) return;
		const message = `the program has finished, but a native addon has kept the thread of an actor alive for ${MAX_HELD_MS} ms, and any work that it still does is cut off; await that work, or call stopActor() before the end`;
		warnOnce(message, "SKEIN_ACTOR_GONE");
	}
}
