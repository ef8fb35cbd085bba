/** Lists the channels that a node's program has open, including those that its functions opened in worker threads. */
import { type Clock, realClock } from "@skein/kernel";
import { currentService, distributed, type NodeService, serviceFunctions } from "@skein/runtime/seam";
import type { WhenFull } from "./channel.js";
import { nameOfThread } from "./mapped/sharers.js";
import type { MessageDescription } from "./message/message-type.js";
import { openChannels } from "./open-channel.js";
import { NONE, type Ring } from "./ring/ring.js";
import { READER_RECORD, READER_WORDS, WORD } from "./ring/ring-memory.js";
import { ThreadChannels } from "./thread-channels.js";

export interface ChannelView extends Traffic {
	readonly address: string;
	/** The type of its messages. */
	readonly of: string;
	readonly slots: number;
	readonly whenFull: WhenFull;
	/** The worker thread that has opened it. Absent for the main thread. */
	readonly thread?: number;
}

export class ChannelService implements NodeService {
	readonly name = "channels";
	readonly functions = serviceFunctions.channels;
	readonly runsOn = "main";
	readonly asksAtOnce = true;
	readonly module = import.meta.url;
	readonly threads: ThreadChannels;

	constructor(clock: Clock = realClock) {
		this.threads = new ThreadChannels(clock);
	}

	start(): void {}
	async drain(): Promise<void> {}

	async close(): Promise<void> {
		this.threads.close();
	}
}

export const listChannels = distributed(
	{ id: "$skein/channels", module: import.meta.url, service: "channels" },
	async (): Promise<readonly ChannelView[]> => {
		const inThreads = await currentService<ChannelService>().threads.list();
		const own = openChannels().map(({ address, of, slots, whenFull, file, rings: { to, from } }) => ({
			address,
			of: nameOf(of.description),
			slots,
			whenFull,
			...trafficOf(to, from, file?.process),
		}));
		const others = inThreads.map(({ thread, address, of, slots, whenFull, to, from }) => ({
			address,
			of: nameOf(of),
			slots,
			whenFull,
			thread,
			...trafficOf(to, from),
		}));
		return [...own, ...others];
	},
);

/** The type as the program writes it, such as `f32 480×640`. */
function nameOf(of: MessageDescription): string {
	switch (of.kind) {
		case "tensor":
			return `${of.element} ${of.shape.join("×")}`;
		case "complex":
		case "quantised":
			return `${of.kind} ${of.element} ${of.shape.join("×")}`;
		case "sparse":
			return `${of.element} ${of.length}, at most ${of.most} non-zero`;
		case "shaped":
			return `up to ${of.most} ${of.element}`;
		case "bytes":
			return `up to ${of.length} bytes`;
		case "value":
			return `values of up to ${of.length} bytes`;
		case "arrow":
			return `record batches of up to ${of.length} bytes`;
		case "struct":
			return of.fields.map(([name, element]) => `${name} ${element}`).join(", ");
	}
}

/** The statistics of one end of a channel, for diagnostics. */
export interface Traffic {
	readonly sent: number;
	readonly received: number;
	/** Messages that nobody has taken yet. */
	readonly waiting: number;
	/** How often a producer had to wait because all slots were full. */
	readonly waits: number;
	readonly dropped: number;
	/** Only if every reader gets every message. Other readers have no position of their own. */
	readonly readers?: readonly ReaderTraffic[];
}

export interface ReaderTraffic {
	/** Its process and thread, such as `process 812, thread 2`. */
	readonly name: string;
	/** Messages that were sent, and that it has not released yet. */
	readonly behind: number;
	/** Messages that were overwritten before it had read them. */
	readonly missed: number;
}

/**
 * @param to the ring in which messages are claimed, and `from` the one from which they are taken; often the same
 * @param owner the process that hosts the ring
 */
export const trafficOf = (to: Ring, from: Ring, owner: number = process.pid): Traffic => ({
	sent: to.claimed,
	received: from.taken,
	waiting: Math.min(Math.max(0, to.claimed - to.taken), to.memory.slots),
	waits: to.space.waits,
	dropped: to.dropped,
	...(to.memory.readers > 0 && { readers: readersOf(to, owner) }),
});

function readersOf({ memory: { words, slots, readers } }: Ring, owner: number): ReaderTraffic[] {
	const indexBits = 32 - Math.clz32(slots - 1);
	const indexMask = 2 ** indexBits - 1;
	const places = Array.from({ length: Atomics.load(words, WORD.places) }, (_, i) => readers + i * READER_WORDS);
	return places.flatMap((place) => {
		const read = (word: keyof typeof READER_RECORD): number => Atomics.load(words, place + READER_RECORD[word]);
		const [peer, next, held, process] = [read("owner"), read("next"), read("held"), read("process")];
		if (peer <= 0) return [];
		// A reader is at most one lap behind, so it is enough to know whether it is in the same one.
		const [first, tail] = [held === NONE ? next : held, Atomics.load(words, WORD.tail)];
		const lap = first >>> indexBits === tail >>> indexBits ? 0 : slots;
		const inRing = Math.min(slots, Math.max(0, lap + (tail & indexMask) - (first & indexMask)));
		const connection = process === NONE ? "a connection" : `process ${process}, over a socket`;
		const name = process === 0 ? nameOfThread(Atomics.load(words, WORD.peers + peer) - 1, owner) : connection;
		return { name, behind: inRing + read("away"), missed: read("missed") >>> 0 };
	});
}
