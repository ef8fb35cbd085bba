/**
 * The sending end of a stream. It pulls values from a source while the reader accepts more, and sends the values of one
 * turn together.
 *
 * G1  a value is pulled only if both its count and its bytes are allowed. The last value may exceed the allowed bytes.
 * G2  values are sent in order, and encoded when the source gives them. What the owner sends after `run` comes after
 *     them.
 * G3  a value that took the source some time is sent at once. Quick ones are sent within MAX_HOLD_MS or at the
 *     end of the turn. After TIME_SLICE_MS the event loop gets a turn.
 * G4  a source that did not end by itself is notified once that no more values are needed.
 */
import { ByteWriter, detachMarked, encodeValue, ValueNotReady } from "@skein/codec";
import type { StreamValues } from "@skein/codec/typed";
import {
	type Clock,
	type Frame,
	type FrameKind,
	HEADER_BYTES,
	LARGE_FRAME_BYTES,
	nextTurn,
	RESULT_STREAM,
	type StreamWindow,
	TYPED_VALUE,
	writeHeader,
} from "@skein/kernel";
import { sizeOf } from "./stream-inbox.js";

/** How long a value may wait for others (G3). */
const MAX_HOLD_MS = 0.25;
/** See G3. */
const TIME_SLICE_MS = 5;
/**
 * A frame of this many bytes is sent without waiting for more values. It is half of what goes through a ring between
 * threads.
 */
const FULL_BATCH_BYTES = LARGE_FRAME_BYTES / 2;
const INITIAL_BYTES = 512;
const LENGTH_BYTES = 4;

/** A task may send its caller values that it has shared or kept. They can be freed before the caller has read them. */
export const sharedInResults: {
	/** Resolves with a result that has their contents inlined. Undefined if the result has no such values. */
	fetch?: (result: unknown, check?: StreamValues["check"]) => Promise<unknown> | undefined;
	/** Copies a result that is encoded later, when another call may have changed it. */
	copy?: (result: unknown) => unknown;
	/** For a value that has to go with their addresses. They are not collected until some time after `sent` was called. */
	hold?: (value: unknown) => { sent(): void };
} = {};

export interface StreamRoute {
	readonly kind: FrameKind;
	/** Returns the id of the call that the stream belongs to. It is called for each frame. */
	readonly call: () => number;
	readonly stream: number;
	readonly clock: Clock;
	/** Unless the frame is large, it is valid only until this returns. An error thrown here ends the stream. */
	send(frame: Frame): void;
	/** Runs code of the source in the context of the task or program that created the source. */
	enter<T>(body: () => T): T;
	/** Encodes values as the reader expects them, if they fit their type. Undefined for the generic encoding. */
	readonly type?: StreamValues | undefined;
}

export class StreamSender {
	readonly #route: StreamRoute;
	readonly #writer = new ByteWriter(INITIAL_BYTES);
	#items = 0;
	#bytes = 0;
	/** The number of values that were encoded and not sent. */
	#count = 0;
	/** True until something is sent, because it is not known yet how long the source takes for a value. */
	#isNew = true;
	/** When the oldest of them was encoded, and when this turn began. */
	#oldest = 0;
	#turnBegan = 0;
	#inTurn = false;
	#iterator: AsyncIterator<unknown> | undefined;
	#isStopped = false;
	#stopping: PromiseLike<unknown> | undefined;
	#wake: (() => void) | undefined;
	/** The error of a failed `send`. The stream ends with it. */
	#failure: { readonly error: unknown } | undefined;

	constructor(route: StreamRoute) {
		this.#route = route;
		this.#writer.attachments = [];
	}

