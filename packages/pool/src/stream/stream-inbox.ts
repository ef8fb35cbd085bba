/**
 * The receiving end of a stream. It is an iterator over values that arrive in frames, and it asks for more as they are
 * taken.
 *
 * I1  values come out in order and once each. After them comes exactly one end: what the stream returned, or the error.
 * I2  at most one window of values and bytes is stored here or in flight. A sender that exceeds it ends the stream with
 *     an error.
 * I3  more is requested when half of the window was taken.
 * I4  a value that does not have its type is not delivered. The stream ends there, after the values before it.
 */
import { type AttachedBytes, checkWhole, completeValue, decodeValue, takeLate } from "@skein/codec";
import type { MessageRange, StreamValues } from "@skein/codec/typed";
import {
	type Frame,
	findPayload,
	frameRemaining,
	frameTarget,
	SkeinError,
	type StreamWindow,
	TYPED_VALUE,
} from "@skein/kernel";

const LENGTH_BYTES = 4;

interface Taker {
	resolve(result: IteratorResult<unknown, unknown> | PromiseLike<IteratorResult<unknown, unknown>>): void;
	reject(error: unknown): void;
}

type End = { readonly value: unknown } | { readonly error: unknown };

export class StreamInbox implements AsyncIterableIterator<unknown, unknown> {
	readonly #window: StreamWindow;
	readonly #grant: (more: StreamWindow) => void;
	/** Called when nobody takes values any more. */
	readonly #dropped: () => unknown;
	readonly #type: StreamValues | undefined;
	/** The number of values that have arrived. */
	#count = 0;
	#isOpen: boolean;
	#values: unknown[] = [];
	#latest: unknown;
	#sizes: number[] = [];
	#head = 0;
	#takers: Taker[] = [];
	#end: End | undefined;
	/** What the sender may still send. */
	#itemsLeft: number;
	#bytesLeft: number;
	/** What was taken since more was last requested. */
	#items = 0;
	#bytes = 0;

	/**
	 * @param options `isOpen` is true if the sender has the window already; otherwise it is granted when the first
	 * value is read
	 */
	constructor(options: {
		readonly window: StreamWindow;
		readonly isOpen: boolean;
		readonly grant: (more: StreamWindow) => void;
		/** Called once if there are values left that nobody will take. Its promise is awaited. */
		readonly dropped: () => unknown;
		/** If undefined, values of any kind are accepted. */
		readonly type?: StreamValues | undefined;
	}) {
		this.#window = options.window;
		this.#grant = options.grant;
		this.#dropped = options.dropped;
		this.#type = options.type;
		this.#isOpen = options.isOpen;
		this.#itemsLeft = options.isOpen ? options.window.items : 0;
		this.#bytesLeft = options.isOpen ? options.window.bytes : 0;
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.return();
	}

