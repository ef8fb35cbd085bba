/**
 * The streams of one task in its thread: the values that it yields, and the streams among its arguments.
 *
 * The channel server runs the task and completes its call.
 */
import { decodeError } from "@skein/codec";
import {
	type Clock,
	creditFrame,
	endFrame,
	type Frame,
	FrameKind,
	findPayload,
	frameKind,
	frameRemaining,
	frameSequence,
	frameTarget,
	RESULT_STREAM,
	SkeinError,
	type StreamArgument,
	type StreamForm,
	type StreamSection,
	type StreamWindow,
	TO_CALLER,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { StreamInbox } from "./stream-inbox.js";
import { StreamSender } from "./stream-sender.js";

export interface TaskStreamsOptions {
	readonly call: number;
	readonly section: StreamSection;
	/** The window of each stream among the arguments. */
	readonly window: StreamWindow;
	/** The function that the task runs. */
	readonly entry: Pick<RegisteredFunction, "codec" | "contract">;
	readonly clock: Clock;
	send(frame: Frame): void;
	/** Runs a function in the context of the task. */
	enter<T>(body: () => T): T;
}

export class TaskStreams {
	readonly #options: TaskStreamsOptions;
	readonly #sender: StreamSender | undefined;
	readonly #inboxes: readonly StreamInbox[];
	/** True if the caller has the same contract. */
	readonly #isTyped: boolean;

	constructor(options: TaskStreamsOptions) {
		this.#options = options;
		const { call, section, entry, clock, send, enter } = options;
		this.#isTyped = entry.contract !== "" && section.contract === entry.contract;
		this.#inboxes = section.args.map(({ position }, i) => this.#inbox(i + 1, position));
		if (section.result === undefined) return;
		const type = this.#isTyped ? entry.codec.valuesOf(RESULT_STREAM) : undefined;
		const kind = TO_CALLER.items;
		this.#sender = new StreamSender({ kind, call: () => call, stream: RESULT_STREAM, clock, send, enter, type });
		this.#sender.grant(section.result);
	}

	/** Puts the streams into their positions among the arguments. */
	fill(args: unknown[]): void {
		this.#options.section.args.forEach(({ position, form }: StreamArgument, i) => {
			const inbox = this.#inboxes[i]!;
			if (position < args.length) args[position] = form === "readable" ? readableOf(inbox) : inbox;
		});
	}

	/**
	 * Turns `given`, which the function returned, into the reply to the call. For a stream, the reply comes after all
	 * values were sent.
	 */
	answer(given: unknown): unknown {
		const sender = this.#sender;
		return sender === undefined ? given : this.#options.enter(() => sendAll(sender, given));
	}

	/** Called with each frame from the caller. */
	receive(frame: Frame): void {
		const { view, start } = frame;
		const stream = frameTarget(view, start);
		const kind = frameKind(view, start);
		if (stream === RESULT_STREAM) {
			if (kind === FrameKind.creditDown) {
				this.#sender?.grant({ items: frameRemaining(view, start), bytes: frameSequence(view, start) });
			}
			return;
		}
		const inbox = this.#inboxes[stream - 1];
		if (inbox === undefined) return;
		try {
			if (kind === FrameKind.itemsDown) inbox.receive(frame);
			else if (kind === FrameKind.endDown) end(inbox, frame);
		} catch (error) {
			inbox.fail(error);
			this.#sendEnd(stream);
		}
	}

	/** Called when the caller wants no more. */
	abort(): void {
		this.#sender?.stop();
		this.#fail("the task was aborted by its caller");
	}

	/** Called when the task has ended. Nothing more arrives. */
	close(): void {
		this.#fail("the task that received this stream as an argument has finished");
	}

	#fail(message: string): void {
		for (const inbox of this.#inboxes) inbox.fail(new SkeinError("SKEIN_TASK_CANCELLED", message));
	}

	#inbox(stream: number, position: number): StreamInbox {
		const { call, window, entry, send } = this.#options;
		const type = entry.codec.valuesOf(position + 1);
		const typed = this.#isTyped && type?.decode !== undefined;
		return new StreamInbox({
			window,
			isOpen: false,
			grant: (more) => send(creditFrame(TO_CALLER.credit, call, stream, { ...more, typed })),
			dropped: () => this.#sendEnd(stream),
			type,
		});
	}

	#sendEnd(stream: number): void {
		this.#options.send(endFrame(TO_CALLER.end, this.#options.call, stream));
	}
}

async function sendAll(sender: StreamSender, given: unknown): Promise<unknown> {
	const source = streamOf(await given);
	if (source !== undefined) return sender.run(source);
	const message = "the function returned a value, not a stream; call it with spawnFn";
	throw new SkeinError("SKEIN_STREAM_EXPECTED", `spawnStream: ${message}`);
}

/** Without a payload the stream ended normally. Otherwise the payload is the error. */
function end(inbox: StreamInbox, frame: Frame): void {
	const { start, end } = findPayload(frame);
	if (start === end) inbox.end(undefined);
	else inbox.fail(decodeError(frame.bytes, start, end));
}

/** Defines which values can be sent as a stream, and in which form the reader gets them. */
export const isAsyncIterable = (value: unknown): value is AsyncIterable<unknown> =>
	typeof value === "object" && value !== null && Symbol.asyncIterator in value;

/** The stream that a function returned, or undefined if it returned a value. Lists and sets are values. */
function streamOf(given: unknown): AsyncIterable<unknown> | undefined {
	if (isAsyncIterable(given)) return given;
	return isIterator(given) ? valuesOf(given) : undefined;
}

/** What a plain `function*` returns. */
const isIterator = (value: unknown): value is IterableIterator<unknown> =>
	typeof value === "object" &&
	value !== null &&
	Symbol.iterator in value &&
	typeof (value as Partial<Iterator<unknown>>).next === "function";

async function* valuesOf(iterator: IterableIterator<unknown>): AsyncGenerator<unknown> {
	return yield* iterator;
}

export const formOf = (stream: AsyncIterable<unknown>): StreamForm =>
	stream instanceof ReadableStream ? "readable" : "iterable";

/** Pulls a value only when the stream is read. */
function readableOf(values: AsyncIterator<unknown>): ReadableStream<unknown> {
	return new ReadableStream(
		{
			async pull(controller) {
				const { done, value } = await values.next();
				if (done === true) controller.close();
				else controller.enqueue(value);
			},
			async cancel() {
				await values.return?.();
			},
		},
		{ highWaterMark: 0 },
	);
}
