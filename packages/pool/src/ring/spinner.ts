/**
 * Keeps the reader of a ring awake for a moment after a frame, so that the next one needs no wake-up. It polls once in each turn
 * of the event loop, so timers, sockets and other channels are not delayed.
 *
 * The node's end of a channel decides, with its `SpinPolicy`. The thread's end spins only while the node's does. The reader of
 * a ring between two threads has its own policy.
 */
import { type Clock, nextTurn, realClock } from "@skein/kernel";
import { WORD } from "./ring-memory.js";
import type { RingReader } from "./ring-reader.js";
import type { SpinPolicy } from "./spin-policy.js";

const MAX_SPIN_MS = 0.1;

export type SpinRules = Pick<SpinPolicy, "mayStart" | "mayContinue" | "onEnd">;

export class Spinner {
	readonly #ring: RingReader;
	readonly #read: () => void;
	readonly #rules: SpinRules;
	readonly #clock: Pick<Clock, "now">;
	#seen = 0;
	/** 0 unless it spins. */
	#until = 0;

	/** @param read called when a spin ends, with or without a frame */
	constructor(ring: RingReader, read: () => void, rules: SpinRules, clock: Pick<Clock, "now"> = realClock) {
		this.#ring = ring;
		this.#read = read;
		this.#rules = rules;
		this.#clock = clock;
	}

	/** Called when all frames were read. Returns false if the reader must sleep, as always after a spin without a frame. */
	start(): boolean {
		if (this.#until > 0) return true;
		if (this.#ring.seen === this.#seen) return false;
		this.#seen = this.#ring.seen;
		const now = this.#clock.now();
		if (!this.#rules.mayStart(now)) return false;
		this.#until = now + MAX_SPIN_MS;
		nextTurn(this.#poll);
		return true;
	}

	readonly #poll = (): void => {
		const now = this.#clock.now();
		if (this.#rules.mayContinue(now)) {
			const hasFrame = this.#ring.tail() !== this.#seen;
			if (!hasFrame && now < this.#until) {
				nextTurn(this.#poll);
				return;
			}
			this.#rules.onEnd(hasFrame, now);
		}
		this.#until = 0;
		this.#read();
	};
}

/** The rules of a thread's end. @param words those of the ring to the node */
export function followNode(words: Int32Array): SpinRules {
	const nodeSpins = (): boolean => Atomics.load(words, WORD.spins) === 1;
	return { mayStart: nodeSpins, mayContinue: nodeSpins, onEnd: () => undefined };
}
