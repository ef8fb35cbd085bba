/** A channel that uses a ring in shared memory. */
import { SkeinError } from "@skein/kernel";
import type { Channel, Frame, Slot, WhenFull } from "./channel.js";
import { AwaitedOnly, isTurnDue, turnLoop } from "./event-loop.js";
import type { MappedFile } from "./mapped/map-file.js";
import { checkCount } from "./message/elements.js";
import type { MessageType, Values } from "./message/message-type.js";
import { leaveWithTask, occupied, TaskSide } from "./occupied.js";
import { Overflow } from "./overflow.js";
import { CLOSED, NONE, OCCUPIED, type Ring } from "./ring/ring.js";
import type { RingMemory } from "./ring/ring-memory.js";
import type { RingSide } from "./ring/ring-side.js";
import { HeldSlot, RingReader } from "./ring-reader.js";

export interface RingChannelOptions<T, V> {
	readonly address: string;
	readonly of: MessageType<T, V>;
	/**
	 * The rings in which messages are claimed and from which they are taken. It is one ring, or two if the other end is
	 * in another process.
	 */
	readonly to: Ring;
	readonly from: Ring;
	readonly whenFull: WhenFull;
	/** Default: "memory". */
	readonly carrier?: Channel<T>["carrier"];
	/** How other processes find the memory. */
	readonly file?: MappedFile;
	/** By default this closes the ring. */
	readonly close?: () => void;
	/** Resolves when the other side of the closed channel has everything. Default: it has the same memory. */
	readonly arrived?: () => Promise<void>;
	/** Called once the ring is closed. Returns the error if the channel has not ended in the regular way. */
	readonly lost?: () => SkeinError | undefined;
}

const END = { done: true, value: undefined } as const;

export class RingChannel<T, V = T> implements Channel<T, V> {
	readonly address: string;
	readonly of: MessageType<T, V>;
	readonly whenFull: WhenFull;
	readonly #options: RingChannelOptions<T, V>;
	readonly #producing: RingSide;
	/** One object for each slot, created at its first use. */
	readonly #written: HeldSlot<T>[] = [];
	/** All readers here, and those of them that no loop uses. There is only one unless every reader gets every message. */
	readonly #readers: RingReader<T, V>[] = [];
	readonly #idle: RingReader<T, V>[] = [];
	/** Whether every reader gets every message. */
	readonly isForAll: boolean;
	readonly #overflow: Overflow<T>;
	#isClosing = false;

	constructor(options: RingChannelOptions<T, V>) {
		const { address, of, to, from, whenFull } = options;
		this.address = address;
		this.of = of;
		this.#options = options;
		this.whenFull = whenFull;
		this.isForAll = from.memory.readers > 0;
		to.onOccupied = () => leaveWithTask(to);
		this.#overflow = new Overflow({ address, of, ring: to, whenFull });
		const leave = to.memory.hasOneProducer ? () => to.vacate() : undefined;
		this.#producing = new TaskSide(to.space, () => (this.#isClosing ? CLOSED : to.claim()), leave);
	}

	/** The memory that threads of this process share. */
	get memory(): RingMemory {
		return this.#options.to.memory;
	}

	get carrier(): Channel<T>["carrier"] {
		return this.#options.carrier ?? "memory";
	}

	get file(): MappedFile | undefined {
		return this.#options.file;
	}

	get slots(): number {
		return this.#options.to.slots;
	}

	get dropped(): number {
		const { to, from } = this.#options;
		const missed = this.#readers.reduce((sum, { ring }) => sum + (ring.missed?.() ?? 0), 0);
		return missed + (to.memory === from.memory ? to.dropped : to.dropped + from.dropped);
	}

