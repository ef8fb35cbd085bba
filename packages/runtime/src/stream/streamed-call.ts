/**
 * The caller's record of a task with streams: the values that it yields, and the streams among its arguments.
 *
 * U1  the values of the task come before its outcome, and the outcome ends its stream.
 * U2  a source among the arguments is read only when the task asks for values, and is closed when the task has ended.
 */
import { AsyncResource } from "node:async_hooks";
import { ByteWriter, encodeError, findValueKind } from "@skein/codec";
import { type FunctionCodec, genericCodec } from "@skein/codec/typed";
import {
	copyBytes,
	creditFrame,
	encodeStreams,
	endFrame,
	type Frame,
	FrameKind,
	frameKind,
	frameRemaining,
	frameSequence,
	frameTarget,
	frameTyped,
	isReportOrLog,
	KEPT_STREAM,
	MAX_ARGUMENT_STREAMS,
	RESULT_STREAM,
	SkeinError,
	type StreamArgument,
	TO_CALLEE,
} from "@skein/kernel";
import { formOf, isAsyncIterable, StreamInbox, StreamSender } from "@skein/pool/thread";
import type { RegisteredFunction } from "@skein/registry";
import { type CallPlan, withStreams } from "../call/call-plan.js";
import { SpawnedCall } from "../call/spawned-call.js";
import type { Caller } from "../caller.js";

export interface StreamedCallOptions {
	readonly entry: RegisteredFunction;
	readonly plan: CallPlan;
	readonly caller: Caller;
	readonly spawned: { stack?: string } | undefined;
	/** Whether the caller wants the values that the task yields. */
	readonly isStream: boolean;
	readonly sent: SentStreams;
}

export class StreamedCall extends SpawnedCall {
	/** Receives the values that the task yields. */
	readonly inbox: StreamInbox | undefined;
	readonly #caller: Caller;
	readonly #section: Uint8Array;
	readonly #sent: SentStreams;
	readonly #codec: FunctionCodec;
	/** The senders of the sources that the task reads, by the number of the stream. */
	readonly #senders = new Map<number, StreamSender>();
	readonly #callerScope = new AsyncResource("skein.stream");

	constructor({ entry, plan, caller, spawned, isStream, sent }: StreamedCallOptions) {
		const window = caller.streams;
		const type = isStream ? entry.codec.valuesOf(RESULT_STREAM) : undefined;
		// A codec from another version of the compiler may not support values. They are then sent in the generic
		// encoding.
		const contract = isStream && type?.decode === undefined ? undefined : entry.contract;
		const section = encodeStreams({ result: isStream ? window : undefined, args: sent.args, contract });
		super({ ...entry, codec: codecWithStreams(entry.codec) }, withStreams(plan, section), caller, spawned);
		this.#caller = caller;
		this.#section = section;
		this.#sent = sent;
		this.#codec = entry.codec;
		if (!isStream) return;
		this.inbox = new StreamInbox({
			window,
			isOpen: true,
			grant: (more) => this.#send(creditFrame(TO_CALLEE.credit, this.call, RESULT_STREAM, more)),
			dropped: () => this.#dropped(),
			type,
		});
	}

	override get hasStreams(): boolean {
		return true;
	}

	override planAgain(plan: CallPlan): void {
		super.planAgain(withStreams(plan, this.#section));
	}

	override onStream(frame: Frame): void {
		const { view, start } = frame;
		const kind = frameKind(view, start);
		const stream = frameTarget(view, start);
		if (isReportOrLog(stream) || stream === KEPT_STREAM) super.onStream(frame);
		else if (kind === FrameKind.items) this.#receive(stream, frame);
		else if (kind === FrameKind.credit) {
			this.#sender(stream, frameTyped(view, start))?.grant({
				items: frameRemaining(view, start),
				bytes: frameSequence(view, start),
			});
		} else if (kind === FrameKind.end) this.#senders.get(stream)?.stop();
	}

