/**
 * A link over a byte stream after the handshake. It decides when the link is open and what ends it. The reader splits
 * the bytes into frames, the writer collects frames, and the keep-alive watches for silence.
 *
 * L1 `closed` resolves once, when the stream is closed, with the first reason that occurred.
 * L2 After `close`, or after the peer has ended the link, no handler is called, and whatever is sent is dropped.
 * L3 Handlers run in turns of the link, never inside `send`, `control`, `attach` or `close`. If a handler throws, the
 *    link ends with that error, because the two sides may no longer agree about each other's state.
 * L4 Before `attach`, at most `highWaterMark` bytes are buffered. After that, backpressure stops the peer.
 * L5 A link ends with a CLOSE message. If a stream ends without one, its peer was lost.
 * L6 The side that closes the link waits for the peer to take what was sent, but at most for `idleTimeout`, and then one
 *    second for the peer's end.
 */
import {
	type Clock,
	type ControlMessage,
	FrameKind,
	type Hello,
	type Link,
	type LinkEnd,
	type LinkHandlers,
	type LinkLimits,
	type LinkSetup,
	type NodeState,
	SkeinError,
	type Timer,
} from "@skein/kernel";
import type { ByteStream } from "../byte-stream.js";
import { checkRun, createTooLongError } from "../frame/frame-checks.js";
import { createFrameReader, type FrameReader } from "../frame/frame-reader.js";
import { encodeFrame } from "../frame/frame-writer.js";
import { type CloseMessage, decodeControl, encodeControl } from "../message/control-message.js";
import type { TransportObserver } from "../transport-options.js";
import { createKeepAlive, type KeepAlive } from "./keep-alive.js";
import {
	createLostError,
	createSilenceError,
	createSlowFrameError,
	createUnwrittenError,
	describeClose,
	readClose,
} from "./link-errors.js";
import { BulkReceiver, createHeldEvents, FrameWatch } from "./link-input.js";
import { LinkOutput } from "./link-output.js";

export interface StreamLinkOptions extends Pick<TransportObserver, "onWrite" | "onRead"> {
	readonly stream: ByteStream;
	readonly peer: Hello;
	/** Who the peer has proved to be. */
	readonly identity?: string | undefined;
	readonly limits: LinkLimits;
	readonly clock: Clock;
	readonly askPeer?: LinkSetup["askPeer"];
}

/** `rest` is what arrived after the peer's hello. */
export function createStreamLink(options: StreamLinkOptions, rest: Uint8Array): Link {
	const link = new StreamLink(options);
	link.start(rest, options);
	return link;
}

/** How many milliseconds a peer has to end its side. It can read what was written even later. */
const LINGER_MS = 1_000;

/** The list of running calls is the part of a node's state that can grow, and the part that other nodes can do without. */
const withoutCalls = ({ calls: _, ...state }: NodeState): NodeState => state;

class StreamLink implements Link {
	readonly peer: Hello;
	readonly identity: string | undefined;
	readonly closed: Promise<LinkEnd>;
	private readonly stream: ByteStream;
	private readonly limits: LinkLimits;
	private readonly clock: Clock;
	private readonly reader: FrameReader;
	private readonly output: LinkOutput;
	private readonly parts: BulkReceiver;
	private readonly keepAlive: KeepAlive;
	private readonly frameWatch: FrameWatch;
	private readonly held = createHeldEvents();
	private handlers: LinkHandlers | undefined;
	private phase: "open" | "closing" | "closed" = "open";
	private end: LinkEnd | undefined;
	private settle!: (end: LinkEnd) => void;
	private closeTimer: Timer | undefined;

