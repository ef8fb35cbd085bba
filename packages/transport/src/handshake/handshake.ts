/**
 * The first exchange on a stream. The dialling side sends HELLO. The other side responds with HELLO, or with REJECT and
 * the end of the stream. So a dialler that gets a HELLO was accepted, and any other program learns nothing about the
 * node.
 *
 * H1 Exactly one of `onDone` and `onFailed` is called, exactly once.
 * H2 The handshake fails if it is not complete within the time limit. A stream that failed is closed at the latest when
 *    the time is over.
 * H3 Every failure is SKEIN_LINK_HANDSHAKE. A peer with this protocol is sent the reason.
 */
import {
	type Clock,
	errorMessage,
	FrameKind,
	frameKind,
	type Hello,
	isSkeinError,
	payloadStart,
	SkeinError,
	type Timer,
} from "@skein/kernel";
import type { ByteStream } from "../byte-stream.js";
import { createFrameAssembly, type FrameAssembly } from "../frame/frame-assembly.js";
import { encodeFrame } from "../frame/frame-writer.js";
import { decodeHello, decodeReject, encodeHello, encodeReject, readProtocol } from "../message/hello-message.js";
import { createPreambleCheck, MAGIC, MAX_HELLO_BYTES, PROTOCOL_VERSION, type PreambleCheck } from "./preamble.js";

/** Begins the reason that a peer gave. */
export const REFUSED_BY_PEER = "the peer refused the link: ";
export const BROKE = "the connection was lost before the peer's hello";
export const HUNG_UP = "the peer closed the connection before its hello";

export interface HandshakeOptions {
	readonly stream: ByteStream;
	readonly side: "dials" | "listens";
	readonly hello: () => Hello;
	/** In milliseconds. */
	readonly timeout: number;
	readonly clock: Clock;
	/**
	 * `rest` is what arrived after the peer's hello, and is valid only until this returns. From now on the stream
	 * belongs to the callee.
	 */
	onDone(peer: Hello, rest: Uint8Array): void;
	onFailed(error: SkeinError): void;
}

export interface Handshake {
	/** This must be called once. The time limit runs since the object was created. */
	start(): void;
	/**
	 * Fails the handshake if it was started and is not over. The peer is sent the reason, and has the rest of the time
	 * to read it.
	 */
	cancel(reason: string): void;
	/** Fails the handshake if it is not over, and closes the stream at once. */
	drop(reason: string): void;
}

export function createHandshake(options: HandshakeOptions): Handshake {
	return new Exchange(options);
}

class Exchange implements Handshake {
	private readonly options: HandshakeOptions;
	private readonly preamble: PreambleCheck = createPreambleCheck();
	private readonly frame: FrameAssembly = createFrameAssembly(MAX_HELLO_BYTES);
	private readonly timer: Timer;
	private own: Hello | undefined;
	private over = false;

	constructor(options: HandshakeOptions) {
		this.options = options;
		this.timer = options.clock.schedule(options.timeout, () => this.onTimeout());
	}

	start(): void {
		this.options.stream.attach({
			onData: (bytes) => this.guard(() => this.onData(bytes)),
			onAllSent: () => {},
			onEnd: () => this.onEnd(),
			onClose: (error) => this.onClose(error),
		});
		if (this.options.side === "dials") this.guard(() => this.sendHello());
	}

	cancel(reason: string): void {
		if (!this.over) this.refuse(reason);
	}

	drop(reason: string): void {
		if (!this.over) this.fail(reason);
	}

	private onData(bytes: Uint8Array): void {
		if (this.over) return;
		const at = withoutStack(() => this.take(bytes));
		if (!this.frame.isComplete) return;
		this.own ??= this.options.hello();
		const { own } = this;
		const peer = withoutStack(() => this.judge(own));
		if (peer === undefined) return;
		if (this.options.side === "listens") this.sendHello();
		this.finish();
		this.options.onDone(peer, bytes.subarray(at));
	}

	/** Returns the position in `bytes` after the peer's frame. */
	private take(bytes: Uint8Array): number {
		this.preamble.check(bytes);
		return this.frame.take(bytes, 0);
	}

