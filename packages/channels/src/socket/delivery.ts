/**
 * The ring of a socket channel, in the hosting thread. It decides which reader gets which message. Unless a reader
 * or an option needs more, it behaves like a plain ring.
 *
 * D1  A message that its reader has not released is still in its slot. If the reader ends, another one gets it before
 *     all newer messages.
 * D2  A message that is meant for another reader is put aside, and delays nobody as long as the ring has free slots.
 * D3  No reader gets the end of the stream while any message may still be redelivered.
 */
import { threadId } from "node:worker_threads";
import { hashText, mixHash, SkeinError } from "@skein/kernel";
import type { MessageType } from "../message/message-type.js";
import { NONE, Ring } from "../ring/ring.js";
import { enterRing, messageStart, type RingMemory } from "../ring/ring-memory.js";
import type { Row, Test, WireOptions } from "./socket-options.js";

export interface Reader {
	/** Default: it wants all messages. */
	readonly wants?: Test | undefined;
}

/** What connections need of the ring. */
export interface Delivering extends Ring {
	/** Whether readers are sent sequence numbers. */
	readonly isNumbered: boolean;
	/** Whether the maximum number of readers is reached. */
	readonly isOccupied: boolean;
	/** Whether no other reader could have what this one gets. */
	readonly hasOneReader: boolean;
	/** Whether there are messages that a reader may still get. */
	readonly hasMessages: boolean;
	/**
	 * The sequence number of the message after the last one that the program itself took. Undefined if there is no history.
	 */
	readonly position: number | undefined;
	forReader(): Delivering;
	/** Must be called before a reader takes its first message. Default: the program's own reader. */
	join(reader?: Reader): void;
	/** Redelivers this reader's unreleased messages to the others. */
	leave(reader: Reader, unreleased: readonly number[]): void;
	takeFor(reader: Reader): number;
	/** What a reader gets first if it asks for a replay. Excludes messages that are still to be delivered. */
	oldSince(from: "start" | number): readonly Old[];
	/** The sequence number of the message in a taken slot. */
	numberOf(slot: number): number;
	/** Reads a message from the history. */
	rowOf(message: Uint8Array): Row;
	/** Records, for diagnostics, who this reader is and how many unreleased messages it has. */
	show?(process: number | undefined, away: number): void;
	/** The message in this slot may be redelivered until `settle` or `leave` is called. */
	lend(): void;
	/** A reader has released a message that was lent to it. */
	settle(slot: number): void;
}

export class Delivery extends Ring implements Delivering {
	readonly history: History | undefined;
	readonly #of: MessageType<unknown>;
	readonly #routeBy: string | undefined;
	readonly #isAcknowledged: boolean;
	/** Each reader has an id, which determines its share of the routing keys. */
	readonly #readers = new Map<Reader, number>();
	#joined = 0;
	/** The program's own reader. */
	readonly #own: Reader;
	/** Slots with messages that were taken from the ring for other readers. The oldest ones come first. */
	#deferred: number[] = [];
	readonly #numbers: number[] = [];
	#position = 0;
	/** How many delivered messages are unacknowledged. */
	#lent = 0;
	#isPlain = true;

	constructor(
		memory: RingMemory,
		of: MessageType<unknown>,
		{ acknowledge = false, replay, routeBy }: WireOptions = {},
		own: Reader = {},
	) {
		super(memory, enterRing(memory, threadId));
		this.#of = of;
		this.#own = own;
		this.#routeBy = routeBy;
		this.#isAcknowledged = acknowledge;
		if (replay !== undefined) this.history = new History(replay);
		this.#decide();
	}

	get isNumbered(): boolean {
		return this.history !== undefined;
	}

	get hasOneReader(): boolean {
		return this.#readers.size < 2;
	}

	get isOccupied(): boolean {
		return this.memory.hasOneConsumer && this.#readers.size > 0;
	}

