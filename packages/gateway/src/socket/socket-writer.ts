/**
 * Writes to one client. The messages of one turn share a system call, and a client that falls behind is dropped, so
 * nobody ever waits for it.
 */
import type { Duplex } from "node:stream";
import type { GatewayMessage } from "@skein/client/protocol";
import { afterMicrotasks } from "@skein/kernel";
import type { WebSocket } from "ws";

const TEXT = { binary: false };
const MAX_STALLED_HEARTBEATS = 3;

export class SocketWriter {
	static #corked: SocketWriter[] = [];
	readonly #webSocket: WebSocket;
	readonly #stream: Duplex;
	readonly #maxUnread: number;
	/** The unread bytes at the start of this turn, if anything has been written in it. */
	#before: number | undefined;
	/** The most bytes of one turn since the client last caught up. They do not count, so one large result can be read. */
	#burst = 0;
	#selected = 0;
	#stalledHeartbeats = 0;
	#drained: Promise<void> | undefined;

	constructor(webSocket: WebSocket, stream: Duplex, maxUnread: number) {
		this.#webSocket = webSocket;
		this.#stream = stream;
		this.#maxUnread = maxUnread;
	}

	send(...message: GatewayMessage): void {
		// A stream would count a string's characters, and not its bytes.
		this.#write(Buffer.from(JSON.stringify(message)));
	}

	/** @param events an encoded `events` message, which other clients get too */
	sendEvents(id: number, events: Buffer): void {
		if (id !== this.#selected) this.send("select", id);
		this.#selected = id;
		this.#write(events);
	}

	/** Resolves when the socket takes more bytes, or has closed. Undefined if there is no need to wait. */
	drained(): Promise<void> | undefined {
		if (!this.#stream.writableNeedDrain) return undefined;
		this.#drained ??= new Promise((resolve) => {
			const done = (): void => {
				this.#stream.off("drain", done).off("close", done);
				this.#drained = undefined;
				this.#stalledHeartbeats = 0;
				resolve();
			};
			this.#stream.on("drain", done).on("close", done);
		});
		return this.#drained;
	}

	/** Call it at each heartbeat. True if something has been waiting for the socket for too many of them. */
	checkStalled(): boolean {
		if (this.#drained !== undefined) this.#stalledHeartbeats += 1;
		return this.#stalledHeartbeats > MAX_STALLED_HEARTBEATS;
	}

	#write(data: Buffer): void {
		if (this.#webSocket.readyState !== this.#webSocket.OPEN) return;
		if (this.#before === undefined) {
			this.#before = this.#stream.writableLength;
			this.#stream.cork();
			if (SocketWriter.#corked.push(this) === 1) afterMicrotasks(SocketWriter.#flushAll);
		}
		this.#webSocket.send(data, TEXT);
	}

	static #flushAll(): void {
		for (const writer of SocketWriter.#corked.splice(0)) writer.#flush();
	}

	#flush(): void {
		const unread = this.#stream.writableLength;
		this.#burst = Math.max(Math.min(this.#burst, this.#before!), unread - this.#before!);
		this.#before = undefined;
		if (unread - this.#burst > this.#maxUnread) this.#webSocket.terminate();
		else this.#stream.uncork();
	}
}
