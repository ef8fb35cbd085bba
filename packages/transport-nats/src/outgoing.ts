/**
 * The data that one side of a stream has written and the other side has not confirmed. It is split into numbered
 * messages. They are published while the peer's window has capacity, and retained until the peer has delivered them.
 *
 * O1 The cost of the messages that are published and not confirmed never exceeds the peer's window.
 * O2 A message is retained until it is confirmed, so that it can be published again after a lost connection.
 * O3 Each number is used once, and in order. A message that is published again keeps its number.
 */
import { costOf, createMessage, MESSAGE_HEADER_BYTES, MessageType } from "./nats-message.js";

export interface OutgoingOptions {
	/** The length in bytes of the longest message that the server accepts. */
	maxMessageBytes(): number;
	/** Returns false if the connection to the server is down. The message is then published later. */
	publish(message: Buffer): boolean;
}

export class Outgoing {
	/** The highest cost of unconfirmed messages that the peer accepts. */
	window = 0;
	readonly #options: OutgoingOptions;
	/** The first `#published` messages are published and not confirmed. The others wait. */
	#messages: Buffer[] = [];
	#published = 0;
	/** The cost of the messages that are published and not confirmed. */
	#bytesInFlight = 0;
	#waitingBytes = 0;
	#confirmed = 0;
	/** The highest number that was ever published. */
	#highest = 0;
	#sequence = 0;

	constructor(options: OutgoingOptions) {
		this.#options = options;
	}

	/** The number of bytes that wait for capacity in the window, or for a connection. */
	get waiting(): number {
		return this.#waitingBytes;
	}

	get isEmpty(): boolean {
		return this.#published === this.#messages.length;
	}

	/** Adds a copy of the bytes. `last` says that nothing follows. */
	add(chunks: readonly Uint8Array[], last = false): void {
		let left = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
		let [index, offset] = [0, 0];
		do {
			const size = Math.min(left, this.#options.maxMessageBytes() - MESSAGE_HEADER_BYTES);
			left -= size;
			this.#sequence += 1;
			const message = createMessage(
				{ type: MessageType.data, flag: last && left === 0, sequence: this.#sequence },
				size,
			);
			for (let at = MESSAGE_HEADER_BYTES; at < message.length;) {
				const chunk = chunks[index]!;
				const end = Math.min(chunk.length, offset + message.length - at);
				message.set(offset === 0 && end === chunk.length ? chunk : chunk.subarray(offset, end), at);
				at += end - offset;
				[index, offset] = end === chunk.length ? [index + 1, 0] : [index, end];
			}
			this.#messages.push(message);
			this.#waitingBytes += message.length;
		} while (left > 0);
	}

	/** Publishes as many messages as the window has capacity for. */
	pump(): void {
		for (let message = this.#messages[this.#published]; message !== undefined;) {
			const cost = costOf(message);
			if (this.#bytesInFlight + cost > this.window || !this.#options.publish(message)) return;
			this.#bytesInFlight += cost;
			this.#waitingBytes -= message.length;
			this.#published += 1;
			this.#highest = Math.max(this.#highest, this.#confirmed + this.#published);
			message = this.#messages[this.#published];
		}
	}

	/** Called when the peer has delivered everything up to `sequence`. Returns false if so much was never sent. */
	confirm(sequence: number): boolean {
		if (sequence > this.#highest) return false;
		const count = sequence - this.#confirmed;
		// A later response can overtake an earlier one. The earlier one then contains nothing new.
		if (count <= 0) return true;
		for (let index = 0; index < count; index += 1) {
			const message = this.#messages[index]!;
			if (index < this.#published) this.#bytesInFlight -= costOf(message);
			else this.#waitingBytes -= message.length;
		}
		this.#messages.splice(0, count);
		this.#published = Math.max(0, this.#published - count);
		this.#confirmed = sequence;
		return true;
	}

	/**
	 * Called when the peer has everything up to `sequence`, and perhaps nothing after it. Returns false if so much was
	 * never sent.
	 */
	repeat(sequence: number): boolean {
		if (sequence < this.#confirmed) return true;
		if (!this.confirm(sequence)) return false;
		for (let index = 0; index < this.#published; index += 1) this.#waitingBytes += this.#messages[index]!.length;
		this.#published = 0;
		this.#bytesInFlight = 0;
		return true;
	}

	clear(): void {
		this.#messages = [];
		this.#published = this.#bytesInFlight = this.#waitingBytes = 0;
	}
}
