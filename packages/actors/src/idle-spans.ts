/**
 * Records when a thread has nothing to do, so that a finished program can look for a moment at which all threads were idle (`idle-rounds.ts`).
 * It only observes, and changes neither the order of messages nor that of timers.
 *
 * S1  a span starts when the event loop is empty, no call is in flight, and no actor has work. It ends when an actor receives or sends.
 * S2  when a spawned actor sends, the spans since its last message do not count. Something has woken it unnoticed, such as a topic's value.
 */
import { realClock, type Timer } from "@skein/kernel";
import { type IdleCondition, whenLoopIsIdle } from "@skein/runtime/seam";
import { type TurnObserver, turnObservers } from "./turn.js";

/** In milliseconds of `machineTime`. */
export type TimeSpan = readonly [from: number, to: number];

/** A monotonic time that is the same in all threads of a process. */
export const machineTime = (): number => Number(process.hrtime.bigint()) / 1e6;

export class IdleSpans implements TurnObserver {
	/** Those that do not count are undefined. */
	readonly #spans: (TimeSpan | undefined)[] = [];
	/** For each actor, how many spans had ended before its last message (S2). */
	readonly #spansBefore = new WeakMap<object, number>();
	readonly #condition: IdleCondition;
	readonly #deadline: Timer;
	#idleSince: number | undefined;
	#stopWaiting: () => void;

	/** @param duration the milliseconds after which the recording stops by itself */
	constructor(condition: IdleCondition, duration: number) {
		this.#condition = condition;
		this.#deadline = realClock.schedule(duration, () => this.stop());
		this.#stopWaiting = this.#awaitIdle();
		turnObservers.add(this);
	}

	onMessage(cell: object): void {
		this.#onActivity();
		this.#spansBefore.set(cell, this.#spans.length);
	}

	onSend(cell: object, isKeyed: boolean): void {
		this.#onActivity();
		if (!isKeyed) this.#spans.fill(undefined, this.#spansBefore.get(cell) ?? 0);
	}

	/** Idempotent. */
	stop(): readonly TimeSpan[] {
		turnObservers.delete(this);
		this.#deadline.cancel();
		this.#stopWaiting();
		this.#endSpan();
		return this.#spans.filter((span) => span !== undefined);
	}

	#onActivity(): void {
		if (this.#idleSince === undefined) return;
		this.#endSpan();
		this.#stopWaiting = this.#awaitIdle();
	}

	#awaitIdle(): () => void {
		return whenLoopIsIdle(this.#condition, () => {
			this.#idleSince = machineTime();
		});
	}

	#endSpan(): void {
		if (this.#idleSince !== undefined) this.#spans.push([this.#idleSince, machineTime()]);
		this.#idleSince = undefined;
	}
}
