/** Runs the messages that another thread of this node writes into a ring. `ring-link.ts` is the other end. */
import {
	type Frame,
	FrameKind,
	frameCall,
	frameIn,
	frameKind,
	frameOrigin,
	frameRemaining,
	HEADER_BYTES,
	KEPT_STREAM,
	realClock,
	setFrameOrigin,
	type Timer,
	writeHeader,
} from "@skein/kernel";
import {
	type ChannelServer,
	type DirectInbox,
	type DirectTasks,
	findCurrentTask,
	isRingClosed,
	openRing,
	PeerCalls,
	PeerReader,
	ReplyRingWriter,
	type RingMemory,
	type RunningTask,
	TellCounter,
} from "@skein/pool/thread";
import { findFunctionById, type RegisteredFunction, registerFunction } from "@skein/registry";
import { RING_ID } from "../call/is-tell.js";
import { ArrivedCall, ArrivedTell, type RingReceiver } from "./arrived-message.js";

/** A writer that keeps computing does not wake the reader, so the ring is also read this often. */
const POLL_MS = 5;
/** A writer closes an idle ring much sooner, unless it is blocked, has ended, or awaits a reply. */
const MAX_IDLE_POLLS = 100;
/** A writer that is blocked or has ended cannot stop its calls, so they are checked this often. An idle ring is read as often. */
const CHECK_MS = 100;

/** The last one is the ring from the node to the writer, which says when that thread has ended, and counts its tells. */
export type RingMemories = [
	messages: SharedArrayBuffer,
	replies: SharedArrayBuffer,
	calls: SharedArrayBuffer,
	channel: SharedArrayBuffer,
];

/** Registers the function whose task reads a ring for as long as that is open. */
export function offerRings(server: ChannelServer): RegisteredFunction {
	const serve = (...memories: RingMemories): Promise<void> => new ServedRing(server, memories).serve();
	registerFunction(serve, { id: RING_ID, module: import.meta.url });
	return findFunctionById(RING_ID)!;
}

class ServedRing implements RingReceiver {
	readonly reader: PeerReader;
	readonly calls: PeerCalls;
	readonly tells: TellCounter;
	readonly tasks: DirectTasks;
	readonly task: RunningTask = findCurrentTask()!;
	readonly ids: string[] = [];
	readonly running: (ArrivedCall | undefined)[] = [];
	readonly #server: ChannelServer;
	readonly #inbox: DirectInbox;
	readonly #replies: ReplyRingWriter;
	/** The ring from the node to the writer. */
	readonly #channel: RingMemory;
	/** The number of frames that were seen, and are not completed. */
	#open = 0;
	/** How many replies have gone through the node. */
	#forwarded = 0;
	#stops = 0;
	#idlePolls = 0;
	#checkedAt = 0;
	#timer: Timer | undefined;

	constructor(server: ChannelServer, [messages, replies, calls, channel]: RingMemories) {
		this.#server = server;
		({ tasks: this.tasks, inbox: this.#inbox } = server.direct!);
		this.reader = new PeerReader(messages, (frame) => this.#arrive(frame));
		this.calls = new PeerCalls(calls);
		this.#replies = new ReplyRingWriter(replies);
		this.#channel = openRing(channel);
		this.tells = new TellCounter(this.#channel);
	}

	get isWriterGone(): boolean {
		return isRingClosed(this.#channel);
	}

	async serve(): Promise<void> {
		const { reader, task, tasks } = this;
		const release = task.host.callers?.retain(task.callerOrigin);
		task.ownSignal.addEventListener("abort", () => reader.close());
		task.answered = (outer) => this.#passDown(unwrap(outer));
		tasks.beginWatch();
		this.#inbox.sources.add(reader);
		// The calls after this one may have been sent after the first messages.
		this.#inbox.mark();
		this.#timer = realClock.schedule(POLL_MS, this.#poll);
		await reader.follow(() => {
			if (this.calls.stops !== this.#stops) this.#check();
			return this.#open === 0;
		});
		this.#timer.cancel();
		this.#inbox.sources.delete(reader);
		tasks.endWatch();
		release?.();
	}

	reply(frame: Frame): void {
		setFrameOrigin(frame.view, frame.start, this.#forwarded);
		if (this.#replies.write(frame)) return;
		this.#forwarded += 1;
		this.#server.send(wrap(frame, FrameKind.items, this.task.call));
		// The next message may block the thread.
		this.#server.direct!.flush();
	}

	ended(): void {
		this.#open -= 1;
		if (this.#open === 0 && this.reader.isClosed) this.reader.close();
	}

	#arrive(frame: Frame): void {
		const { view, start } = frame;
		this.#idlePolls = 0;
		this.#open += 1;
		const isAwaited = frameKind(view, start) === FrameKind.call && frameRemaining(view, start) > 0;
		this.#inbox.push(isAwaited ? new ArrivedCall(this, frame) : new ArrivedTell(this, frame));
	}

	/** The frame may be late, so that another message has the slot. */
	#passDown(frame: Frame): void {
		const message = this.running[frameCall(frame.view, frame.start)];
		if (message?.sequence === frameOrigin(frame.view, frame.start)) this.tasks.receive(message, frame);
	}

	readonly #poll = (): void => {
		const { clock } = this.task;
		this.reader.poll();
		this.#idlePolls += 1;
		const isIdle = this.#idlePolls >= MAX_IDLE_POLLS;
		if (isIdle && this.#open === 0) this.reader.close();
		if (clock.now() - this.#checkedAt >= CHECK_MS) this.#check();
		this.#timer = realClock.schedule(isIdle ? CHECK_MS : POLL_MS, this.#poll);
	};

	#check(): void {
		this.#stops = this.calls.stops;
		this.#checkedAt = this.task.clock.now();
		for (const message of this.running) message?.check(this.#checkedAt);
	}
}

/** Wraps the frame of a message in a stream frame of the call that serves the ring. */
export function wrap({ bytes, start, end, attachments }: Frame, kind: FrameKind, call: number): Frame {
	const frame = frameIn(new Uint8Array(HEADER_BYTES + end - start), attachments);
	// A task gets the frames of this stream without having opened it.
	const target = kind === FrameKind.itemsDown ? KEPT_STREAM : 0;
	writeHeader(frame.view, 0, { kind, call, target }, end - start);
	frame.bytes.set(bytes.subarray(start, end), HEADER_BYTES);
	return frame;
}

export const unwrap = (outer: Frame): Frame => ({ ...outer, start: outer.start + HEADER_BYTES });