	constructor({ stream, peer, identity, limits, clock, askPeer, onWrite }: StreamLinkOptions) {
		this.peer = peer;
		this.identity = identity;
		this.stream = stream;
		this.limits = limits;
		this.clock = clock;
		this.closed = new Promise((resolve) => {
			this.settle = resolve;
		});
		this.reader = createFrameReader(limits.maxFrame, {
			onRun: (bytes, start, end) => this.onRun(bytes, start, end),
			onLinkFrame: (kind, payload) => this.onLinkFrame(kind, payload),
			openPart: (preamble, size) => this.parts.open(preamble, size),
			closePart: () => this.onPart(this.parts.close()),
		});
		this.frameWatch = new FrameWatch(this.reader, limits.frameTimeout);
		this.parts = new BulkReceiver(limits.maxFrame);
		this.output = new LinkOutput({
			stream,
			highWaterMark: limits.highWaterMark,
			onAllSent: () => this.guard(() => this.deliver((handlers) => handlers.onAllSent())),
			clock,
			...(onWrite && { onWrite }),
		});
		const ask = async () => (await askPeer?.(peer)) ?? stream.askPeer?.();
		stream.askBeforeLoss?.(ask);
		this.keepAlive = createKeepAlive({
			clock,
			limits,
			onPing: () => this.sendOwn(FrameKind.ping),
			askPeer: ask,
			onBusy: (busy) => this.guard(() => this.deliver((handlers) => handlers.onBusy?.(busy))),
			onGone: () => this.fail(createLostError(peer.node.name)),
			onSilent: (busy) => this.fail(createSilenceError(peer.node.name, limits, busy)),
			onCheck: (now, stoodStill) => this.onCheck(now, stoodStill),
		});
	}

	start(rest: Uint8Array, { onRead }: StreamLinkOptions): void {
		this.stream.hold(false);
		this.stream.attach({
			onData: (bytes) => this.onData(bytes, onRead),
			findReadBuffer: () => this.reader.findReadBuffer(),
			onAllSent: () => this.output.streamAllSent(),
			onEnd: () => this.fail(createLostError(this.peer.node.name)),
			onClose: (error) => this.onClose(error),
		});
		if (rest.length > 0) this.onData(rest, onRead);
	}

	send(bytes: Uint8Array, start: number, end: number, tail?: readonly Uint8Array[]): boolean {
		if (this.phase !== "open") return true;
		if (tail !== undefined || end - start > this.peer.maxFrame) checkRun(bytes, start, end, this.peer.maxFrame);
		return this.output.send(bytes, start, end, tail);
	}

	/** This never throws, because code that only reports something cannot handle an error. */
	control(message: ControlMessage): void {
		if (this.phase !== "open") return;
		const frame = encodeFrame(FrameKind.control, encodeControl(message));
		if (frame.length <= this.peer.maxFrame) this.output.append(frame);
		else if (message.kind === "state" && message.state.calls !== undefined) {
			this.control({ kind: "state", state: withoutCalls(message.state) });
		} else this.fail(createTooLongError(frame.length, this.peer.maxFrame));
	}

	ping(onPong: () => void): void {
		if (this.phase === "open") this.keepAlive.ping(onPong);
	}

	attach(handlers: LinkHandlers): void {
		queueMicrotask(() => this.guard(() => this.deliverHeld(handlers)));
	}

	close(reason?: Error): Promise<void> {
		if (this.phase === "open") {
			this.held.clear();
			this.leave(reason === undefined ? {} : { error: reason }, describeClose(reason));
		}
		return this.closed.then(() => {});
	}

	private onData(bytes: Uint8Array, onRead: StreamLinkOptions["onRead"]): void {
		onRead?.(bytes.length);
		this.keepAlive.noteReceived();
		this.guard(() => this.reader.push(bytes));
	}

	private onCheck(now: number, stoodStill: boolean): void {
		if (stoodStill) this.frameWatch.restart(now);
		else if (this.frameWatch.isStuck(now))
			this.fail(createSlowFrameError(this.peer.node.name, this.limits.frameTimeout));
	}

	private onRun(bytes: Uint8Array, start: number, end: number): void {
		if (this.handlers !== undefined) this.handlers.onFrames(bytes, start, end);
		else this.hold(() => this.held.addRun(bytes, start, end));
	}

	private onLinkFrame(kind: number, payload: Uint8Array): void {
		if (kind === FrameKind.control) this.onControl(decodeControl(payload));
		else if (kind === FrameKind.ping) this.respondToPing();
		else if (kind === FrameKind.pong) this.keepAlive.notePong();
		else throw new SkeinError("SKEIN_LINK_FRAME", "a second handshake on an open link", { details: { kind } });
	}

