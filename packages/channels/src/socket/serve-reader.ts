/**
 * Sends messages of the ring to a connected reader. A reader gets as many messages as it has free slots, and asks for one more
 * with each slot that it releases. So each request after the first means that it has released its oldest
 * message.
 */

import type { Socket } from "node:net";
import type { Clock } from "@skein/kernel";
import { realClock } from "@skein/kernel";
import { CLOSED, NONE } from "../ring/ring.js";
import { RingSide } from "../ring/ring-side.js";
import type { Delivering, Reader } from "./delivery.js";
import type { ByteSource } from "./handshake.js";
import { END, OutgoingMessages, sequenceFrame } from "./outgoing-messages.js";

export interface ReaderOptions extends Reader {
	readonly ring: Delivering;
	readonly socket: Socket;
	readonly source: ByteSource;
	/** Whether another reader gets what this one has not released when it ends. */
	readonly acknowledges: boolean;
	readonly from?: "start" | number | undefined;
	/** Whether the reader wants sequence numbers. */
	readonly counts: boolean;
	readonly isPacked: boolean;
	readonly process: number | undefined;
	/** Whether the reader is in this process. */
	readonly isOwn: boolean;
	readonly onSending: (sending: Sending) => void;
}

export interface Sending {
	/** Resolves at the end of the transfer. */
	readonly sent: Promise<unknown>;
	readonly window: ReaderWindow;
	readonly isOwn: boolean;
	/** Whether the transfer waits for the reader: for its first request, or for it to release a message. */
	isBusy(): boolean;
}

/** A message from the history is in no slot. */
const NO_SLOT = -1;

export async function serveReader(reader: ReaderOptions): Promise<void> {
	const { ring, socket, source, acknowledges, from, isPacked } = reader;
	const counts = reader.counts && ring.isNumbered;
	const lent: number[] = [];
	let credit = 0;
	const window = new ReaderWindow(realClock, ring.memory.slots);
	/** A sole reader gets as many messages as it has credit for. */
	const mayGet = (): boolean => credit > 0 && (ring.hasOneReader || !window.isFull);
	let isFirst = true;
	let more = (): void => undefined;
	const untilMore = async (): Promise<void> => {
		while (!mayGet() && !socket.destroyed) {
			await new Promise<void>((resolve) => {
				more = resolve;
			});
		}
	};

	const outgoing = new OutgoingMessages(socket, ring, { isPacked, keepsSlots: acknowledges });
	/** The sequence number that the reader expects next. */
	let expected = -1;
	const sendSequenceNumber = (number: number): void => {
		if (counts && number !== expected) outgoing.add(sequenceFrame(number));
		expected = number + 1;
	};
	const take = (): number => {
		if (socket.destroyed) return CLOSED;
		const slot = ring.takeFor(reader);
		if (slot >= 0) window.give();
		ring.show?.(reader.process, window.away);
		if (slot < 0) return slot;
		credit -= 1;
		if (acknowledges) {
			ring.lend();
			lent.push(slot);
		}
		if (counts) sendSequenceNumber(ring.numberOf(slot));
		return slot;
	};

	ring.join(reader);
	const old = from === undefined ? [] : ring.oldSince(from);
	const send = async (): Promise<void> => {
		for (const { number, message } of old) {
			if (reader.wants !== undefined && !reader.wants(ring.rowOf(message))) continue;
			if (!mayGet()) await outgoing.flush();
			await untilMore();
			if (socket.destroyed) return;
			credit -= 1;
			window.give();
			sendSequenceNumber(number);
			outgoing.addMessage(message);
			if (acknowledges) lent.push(NO_SLOT);
		}
		const items = new RingSide(ring.items, take, { holds: false });
		await outgoing.pump(
			() => (mayGet() ? items.onLoop() : NONE),
			() => untilMore().then(() => items.later()),
		);
		if (!socket.destroyed) await outgoing.mark(END);
		socket.end();
	};
	const isBusy = (): boolean => isFirst || window.away > 0;
	reader.onSending({ sent: send().catch(() => socket.destroy()), window, isOwn: reader.isOwn, isBusy });
	try {
		for (let four = await source.exactly(4); four !== undefined; four = await source.exactly(4)) {
			const granted = four.readUInt32LE();
			credit += granted;
			if (!isFirst) {
				window.release(granted);
				ring.show?.(reader.process, window.away);
				for (const slot of lent.splice(0, granted)) if (slot !== NO_SLOT) ring.settle(slot);
			}
			isFirst = false;
			more();
		}
	} finally {
		socket.destroy();
		ring.leave(
			reader,
			lent.filter((slot) => slot !== NO_SLOT),
		);
		// The transfer ends when it wakes up. It waits either for credit or for a message.
		more();
		ring.items.wake();
	}
}

/** How long messages may wait for any reader. Even a fast one does other work at times. */
const TOLERANCE_MS = 5;

/**
 * Limits a reader's unreleased messages to as many as it handles in one round trip. So a fast reader never waits for the network, and a
 * slow one leaves the rest to others.
 */
export class ReaderWindow {
	readonly #clock: Clock;
	readonly #limit: number;
	#size = 1;
	#given = 0;
	#released = 0;
	/** The time of the last release, or of the message that came after the reader had nothing. */
	#busySince = 0;
	/** The message that the reader got when it had nothing, until it is released. */
	#alone: { readonly number: number; readonly since: number } | undefined;
	/** In milliseconds: the round trip and handling of a single message, and the time per message in a series. */
	#roundTrip = 0;
	#work: number | undefined;

	constructor(clock: Clock, limit: number) {
		this.#clock = clock;
		this.#limit = limit;
	}

	get isFull(): boolean {
		return this.#given - this.#released >= this.#size;
	}

	/** How many messages the reader has got and not released. */
	get away(): number {
		return this.#given - this.#released;
	}

	get released(): number {
		return this.#released;
	}

	give(): void {
		this.#given += 1;
		if (this.#given - this.#released > 1) return;
		this.#busySince = this.#clock.now();
		this.#alone = { number: this.#given, since: this.#busySince };
	}

	release(count: number): void {
		this.#released += count;
		const now = this.#clock.now();
		if (this.#alone !== undefined && this.#released >= this.#alone.number) {
			this.#roundTrip = now - this.#alone.since;
			this.#alone = undefined;
		}
		const work = (now - this.#busySince) / count;
		this.#work = this.#work === undefined ? work : (3 * this.#work + work) / 4;
		this.#busySince = now;
		this.#size = Math.min(this.#limit, Math.ceil((this.#roundTrip + TOLERANCE_MS) / Math.max(this.#work, 0.001)) + 1);
	}
}