	/** Called when the reader accepts more. */
	grant({ items, bytes }: StreamWindow): void {
		this.#items += items;
		this.#bytes += bytes;
		if (this.#hasCredit) this.#resume();
	}

	/**
	 * Settles when the source has ended, with what it returned or threw. If the stream was stopped, it resolves after
	 * the source has cleaned up. If values could not be sent, it rejects with that error after the source has cleaned
	 * up. By then all values that the source gave were sent.
	 */
	async run(source: AsyncIterable<unknown>): Promise<unknown> {
		const iterator = source[Symbol.asyncIterator]();
		this.#iterator = iterator;
		// `stop` may have been called before the iterator existed, so the iterator still has to be closed.
		this.#stopping = undefined;
		for (;;) {
			if (!this.#hasCredit && !this.#isStopped && this.#failure === undefined) await this.#paused();
			if (this.#isStopped || this.#failure !== undefined) break;
			const requestedAt = this.#route.clock.now();
			const { done, value } = await this.#next(iterator);
			if (this.#isStopped) break;
			if (done === true) {
				this.#flush();
				return this.#ended(value);
			}
			await this.#give(value, requestedAt);
		}
		await this.#return();
		return this.#ended(undefined);
	}

	/** Called when the reader wants no more values. */
	stop(): void {
		if (this.#isStopped) return;
		this.#isStopped = true;
		// The source is closed even while it is producing a value. Otherwise a source that waits for an event would never notice.
		void this.#return();
		this.#resume();
	}

	get #hasCredit(): boolean {
		return this.#items > 0 && this.#bytes > 0;
	}

	#ended(value: unknown): unknown {
		if (this.#failure !== undefined) throw this.#failure.error;
		return value;
	}

	async #next(iterator: AsyncIterator<unknown>): Promise<IteratorResult<unknown>> {
		try {
			return await iterator.next();
		} catch (error) {
			this.#flush();
			throw error;
		}
	}

	/**
	 * @throws the error that keeps the value from being sent; the values before it are then sent and the source was
	 * closed
	 */
	async #give(given: unknown, requestedAt: number): Promise<void> {
		try {
			const fetched = this.#route.stream === RESULT_STREAM ? sharedInResults.fetch?.(given) : undefined;
			let value = fetched === undefined ? given : await fetched;
			for (let waits = this.#write(value); waits !== undefined; waits = this.#write(value)) {
				if (value === given) value = sharedInResults.copy?.(given) ?? given;
				await waits;
			}
		} catch (error) {
			this.#flush();
			await this.#return();
			throw error;
		}
		const now = this.#route.clock.now();
		if (!this.#inTurn) this.#beginTurn(now);
		if (this.#count === 1) this.#oldest = now;
		const isLate = now - requestedAt > MAX_HOLD_MS || now - this.#oldest > MAX_HOLD_MS;
		if (this.#isNew || isLate || this.#writer.position >= FULL_BATCH_BYTES) this.#flush();
		if (now - this.#turnBegan > TIME_SLICE_MS) await new Promise<void>((resolve) => nextTurn(resolve));
	}

	#beginTurn(now: number): void {
		this.#inTurn = true;
		this.#turnBegan = now;
		nextTurn(() => {
			this.#inTurn = false;
			this.#flush();
		});
	}

	/**
	 * If the value cannot be sent yet, such as a `File`, it returns what the value waits for.
	 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT; nothing of the value is left in the buffer then
	 */
	#write(value: unknown): PromiseLike<unknown> | undefined {
		const writer = this.#writer;
		if (this.#count === 0) {
			writer.reset();
			writer.ensure(HEADER_BYTES);
			writer.position = HEADER_BYTES;
		}
		const at = writer.position;
		writer.ensure(LENGTH_BYTES);
		writer.position = at + LENGTH_BYTES;
		let isTyped = false;
		try {
			isTyped = this.#route.type?.encode?.(writer, value) ?? false;
			if (!isTyped) encodeValue(writer, value, "a value of the stream");
			if (writer.attachments!.length > 0) detachMarked(writer.attachments!);
		} catch (error) {
			writer.position = at;
			writer.dropAttachments();
			const ready = ValueNotReady.in(error)?.ready;
			if (ready === undefined || typeof ready === "function") throw error;
			return ready;
		}
		const length = writer.position - at - LENGTH_BYTES;
		writer.view.setUint32(at, isTyped ? length + TYPED_VALUE : length, true);
		this.#count += 1;
		this.#items -= 1;
		this.#bytes -= length;
		if (writer.attachments!.length === 0) return undefined;
		this.#bytes -= sizeOf(writer.attachments);
		this.#flush();
		return undefined;
	}

	#flush(): void {
		if (this.#count === 0) return;
		const writer = this.#writer;
		const { kind, call, stream, send } = this.#route;
		const fields = { kind, call: call(), target: stream, remaining: this.#count };
		writeHeader(writer.view, 0, fields, writer.position - HEADER_BYTES);
		const frame = writer.takeFrame();
		this.#count = 0;
		this.#isNew = false;
		try {
			send(frame);
		} catch (error) {
			this.#failure ??= { error };
			this.#resume();
		}
	}

	#paused(): Promise<void> {
		// This must come before `#flush`, because the reader may respond at once that it accepts more.
		const resumed = new Promise<void>((resolve) => {
			this.#wake = resolve;
		});
		this.#flush();
		return resumed;
	}

	#resume(): void {
		this.#wake?.();
		this.#wake = undefined;
	}

	/** Runs only once (G4). Nobody needs an error that the source throws now. */
	#return(): PromiseLike<unknown> {
		this.#stopping ??= this.#route.enter(async () => {
			try {
				await this.#iterator?.return?.();
			} catch {}
		});
		return this.#stopping;
	}
}
