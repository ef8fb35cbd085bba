/** Reads messages from a ring, in place or as copies. If every reader gets every message, each loop has one of these. */
import { SkeinError } from "@skein/kernel";
import type { Frame, Slot, WhenFull } from "./channel.js";
import { checkCount } from "./message/elements.js";
import { type MessageType, readTrace, TRACE_BYTES, withinTrace, writeTrace } from "./message/message-type.js";
import { crowded, leaveWithTask, occupied, TaskSide } from "./occupied.js";
import { NONE, OCCUPIED, type Ring } from "./ring/ring.js";
import { messageStart } from "./ring/ring-memory.js";
import type { RingSide } from "./ring/ring-side.js";

interface RingReaderOptions<T, V> {
	readonly address: string;
	readonly of: MessageType<T, V>;
	readonly ring: Ring;
	readonly whenFull: WhenFull;
	/** Why the channel ended without being closed. */
	readonly lost?: (() => SkeinError | undefined) | undefined;
}

export class RingReader<T, V> {
	readonly ring: Ring;
	readonly side: RingSide;
	readonly #options: RingReaderOptions<T, V>;
	/** One object for each slot, created at its first use. */
	readonly #frames: HeldSlot<T>[] = [];

	constructor(options: RingReaderOptions<T, V>) {
		const { ring } = options;
		this.#options = options;
		this.ring = ring;
		const leave = ring.memory.hasOneConsumer ? () => ring.vacate() : ring.pause?.bind(ring);
		this.side = new TaskSide(ring.items, () => ring.take(), leave);
		ring.onOccupied = () => leaveWithTask(ring);
	}

	async receive(): Promise<V | undefined> {
		const slot = this.side.onLoop();
		return this.copy(slot >= 0 ? slot : await this.side.later());
	}

	async receiveMany(max: number): Promise<V[]> {
		checkCount("receiveMany", max);
		const now = this.side.onLoop();
		let slot = now >= 0 ? now : await this.side.later();
		// This throws if the channel has not ended in the regular way.
		if (slot < 0) this.frame(slot);
		const values: V[] = [];
		try {
			for (; slot >= 0; slot = values.length < max ? this.side.now() : NONE) {
				const frame = this.#taken(slot);
				try {
					values.push(this.#options.of.copy(frame.data));
				} finally {
					frame.release(false);
				}
			}
		} finally {
			this.ring.space.wake();
		}
		return values;
	}

	tryReceive(): V | undefined {
		const slot = this.side.now();
		return slot === NONE ? undefined : this.copy(slot);
	}

	/**
	 * The message in a slot that `side` has returned. Returns undefined if the channel is closed and everything was
	 * read.
	 */
	frame(slot: number): Frame<T> | undefined {
		const { address, whenFull, lost } = this.#options;
		if (slot >= 0) {
			const frame = this.#taken(slot);
			return whenFull === "drop-oldest" ? copied(frame) : frame;
		}
		if (slot === OCCUPIED) throw this.ring.memory.readers > 0 ? crowded(address) : occupied(address, "reads from");
		const reason = lost?.();
		if (reason !== undefined) throw reason;
		return undefined;
	}

	copy(slot: number): V | undefined {
		const frame = this.frame(slot);
		try {
			return frame === undefined ? undefined : this.#options.of.copy(frame.data);
		} finally {
			frame?.release();
		}
	}

	#taken(slot: number): HeldSlot<T> {
		this.#frames[slot] ??= new HeldSlot<T>(this.ring, this.#options.of, slot);
		return this.#frames[slot].taken();
	}
}

/**
 * With this setting, a slow reader must not hold the slot that the next message needs. Otherwise it would get old
 * messages while new ones are dropped.
 */
function copied<T>(frame: HeldSlot<T>): Frame<T> {
	const [data, trace] = [frame.copy(), frame.trace];
	frame.release();
	const release = (): void => undefined;
	return { data, trace, withinTrace: (body) => withinTrace(trace, body), release, [Symbol.dispose]: release };
}

/** How a message is stored in memory. */
type Layout<T> = Pick<MessageType<T, never>, "bytes" | "view" | "description">;

/** One slot of a ring that this thread holds, either to write a message or to read one. The object is reused. */
export class HeldSlot<T> implements Slot<T>, Frame<T> {
	readonly #ring: Ring;
	readonly #of: Layout<T>;
	readonly #slot: number;
	/** The size of the trailer after each message. */
	readonly #trailerBytes: number;
	#data: T | undefined;
	/** The length of the message that `#data` shows. */
	#length = -1;
	#held: "claimed" | "taken" | undefined;
	/** How often the slot was claimed or taken through this object. */
	#uses = 0;

	constructor(ring: Ring, of: Layout<T>, slot: number) {
		this.#ring = ring;
		this.#of = of;
		this.#slot = slot;
		this.#trailerBytes = of.description.trace === true ? TRACE_BYTES : 0;
	}

	get data(): T {
		return this.#data as T;
	}

	get trace(): string | undefined {
		return this.#trailerBytes === 0
			? undefined
			: readTrace(this.#ring.memory.shared, this.#start + this.#length - this.#trailerBytes);
	}

	withinTrace<R>(body: () => R): R {
		return withinTrace(this.trace, body);
	}

	claimed(): this {
		this.#held = "claimed";
		this.#uses += 1;
		return this.#show(this.#of.bytes);
	}

	taken(): this {
		this.#held = "taken";
		this.#uses += 1;
		return this.#show(this.#ring.length(this.#slot));
	}

	/** `wakes` is false if the caller wakes the readers later. */
	commit(length: number = this.#of.bytes - this.#trailerBytes, wakes = true): void {
		if (this.#held !== "claimed") this.#refuse("commit");
		const maxBytes = this.#of.bytes - this.#trailerBytes;
		if (!Number.isInteger(length) || length < 0 || length > maxBytes) {
			const message = `commit(${length}): a message of this channel must have 0 to ${maxBytes} bytes`;
			throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
		}
		this.#held = undefined;
		if (this.#trailerBytes > 0) writeTrace(this.#ring.memory.shared, this.#start + length);
		this.#ring.commit(this.#slot, length + this.#trailerBytes, wakes);
	}

	/** `wakes` is false if the caller wakes the writers later. */
	release(wakes = true): void {
		if (this.#held !== "taken") this.#refuse("release");
		this.#held = undefined;
		this.#ring.release(this.#slot, wakes);
	}

	/**
	 * Releases a message. A slot that was claimed and not committed is released without one. `using` gets this function at
	 * the start of its scope, and another caller may hold the slot at the end of it.
	 */
	get [Symbol.dispose](): () => void {
		const use = this.#uses;
		return () => {
			if (use !== this.#uses) return;
			if (this.#held === "taken") this.release();
			else if (this.#held === "claimed") {
				this.#held = undefined;
				this.#ring.abandon(this.#slot);
			}
		};
	}

	/** The same data in its own memory. */
	copy(): T {
		const length = this.#ring.length(this.#slot);
		const own = new Uint8Array(this.#ring.memory.shared, this.#start, length).slice();
		return this.#of.view(own.buffer, 0, length);
	}

	get #start(): number {
		return messageStart(this.#ring.memory, this.#slot);
	}

	#show(length: number): this {
		if (length !== this.#length) {
			this.#data = this.#of.view(this.#ring.memory.shared, this.#start, length);
			this.#length = length;
		}
		return this;
	}

	#refuse(word: string): never {
		const message = `${word}(): this slot was already released; get the next one from the channel`;
		throw new SkeinError("SKEIN_CHANNEL_RELEASED", message);
	}
}
