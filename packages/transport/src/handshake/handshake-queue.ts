/**
 * Rate-limits the inbound handshakes of a listener. They begin one after the other, at an interval. So a large
 * number of unknown peers takes only a share of a node's time, and other work runs in between.
 *
 * R1  each handshake begins at most once, and never after it is over. Among the waiting ones, the last to arrive begins
 *     first: its peer is the least likely to have left, and it does not wait behind unknown peers that stay.
 * R2  no more handshakes begin in a second than the rate allows.
 * R3  no more than the limit are in progress, and the oldest is dropped for a new one. No more than the limit wait, and
 *     further peers are turned away.
 * R4  nobody waits longer than MAX_WAIT_MS behind peers that arrived later. It is then refused, and a node soon tries
 *     again. Time in which this thread is blocked does not count, because nobody is served then.
 */
import type { Clock, LinkLimits, Timer } from "@skein/kernel";
import type { Handshake } from "./handshake.js";

/** In milliseconds (R4). Within this time, half a thousand nodes that arrive together get their handshakes. */
const MAX_WAIT_MS = 1_000;
/** If the timer for the next handshake is later than this, the rest counts as a block of the thread. */
const MAX_TIMER_DELAY_MS = 10;

interface Waiting {
	readonly handshake: Handshake;
	readonly since: number;
}

export class HandshakeQueue {
	readonly #clock: Clock;
	readonly #limit: number;
	/** The milliseconds between two handshakes. */
	readonly #interval: number;
	readonly #begun = new Set<Handshake>();
	/** The waiting handshakes in the order of their arrival. */
	readonly #waiting: Waiting[] = [];
	/** When the next handshake may begin. */
	#due = Number.NEGATIVE_INFINITY;
	#timer: Timer | undefined;
	/** The milliseconds for which the thread was blocked while handshakes waited. */
	#blocked = 0;

	constructor(clock: Clock, { maxHandshakes, handshakesPerSecond }: LinkLimits) {
		this.#clock = clock;
		this.#limit = maxHandshakes;
		this.#interval = 1_000 / handshakesPerSecond;
	}

	get isFull(): boolean {
		return this.#waiting.length >= this.#limit;
	}

	add(handshake: Handshake): void {
		if (this.isFull) {
			handshake.drop(`${this.#limit} handshakes are already pending`);
			return;
		}
		this.#waiting.push({ handshake, since: this.#unblockedTime() });
		if (this.#timer !== undefined) return;
		if (this.#clock.now() >= this.#due) this.#beginNext();
		else this.#later();
	}

	/** This is called when the handshake is over. */
	remove(handshake: Handshake): void {
		if (this.#begun.delete(handshake)) return;
		const at = this.#waiting.findIndex((waiting) => waiting.handshake === handshake);
		if (at !== -1) this.#waiting.splice(at, 1);
	}

	cancelAll(reason: string): void {
		const waited = this.#waiting.map(({ handshake }) => handshake);
		// Only reading from a stream shows that its peer has left, so these handshakes are started.
		for (const handshake of waited) handshake.start();
		for (const handshake of [...this.#begun, ...waited]) handshake.cancel(reason);
	}

	#unblockedTime(): number {
		return this.#clock.now() - this.#blocked;
	}

	#later(): void {
		this.#timer = this.#clock.schedule(this.#due - this.#clock.now(), () => {
			this.#timer = undefined;
			this.#blocked += Math.max(0, this.#clock.now() - this.#due - MAX_TIMER_DELAY_MS);
			this.#beginNext();
			this.#dropPassedOver();
			if (this.#waiting.length > 0) this.#later();
		});
	}

	#beginNext(): void {
		const next = this.#waiting.pop()?.handshake;
		if (next === undefined) return;
		this.#due = this.#clock.now() + this.#interval;
		this.#evict();
		this.#begun.add(next);
		next.start();
	}

	#dropPassedOver(): void {
		const now = this.#unblockedTime();
		for (let oldest = this.#waiting[0]; oldest !== undefined; oldest = this.#waiting[0]) {
			if (now - oldest.since < MAX_WAIT_MS) return;
			oldest.handshake.drop(`the handshake waited ${MAX_WAIT_MS} ms while others were served first`);
		}
	}

	/**
	 * A real node finishes its handshake in milliseconds. So of many handshakes in progress, the oldest is the least
	 * likely to belong to one.
	 */
	#evict(): void {
		for (const oldest of this.#begun) {
			if (this.#begun.size < this.#limit) return;
			oldest.drop(`${this.#limit} newer handshakes were in progress`);
			this.#begun.delete(oldest);
		}
	}
}
