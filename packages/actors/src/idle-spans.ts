/**
 * Records when a thread has nothing to do, so that a finished program can look for a moment at which all threads were idle (`idle-rounds.ts`).
 * It only observes, and changes neither the order of messages nor that of timers.
 *
 * S1  a span starts when the event loop is empty, no call is in flight, and no actor has work. It ends when an actor receives or sends.
 * S2  a span does not count if a send of a spawned actor ends it. Something has then woken that actor unnoticed, such as a topic's value.
 */
import { realClock, type Timer } from "@skein/kernel";
import { type IdleCondition, whenLoopIsIdle } from "@skein/runtime/seam";
import { type TurnObserver, turnObservers } from "./turn.js";

/** In milliseconds of `machineTime`. */
export type TimeSpan = readonly [from: number, to: number];

/** A monotonic time that is the same in all threads of a process. */
export const machineTime = (): number => Number(process.hrtime.bigint()) / 1e6;

export class IdleSpans implements TurnObserver {
	readonly #spans: TimeSpan[] = [];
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

	onActivity(isSpawnedSend: boolean): void {
		if (this.#idleSince === undefined) return;
		if (isSpawnedSend) this.#idleSince = undefined;
		else this.#endSpan();
		this.#stopWaiting = this.#awaitIdle();
	}

	/** Idempotent. */
	stop(): readonly TimeSpan[] {
		turnObservers.delete(this);
		this.#deadline.cancel();
		this.#stopWaiting();
		this.#endSpan();
		return this.#spans;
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
