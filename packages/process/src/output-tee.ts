/**
 * Gives each chunk of a program's output to all of its concurrent readers.
 *
 * T1  a reader starts at the first chunk that no reader has taken. If it misses some that a concurrent one got, that warns.
 * T2  the others wait for a reader that is far behind.
 * T3  an iterator may be abandoned without `return`, so nothing waits forever for one that is idle. It fails if it reads on.
 *     A reserved reader has no timeout, because its consumer always ends it.
 */
import { type Clock, consumersStarted, keepAliveUntil, SkeinError, type Timer } from "@skein/kernel";

const MAX_LAG_BYTES = 64 * 2 ** 20;
const IDLE_TIMEOUT_MS = 10_000;
/** A program may abandon an iterator for each chunk. */
const MAX_LAGGING_READERS = 256;

type Next = IteratorResult<Buffer, undefined>;
const END: Next = { done: true, value: undefined };

interface Source {
	readonly name: string;
	next(): Promise<Next>;
	/** Takes back the last chunk, because its readers have left while they waited for it. */
	putBack(chunk: Buffer): void;
	/** Called when nobody reads any more. */
	leave(): void;
}

interface Reader {
	readonly isReserved: boolean;
	chunks: Buffer[];
	lagBytes: number;
	hasReceived: boolean;
	/** Whether a later reader lacks chunks that this one got (T1). */
	hasLateFollower: boolean;
	isEvicted: boolean;
}

export class OutputTee {
	/** False after the last reader has left, or has become idle. */
	isRead = false;
	readonly #source: Source;
	readonly #clock: Clock;
	readonly #readers = new Set<Reader>();
	#pulling: Promise<boolean> | undefined;
	#idle: Timer | undefined;
	#wake = (): void => undefined;
	#hasBegun = false;
	#isUsedUp = false;
	#hasWarned = false;

	constructor(source: Source, clock: Clock) {
		this.#source = source;
		this.#clock = clock;
	}

	open(isReserved: boolean): AsyncIterator<Buffer, undefined> {
		const reader = {
			isReserved,
			chunks: [],
			lagBytes: 0,
			hasReceived: false,
			hasLateFollower: false,
			isEvicted: false,
		};
		this.#join(reader);
		/** Keeps concurrent calls of `next` in order. */
		let last: Promise<unknown> | undefined;
		const next = (): Promise<Next> => {
			if (!isReserved && !reader.isEvicted && !this.#readers.has(reader)) this.#join(reader);
			const take = (): Promise<Next> => this.#take(reader);
			const taken = last?.then(take, take) ?? take();
			last = taken;
			return taken;
		};
		return { next, return: async () => this.#leave(reader) };
	}

	#join(reader: Reader): void {
		if (this.#isUsedUp && reader.isReserved) this.#warnOfLateReader();
		for (const other of this.#readers) other.hasLateFollower = other.hasReceived;
		const lagging = [...this.#readers].filter(({ isReserved, lagBytes }) => !isReserved && lagBytes > 0);
		if (lagging.length > MAX_LAGGING_READERS) this.#evict(lagging[0]!);
		this.#readers.add(reader);
	}

	async #take(reader: Reader): Promise<Next> {
		if (reader.isEvicted) {
			const message = `${this.#source.name} has dropped this reader, which had stopped far behind another one; use one reader, and forward its chunks`;
			throw new SkeinError("SKEIN_PROCESS_LAGGED", message);
		}
		if (!this.#readers.has(reader)) return END;
		if (reader.hasLateFollower) this.#warnOfLateReader();
		this.isRead = true;
		this.#idle?.cancel();
		while (reader.chunks.length === 0) {
			this.#pulling ??= this.#pull();
			if (!(await this.#pulling) || !this.#readers.has(reader)) return END;
		}
		const value = reader.chunks.shift()!;
		if (reader.lagBytes > MAX_LAG_BYTES) this.#wake();
		reader.lagBytes -= value.length;
		return { done: false, value };
	}

	/** Resolves with false at the end of the output. */
	async #pull(): Promise<boolean> {
		try {
			for (const reader of this.#readers) while (reader.lagBytes > MAX_LAG_BYTES) await this.#waitFor(reader);
			if (!this.isRead) return true;
			const { done, value } = await this.#source.next();
			if (done) {
				this.#isUsedUp = this.#hasBegun;
				return false;
			}
			if (!this.#hasBegun) await consumersStarted(this.#clock);
			if (this.#readers.size === 0) this.#source.putBack(value);
			else this.#hasBegun = true;
			for (const reader of this.#readers) {
				reader.chunks.push(value);
				reader.lagBytes += value.length;
				reader.hasReceived = true;
			}
			return true;
		} finally {
			this.#pulling = undefined;
		}
	}

	async #waitFor(reader: Reader): Promise<void> {
		const timer = reader.isReserved ? undefined : this.#clock.schedule(IDLE_TIMEOUT_MS, () => this.#evict(reader));
		await keepAliveUntil(
			new Promise<void>((resolve) => {
				this.#wake = resolve;
			}),
		);
		timer?.cancel();
	}

	#evict(reader: Reader): void {
		reader.isEvicted = true;
		this.#remove(reader);
	}

	#remove(reader: Reader): boolean {
		reader.chunks = [];
		reader.lagBytes = 0;
		this.#wake();
		return this.#readers.delete(reader);
	}

	#leave(reader: Reader): Next {
		if (!this.#remove(reader)) return END;
		this.#idle?.cancel();
		if (this.#readers.size === 0) this.#stop();
		else this.#stopWhenIdle();
		return END;
	}

	/** A reader that waits for a silent program is not idle. */
	#stopWhenIdle(): void {
		this.#idle = this.#clock.schedule(IDLE_TIMEOUT_MS, () => (this.#pulling ? this.#stopWhenIdle() : this.#stop()));
	}

	#stop(): void {
		this.isRead = false;
		this.#source.leave();
	}

	#warnOfLateReader(): void {
		if (this.#hasWarned) return;
		this.#hasWarned = true;
		const message = `${this.#source.name} has a reader that started late and missed the first chunks; start all readers at the same time`;
		process.emitWarning(message, "SkeinWarning");
	}
}
