/**
 * One incarnation of a simulated node, or of the program. It has the time of the node, and knows which code runs there.
 *
 * M1  code that a node runs, and what follows from it after its awaits, finds its machine with `Machine.here()`.
 * M2  time stands still while the machine is paused, and its wall clock may be skewed.
 * M3  when it has ended, no timer of it fires and nothing arrives there. So its code stops where it waits.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Clock, Random, Timer } from "@skein/kernel";
import { LocalValues } from "@skein/pool/thread";

/** The date at which simulated time begins. */
const START_DATE = Date.UTC(2026, 0, 1);

const running = new AsyncLocalStorage<Machine>();

export class Machine implements Clock {
	/** The machine that runs the calling code. */
	static here(): Machine | undefined {
		return running.getStore();
	}

	readonly name: string;
	readonly random: Random;
	/** The clock skew, in milliseconds. */
	ahead = 0;
	isOver = false;
	/** The values of `threadLocal`. */
	readonly values = new LocalValues((body) => this.enter(body));
	readonly #time: Clock;
	/** What was due while the machine was paused. Undefined while it runs. */
	#held: (() => void)[] | undefined;

	constructor(name: string, time: Clock, random: Random) {
		this.name = name;
		this.random = random;
		this.#time = time;
	}

	get isPaused(): boolean {
		return this.#held !== undefined;
	}

	/** Runs `body` as code of this machine. */
	enter<T>(body: () => T): T {
		return running.run(this, body);
	}

	now(): number {
		return this.#time.now();
	}

	/** In milliseconds since 1970. */
	date(): number {
		return START_DATE + Math.floor(this.now() + this.ahead);
	}

	schedule(milliseconds: number, callback: () => void): Timer {
		if (this.isOver) return NEVER;
		let isCancelled = false;
		const run = (): void => {
			if (isCancelled || this.isOver) return;
			if (this.#held === undefined) running.run(this, callback);
			else this.#held.push(run);
		};
		const timer = this.#time.schedule(milliseconds, run);
		return {
			cancel() {
				isCancelled = true;
				timer.cancel();
			},
		};
	}

	pause(): void {
		this.#held ??= [];
	}

	/** What is overdue runs now, in the order in which it was due. */
	resume(): void {
		const held = this.#held ?? [];
		this.#held = undefined;
		for (const run of held) this.#time.schedule(0, run);
	}

	/** Ends it like a process that is killed. */
	end(): void {
		this.isOver = true;
		this.#held = undefined;
	}
}

const NEVER: Timer = { cancel: () => undefined };
