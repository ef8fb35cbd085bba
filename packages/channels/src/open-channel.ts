/** `channel` opens a channel by its address. */
import { isMainThread } from "node:worker_threads";
import { SkeinError } from "@skein/kernel";
import type { Channel, ChannelSettings, WhenFull } from "./channel.js";
import type { MappedFile } from "./mapped/map-file.js";
import { useHugePages } from "./mapped/map-file.js";
import { checkChoice, checkCount } from "./message/elements.js";
import type { MessageType } from "./message/message-type.js";
import { traced } from "./message/message-type.js";
import { WAYS } from "./overflow.js";
import { createRing } from "./ring/create-ring.js";
import { MAX_SLOTS } from "./ring/ring-memory.js";
import { RingChannel } from "./ring-channel.js";
import { shareRing } from "./socket/open-socket.js";
import { checkSocketOptions, type SocketFeatures, type WireOptions } from "./socket/socket-options.js";
import { socketTarget } from "./socket/socket-target.js";
import { SocketChannel } from "./socket-channel.js";
import { announceChannels, watchThreads } from "./thread-channels.js";

/** The options of `channel`: message type, capacity, and who may read and write. */
export interface ChannelOptions<T, V = T> extends SocketFeatures<NoInfer<V>> {
	/** The type of the messages, such as `vector("f32", 1024)`, `bytes(65_536)` or `value<Order>(4096)`. */
	readonly of: MessageType<T, V>;
	/**
	 * With "one", a second thread that writes gets SKEIN_CHANNEL_OCCUPIED until the first one, or its function, has ended.
	 * Default: "many".
	 */
	readonly producers?: "one" | "many";
	/**
	 * Who reads. `"many"` (the default) gives each message to one of the readers. `"one"` allows a single reader, as for
	 * `producers`. `"all"` broadcasts, and `whenFull` decides whether a slow reader blocks the writers or misses
	 * messages.
	 */
	readonly consumers?: "one" | "many" | "all";
	/**
	 * The capacity in messages, including those that are being written or read. With `{ min, max }`, a `memory://` or
	 * `ipc://` channel grows under backlog; other channels always have `max`. Default: 64.
	 */
	readonly slots?:
		| number
		| {
				/** The number of slots with which the channel starts. */
				readonly min: number;
				/** The number of slots to which it may grow. */
				readonly max: number;
		  };
	/**
	 * What a producer does if all slots are full: it waits, gets SKEIN_CHANNEL_FULL, or drops its own message or the
	 * oldest one. Default: "wait".
	 */
	readonly whenFull?: WhenFull;
	/**
	 * Encrypts a `tcp://` channel. Only programs with the same secret, and functions that get the channel as an argument,
	 * can open it. Channels that other machines reach need one, with at least 16 characters.
	 */
	readonly secret?: string | undefined;
	/** Backs the slots with 2 MB huge pages where the operating system allows it. Needs `koffi`. Default: false. */
	readonly hugePages?: boolean | undefined;
	/**
	 * Each message carries the OpenTelemetry span in which it was sent: see `Frame.withinTrace`. All programs that open the
	 * channel must say the same. Default: false.
	 */
	readonly trace?: boolean | undefined;
	/** The origins of web pages that may use a `ws://` channel, such as `https://app.example`. Default: none. */
	readonly origins?: readonly string[] | undefined;
}

type OpenChannel = RingChannel<unknown> | SocketChannel<unknown>;

/** The open channels of this thread by their addresses, and by what they read. */
const open = new Map<string, OpenChannel>();

/** The channels that are open. A channel that still connects is not among them. */
export const openChannels = (): readonly RingChannel<unknown>[] =>
	[...open.values()]
		.filter(({ isClosed }) => !isClosed)
		.flatMap((one) => (one instanceof RingChannel ? one : (one.inner ?? [])));

/**
 * Opens a channel, or returns the open one with this address. The scheme decides who can use it: `memory://` the
 * threads of a process, `ipc://` the processes of a machine, `tcp://` and `ws://` other machines.
 *
 * @throws SKEIN_CHANNEL_INVALID for an invalid address or invalid options, SKEIN_CHANNEL_TYPE if the open channel has
 * messages of another type
 * @example
 * ```ts
 * import { channel, vector } from "skein/channels";
 *
 * const samples = channel("memory://samples", { of: vector("f32", 3), slots: 8 });
 * await samples.send([1, 2, 3]);
 * console.log((await samples.receive())?.join()); // prints 1,2,3
 * await samples.close();
 * ```
 */
