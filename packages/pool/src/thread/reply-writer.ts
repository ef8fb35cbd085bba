/** Encodes outcomes and sends them. Header and payload are written only once. */
import { ByteWriter, detachMarked, encodeError, kindsWritten, ValueNotReady } from "@skein/codec";
import type { FunctionCodec } from "@skein/codec/typed";
import {
	bareFrame,
	type Frame,
	FrameKind,
	HEADER_BYTES,
	KEPT,
	nextTurn,
	setFrameTyped,
	TaskEvent,
	writeHeader,
} from "@skein/kernel";
import { sharedInResults } from "../stream/stream-sender.js";
import type { RunningTask } from "./running-task.js";

/** Sends to the caller. */
export interface ReplySender {
	/** Unless the frame is large, it is valid only until this returns. */
	send(frame: Frame): unknown;
	/** Makes everything sent so far reach the caller before the turn is over. */
	flush(): void;
	/** Hands a result to a caller in this thread. Returns false if it has to be encoded after all. */
	sendValue?(call: number, value: unknown): boolean;
}

/** Returns a sender that can call a function before each frame. Until one is set, that costs nothing. */
export function withHook(inner: ReplySender): ReplySender & { readonly setHook: (hook: () => void) => void } {
	const setHook = (hook: () => void): void => {
		sender.send = (frame: Frame): unknown => {
			hook();
			return inner.send(frame);
		};
	};
	const sender = { send: inner.send.bind(inner), flush: inner.flush.bind(inner), setHook };
	return sender;
}

/** The codec of a result, as its caller can read it. */
export interface ReplyCodec extends FunctionCodec {
	/** True if the caller would refuse the contents of shared values. */
	readonly needsAddresses?: boolean;
}

export class ReplyWriter {
	readonly #writer = new ByteWriter(4096);
	readonly #sender: ReplySender;
	/** The results that cannot be sent yet, by their calls. */
	readonly #waiting = new Map<number, Promise<unknown>>();

	constructor(sender: ReplySender) {
		this.#sender = sender;
	}