	private onPart(frame: Uint8Array | undefined): void {
		if (frame !== undefined) this.onRun(frame, 0, frame.length);
	}

	private onControl(message: ControlMessage | CloseMessage | undefined): void {
		if (message?.kind === "close") {
			const error = readClose(message, this.peer.node.name);
			const { callsRead } = message;
			this.leave({ ...(error !== undefined && { error }), ...(callsRead !== undefined && { callsRead }) });
		} else if (message !== undefined) {
			this.deliver((handlers) => handlers.onControl(message));
		}
	}

	/** Without this check, the responses to a peer that sends pings and does not read would fill the memory. */
	private respondToPing(): void {
		if (!this.output.isCrowded) this.sendOwn(FrameKind.pong);
	}

	private sendOwn(kind: FrameKind): void {
		this.output.append(encodeFrame(kind));
	}

	/** This frame fits into every limit that a handshake accepts. */
	private sendLast(message: CloseMessage): void {
		const callsRead = this.handlers?.callsRead?.();
		this.output.append(encodeFrame(FrameKind.control, encodeControl({ ...message, callsRead })));
	}

	private deliver(event: (handlers: LinkHandlers) => void): void {
		if (this.handlers === undefined) this.hold(() => this.held.add(event));
		else if (this.phase === "open") event(this.handlers);
	}

	private hold(add: () => void): void {
		add();
		if (this.held.cost <= this.limits.highWaterMark) return;
		this.stream.pause();
		this.keepAlive.suspend();
	}

	/** Delivers the frames that the peer sent before it closed, although the link is no longer open. */
	private deliverHeld(handlers: LinkHandlers): void {
		for (let event = this.held.next(); event !== undefined; event = this.held.next()) event(handlers);
		this.held.clear();
		this.handlers = handlers;
		if (this.phase !== "open") return;
		this.stream.resume();
		this.keepAlive.resume();
		this.frameWatch.restart(this.clock.now());
	}

	private guard(step: () => void): void {
		try {
			step();
		} catch (error) {
			this.fail(error instanceof Error ? error : new Error(String(error)));
		}
	}

	/** Writes what is queued and waits for the other side, with time limits. */
	private leave(end: LinkEnd, closeMessage?: CloseMessage): void {
		this.retire(end);
		this.output.writeBulk();
		if (closeMessage !== undefined) {
			this.sendLast(closeMessage);
			this.stream.hold(true);
		}
		this.output.flush();
		this.stream.resume();
		this.stream.end();
		const { idleTimeout } = this.limits;
		const linger = Math.min(idleTimeout, LINGER_MS);
		this.closeTimer = this.clock.schedule(linger, () => {
			// A peer that did not respond before will not take these bytes either.
			if (this.stream.pending === 0 || this.keepAlive.missedPings > 0) this.onCloseTimeout();
			else this.closeTimer = this.clock.schedule(idleTimeout - linger, () => this.onCloseTimeout());
		});
	}

	private onCloseTimeout(): void {
		const { pending } = this.stream;
		if (pending > 0 && this.end?.error === undefined) {
			this.end = { error: createUnwrittenError(this.peer.node.name, pending) };
		}
		this.stream.destroy();
	}

	/** Ends an open link at once. The peer is notified if it still reads. */
	private fail(error: Error): void {
		if (this.phase !== "open") return;
		this.retire({ error });
		this.sendLast(describeClose(error));
		this.output.flush();
		this.stream.destroy();
	}

	private retire(end: LinkEnd): void {
		this.phase = "closing";
		this.end = end;
		this.reader.stop();
		this.keepAlive.stop();
	}

	private onClose(cause: Error | undefined): void {
		if (this.phase === "open") this.retire({ error: createLostError(this.peer.node.name, cause) });
		this.phase = "closed";
		this.closeTimer?.cancel();
		this.settle(this.end ?? {});
	}
}