	join(reader: Reader = this.#own): void {
		if (this.#readers.has(reader)) return;
		if (this.isOccupied) {
			const message = "this channel was opened for one consumer and already has one";
			throw new SkeinError("SKEIN_CHANNEL_OCCUPIED", message);
		}
		this.#readers.set(reader, mixHash(++this.#joined));
		this.#sort();
		this.#decide();
	}

	leave(reader: Reader, unreleased: readonly number[]): void {
		this.#readers.delete(reader);
		this.#lent -= unreleased.length;
		this.#deferred = [...unreleased, ...this.#deferred];
		this.#sort();
		this.#decide();
	}

	get hasMessages(): boolean {
		return this.claimed !== this.taken || this.#deferred.length + this.#lent > 0;
	}

	oldSince(from: "start" | number): readonly Old[] {
		const waiting = new Set(this.#deferred.map((slot) => this.#numbers[slot]));
		return this.history?.since(from).filter(({ number }) => !waiting.has(number)) ?? [];
	}

	numberOf(slot: number): number {
		return this.#numbers[slot]!;
	}

	get position(): number | undefined {
		return this.history && this.#position;
	}

	override forReader(): Delivering {
		return this;
	}

	override take(): number {
		if (this.#isPlain) return super.take();
		const slot = this.takeFor(this.#own);
		if (slot >= 0 && this.history !== undefined) this.#position = this.numberOf(slot) + 1;
		return slot;
	}

	takeFor(reader: Reader): number {
		if (this.#isPlain) return super.take();
		const at = this.#deferred.findIndex((slot) => this.#isFor(slot, reader));
		if (at >= 0) {
			const [slot] = this.#deferred.splice(at, 1);
			if (this.#deferred.length === 0) {
				this.#decide();
				this.items.wake();
			}
			return slot!;
		}
		for (let slot = super.take(); ; slot = super.take()) {
			if (slot < 0) return this.#deferred.length + this.#lent > 0 ? NONE : slot;
			if (this.history !== undefined) this.#numbers[slot] = this.history.add(this.#bytes(slot).slice());
			if (this.#isFor(slot, reader)) return slot;
			this.#defer(slot);
		}
	}

	lend(): void {
		this.#lent += 1;
	}

	settle(slot: number): void {
		this.#lent -= 1;
		this.release(slot);
		if (this.#lent === 0) this.items.wake();
	}

	/** Drops a message that no reader wants. */
	#defer(slot: number): void {
		if (this.#wanting(slot).length > 0) this.#deferred.push(slot);
		else {
			this.countDropped();
			this.release(slot);
		}
		this.items.wake();
	}

	/** Routes the messages that were put aside again, because the readers have changed. Without readers, they all wait. */
	#sort(): void {
		const deferred = this.#deferred;
		if (this.#readers.size === 0 || deferred.length === 0) return;
		this.#deferred = [];
		for (const slot of deferred) this.#defer(slot);
	}

	#isFor(slot: number, reader: Reader): boolean {
		if (this.#routeBy === undefined) return reader.wants?.(this.#row(slot)) ?? true;
		const hash = hashText(String(this.#row(slot)[this.#routeBy]));
		const weightOf = (one: Reader): number => mixHash(hash ^ this.#readers.get(one)!);
		const readers = this.#wanting(slot);
		return readers.includes(reader) && readers.every((one) => weightOf(one) <= weightOf(reader));
	}

	#wanting(slot: number): readonly Reader[] {
		const row = this.#row(slot);
		return [...this.#readers.keys()].filter(({ wants }) => wants?.(row) ?? true);
	}

	rowOf(message: Uint8Array): Row {
		return this.#of.view(message.buffer, message.byteOffset, message.length) as Row;
	}

	#row = (slot: number): Row =>
		this.#of.view(this.memory.shared, messageStart(this.memory, slot), this.length(slot)) as Row;

	#bytes = (slot: number): Uint8Array =>
		new Uint8Array(this.memory.shared, messageStart(this.memory, slot), this.length(slot));

	/** Determines whether any reader can take any message, without redelivery. */
	#decide(): void {
		const isChosen = [...this.#readers.keys()].some(({ wants }) => wants !== undefined) || this.#deferred.length > 0;
		this.#isPlain = !this.#isAcknowledged && this.#routeBy === undefined && this.history === undefined && !isChosen;
	}
}

export interface Old {
	readonly number: number;
	readonly message: Uint8Array;
}

/** Retains copies of a channel's most recent messages. Sequence numbers start at 0. */
class History {
	readonly #limit: number;
	readonly #messages: Uint8Array[] = [];
	/** The number of the next message. */
	next = 0;

	constructor(limit: number) {
		this.#limit = limit;
	}

	/** Returns the number of the message. */
	add(message: Uint8Array): number {
		this.#messages[this.next % this.#limit] = message;
		this.next += 1;
		return this.next - 1;
	}

	/** The retained messages from this sequence number on. */
	since(from: "start" | number): readonly Old[] {
		const oldest = Math.max(0, this.next - this.#limit);
		const first = from === "start" ? oldest : Math.max(oldest, from);
		return Array.from({ length: Math.max(0, this.next - first) }, (_, at) => {
			const number = first + at;
			return { number, message: this.#messages[number % this.#limit]! };
		});
	}
}
