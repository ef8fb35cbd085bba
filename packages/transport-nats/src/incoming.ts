/**
 * The messages that arrive for one side of a stream. They are checked for their order, and buffered while the owner
 * does not read.
 *
 * I1 Bytes are delivered once and in order. A message whose number has already arrived is dropped. A message after a
 *    gap is dropped, too, and the gap is reported.
 * I2 The cost of the buffered messages never exceeds the window.
 */
import { copyBytes } from "@skein/kernel";
import type { NatsMessage } from "./nats-message.js";
import { costOf, WINDOW_BYTES } from "./nats-message.js";

export interface IncomingOptions {
	onData(bytes: Uint8Array): void;
	/** Called when the peer has ended its side. */
	onEnd(): void;
}

export type Arrival = "in order" | "repeated" | "behind a gap" | "over the window";

interface BufferedMessage {
	readonly bytes: Uint8Array;
	readonly last: boolean;
	readonly cost: number;
}

export class Incoming {
	isPaused = true;
	readonly #options: IncomingOptions;
	#kept: BufferedMessage[] = [];
	#keptCost = 0;
	#arrived = 0;
	#delivered = 0;
	#unconfirmed = 0;

	constructor(options: IncomingOptions) {
		this.#options = options;
	}

	/** The number of the last message that arrived in order. */
	get arrived(): number {
		return this.#arrived;
	}

	/** The number of the last message that was delivered. */
	get delivered(): number {
		return this.#delivered;
	}

	/** Whether so much was delivered that the peer needs an acknowledgement at once. */
	get isDue(): boolean {
		return this.#unconfirmed >= WINDOW_BYTES / 4;
	}

	/** Called when a message reports to the peer what was delivered. */
	confirmed(): void {
		this.#unconfirmed = 0;
	}

	take({ sequence, bytes, flag }: NatsMessage): Arrival {
		if (sequence <= this.#arrived) return "repeated";
		if (sequence > this.#arrived + 1) return "behind a gap";
		this.#arrived = sequence;
		const cost = costOf(bytes);
		if (!this.isPaused && this.#kept.length === 0) {
			this.#deliver({ bytes, last: flag, cost });
			return "in order";
		}
		this.#keptCost += cost;
		if (this.#keptCost > WINDOW_BYTES) return "over the window";
		this.#kept.push({ bytes: copyBytes(bytes), last: flag, cost });
		return "in order";
	}

	/** Delivers the buffered messages. */
	deliverKept(): void {
		while (!this.isPaused) {
			const message = this.#kept.shift();
			if (message === undefined) return;
			this.#keptCost -= message.cost;
			this.#deliver(message);
		}
	}

	clear(): void {
		this.isPaused = true;
		this.#kept = [];
		this.#keptCost = 0;
	}

	#deliver({ bytes, last, cost }: BufferedMessage): void {
		this.#delivered += 1;
		this.#unconfirmed += cost;
		if (bytes.length > 0) this.#options.onData(bytes);
		if (last) this.#options.onEnd();
	}
}