export function channel<T, V = T>(address: string, options: ChannelOptions<T, V>): Channel<T, V> {
	const { slots = 64, whenFull = "wait", producers = "many", consumers = "many", secret, origins } = options;
	const of = options.trace === true ? traced(options.of) : options.of;
	const sizes = checkSlots(slots, whenFull);
	checkChoice("whenFull", whenFull, WAYS);
	checkChoice("producers", producers, ["one", "many"]);
	checkChoice("consumers", consumers, ["one", "many", "all"]);
	if (consumers === "all" && "fewest" in sizes) {
		throw new SkeinError(
			"SKEIN_CHANNEL_INVALID",
			'a channel with consumers: "all" cannot grow; slots must be a number',
		);
	}
	const features = checkSocketOptions(address, of as unknown as MessageType<unknown>, options as WireOptions);
	const settings = { address, of, ...sizes, whenFull, producers, consumers, secret, features };
	const known = findOpen(address, of, features);
	// In a worker thread, the earlier call may be that of another task.
	if (isMainThread && !address.endsWith(":0"))
		for (const one of open.values())
			if (one instanceof SocketChannel && one.address === address && !one.isClosed) one.noteSecondEnd();
	if (known !== undefined) return known;
	const opened = openNew(settings, origins);
	if (options.hugePages) void askForHugePages(opened);
	return remember(opened);
}

/** Connects to a channel that another program, or the program of this thread, has already opened. */
export const joinChannel = <T, V>(settings: ChannelSettings<T, V>, file?: MappedFile): Channel<T, V> =>
	findOpen(settings.address, settings.of, settings.features) ??
	remember(
		(file && shareRing(settings, file)) ??
			new SocketChannel({ ...settings, target: socketTarget(settings), mayHost: false }),
	);

function openNew<T, V>(
	settings: ChannelSettings<T, V>,
	origins?: readonly string[],
): RingChannel<T, V> | SocketChannel<T, V> {
	const { address, of, secret } = settings;
	if (!/^memory:\/\/./.test(address)) {
		return new SocketChannel({ ...settings, target: socketTarget(settings), mayHost: true, origins });
	}
	if (secret !== undefined) {
		throw new SkeinError(
			"SKEIN_CHANNEL_INVALID",
			`the channel ${address} is local to this program and takes no secret`,
		);
	}
	if (!isMainThread) {
		const message = `channel(${JSON.stringify(address)}): an in-memory channel cannot be opened in a worker thread; open it on the main thread and pass it as an argument`;
		throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
	}
	const ring = createRing({ ...settings, messageBytes: of.bytes });
	watchThreads(ring);
	return new RingChannel({ ...settings, to: ring, from: ring });
}

function checkSlots(
	slots: NonNullable<ChannelOptions<unknown>["slots"]>,
	whenFull: WhenFull,
): Pick<ChannelSettings<unknown>, "slots" | "fewest"> {
	if (typeof slots !== "object" || slots === null) {
		checkCount("slots", slots, MAX_SLOTS);
		return { slots };
	}
	checkCount("slots.max", slots.max, MAX_SLOTS);
	checkCount("slots.min", slots.min, slots.max);
	if (2 * slots.min > slots.max) {
		throw new SkeinError("SKEIN_CHANNEL_INVALID", "slots.max must be at least twice slots.min");
	}
	if (whenFull === "drop-oldest") {
		const message = "a channel that drops its oldest messages cannot grow; slots must be a number";
		throw new SkeinError("SKEIN_CHANNEL_INVALID", message);
	}
	return { slots: slots.max, fewest: slots.min };
}

async function askForHugePages<T, V>(opened: RingChannel<T, V> | SocketChannel<T, V>): Promise<void> {
	if (opened instanceof SocketChannel) await opened.opened;
	const ring = opened instanceof SocketChannel ? opened.inner : opened;
	if (ring !== undefined) useHugePages(ring.memory.shared);
}

function remember<T, V>(opened: RingChannel<T, V> | SocketChannel<T, V>): Channel<T, V> {
	for (const [key, { isClosed }] of open) if (isClosed) open.delete(key);
	open.set(keyOf(opened.address, "features" in opened ? opened.features : undefined), opened as unknown as OpenChannel);
	if (!isMainThread && opened instanceof SocketChannel) void opened.opened.then(() => announceChannels(openChannels));
	return opened;
}

/** Readers with different filters have separate connections. */
const keyOf = (address: string, { where, from }: WireOptions = {}): string =>
	where === undefined && from === undefined ? address : `${address} ${JSON.stringify([where, from])}`;

/** @throws SKEIN_CHANNEL_TYPE */
function findOpen<T, V>(address: string, of: MessageType<T, V>, features?: WireOptions): Channel<T, V> | undefined {
	const known = open.get(keyOf(address, features));
	if (known === undefined || known.isClosed || address.endsWith(":0")) return undefined;
	const [has, wants] = [known.of, of].map(({ description }) => JSON.stringify(description));
	if (features?.all !== undefined && !known.isForAll) {
		throw new SkeinError(
			"SKEIN_CHANNEL_INVALID",
			`the channel ${address} is already open in this thread without the option consumers: "all"; set that option where the channel is first opened`,
		);
	}
	if (has === wants) return (known.isForAll ? known.another() : known) as unknown as Channel<T, V>;
	throw new SkeinError("SKEIN_CHANNEL_TYPE", `the channel ${address} has messages of the type ${has}, not ${wants}`);
}