	/** Another handle to the same channel, whose readers have their own positions. */
	another(): RingChannel<T, V> {
		return new RingChannel(this.#options);
	}

	/** For diagnostics. */
	get rings(): Pick<RingChannelOptions<T, V>, "to" | "from"> {
		return this.#options;
	}

	get isClosed(): boolean {
		return this.#isClosing || this.#options.to.isClosed;
	}

	close(): Promise<void> {
		const { to, close = () => to.close(), arrived } = this.#options;
		this.#isClosing = true;
		close();
		to.space.wake();
		return arrived === undefined ? Promise.resolve() : new AwaitedOnly(arrived);
	}

	claim(): Promise<Slot<T>> {
		if (this.whenFull !== "wait") return this.#claimAtOnce();
		const slot = this.#producing.onLoop();
		if (slot >= 0) return Promise.resolve(this.#claimed(slot));
		return this.#producing.later().then((later) => this.#claimed(later));
	}

	tryClaim(): Slot<T> | undefined {
		const slot = this.#producing.now();
		if (slot !== NONE) return this.#claimed(slot);
		return this.whenFull.startsWith("drop") ? this.#claimOrDrop() : undefined;
	}

	blockingClaim(): Slot<T> {
		if (this.whenFull !== "wait") return this.#claimOrDrop();
		return this.#claimed(this.#producing.blocking());
	}

	async claimMany(max: number): Promise<Slot<T>[]> {
		checkCount("claimMany", max);
		const slots = [await this.claim()];
		while (slots.length < max) {
			const slot = this.#producing.now();
			if (slot < 0) break;
			slots.push(this.#claimed(slot));
		}
		return slots;
	}

	commitMany(slots: readonly Slot<T>[], lengths: readonly number[] = []): void {
		try {
			// What is outside of the ring has no readers.
			for (const [i, slot] of slots.entries()) (slot as HeldSlot<T>).commit(lengths[i], false);
		} finally {
			this.#options.to.items.wake();
		}
	}

	async send(values: Values<V>): Promise<void> {
		this.#fill(await this.claim(), values);
	}

	blockingSend(values: Values<V>): void {
		this.#fill(this.blockingClaim(), values);
	}

	receive(): Promise<V | undefined> {
		return this.#reader.receive();
	}

	receiveMany(max: number): Promise<V[]> {
		return this.#reader.receiveMany(max);
	}

	tryReceive(): V | undefined {
		return this.#reader.tryReceive();
	}

	blockingReceive(): V | undefined {
		return this.#reader.copy(this.#reader.side.blocking());
	}

	async *values(): AsyncGenerator<V, undefined> {
		const reader = this.#enter();
		const { side } = reader;
		try {
			for (let slot = side.onLoop(); ; slot = side.onLoop()) {
				if (slot < 0) slot = await side.later();
				const value = reader.copy(slot);
				if (slot < 0) return;
				yield value as V;
			}
		} finally {
			this.#leave(reader);
		}
	}

	[Symbol.asyncIterator](): AsyncIterator<Frame<T>, undefined> {
		let reader: RingReader<T, V> | undefined;
		const result = (slot: number): IteratorResult<Frame<T>, undefined> => {
			const value = reader!.frame(slot);
			return value === undefined ? END : { done: false, value };
		};
		return {
			next: () => {
				reader ??= this.#enter();
				const slot = reader.side.onLoop();
				return slot >= 0 ? Promise.resolve(result(slot)) : reader.side.later().then(result);
			},
			return: () => {
				if (reader !== undefined) this.#leave(reader);
				return Promise.resolve(END);
			},
		};
	}

	*[Symbol.iterator](): Generator<Frame<T>, undefined> {
		const reader = this.#enter();
		try {
			for (;;) {
				const frame = reader.frame(reader.side.blocking());
				if (frame === undefined) return undefined;
				yield frame;
			}
		} finally {
			this.#leave(reader);
		}
	}

	/** The reader for `receive`, unless a loop is using it. */
	get #reader(): RingReader<T, V> {
		this.#idle[0] ??= this.#createReader();
		return this.#idle[0];
	}

	/** The reader for a loop. It resumes where `receive` or an earlier loop has ended. */
	#enter(): RingReader<T, V> {
		const reader = this.#reader;
		if (this.isForAll) this.#idle.shift();
		return reader;
	}

	#leave(reader: RingReader<T, V>): void {
		if (!this.isForAll || this.#idle.includes(reader)) return;
		this.#idle.push(reader);
		reader.ring.pause?.();
	}

	#createReader(): RingReader<T, V> {
		const { from, ...options } = this.#options;
		const reader = new RingReader<T, V>({ ...options, ring: from.forReader?.() ?? from });
		this.#readers.push(reader);
		return reader;
	}

	async #claimAtOnce(): Promise<Slot<T>> {
		if (isTurnDue()) await turnLoop();
		return this.#claimOrDrop();
	}

	#claimOrDrop(): Slot<T> {
		const slot = this.#producing.now();
		const claimed = slot === NONE ? this.#overflow.claim() : slot;
		return typeof claimed === "number" ? this.#claimed(claimed) : claimed;
	}

	#claimed(slot: number): HeldSlot<T> {
		if (slot >= 0) {
			this.#written[slot] ??= new HeldSlot<T>(this.#options.to, this.of, slot);
			return this.#written[slot].claimed();
		}
		if (slot === OCCUPIED) throw occupied(this.address, "writes to");
		const message = `the channel ${this.address} is closed and accepts no more messages`;
		throw this.#options.lost?.() ?? new SkeinError("SKEIN_CHANNEL_CLOSED", message);
	}

	#fill(slot: Slot<T>, values: Values<V>): void {
		try {
			slot.commit(this.of.fill(slot.data, values));
		} catch (error) {
			slot[Symbol.dispose]();
			throw error;
		}
	}
}