	/** The peer's hello, or undefined if it was refused. */
	private judge(own: Hello): Hello | undefined {
		const { kind, payload } = open(this.frame.bytes);
		if (kind === FrameKind.reject) {
			const reason = decodeReject(payload);
			const refusal = reason.endsWith(DIALLED_ITSELF) ? "itself" : "refused";
			throw new SkeinError("SKEIN_LINK_HANDSHAKE", REFUSED_BY_PEER + reason, { details: { refusal } });
		}
		const version = readProtocol(payload);
		const refusal = version === own.protocol ? undefined : describeVersions(own.protocol, version);
		if (refusal !== undefined) return this.refuse(refusal);
		let peer: Hello;
		try {
			peer = decodeHello(payload);
		} catch (error) {
			return this.refuse((error as SkeinError).message);
		}
		const reason = findRefusal(own, peer);
		return reason === undefined ? peer : this.refuse(reason);
	}

	private sendHello(): void {
		this.own ??= this.options.hello();
		const frame = encodeFrame(FrameKind.hello, MAGIC, encodeHello(this.own));
		if (frame.length > MAX_HELLO_BYTES) {
			const problem = `this node's hello has ${frame.length} bytes, more than ${MAX_HELLO_BYTES}: it offers too many functions`;
			throw new SkeinError("SKEIN_LINK_HANDSHAKE", problem);
		}
		this.options.stream.write([frame]);
	}

	/** Sends the peer the reason, and gives it the rest of the time to read it. */
	private refuse(reason: string): undefined {
		const { stream, onFailed } = this.options;
		stream.write([encodeFrame(FrameKind.reject, MAGIC, encodeReject(reason, this.own?.protocol ?? PROTOCOL_VERSION))]);
		stream.end();
		stream.hold(false);
		this.over = true;
		onFailed(withoutStack(() => new SkeinError("SKEIN_LINK_HANDSHAKE", reason, { details: { refusal: "refused" } })));
	}

	private fail(problem: string, cause?: unknown): void {
		this.options.stream.destroy();
		if (this.over) return;
		this.finish();
		const error = isSkeinError(cause, "SKEIN_LINK_HANDSHAKE")
			? cause
			: withoutStack(() => new SkeinError("SKEIN_LINK_HANDSHAKE", problem, cause === undefined ? {} : { cause }));
		this.options.onFailed(error);
	}

	private finish(): void {
		this.over = true;
		this.timer.cancel();
	}

	private guard(step: () => void): void {
		try {
			step();
		} catch (cause) {
			this.fail(`the handshake failed: ${errorMessage(cause)}`, cause);
		}
	}

	private onTimeout(): void {
		this.fail(`the peer sent no complete hello within ${this.options.timeout} ms`);
	}

	private onEnd(): void {
		this.fail(HUNG_UP);
	}

	private onClose(cause: Error | undefined): void {
		this.timer.cancel();
		this.fail(BROKE, cause);
	}
}

function open(frame: Uint8Array): { kind: number; payload: Uint8Array } {
	const view = new DataView(frame.buffer, frame.byteOffset, frame.byteLength);
	return { kind: frameKind(view, 0), payload: frame.subarray(payloadStart(view, 0)) };
}

/**
 * Runs code that may throw because of what an unauthenticated peer sent. Such errors need no stack, which would only say that bytes
 * arrived.
 */
function withoutStack<T>(step: () => T): T {
	const limit = Error.stackTraceLimit;
	// This is not an assignment, because it would throw where a program has frozen the property. Errors then have their
	// stacks.
	Reflect.set(Error, "stackTraceLimit", 0);
	try {
		return step();
	} finally {
		Reflect.set(Error, "stackTraceLimit", limit);
	}
}

/** Ends the reason if a node has its own address among those of others. */
const DIALLED_ITSELF = "dialled itself";

/**
 * Decides whether two nodes can be linked. Both sides see both hellos, so they get the same result.
 * The reason why not, in words. The result is undefined if they can be linked.
 */
function findRefusal(own: Hello, peer: Hello): string | undefined {
	const missing = own.features.filter((feature) => !peer.features.includes(feature));
	if (missing.length > 0)
		return `node ${name(peer)} lacks the features ${missing.join(", ")} that node ${name(own)} requires`;
	const unknown = peer.features.filter((feature) => !own.features.includes(feature));
	if (unknown.length > 0) return `node ${name(peer)} needs the features ${unknown.join(", ")}, unknown to ${name(own)}`;
	return own.instance === peer.instance ? `node ${name(own)} ${DIALLED_ITSELF}` : undefined;
}

const describeVersions = (own: number, peer: number): string =>
	`the peer speaks version ${peer} of the protocol and this node version ${own}: run matching versions of Skein on both`;

const name = (hello: Hello): string => JSON.stringify(hello.node.name);