	/** Must be called when the call has its outcome. */
	settled(): void {
		if (this.status === "ok") this.inbox?.end(this.value);
		else this.inbox?.fail(this.value);
		for (const sender of this.#senders.values()) sender.stop();
	}

	#receive(stream: number, frame: Frame): void {
		if (stream !== RESULT_STREAM) return;
		try {
			this.inbox?.receive(frame);
		} catch (error) {
			this.inbox?.fail(error);
			this.#caller.abort(this);
		}
	}

	/**
	 * The sender for one of the sources, which is created when the task first reads it. `isTyped` is true if the reader
	 * has the same contract.
	 */
	#sender(stream: number, isTyped: boolean): StreamSender | undefined {
		const source = this.#sent.sources[stream - 1];
		const known = this.#senders.get(stream);
		if (source === undefined || known !== undefined) return known;
		const sender = new StreamSender({
			kind: TO_CALLEE.items,
			call: () => this.call,
			stream,
			clock: this.#caller.clock,
			send: (frame) => this.#send(frame),
			enter: (body) => this.#callerScope.runInAsyncScope(body),
			type: isTyped ? this.#codec.valuesOf(this.#sent.args[stream - 1]!.position + 1) : undefined,
		});
		this.#senders.set(stream, sender);
		const failed = (error: unknown): void => this.#send(failedEnd(this.call, stream, error));
		this.#callerScope
			.runInAsyncScope(() => sender.run(source))
			.then(() => this.#send(endFrame(TO_CALLEE.end, this.call, stream)), failed)
			// If the error itself is longer than the callee accepts, the callee is sent that instead.
			.catch(failed);
		return sender;
	}

	#send(frame: Frame): void {
		if (this.isRunning) this.#caller.send(this, frame);
	}

	/** Called when the reader has left. The task is aborted, and this waits until it has stopped. */
	async #dropped(): Promise<void> {
		if (this.state !== "done" && !this.abortAsked) this.#caller.abort(this);
		await this.promise!.then(ignore, ignore);
	}
}

/**
 * The encoding of a contract cannot represent the empty position of a stream, so the generic encoding is used. The
 * receiver checks the other arguments against their types.
 */
const codecWithStreams = (codec: FunctionCodec): FunctionCodec => ({
	...genericCodec,
	decodeResult: (place, typed) => codec.decodeResult(place, typed),
});

const ignore = (): void => undefined;

export interface SentStreams {
	readonly args: readonly StreamArgument[];
	/** The streams in the order of `args`. */
	readonly sources: readonly AsyncIterable<unknown>[];
	/** The arguments with undefined in the positions of streams. */
	readonly values: readonly unknown[];
}

/** A value of a value kind is sent as such, even if it is also an async iterable. */
const isStream = (value: unknown): value is AsyncIterable<unknown> =>
	isAsyncIterable(value) && findValueKind(value) === undefined;

/**
 * Finds streams among the arguments of a call.
 * Undefined if there are none. @throws SKEIN_CODEC_LIMIT for more than 64
 */
export function findArgumentStreams(args: readonly unknown[]): SentStreams | undefined {
	if (!args.some(isStream)) return undefined;
	const sent: StreamArgument[] = [];
	const sources: AsyncIterable<unknown>[] = [];
	const values = args.map((arg, position) => {
		if (!isStream(arg)) return arg;
		sent.push({ position, form: formOf(arg) });
		sources.push(arg);
		return undefined;
	});
	if (sources.length > MAX_ARGUMENT_STREAMS) {
		const message = `a call has ${sources.length} streams among its arguments; the maximum is ${MAX_ARGUMENT_STREAMS}`;
		throw new SkeinError("SKEIN_CODEC_LIMIT", message);
	}
	return { args: sent, sources, values };
}

/** Creates the frame that ends a stream among the arguments of a call with an error. */
export function failedEnd(call: number, stream: number, error: unknown): Frame {
	const writer = new ByteWriter(512);
	encodeError(writer, error);
	return endFrame(TO_CALLEE.end, call, stream, copyBytes(writer.bytes, 0, writer.position));
}
