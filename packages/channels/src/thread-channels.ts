/**
 * Reports to the main thread which channels functions have opened in worker threads. It reads their counters in the
 * memory that threads share, so a thread responds once, and may be busy from then on.
 */
import { BroadcastChannel, threadId, type Worker } from "node:worker_threads";
import { type Clock, wait } from "@skein/kernel";
import type { WhenFull } from "./channel.js";
import type { MessageDescription } from "./message/message-type.js";
import { openRing } from "./ring/create-ring.js";
import type { Ring } from "./ring/ring.js";
import { evictThread, openMemory, type RingShape } from "./ring/ring-memory.js";
import type { RingChannel } from "./ring-channel.js";

const NAME = "skein.channels";
const QUERY = "which";
/** How long threads have to respond, unless they were queried recently. */
const RESPONSE_TIMEOUT_MS = 300;
const RECENT_QUERY_MS = 5_000;
/** A thread that has not responded for this long has exited without notice. */
const EXPIRY_MS = 60_000;

interface SharedRing extends RingShape {
	readonly shared: SharedArrayBuffer;
}

interface Known {
	readonly thread: number;
	readonly address: string;
	readonly of: MessageDescription;
	readonly whenFull: WhenFull;
	readonly slots: number;
	/** The two rings may be the same. */
	readonly to: SharedRing;
	readonly from: SharedRing;
}

/** A channel of a thread, with its counters as they are now. */
interface ThreadChannel extends Pick<Known, "thread" | "address" | "of" | "whenFull" | "slots"> {
	readonly to: Ring;
	readonly from: Ring;
}

let reports: BroadcastChannel | undefined;

/** In a worker thread: reports its open channels, now and on each request. */
export function announceChannels(all: () => readonly RingChannel<unknown>[]): void {
	const channel = reports ?? new BroadcastChannel(NAME);
	const report = (): void => {
		// Memory that processes share is known to the program that hosts the ring.
		for (const one of all()) if (one.memory.shared instanceof SharedArrayBuffer) channel.postMessage(describe(one));
	};
	if (reports === undefined) {
		reports = channel;
		(channel as unknown as { unref(): void }).unref();
		channel.onmessage = (message: unknown) => {
			if ((message as { data: unknown }).data === QUERY) report();
		};
	}
	report();
}

function describe({ address, of, whenFull, slots, rings: { to, from } }: RingChannel<unknown>): Known {
	const rings = { to: sharedRing(to), from: sharedRing(from) };
	return { thread: threadId, address, of: of.description, whenFull, slots, ...rings };
}

const sharedRing = ({ memory: { shared, slots, messageBytes } }: Ring): SharedRing => ({
	shared: shared as SharedArrayBuffer,
	slots,
	messageBytes,
});

/** On the main thread: the channels that worker threads have reported. */
export class ThreadChannels {
	readonly #clock: Clock;
	readonly #channel = new BroadcastChannel(NAME);
	readonly #known = new Map<string, ThreadChannel & { readonly reportedAt: number }>();
	#queriedAt = Number.NEGATIVE_INFINITY;
	#responses: Promise<void> | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
		(this.#channel as unknown as { unref(): void }).unref();
		this.#channel.onmessage = (message: unknown) => this.#onReport((message as { data: Known | string }).data);
	}

	/** Threads also report new channels unasked. */
	async list(): Promise<readonly ThreadChannel[]> {
		this.#channel.postMessage(QUERY);
		const now = this.#clock.now();
		if (now - this.#queriedAt > RECENT_QUERY_MS) this.#responses = wait(this.#clock, RESPONSE_TIMEOUT_MS);
		this.#queriedAt = now;
		await this.#responses;
		for (const [key, { to, reportedAt }] of this.#known) {
			if (to.isClosed || now - reportedAt > EXPIRY_MS) this.#known.delete(key);
		}
		return [...this.#known.values()];
	}

	close(): void {
		this.#channel.close();
	}

	#onReport(report: Known | string): void {
		if (typeof report === "string") return;
		const ringIn = ({ shared, ...shape }: SharedRing): Ring => openRing(openMemory(shared, shape), 0);
		const rings = { to: ringIn(report.to), from: ringIn(report.from) };
		this.#known.set(`${report.thread} ${report.address}`, { ...report, ...rings, reportedAt: this.#clock.now() });
	}
}

const rings = new Set<WeakRef<Ring>>();

process.on("worker", (worker: Worker) => {
	const { threadId } = worker;
	worker.once("exit", () => {
		for (const known of rings) {
			const ring = known.deref();
			if (ring === undefined) rings.delete(known);
			else evictThread(ring, threadId);
		}
	});
});

/**
 * Releases what threads held in a ring when they ended, as long as the ring is in use here. Node notifies the main thread of each new thread.
 */
export const watchThreads = (ring: Ring): void => void rings.add(new WeakRef(ring));