	/**
	 * If the value cannot be sent, the call fails with an error that names the path inside the result. If it can be sent
	 * later, such as a `File`, the reply waits for it.
	 */
	ok(call: number, value: unknown, codec: ReplyCodec, microseconds: number): void {
		if (this.#sender.sendValue?.(call, value)) return;
		const writer = this.#begin();
		writer.attachments ??= [];
		let typed = false;
		const before = kindsWritten;
		try {
			typed = codec.encodeResult(writer, value);
		} catch (error) {
			const ready = ValueNotReady.in(error)?.ready;
			if (ready === undefined || typeof ready === "function") this.threw(call, error, microseconds);
			else {
				const copy = sharedInResults.copy?.(value) ?? value;
				// All shared values are awaited together, or the result would be encoded again for each of them.
				const whole = ready.then(() => (codec.needsAddresses ? undefined : fetchOrHold(copy, codec)) ?? copy);
				this.#later(call, whole, codec, microseconds);
			}
			return;
		}
		const fetched = kindsWritten === before ? undefined : fetchOrHold(value, codec);
		if (fetched !== undefined) this.#later(call, fetched, codec, microseconds);
		else if (writer.attachments.length === 0 || this.#takeOver(call, microseconds))
			this.#end(FrameKind.ok, call, microseconds, typed);
	}

	/** Completes a call whose caller has taken over the result where it is. */
	taken(call: number, microseconds: number): void {
		this.#begin();
		this.#end(FrameKind.ok, call, microseconds, false, KEPT);
	}

	threw(call: number, error: unknown, microseconds: number, target = 0): void {
		encodeError(this.#begin(), error);
		this.#end(FrameKind.threw, call, microseconds, false, target);
	}

	refused(call: number, error: unknown): void {
		encodeError(this.#begin(), error);
		this.#end(FrameKind.refused, call, 0);
	}

	/** `cancelled` and `started` have no payload. */
	bare(kind: typeof FrameKind.cancelled | typeof FrameKind.started, call: number, microseconds: number): void {
		this.#begin();
		this.#end(kind, call, microseconds);
	}

	/** Completes the call as cancelled if its task has ended, and its reply waits for the result. */
	cancelWaiting(call: number): void {
		if (this.#waiting.delete(call)) this.bare(FrameKind.cancelled, call, 0);
	}

	/** Takes the transferred buffers of the result from the task. Returns false if the call has failed instead. */
	#takeOver(call: number, microseconds: number): boolean {
		try {
			detachMarked(this.#writer.attachments!);
			return true;
		} catch (error) {
			this.threw(call, error, microseconds);
			return false;
		}
	}

	/** The value may wait for other calls, which need this thread. So the call releases its concurrency slot. */
	#later(call: number, value: Promise<unknown>, codec: ReplyCodec, microseconds: number): void {
		this.bare(FrameKind.started, call, microseconds);
		this.#sender.send(bareFrame(FrameKind.started, call, TaskEvent.waits));
		this.#waiting.set(call, value);
		// After a cancellation, another call may have the id.
		const claim = (): boolean => this.#waiting.get(call) === value && this.#waiting.delete(call);
		value.then(
			(whole) => claim() && this.ok(call, whole, codec, microseconds),
			(error: unknown) => claim() && this.threw(call, error, microseconds),
		);
	}

	#begin(): ByteWriter {
		this.#writer.reset();
		this.#writer.ensure(HEADER_BYTES);
		this.#writer.position = HEADER_BYTES;
		return this.#writer;
	}

	#end(kind: FrameKind, call: number, microseconds: number, typed = false, target = 0): void {
		const { position, view } = this.#writer;
		const remaining = Math.min(Math.round(microseconds), 0xffff_ffff);
		writeHeader(view, 0, { kind, call, target, remaining }, position - HEADER_BYTES);
		if (typed) setFrameTyped(view, 0);
		this.#sender.send(this.#writer.takeFrame());
	}
}

/** Undefined if the result is sent as it is. */
function fetchOrHold(result: unknown, { needsAddresses, generated }: ReplyCodec): Promise<unknown> | undefined {
	if (needsAddresses !== true) return sharedInResults.fetch?.(result, generated?.checkResult);
	sharedInResults.hold?.(result).sent();
	return undefined;
}

/**
 * Stores the result of a task, and offers it to the caller. Resolves with true when the caller has taken it over, and
 * with false if the caller gets the value itself. For a small result it returns false at once. If the result is large, it
 * calls `task.holds(true)` before it returns.
 */
export type ResultKeeper = (task: RunningTask, value: unknown) => Promise<boolean> | false;

let keeper: ResultKeeper | undefined;

/**
 * The results of a thread's tasks that stay on the node, because their callers asked for that. A capability stores them.
 *
 * K1  a caller may ask until the task has returned. A later request has no effect, and the caller gets the value.
 */
export function provideResultKeeper(given: ResultKeeper): void {
	keeper = given;
}

/** Stands for a result that the caller has taken over. */
export const TAKEN = Symbol("skein.taken");

export class KeptResults {
	readonly #calls = new Set<number>();
	/** Reads the frames that have arrived for tasks in the meantime. */
	poll: () => void = () => undefined;

	/** Called when the caller has asked for it. */
	add(call: number): void {
		this.#calls.add(call);
	}

	/** Called when the call has ended. */
	forget(call: number): void {
		if (this.#calls.size > 0) this.#calls.delete(call);
	}

	/**
	 * Forgets calls that have moved to other threads. They are not forgotten one by one, because a call may move back
	 * before this thread has seen that it left.
	 */
	clear(): void {
		if (this.#calls.size > 0) this.#calls.clear();
	}

	/**
	 * Resolves with the reply to the call, if the result may stay here. Numbers and other small values never do. Undefined if the
	 * result is the reply, which must then be encoded before the next call can change it.
	 */
	keep(task: RunningTask, result: unknown): Promise<unknown> | undefined {
		const mayBeLarge = (typeof result === "object" && result !== null) || typeof result === "string";
		if (mayBeLarge) this.poll();
		return this.#calls.size > 0 && this.#calls.delete(task.call) && mayBeLarge ? this.#store(task, result) : undefined;
	}

	/** Called for a task that has to read its arguments first. If its result is kept, it holds them until its function has started. */
	reads(task: RunningTask): void {
		const reading = task.reading!;
		task.reading = undefined;
		this.poll();
		if (!this.#calls.has(task.call)) return;
		task.holds(true);
		// A function that has returned by then holds its result.
		const release = (): void => {
			if (this.#calls.has(task.call)) task.holds(false);
		};
		const begun = (): void => void nextTurn(release);
		reading.then(begun, begun);
	}

	#store(task: RunningTask, result: unknown): Promise<unknown> | undefined {
		if (keeper === undefined) return undefined;
		const stored = task.enter(() => keeper!(task, result));
		if (stored === false) return void task.holds(false);
		return stored.then((isTaken) => {
			if (!isTaken) task.holds(false);
			return isTaken ? TAKEN : result;
		});
	}
}
