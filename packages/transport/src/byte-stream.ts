/**
 * A byte stream has the few functions that a link needs from a socket, a pipe or anything else that carries bytes in
 * order.
 *
 * S1 Handlers run in turns of the stream's own, never inside one of its methods.
 * S2 `onClose` is called exactly once, as the last handler.
 * S3 `onAllSent` is called when `pending` has fallen to 0 after a `write` that left it above 0.
 * S4 A stream may, but need not, read into the memory that `findReadBuffer` returned last. It never writes there after the
 *    following `onData` has returned.
 */

import type { PeerLiveness } from "@skein/kernel";

export interface ByteStreamHandlers {
	/** The bytes are valid only until this returns. */
	onData(bytes: Uint8Array): void;
	/** The memory into which the next bytes should be read. The result is undefined if it does not matter. */
	findReadBuffer?(): Uint8Array | undefined;
	onAllSent(): void;
	/** The peer has finished writing. This side may still write. */
	onEnd(): void;
	/** Both directions have ended. Bytes that were still pending were not written. */
	onClose(error?: Error): void;
}

export interface ByteStream {
	/**
	 * The bytes that were written and not yet taken by the layer below. While this is above 0, the written chunks must
	 * not change.
	 */
	readonly pending: number;
	/** Who the peer has proved to be. Undefined: it has proved nothing. */
	readonly identity?: string | undefined;
	/** Replaces the handlers. Whatever arrives before the first call is buffered. */
	attach(handlers: ByteStreamHandlers): void;
	/** Queues all chunks as one write. After `end` or `destroy` they are dropped. */
	write(chunks: readonly Uint8Array[]): void;
	/** Stops `onData` soon. Bytes that are in flight may still arrive, and nothing is lost. */
	pause(): void;
	resume(): void;
	/** Writes what is pending, and then notifies the peer that nothing more will come. */
	end(): void;
	/** Drops what is pending and closes both directions. It may be called more than once. */
	destroy(): void;
	/** Whether the stream keeps the process alive. The result is true until this is called. */
	hold(on: boolean): void;
	/**
	 * Gives a stream through a server a liveness probe for a peer that has no connection to the server. `askPeer` never
	 * rejects. Other streams do not need this.
	 */
	askBeforeLoss?(askPeer: () => Promise<PeerLiveness>): void;
	/**
	 * This is called with each ping to a peer that has not responded to the one before, if there is no other liveness
	 * probe. A stream through a server then probes through the server. It never rejects. Other streams do not need this.
	 */
	askPeer?(): Promise<PeerLiveness>;
}
