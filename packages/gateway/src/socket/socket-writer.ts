/**
 * Writes to one client. The messages of one turn share a system call, and a client that falls behind is dropped, so
 * nobody ever waits for it.
 */
import type { Duplex } from "node:stream";
import type { GatewayMessage } from "@skein/client/protocol";
import { afterMicrotasks, type Clock } from "@skein/kernel";
import type { WebSocket } from "ws";
import { SendWindow } from "./send-window.js";

const TEXT = { binary: false };
const TEXT_START = { binary: false, fin: false };
/** A link of 1 KB/s passes this before the client takes it for silent. */
const MAX_PART_BYTES = 16_384;
const MAX_STALLED_HEARTBEATS = 3;

/** A stream would count a string's characters, and not its bytes. */
export const encodeMessage = (message: GatewayMessage): Buffer => Buffer.from(JSON.stringify(message));

export class SocketWriter {
	static #corked: SocketWriter[] = [];
	/** Counts only events and items. Results do not wait for it, because a long upload delays its acknowledgements. */
	readonly window: SendWindow;
	readonly #webSocket: WebSocket;
	readonly #stream: Duplex;
	readonly #maxUnread: number;
	/** The unread bytes at the start of this turn, if anything has been written in it. */
	#before: number | undefined;
	/** The most bytes of one turn since the client last caught up. They do not count, so one large result can be read. */
	#burst = 0;
	#selected = 0;
	#stalledHeartbeats = 0;
	#holdsResult = false;
	#drained: Promise<void> | undefined;

	constructor(webSocket: WebSocket, stream: Duplex, maxUnread: number, clock: Clock) {
		this.window = new SendWindow(webSocket, clock);
		this.#webSocket = webSocket;
		this.#stream = stream;
		this.#maxUnread = maxUnread;
	}

	/** Whether results should wait for `drained`. */
	get isFull(): boolean {
		return this.#stream.writableNeedDrain;
	}

	/** Whether events and items should wait for `nextTurn`. */
	get isCongested(): boolean {
		return this.isFull || this.window.isFull;
	}

	nextTurn(): Promise<void> {
		return this.drained(false) ?? this.window.changed();
	}

	send(...message: GatewayMessage): void {
		this.write(encodeMessage(message));
	}

	/** @param events an encoded `events` message, which other clients get too */
	sendEvents(id: number, events: Buffer): void {
		if (id !== this.#selected) this.send("select", id);
		this.#selected = id;
		this.write(events);
		this.window.add(events.length);
	}

	/**
	 * Resolves when the socket takes more bytes, or has closed. Undefined if there is no need to wait.
	 * @param holdsResult false if the wait may last as long as the client is alive
	 */
	drained(holdsResult = true): Promise<void> | undefined {
		if (!this.isFull) return undefined;
		this.#holdsResult ||= holdsResult;
		this.#drained ??= new Promise((resolve) => {
			const done = (): void => {
				this.#stream.off("drain", done).off("close", done);
				this.#drained = undefined;
				this.#stalledHeartbeats = 0;
				this.#holdsResult = false;
				resolve();
			};
			this.#stream.on("drain", done).on("close", done);
		});
		return this.#drained;
	}

	terminate(): void {
		this.#webSocket.terminate();
	}

	/** Call it at each heartbeat. True if a result has been waiting for the socket for too many of them. */
	checkStalled(): boolean {
		if (this.#holdsResult) this.#stalledHeartbeats += 1;
		return this.#stalledHeartbeats > MAX_STALLED_HEARTBEATS;
	}

	write(data: Buffer): void {
		if (this.#webSocket.readyState !== this.#webSocket.OPEN) return;
		if (this.#before === undefined) {
			this.#before = this.#stream.writableLength;
			this.#stream.cork();
			if (SocketWriter.#corked.push(this) === 1) afterMicrotasks(SocketWriter.#flushAll);
		}
		if (data.length > MAX_PART_BYTES) this.#writeParts(data);
		else this.#webSocket.send(data, TEXT);
	}

	#writeParts(data: Buffer): void {
		for (let start = 0, end = 0; start < data.length; start = end) {
			end = start + MAX_PART_BYTES;
			// Each part must be valid UTF-8.
			while (end < data.length && (data[end]! & 0xc0) === 0x80) end -= 1;
			this.#webSocket.send(end < data.length ? "+" : ".", TEXT_START);
			this.#webSocket.send(data.subarray(start, end), TEXT);
		}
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
