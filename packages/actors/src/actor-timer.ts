/**
 * Lets an actor run a function of its own later, once or periodically.
 *
 * T1  a tick is a message: it waits for the one that runs, and the next one is counted from its end.
 * T2  an error is printed where the actor lives, and the timer continues.
 * T3  the timer ends with the instance that started it.
 * T4  a finished program may delay the ticks of a keyed actor (`idle-rounds.ts`). Messages then overtake them, so it delays only
 *     those of a series that has sent something: never a debounce or a timeout that a message has started, nor a timer that only saves.
 */
import { type Clock, errorMessage, type Timer } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import { type ActorCell, ActorTurn } from "./actor-cell.js";
import { identityOf } from "./identity/identity.js";
import { classLimits } from "./message-limits.js";
import { delayedTicks } from "./tick-pause.js";
import type { TickSeries } from "./turn.js";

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
	readonly #series: TickSeries;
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
		this.#series = options.cell.series ?? { hasSent: false };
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
		this.#timer = this.#clock.schedule(this.#options.delay, () => this.#onDue());
	}

	#onDue(): void {
		const { cell } = this.#options;
		const { tickPause } = cell.stay;
		if (tickPause?.isOn === true && this.#series.hasSent && identityOf(cell.id) !== undefined)
			tickPause.hold(cell, () => void this.#tick(true));
		else void this.#tick();
	}

	async #tick(wasHeld = false): Promise<void> {
		if (this.#isOver) return;
		const { cell, repeats } = this.#options;
		const task = this.#options.task.successor();
		try {
			const turn = new ActorTurn(cell, task);
			if (wasHeld) delayedTicks.add(turn);
			turn.limit = classLimits(cell.of).timeout;
			await task.enter(() => cell.send(turn, () => this.#run(), []));
		} catch (error) {
			const message = errorMessage(error);
			// An actor that stops takes no messages.
			if (!this.#isOver && cell.isOpen) task.log(`${cell.name}: a timer callback failed: ${message}`);
		}
		if (!repeats) this.cancel();
		else if (!this.#isOver) this.#wait();
	}

	#run(): unknown {
		if (this.#isOver) return undefined;
		const { cell, run } = this.#options;
		cell.series = this.#series;
		return run();
	}
}
