/** The public types of channels. */
import type { ValueOfKind } from "@skein/runtime/seam";
import type { MessageType, Values } from "./message/message-type.js";
import type { Consumers, Ends, WhenFull } from "./ring/ring-memory.js";
import type { WireOptions } from "./socket/socket-options.js";

export type { WhenFull };

/** What all ends of a channel know about it. */
export interface ChannelSettings<T, V = T> {
	readonly address: string;
	readonly of: MessageType<T, V>;
	readonly slots: number;
	/** How many slots are in use while the backlog is small. Default: all. Only channels in memory grow. */
	readonly fewest?: number | undefined;
	readonly whenFull: WhenFull;
	readonly producers?: Ends | undefined;
	readonly consumers?: Consumers | undefined;
	/** Encrypts the connections. Only programs that have it can open the channel. */
	readonly secret?: string | undefined;
	readonly features?: WireOptions | undefined;
}

/** A claimed slot of a channel, into which a message is written in place. Readers see it only after `commit`. */
export interface Slot<T> extends Disposable {
	/** The memory of the slot, typed by the channel's message type. */
	readonly data: T;
	/** Sends the message. In a channel of `bytes`, `length` is the number of bytes to send. Default: all. */
	commit(length?: number): void;
}

/**
 * A received message, without a copy. The memory belongs to this reader until `release`, and may then be used for
 * another message.
 */
export interface Frame<T> extends Disposable {
	/** The message, as a view of the slot's memory. Valid until `release`. */
	readonly data: T;
	/** With `trace: true`, the `traceparent` of the span in which the message was sent, if there was one. Valid until `release`. */
	readonly trace: string | undefined;
	/** Calls `body`. The spans, calls and messages that it creates belong to the trace of this message. */
	withinTrace<R>(body: () => R): R;
	/** Returns the slot to the channel. `data` must not be used afterwards. */
	release(): void;
}

/**
 * A ring buffer of typed messages between threads, processes or machines. Each message goes to one reader, or to all of
 * them, in the order in which the slots were claimed. A channel can be an argument of distributed functions.
 *
 * @typeParam T the data of a slot, as it is laid out in memory
 * @typeParam V what `send` takes and `receive` returns; usually the same as `T`
 */
export interface Channel<T, V = T> extends ValueOfKind<"skein.channel">, AsyncIterable<Frame<T>>, Iterable<Frame<T>> {
	/** The address with which the channel was opened. */
	readonly address: string;
	/** The type of its messages. */
	readonly of: MessageType<T, V>;
	/** The capacity in messages. For a channel that grows, this is the current capacity. */
	readonly slots: number;
	/**
	 * Whether messages stay in shared memory or are copied through a socket. It is `"socket"` until the channel is open.
	 */
	readonly carrier: "memory" | "socket";

	/**
	 * Returns a slot to write into. If all are full it waits, or does what `whenFull` says. @throws
	 * SKEIN_CHANNEL_CLOSED, SKEIN_CHANNEL_FULL
	 */
	claim(): Promise<Slot<T>>;
	/**
	 * Claims a slot without waiting. Returns undefined if all slots are full.
	 * @throws SKEIN_CHANNEL_CLOSED
	 */
	tryClaim(): Slot<T> | undefined;
	/**
	 * Like `claim`, but blocks the thread while all slots are full.
	 * @throws SKEIN_CHANNEL_CLOSED, SKEIN_CHANNEL_BLOCKING on the main thread
	 */
	blockingClaim(): Slot<T>;

	/**
	 * Returns as many of the next slots as are free, at most `max` and at least one. It waits for the first one as
	 * `claim` does.
	 */
	claimMany(max: number): Promise<Slot<T>[]>;
	/**
	 * Sends the messages in these slots, and wakes readers once for all of them. `lengths` is for channels of `bytes`, as
	 * in `commit`.
	 */
	commitMany(slots: readonly Slot<T>[], lengths?: readonly number[]): void;

	/** Copies a message into the next slot. @throws SKEIN_CHANNEL_CLOSED, SKEIN_CHANNEL_MESSAGE for values that do not fit */
	send(values: Values<V>): Promise<void>;
	/** Like `send`, but blocks the thread while all slots are full. For worker threads only. */
	blockingSend(values: Values<V>): void;

	/** Returns a copy of the next message. Returns undefined if the channel is closed and everything was read. */
	receive(): Promise<V | undefined>;
	/**
	 * Returns copies of the messages that are there, at most `max`. It waits for the first one. The result is empty if
	 * the channel is closed and everything was read.
	 */
	receiveMany(max: number): Promise<V[]>;
	/** Returns a copy of the next message without waiting, or undefined if there is none. */
	tryReceive(): V | undefined;
	/** Like `receive`, but blocks the thread until there is a message. For worker threads only. */
	blockingReceive(): V | undefined;
	/**
	 * Yields a copy of each message until the channel is closed and empty.
	 * @example for await (const order of orders.values()) ship(order);
	 */
	values(): AsyncGenerator<V, undefined>;

	/**
	 * How many messages were dropped because all slots were full, or because no reader wanted them. With `consumers: "all"`
	 * it also counts those that only the readers here have missed.
	 */
	readonly dropped: number;

	/**
	 * The sequence number after the last message that this program received. Pass it as `from` to resume there. Undefined
	 * in a channel without `replay`, and before the first message.
	 */
	readonly position?: number | undefined;

	/**
	 * Closes the channel: no further slot can be claimed, and readers end after the messages that were already claimed.
	 * Idempotent.
	 *
	 * Resolves when the other programs have received everything that this one sent. If this program hosts the ring
	 * buffer, it waits up to 5 s for a reader to connect. It stops waiting for an end in this program after half a second
	 * without progress; that end can still read the rest.
	 *
	 * @throws SKEIN_CHANNEL_LOST, only if it is awaited, when messages were lost with the other program
	 */
	close(): Promise<void>;
	/** Whether the channel has been closed. */
	readonly isClosed: boolean;
}
