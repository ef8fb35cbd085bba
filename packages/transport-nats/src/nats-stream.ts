/**
 * A byte stream that consists of messages which a server may lose. Both sides number their messages and keep each one
 * until the other side has delivered it. After a lost connection they report to each other where to continue. This file
 * knows nothing about servers or subscriptions.
 *
 * N1 Bytes arrive once and in order, or the stream ends with an error. Bytes are never missing unnoticed, and never
 *    repeated.
 * N2 The stream survives a lost connection of either side. A peer that has no connection for PEER_GRACE_MS is lost, unless
 *    its process lives. The server closes the connection of a busy node that does not read, and such a node cannot
 *    reconnect before its main loop turns.
 * N3 Each message also confirms what has arrived. A side that sends nothing else confirms when a quarter of the window
 *    is unconfirmed.
 */
import type { Clock, PeerLiveness, Timer } from "@skein/kernel";
import type { ByteStream, ByteStreamHandlers } from "@skein/transport";
import { Incoming } from "./incoming.js";
import {
	createTextMessage,
	type MessageFields,
	MessageType,
	type NatsMessage,
	setDelivered,
	textIn,
} from "./nats-message.js";
import { Outgoing } from "./outgoing.js";

/** How long a peer may have no connection to the server. */
const PEER_GRACE_MS = 3_000;

/** The connection that carries the messages. */
export interface Wire {
	readonly isUp: boolean;
	readonly maxMessageBytes: number;
	/** The server and the number of the connection there. A peer can ask the server whether the connection exists. */
	readonly connectionId: string;
	publish(subject: string, message: Uint8Array, reply: string): void;
}

export interface NatsStreamOptions {
	readonly wire: Wire;
	/** The subject on which this side listens. */
	readonly here: string;
	readonly clock: Clock;
	/** Whether the server still has the connection of a peer. Undefined if it does not say. Never rejects. */
	isConnected(connectionId: string): Promise<boolean | undefined>;
	/** The response of the peer's heartbeat thread, which runs even if its main loop is busy. Never rejects. */
	askThread(there: string): Promise<PeerLiveness>;
	/** Called once, before the last handler call. The stream expects no more messages. */
	onGone(): void;
	/** Called when it changes whether the stream keeps the process alive. */
	onHold(on: boolean): void;
}

export class NatsStream implements ByteStream {
	readonly #options: NatsStreamOptions;
	readonly #outgoing: Outgoing;
	readonly #incoming: Incoming;
	#handlers: ByteStreamHandlers | undefined;
	#there = "";
	#peerConnection = "";
	/** Whether `end` was called. */
	#hasEnded = false;
	#peerHasEnded = false;
	#isClosed = false;
	#error: Error | undefined;
	/** Whether the owner accepts data now. */
	#isRead = false;
	#notifiesAllSent = false;
	#isHeld = true;
	/** The number after which a gap was reported last, so that each gap is reported only once. */
	#gapReportedAt = -1;
	#grace: Timer | undefined;
	#askPeer: (() => Promise<PeerLiveness>) | undefined;

