/**
 * A channel over a socket. The object exists at once. Its methods wait until the channel is open, and get the error if
 * it cannot be opened.
 */
import { SkeinError } from "@skein/kernel";
import type { Channel, Frame, Slot, WhenFull } from "./channel.js";
import { AwaitedOnly, holdLoop } from "./event-loop.js";
import type { MessageType, Values } from "./message/message-type.js";
import type { RingChannel } from "./ring-channel.js";
import { openSocket } from "./socket/open-socket.js";
import type { WireOptions } from "./socket/socket-options.js";
import type { OpenSocket, SocketOptions } from "./socket/socket-target.js";

export class SocketChannel<T, V = T> implements Channel<T, V> {
	readonly of: MessageType<T, V>;
	/** Resolves when others can open the channel, too. */
	readonly opened: Promise<unknown>;
	readonly #options: SocketOptions<T, V>;
	readonly #opening: Promise<OpenSocket<T, V>>;
	#open: OpenSocket<T, V> | undefined;
	#failure: unknown;
	#isClosed = false;

	constructor(options: SocketOptions<T, V>, opening?: Promise<OpenSocket<T, V>>) {
		this.of = options.of;
		this.#options = options;
		this.#opening = opening ?? openSocket(options, () => this.#isClosed);
		this.opened = this.#opening.then(
			(open) => {
				this.#open = open;
			},
			(error) => {
				this.#failure = error;
			},
		);
	}

	get address(): string {
		return this.#open?.channel.address ?? this.#options.address;
	}

	get slots(): number {
		return this.#open?.channel.slots ?? this.#options.slots;
	}

	get whenFull(): WhenFull {
		return this.#options.whenFull;
	}

	get isForAll(): boolean {
		return this.#options.features?.all !== undefined;
	}

	/** Another handle to the same channel, whose readers have their own positions. */
	another(): SocketChannel<T, V> {
		const opening = this.#opening.then((open) => ({ ...open, channel: open.channel.another() }));
		return new SocketChannel(this.#options, opening);
	}

	/** Called when the program has opened this address more than once. */
	noteSecondEnd(): void {
		if (this.#open === undefined) void this.opened.then(() => this.#open?.noteSecondEnd?.());
		else this.#open.noteSecondEnd?.();
	}

	/** Needed by the receiver of the channel as a value. */
	get secret(): string | undefined {
		return this.#options.secret;
	}

	get features(): WireOptions | undefined {
		return this.#options.features;
	}

	get carrier(): Channel<T>["carrier"] {
		return this.#open?.channel.carrier ?? "socket";
	}

	get dropped(): number {
		return this.#open?.channel.dropped ?? 0;
	}

	get position(): number | undefined {
		const from = this.#options.features?.from;
		return this.#open?.position?.() ?? (typeof from === "number" ? from : undefined);
	}

	/** The part in this process. Returns undefined until the channel is open. */
	get inner(): RingChannel<T, V> | undefined {
		return this.#open?.channel;
	}

	get isOpen(): boolean {
		return this.#open !== undefined;
	}

	get isClosed(): boolean {
		return this.#isClosed || this.#failure !== undefined || (this.#open?.channel.isClosed ?? false);
	}

	close(): Promise<void> {
		this.#isClosed = true;
		// If it could not be opened, nothing was sent.
		const closing = this.#opening.then(
			({ channel }) => ({ closed: channel.close() }),
			() => undefined,
		);
		return new AwaitedOnly(async () => (await closing)?.closed);
	}

	claim(): Promise<Slot<T>> {
		if (this.#open !== undefined) return this.#open.channel.claim();
		return holdLoop(this.#opening).then(({ channel }) => channel.claim());
	}

	tryClaim(): Slot<T> | undefined {
		return this.#now()?.tryClaim();
	}

	async claimMany(max: number): Promise<Slot<T>[]> {
		return (this.#open ?? (await holdLoop(this.#opening))).channel.claimMany(max);
	}

	commitMany(slots: readonly Slot<T>[], lengths?: readonly number[]): void {
		this.#now()?.commitMany(slots, lengths);
	}

	send(values: Values<V>): Promise<void> {
		if (this.#open !== undefined) return this.#open.channel.send(values);
		return holdLoop(this.#opening).then(({ channel }) => channel.send(values));
	}

	async receive(): Promise<V | undefined> {
		return (await this.#reading()).receive();
	}

	async receiveMany(max: number): Promise<V[]> {
		return (await this.#reading()).receiveMany(max);
	}

	tryReceive(): V | undefined {
		this.#open?.read();
		return this.#now()?.tryReceive();
	}

	async *values(): AsyncGenerator<V, undefined> {
		return yield* (await this.#reading()).values();
	}

	[Symbol.asyncIterator](): AsyncIterator<Frame<T>, undefined> {
		let frames: AsyncIterator<Frame<T>, undefined> | undefined;
		return {
			next: () => {
				if (frames !== undefined) return frames.next();
				return this.#reading().then((channel) => {
					frames ??= channel[Symbol.asyncIterator]();
					return frames.next();
				});
			},
			// A loop that has exited must no longer block the writers.
			return: () => frames?.return?.() ?? Promise.resolve({ done: true, value: undefined }),
		};
	}

	blockingClaim(): Slot<T> {
		return this.#blocking().blockingClaim();
	}

	blockingSend(values: Values<V>): void {
		this.#blocking().blockingSend(values);
	}

	blockingReceive(): V | undefined {
		return this.#blocking().blockingReceive();
	}

	[Symbol.iterator](): Iterator<Frame<T>, undefined> {
		return this.#blocking()[Symbol.iterator]();
	}

	#now(): RingChannel<T, V> | undefined {
		if (this.#failure !== undefined) throw this.#failure;
		return this.#open?.channel;
	}

	async #reading(): Promise<RingChannel<T, V>> {
		const open = this.#open ?? (await holdLoop(this.#opening));
		open.read();
		return open.channel;
	}

	#blocking(): RingChannel<T, V> {
		const channel = this.#now();
		if (channel?.carrier === "memory") return channel;
		const message = `the channel ${this.address} uses a socket, which needs this thread's event loop; await it instead of blocking`;
		throw new SkeinError("SKEIN_CHANNEL_BLOCKING", message);
	}
}
