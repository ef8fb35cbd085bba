/**
 * One incarnation of a simulated node, or of the program. It has the node's clock, and tracks which code runs on the node.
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

const currentMachine = new AsyncLocalStorage<Machine>();

export class Machine implements Clock {
	/** The machine that runs the calling code. */
	static here(): Machine | undefined {
		return currentMachine.getStore();
	}

	readonly name: string;
	readonly random: Random;
	/** The clock skew, in milliseconds. */
	skewMs = 0;
	isOver = false;
	/** The values of `threadLocal`. */
	readonly values = new LocalValues((body) => this.enter(body));
	readonly #time: Clock;
	/** The timer callbacks that became due while the machine was paused. Undefined while it runs. */
	#deferred: (() => void)[] | undefined;

	constructor(name: string, time: Clock, random: Random) {
		this.name = name;
		this.random = random;
		this.#time = time;
	}

	get isPaused(): boolean {
		return this.#deferred !== undefined;
	}

	/** Runs `body` as code of this machine. */
	enter<T>(body: () => T): T {
		return currentMachine.run(this, body);
	}

	now(): number {
		return this.#time.now();
	}

	/** In milliseconds since 1970. */
	date(): number {
		return START_DATE + Math.floor(this.now() + this.skewMs);
	}

	schedule(milliseconds: number, callback: () => void): Timer {
		if (this.isOver) return NEVER;
		let isCancelled = false;
		const run = (): void => {
			if (isCancelled || this.isOver) return;
			if (this.#deferred === undefined) currentMachine.run(this, callback);
			else this.#deferred.push(run);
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
		this.#deferred ??= [];
	}

	/** Runs the deferred callbacks in the order in which they became due. */
	resume(): void {
		const deferred = this.#deferred ?? [];
		this.#deferred = undefined;
		for (const run of deferred) this.#time.schedule(0, run);
	}

	/** Ends it like a process that is killed. */
	end(): void {
		this.isOver = true;
		this.#deferred = undefined;
	}
}

const NEVER: Timer = { cancel: () => undefined };