	constructor(options: NatsStreamOptions) {
		this.#options = options;
		const { wire } = options;
		this.#outgoing = new Outgoing({
			maxMessageBytes: () => wire.maxMessageBytes,
			publish: (message) => {
				if (!wire.isUp || this.#there === "") return false;
				setDelivered(message, this.#incoming.delivered);
				this.#incoming.confirmed();
				wire.publish(this.#there, message, options.here);
				return true;
			},
		});
		this.#incoming = new Incoming({
			onData: (bytes) => this.#handlers?.onData(bytes),
			onEnd: () => {
				this.#peerHasEnded = true;
				this.#handlers?.onEnd();
			},
		});
		options.onHold(true);
	}

	/** The subject on which the peer listens. Empty until `open` is called. */
	get there(): string {
		return this.#there;
	}

	get pending(): number {
		return this.#outgoing.waiting;
	}

	/** Called when the peer is known. Sends what was written before. */
	open(there: string, message: Pick<NatsMessage, "window" | "bytes">): void {
		this.#there = there;
		this.#peerConnection = textIn(message);
		this.#outgoing.window = message.window;
		this.#outgoing.pump();
	}

	attach(handlers: ByteStreamHandlers): void {
		const isFirst = this.#handlers === undefined;
		this.#handlers = handlers;
		if (this.#isClosed && isFirst) queueMicrotask(() => handlers.onClose(this.#error));
		else if (isFirst) this.resume();
	}

	write(chunks: readonly Uint8Array[]): void {
		if (this.#hasEnded || this.#isClosed) return;
		this.#outgoing.add(chunks);
		this.#outgoing.pump();
		this.#notifiesAllSent = this.pending > 0;
	}

	pause(): void {
		this.#isRead = false;
		this.#incoming.isPaused = true;
	}

	resume(): void {
		this.#isRead = true;
		queueMicrotask(() => {
			this.#deliverKept();
			this.#settle();
		});
	}

	end(): void {
		if (this.#hasEnded || this.#isClosed) return;
		this.#hasEnded = true;
		this.#outgoing.add([], true);
		this.#outgoing.pump();
		queueMicrotask(() => this.#settle());
	}

	destroy(): void {
		if (this.#isClosed) return;
		this.#send({ type: MessageType.reset });
		this.#close(undefined);
	}

	hold(on: boolean): void {
		if (this.#isClosed || on === this.#isHeld) return;
		this.#isHeld = on;
		this.#options.onHold(on);
	}

	askBeforeLoss(askPeer: () => Promise<PeerLiveness>): void {
		this.#askPeer = askPeer;
	}

	/** Handles a message for this stream. */
	receive(message: NatsMessage): void {
		if (this.#isClosed) return;
		this.#grace?.cancel();
		this.#grace = undefined;
		if (message.type === MessageType.reset) {
			this.#deliverKept();
			const why = textIn(message);
			this.#close(new Error(why === "" ? "the peer ended the stream" : `the peer ended the stream: ${why}`));
			return;
		}
		const known =
			message.type === MessageType.resume
				? this.#outgoing.repeat(message.delivered)
				: this.#outgoing.confirm(message.delivered);
		if (!known) {
			this.fail(`the peer acknowledged message ${message.delivered}, which was never sent`);
			return;
		}
		if (message.type === MessageType.data) this.#take(message);
		if (message.type === MessageType.resume) this.#peerConnection = textIn(message);
		if (message.type === MessageType.resume && message.flag) this.#requestResend(false);
		this.#outgoing.pump();
		this.#settle();
	}

	/** Called when the connection to the server is back. Messages of both sides may have been lost. */
	reconnected(): void {
		if (this.#there !== "") this.#requestResend(true);
	}

	/** Called when the connection to the server is lost. Until it is back, nothing is known about the peer. */
	disconnected(): void {
		this.#grace?.cancel();
		this.#grace = undefined;
	}

	/** Called when the server reports that nobody listens on the peer's subject. The peer may be about to reconnect. */
	peerAway(): void {
		this.#grace ??= this.#options.clock.schedule(PEER_GRACE_MS, () => void this.#endGrace(this.#grace));
	}

	askPeer(): Promise<PeerLiveness> {
		void this.#checkConnection();
		return this.#options.askThread(this.#there);
	}

	async #checkConnection(): Promise<void> {
		const connection = this.#peerConnection;
		if (this.#grace !== undefined || connection === "") return;
		const isConnected = await this.#options.isConnected(connection);
		if (isConnected === false && connection === this.#peerConnection && !this.#isClosed) this.peerAway();
	}

	/** A peer that lives gets more time with the next message that cannot be delivered. The link limits this time. */
	async #endGrace(grace: Timer | undefined): Promise<void> {
		const response = await this.#askPeer?.();
		if (this.#grace !== grace) return;
		this.#grace = undefined;
		if (response === undefined || response === "gone")
			this.#close(new Error(`the peer has been disconnected from the server for ${PEER_GRACE_MS} ms`));
	}

	/** Ends the stream and sends the peer the reason. */
	fail(reason: string): void {
		if (this.#isClosed) return;
		this.#send({ type: MessageType.reset }, reason);
		this.#close(new Error(reason));
	}

	#take(message: NatsMessage): void {
		const arrival = this.#incoming.take(message);
		if (arrival === "over the window") this.fail("the peer sent more than the flow control window allows");
		else if (arrival === "behind a gap" && this.#gapReportedAt !== this.#incoming.arrived) this.#requestResend(false);
	}

	/** Delivers the buffered messages if the owner reads. */
	#deliverKept(): void {
		if (this.#isClosed || !this.#isRead) return;
		this.#incoming.isPaused = false;
		this.#incoming.deliverKept();
	}

	/**
	 * Asks the peer for everything after the last delivered message. With `wantsResponse`, the peer asks this side for the
	 * same.
	 */
	#requestResend(wantsResponse: boolean): void {
		this.#gapReportedAt = this.#incoming.arrived;
		this.#send({ type: MessageType.resume, flag: wantsResponse }, this.#options.wire.connectionId);
	}

	#settle(): void {
		if (this.#isClosed) return;
		if (this.#incoming.isDue) this.#send({ type: MessageType.ack });
		if (this.#notifiesAllSent && this.pending === 0) {
			this.#notifiesAllSent = false;
			this.#handlers?.onAllSent();
		}
		if (this.#hasEnded && this.#peerHasEnded && this.#outgoing.isEmpty) this.#close(undefined);
	}

	#send(fields: MessageFields, text = ""): void {
		const { wire, here } = this.#options;
		if (!wire.isUp || this.#there === "") return;
		const message = createTextMessage({ ...fields, delivered: this.#incoming.delivered }, text);
		this.#incoming.confirmed();
		wire.publish(this.#there, message, here);
	}

	#close(error: Error | undefined): void {
		if (this.#isClosed) return;
		this.hold(false);
		this.#isClosed = true;
		this.#error = error;
		this.#grace?.cancel();
		this.#outgoing.clear();
		this.#incoming.clear();
		this.#options.onGone();
		queueMicrotask(() => this.#handlers?.onClose(error));
	}
}
