/** Turns a socket into a byte stream. The socket must allow half-open connections, because a link decides when to end. */
import type { NetConnectOpts, Socket } from "node:net";
import { copyBytes, type PeerLiveness } from "@skein/kernel";
import type { ByteStream, ByteStreamHandlers } from "../byte-stream.js";
import { readToEnd } from "./read-to-end.js";

/** How the socket delivers what it reads: in memory that is used again for the next read, or in memory of the receiver. */
export type OnRead = Exclude<NetConnectOpts["onread"], undefined>;

/**
 * `make` opens a socket that reads with the given options. For an `accepted` socket that does not read yet, it is
 * called only once the stream has handlers, because most connections of a large number of unknown peers never get any.
 */
export function createSocketStream(make: (onread: OnRead) => Socket, accepted?: Socket): SocketStream {
	let stream: SocketStream | undefined;
	const callback = (size: number, bytes: Uint8Array): boolean => stream!.read(bytes.subarray(0, size));
	const open = () => make({ buffer: () => stream?.findReadBuffer() ?? CHUNK, callback });
	stream = accepted === undefined ? new SocketStream(open()) : new SocketStream(accepted, open);
	return stream;
}

/**
 * All sockets of this thread read into this memory, one after the other: a receiver must have finished with the bytes
 * when it returns. The memory does not start at the beginning of its ArrayBuffer, so that no receiver mistakes it for a
 * buffer of its own.
 */
const CHUNK = Buffer.allocUnsafeSlow(8 + 128 * 1024).subarray(8);

/** This is written after the pending bytes. Its callback runs when those were written. */
const NOTHING = new Uint8Array();

export class SocketStream implements ByteStream {
	identity: string | undefined;
	/** The stream that carries an encrypted one that is not on a socket. That stream keeps the process alive. */
	below: ByteStream | undefined;
	private socket: Socket;
	private open: (() => Socket) | undefined;
	private handlers: ByteStreamHandlers | undefined;
	/** What arrived before there were handlers. */
	private early: Uint8Array[] = [];
	private paused = false;
	private error: Error | undefined;
	private notifiesAllSent = false;
	/** The bytes that were pending are written now. Later ones may not be. */
	private readonly onWritten = (): void => {
		if (this.socket.destroyed) return;
		if (this.socket.writableLength > 0) this.socket.write(NOTHING, this.onWritten);
		else {
			this.notifiesAllSent = false;
			this.handlers?.onAllSent();
		}
	};

	constructor(socket: Socket, open?: () => Socket) {
		this.socket = this.watched(socket);
		this.open = open;
	}

	private watched(socket: Socket): Socket {
		socket.on("error", (error) => {
			this.error = error;
		});
		return socket;
	}

	get pending(): number {
		return this.socket.writableLength;
	}

	attach(handlers: ByteStreamHandlers): void {
		const isFirst = this.handlers === undefined;
		this.handlers = handlers;
		if (!isFirst) return;
		if (this.open !== undefined) this.socket = this.watched(this.open());
		this.open = undefined;
		const { socket } = this;
		readToEnd(socket);
		socket.on("end", () => this.handlers?.onEnd());
		socket.on("close", () => this.handlers?.onClose(this.error));
		queueMicrotask(this.deliverEarly);
	}

	/**
	 * Returning false stops the reading. This must never throw, because node would then continue reading into memory that
	 * may already belong to another thread.
	 */
	read(bytes: Uint8Array): boolean {
		try {
			if (this.handlers !== undefined && this.early.length === 0 && !this.paused) this.handlers.onData(bytes);
			else this.early.push(copyBytes(bytes));
		} catch (error) {
			this.socket.destroy(error instanceof Error ? error : new Error(String(error)));
		}
		return !this.paused && this.handlers !== undefined;
	}

	/** This must be called after each read. */
	findReadBuffer(): Uint8Array | undefined {
		return this.early.length > 0 || this.paused ? undefined : this.handlers?.findReadBuffer?.();
	}

	private readonly deliverEarly = (): void => {
		while (!this.paused && this.early.length > 0) this.handlers!.onData(this.early.shift()!);
		if (!this.paused) this.socket.resume();
	};

	write(chunks: readonly Uint8Array[]): void {
		const { socket } = this;
		if (!socket.writable) return;
		if (chunks.length === 1) socket.write(chunks[0]!);
		else {
			socket.cork();
			for (const chunk of chunks) socket.write(chunk);
			socket.uncork();
		}
		// Nearly always the operating system has taken everything by now, and no callback is needed.
		if (socket.writableLength === 0 || this.notifiesAllSent) return;
		this.notifiesAllSent = true;
		socket.write(NOTHING, this.onWritten);
	}

	pause(): void {
		this.paused = true;
		this.socket.pause();
	}

	resume(): void {
		if (!this.paused) return;
		this.paused = false;
		queueMicrotask(this.deliverEarly);
	}

	end(): void {
		this.socket.end();
	}

	destroy(): void {
		this.socket.destroy();
	}

	hold(on: boolean): void {
		if (this.below !== undefined) this.below.hold(on);
		else if (on) this.socket.ref();
		else this.socket.unref();
	}

	askBeforeLoss(askPeer: () => Promise<PeerLiveness>): void {
		this.below?.askBeforeLoss?.(askPeer);
	}

	async askPeer(): Promise<PeerLiveness> {
		return this.below?.askPeer?.();
	}
}
