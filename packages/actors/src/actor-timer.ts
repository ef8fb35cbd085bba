/**
 * Lets an actor run a function of its own later, once or periodically.
 *
 * T1  a tick is a message: it waits for the one that runs, and the next one is counted from its end.
 * T2  an error is printed where the actor lives, and the timer continues.
 * T3  the timer ends with the instance that started it.
 */
import { type Clock, errorMessage, type Timer } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import { type ActorCell, ActorTurn } from "./actor-cell.js";
import { classLimits } from "./message-limits.js";

export interface TimerOptions {
	readonly cell: ActorCell;
	/** The task that started the timer. */
	readonly task: RunningTask;
	/** The time before each tick, in milliseconds. */
	readonly delay: number;
	readonly repeats: boolean;
	readonly run: () => unknown;
}

/** A timer of an actor, created by `currentActor().every()` or `after()`. It ends with the actor's instance. */
export class ActorTimer implements Disposable {
	readonly #options: TimerOptions;
	readonly #clock: Clock;
	#timer: Timer | undefined;
	#isOver = false;
	readonly #onEnd = (): void => this.cancel();

	/**
	 * @internal `currentActor()` makes them
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	constructor(options: TimerOptions) {
		this.#options = options;
		this.#clock = options.task.clock;
		options.cell.timers += 1;
		options.cell.signal.addEventListener("abort", this.#onEnd, { once: true });
		if (options.cell.outcome === undefined) this.#wait();
		else this.cancel();
	}

	/** Stops the timer: no further tick starts. Idempotent. */
	cancel(): void {
		this.#timer?.cancel();
		if (this.#isOver) return;
		this.#isOver = true;
		this.#options.cell.timers -= 1;
		this.#options.cell.signal.removeEventListener("abort", this.#onEnd);
	}

	/** Cancels the timer at the end of a `using` block. */
	[Symbol.dispose](): void {
		this.cancel();
	}

	#wait(): void {
		this.#timer = this.#clock.schedule(this.#options.delay, () => void this.#tick());
	}

	async #tick(): Promise<void> {
		const { cell, repeats, run } = this.#options;
		const task = this.#options.task.successor();
		try {
			const turn = new ActorTurn(cell, task);
			turn.limit = classLimits(cell.of).timeout;
			await task.enter(() => cell.send(turn, () => (this.#isOver ? undefined : run()), []));
		} catch (error) {
			const message = errorMessage(error);
			// An actor that stops takes no messages.
			if (!this.#isOver && cell.isOpen) task.log(`${cell.name}: a timer callback failed: ${message}`);
		}
		if (!repeats) this.cancel();
		else if (!this.#isOver) this.#wait();
	}
}