	next(): Promise<IteratorResult<unknown, unknown>> {
		if (this.#head < this.#values.length) return Promise.resolve(resultOf(this.#take()));
		if (this.#end !== undefined) return this.#ended(this.#end);
		return new Promise((resolve, reject) => {
			this.#takers.push({ resolve, reject });
			this.#open();
		});
	}

	/**
	 * Discards the values that were not taken. Resolves when the sender was notified and, where this can be observed, has
	 * cleaned up.
	 */
	async return(value?: unknown): Promise<IteratorResult<unknown, unknown>> {
		const isOver = this.#end !== undefined;
		this.#dropBefore(this.#values.length);
		this.#end = { value: undefined };
		for (const taker of this.#takers.splice(0)) taker.resolve({ done: true, value: undefined });
		if (!isOver) await this.#dropped();
		return { done: true, value };
	}

	async throw(error?: unknown): Promise<IteratorResult<unknown, unknown>> {
		await this.return();
		throw error;
	}

	/**
	 * Reads the values of a frame. If this throws, the caller must end the stream with that error. The values before
	 * the faulty one have then been received.
	 * @throws SKEIN_STREAM_OVERRUN, SKEIN_LINK_FRAME, SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT,
	 * SKEIN_CONTRACT_VIOLATION
	 */
	receive(frame: Frame): void {
		if (this.#end !== undefined) return;
		const { bytes, view } = frame;
		const { start, end, attachments } = findPayload(frame);
		if (start === end && frameRemaining(view, frame.start) > 0)
			throw new SkeinError("SKEIN_LINK_FRAME", "a frame of a stream arrived without its values");
		const attachedBytes = sizeOf(attachments);
		for (let at = start; at < end;) {
			const head = end - at < LENGTH_BYTES ? end : view.getUint32(at, true);
			const isTyped = head >= TYPED_VALUE;
			const length = isTyped ? head - TYPED_VALUE : head;
			const from = at + LENGTH_BYTES;
			if (length > end - from) throw new SkeinError("SKEIN_LINK_FRAME", "a value of a stream is longer than its frame");
			at = from + length;
			// The attachments belong to the last value.
			const size = at === end ? length + attachedBytes : length;
			this.#admit(size, frameTarget(view, frame.start));
			const value = this.#decode({ bytes, view, start: from, end: at, attachments }, isTyped);
			const late = takeLate();
			this.#put(late === undefined ? value : new ComingValue(completeValue(value, late)), size);
		}
	}

	/** Called when the sender has ended. Values that arrived before can still be taken. */
	end(value: unknown): void {
		this.#finish({ value });
	}

	fail(error: unknown): void {
		this.#finish({ error });
	}

	#open(): void {
		if (this.#isOpen) return;
		this.#isOpen = true;
		this.#addCredit(this.#window);
	}

	#addCredit(more: StreamWindow): void {
		this.#itemsLeft += more.items;
		this.#bytesLeft += more.bytes;
		this.#grant(more);
	}

	#admit(size: number, stream: number): void {
		if (this.#itemsLeft <= 0 || this.#bytesLeft <= 0) {
			const { items, bytes } = this.#window;
			const message = `stream ${stream} of a call: the sender exceeded the flow-control window of ${items} values and ${bytes} bytes`;
			throw new SkeinError("SKEIN_STREAM_OVERRUN", message);
		}
		this.#itemsLeft -= 1;
		this.#bytesLeft -= size;
	}

	#decode(place: MessageRange, isTyped: boolean): unknown {
		this.#count += 1;
		if (isTyped) {
			const decode = this.#type?.decode;
			if (decode !== undefined) return decode(place, this.#hold);
			const message = "received a contract-encoded value, but this stream has no contract here";
			throw new SkeinError("SKEIN_CODEC_MALFORMED", message);
		}
		const value = decodeValue(place.bytes, place.start, place.end, undefined, place.attachments);
		checkWhole(this.#hold, value);
		return value;
	}

	readonly #hold = (value: unknown): void => {
		const found = this.#type?.check(value);
		if (found !== undefined) throw this.#type!.refusal(found, this.#count);
	};

	/** The value that arrived last. Undefined if the window is full, because later ones may wait at their sender then. */
	get latest(): unknown {
		return this.#itemsLeft === 0 ? undefined : this.#latest;
	}

	#put(value: unknown, size: number): void {
		this.#latest = value;
		const taker = this.#takers.shift();
		if (taker === undefined) {
			this.#values.push(value);
			this.#sizes.push(size);
		} else {
			taker.resolve(resultOf(value));
			this.#taken(size);
		}
	}

	#take(): unknown {
		const at = this.#head;
		const value = this.#values[at];
		const size = this.#sizes[at]!;
		this.#values[at] = undefined;
		this.#head = at + 1;
		// The lists of a reader that is slower than its sender never become empty.
		if (this.#head === this.#values.length || this.#head >= this.#window.items) this.#dropBefore(this.#head);
		this.#taken(size);
		return value;
	}

	#taken(size: number): void {
		this.#items += 1;
		this.#bytes += size;
		const { items, bytes } = this.#window;
		if (this.#end !== undefined || (this.#items * 2 < items && this.#bytes * 2 < bytes)) return;
		const more = { items: this.#items, bytes: this.#bytes };
		this.#items = 0;
		this.#bytes = 0;
		this.#addCredit(more);
	}

	#dropBefore(position: number): void {
		this.#values = this.#values.slice(position);
		this.#sizes = this.#sizes.slice(position);
		this.#head = 0;
	}

	#finish(end: End): void {
		if (this.#end !== undefined) return;
		this.#end = end;
		if (this.#takers.length === 0) return;
		const [first, ...others] = this.#takers.splice(0);
		void this.#ended(end).then(first!.resolve, first!.reject);
		for (const taker of others) taker.resolve({ done: true, value: undefined });
	}

	/** Reports the end of the stream once. */
	#ended(end: End): Promise<IteratorResult<unknown, unknown>> {
		this.#end = { value: undefined };
		return "error" in end ? Promise.reject(end.error) : Promise.resolve({ done: true, value: end.value });
	}
}

/** A value that contains value kinds which are still being read. */
class ComingValue {
	readonly promise: Promise<unknown>;

	constructor(promise: Promise<unknown>) {
		this.promise = promise;
		// The reader of the value gets this error.
		promise.catch(() => undefined);
	}
}

function resultOf(value: unknown): IteratorResult<unknown, unknown> | Promise<IteratorResult<unknown, unknown>> {
	if (!(value instanceof ComingValue)) return { done: false, value };
	return value.promise.then((whole) => ({ done: false, value: whole }));
}

/** The bytes that attachments count against the window, at both ends. Shared memory of WebAssembly has no length itself. */
export const sizeOf = (attachments: readonly AttachedBytes[] | undefined): number =>
	attachments?.reduce((sum, { byteLength = 0 }) => sum + byteLength, 0) ?? 0;
