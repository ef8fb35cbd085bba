/**
 * What a program writes to one of its outputs, as its caller reads it.
 *
 * O1  while somebody reads, nothing is lost, and the program waits for the reader.
 * O2  while nobody reads, the program never waits. The last bytes are retained, and `dropped` counts those that are
 *     lost.
 * O3  a reservation counts as reading, so a consumer that needs time to start loses nothing.
 * O4  when that consumer has ended and no other follows at once, `sigpipe` closes the output. Without it, O2 holds.
 * O5  a reader that has stopped without leaving its loop does not hide the end of a program that was killed.
 */
import { type Clock, consumersStarted, nextTurn, RESERVE, type ReservedInput, realClock } from "@skein/kernel";
import { OutputTee } from "./output-tee.js";

/** How many bytes are retained for a later reader. */
const MAX_BUFFERED_BYTES = 1024 * 1024;
/** More than can be in flight from a program that has ended (O5). */
const MAX_FINAL_BYTES = 64 * 1024 * 1024;
/** After this long, a consumer may be waiting for the resources that the program holds. */
const LATE_READER_MS = 10_000;

/**
 * The stdout or stderr of a program, as chunks in order. Concurrent readers each get every chunk. A later loop continues
 * where the earlier one stopped.
 */
export interface ProcessOutput extends AsyncIterable<Buffer> {
	/** How many bytes were dropped. Until the output is read, only its last 1 MiB is retained. */
	readonly dropped: number;
}

type Next = IteratorResult<Buffer, undefined>;

export class BufferedOutput implements ProcessOutput {
	dropped = 0;
	/** Closes the output on the program's node, if it has the option `sigpipe` (O4). */
	onUnwanted: (() => void) | undefined;
	readonly #pieces: Buffer[] = [];
	#size = 0;
	#isRead = false;
	#reservations = 0;
	/** Whether a consumer with a reservation has ended, and no other has come since. */
	#isUnwanted = false;
	#isClosed = false;
	#isLeaving = false;
	readonly #tee: OutputTee;
	/** With more bytes than this, the program waits for the reader. */
	#capacity = MAX_BUFFERED_BYTES;
	#end: { readonly error?: unknown } | undefined;
	#readers: { readonly resolve: (next: Next) => void; readonly reject: (error: unknown) => void }[] = [];
	#resume: () => void = () => undefined;
	readonly #onRead: () => void;
	readonly #name: string | undefined;
	readonly #clock: Clock;

	/**
	 * @param onRead called when somebody begins to read, because errors are then reported to that reader
	 * @param name names the output in warnings. Without one, dropped bytes cause none.
	 */
	constructor(onRead: () => void, name?: string, clock: Clock = realClock) {
		this.#onRead = onRead;
		this.#name = name;
		this.#clock = clock;
		const source = {
			name: name ?? "an output of a program",
			next: () => this.#next(),
			putBack: (chunk: Buffer) => this.#putBack(chunk),
			leave: () => this.#leave(),
		};
		this.#tee = new OutputTee(source, clock);
	}

	[RESERVE](): ReservedInput<AsyncIterable<Buffer>> {
		this.#reservations += 1;
		const reader = this.#openReader(true);
		const release = (): void => {
			void reader.return?.();
			this.#reservations -= 1;
			this.#isUnwanted = true;
			if (!this.#tee.isRead) this.#leave();
		};
		return [{ [Symbol.asyncIterator]: () => reader }, release];
	}

	/** Called when the program was asked to end (O5). */
	acceptRest(): void {
		this.#capacity = MAX_FINAL_BYTES;
		this.#resume();
	}

	/** Resolves when there is buffer space for more. */
	async add(bytes: Uint8Array): Promise<void> {
		const piece = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
		const reader = this.#readers.shift();
		if (reader !== undefined) {
			reader.resolve({ done: false, value: piece });
			return;
		}
		this.#pieces.push(piece);
		this.#size += piece.length;
		if (this.#size <= MAX_BUFFERED_BYTES) return;
		const starting = this.#isRead || this.dropped > 0 ? undefined : consumersStarted(this.#clock);
		if (starting !== undefined) await starting;
		if (!this.#isRead && !this.#isLeaving && this.#reservations === 0) return this.#drop();
		if (this.#size <= this.#capacity) return;
		const late = "waits for a reader that has not started; all programs of a pipeline need capacity at the same time";
		const timer = this.#isRead ? undefined : this.#clock.schedule(LATE_READER_MS, () => this.#warnIfUnread(late));
		await new Promise<void>((resolve) => {
			this.#resume = resolve;
		});
		timer?.cancel();
	}

	/** This is called when nothing more will come. With an error, the reader gets it after the bytes that are left. */
	end(end: { readonly error?: unknown } = {}): void {
		this.#end = end;
		for (const reader of this.#readers.splice(0)) this.#readEnd().then(reader.resolve, reader.reject);
	}

	[Symbol.asyncIterator](): AsyncIterator<Buffer, undefined> {
		return this.#openReader(false);
	}

	#openReader(isReserved: boolean): AsyncIterator<Buffer, undefined> {
		this.#isUnwanted = false;
		if (this.#isClosed) this.#warnIfUnread("may lack its end, because it was closed when its consumer ended");
		return this.#tee.open(isReserved);
	}

	#next(): Promise<Next> {
		if (this.dropped > 0)
			this.#warnIfUnread(`lacks ${this.dropped} bytes, because only its last 1 MiB is retained until it is read`);
		this.#isRead = true;
		this.#onRead();
		const piece = this.#pieces.shift();
		if (piece === undefined) {
			if (this.#end !== undefined) return this.#readEnd();
			return new Promise((resolve, reject) => this.#readers.push({ resolve, reject }));
		}
		this.#size -= piece.length;
		if (this.#size <= this.#capacity) this.#resume();
		return Promise.resolve({ done: false, value: piece });
	}

	#putBack(chunk: Buffer): void {
		this.#pieces.unshift(chunk);
		this.#size += chunk.length;
	}

	#warnIfUnread(what: string): void {
		if (!this.#isRead && this.#name !== undefined) process.emitWarning(`${this.#name} ${what}`, "SkeinWarning");
	}

	#closeIfUnwanted(): void {
		if (!this.#isUnwanted || this.#isClosed || this.#end !== undefined) return;
		this.#isClosed = this.onUnwanted !== undefined;
		this.onUnwanted?.();
	}

	#leave(): void {
		this.#isRead = false;
		// A loop that follows at once loses nothing.
		this.#isLeaving = true;
		nextTurn(() => {
			this.#isLeaving = false;
			if (this.#isRead || this.#reservations > 0) return;
			this.#closeIfUnwanted();
			this.#drop();
			this.#resume();
		});
	}

	async #readEnd(): Promise<Next> {
		if (this.#end !== undefined && "error" in this.#end) throw this.#end.error;
		return { done: true, value: undefined };
	}

	#drop(): void {
		if (this.#size > MAX_BUFFERED_BYTES && this.#isUnwanted && this.onUnwanted === undefined) {
			this.#isUnwanted = false;
			this.#warnIfUnread("continues after its consumer has ended; to end the program then, give it `sigpipe: true`");
		}
		while (this.#size > MAX_BUFFERED_BYTES) {
			const { length } = this.#pieces.shift()!;
			this.#size -= length;
			this.dropped += length;
		}
	}
}
