/**
 * Multiplexes byte streams over one connection, so that two programs need only one for all their channels.
 *
 * Each chunk starts with its stream id and its length, four bytes each. Sentinels in place of the length signal the end of a stream, that
 * its other end is gone, or a window update. The connecting end opens the streams and numbers them from 1.
 *
 * L1  Flow control: a stream has at most WINDOW_BYTES unread bytes in flight. So a slow reader delays no other stream, and needs no more memory
 *     than this.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { SkeinError } from "@skein/kernel";
import type { ByteSource } from "./handshake.js";

const END_OF_STREAM = 0xffff_ffff;
const STREAM_CLOSED = 0xffff_fffe;
/** Followed by the number of bytes. */
const WINDOW_UPDATE = 0xffff_fffd;
const HEADER_BYTES = 8;

export class Multiplexer {
	readonly #socket: Socket;
	readonly #streams = new Map<number, MultiplexedStream>();
	readonly #onStream: ((stream: Socket) => void) | undefined;
	/** The id of the newest stream. */
	#newest = 0;
	#held = 0;

	/** `onStream` is called for each stream that the other end opens. */
	constructor(socket: Socket, source: ByteSource, onStream?: (stream: Socket) => void) {
		this.#socket = socket;
		this.#onStream = onStream;
		const end = (): void => this.#end();
		this.#read(source).then(end, end);
	}

	get isOpen(): boolean {
		return !this.#socket.destroyed && this.#socket.writable;
	}

	/** Like a socket that connects, the stream keeps the process alive until `unref` is called. */
	open(): Socket {
		this.#newest += 1;
		return this.#add(this.#newest).ref();
	}

	#add(number: number): Socket {
		const stream = new MultiplexedStream({
			write: (bytes, onWritten) => {
				this.#socket.cork();
				this.#sendChunkHeader(number, bytes.length);
				this.#socket.write(bytes, onWritten);
				this.#socket.uncork();
			},
			end: (onWritten) => this.#sendChunkHeader(number, END_OF_STREAM, onWritten),
			sendWindowUpdate: (count) => {
				this.#socket.cork();
				this.#sendChunkHeader(number, WINDOW_UPDATE);
				this.#socket.write(Buffer.from(Uint32Array.of(count).buffer));
				this.#socket.uncork();
			},
			leave: () => {
				this.#streams.delete(number);
				if (this.isOpen) this.#sendChunkHeader(number, STREAM_CLOSED);
				// The connecting end opens a new connection when it needs one.
				if (this.#streams.size === 0 && this.#onStream === undefined) this.#socket.end();
			},
			hold: (isHeld) => {
				this.#held += isHeld ? 1 : -1;
				if (this.#held === 0) this.#socket.unref();
				else this.#socket.ref();
			},
		});
		this.#streams.set(number, stream);
		return stream as unknown as Socket;
	}

	#sendChunkHeader(number: number, length: number, onWritten?: () => void): void {
		const head = Buffer.allocUnsafe(HEADER_BYTES);
		head.writeUInt32LE(number);
		head.writeUInt32LE(length, 4);
		this.#socket.write(head, onWritten);
	}

	async #read(source: ByteSource): Promise<void> {
		for (let head = await source.exactly(HEADER_BYTES); head !== undefined; head = await source.exactly(HEADER_BYTES)) {
			const [number, length] = [head.readUInt32LE(), head.readUInt32LE(4)];
			const stream = this.#streams.get(number) ?? this.#accept(number);
			if (length === END_OF_STREAM) stream?.onPeerEnd();
			else if (length === STREAM_CLOSED) stream?.onPeerGone();
			else if (length === WINDOW_UPDATE) stream?.onWindowUpdate((await source.exactly(4))?.readUInt32LE() ?? 0);
			else {
				for (let left = length; left > 0;) {
					const piece = await source.upTo(left);
					if (piece === undefined) return;
					left -= piece.length;
					stream?.onData(piece);
				}
			}
		}
	}

	/** Returns undefined for data that was still in flight to a stream that has ended. */
	#accept(number: number): MultiplexedStream | undefined {
		if (this.#onStream === undefined || number <= this.#newest) return undefined;
		this.#newest = number;
		const stream = this.#add(number);
		this.#onStream(stream);
		return this.#streams.get(number);
	}

	/** What has arrived can still be read. */
	#end(): void {
		this.#socket.destroy();
		for (const stream of this.#streams.values()) stream.onPeerGone();
	}
}

/** How many unread bytes may be in flight. */
const WINDOW_BYTES = 256 * 1024;
/** Larger chunks would delay other streams. */
const MAX_CHUNK_BYTES = 64 * 1024;
/** The reader sends no window update for fewer bytes than this. */
const MIN_WINDOW_UPDATE_BYTES = WINDOW_BYTES / 4;

/** What a stream needs from its multiplexer. */
interface StreamOwner {
	write(bytes: Buffer, onWritten: (error?: Error | null) => void): void;
	end(onWritten: () => void): void;
	sendWindowUpdate(count: number): void;
	leave(): void;
	/** Says whether this stream keeps the process alive. */
	hold(isHeld: boolean): void;
}

interface Writing {
	readonly bytes: Buffer;
	readonly onWritten: (error?: Error | null) => void;
}

/** One stream of a multiplexer. It implements the parts of a socket that channels use. */
class MultiplexedStream extends Duplex {
	readonly #owner: StreamOwner;
	#credit = WINDOW_BYTES;
	#isAlone = false;
	#writing: Writing | undefined;
	/** Received bytes that no window update has covered yet. */
	#unreportedBytes = 0;
	#isHeld = false;

	constructor(owner: StreamOwner) {
		super({ allowHalfOpen: false });
		this.#owner = owner;
	}

	onData(piece: Buffer): void {
		this.#unreportedBytes += piece.length;
		if (this.#unreportedBytes > WINDOW_BYTES)
			this.destroy(new SkeinError("SKEIN_CHANNEL_LOST", "the other end of a channel exceeded the flow control window"));
		else if (this.push(piece)) this.#sendHeader();
	}

	onPeerEnd(): void {
		this.push(null);
	}

	/** The other end has stopped reading, so further writes are discarded. */
	onPeerGone(): void {
		this.#isAlone = true;
		this.#writeMore();
		this.push(null);
	}

	onWindowUpdate(count: number): void {
		this.#credit += count;
		this.#writeMore();
	}

	override _read(): void {
		this.#sendHeader();
	}

	override _write(bytes: Buffer, _: BufferEncoding, onWritten: Writing["onWritten"]): void {
		this.#writing = { bytes, onWritten };
		this.#writeMore();
	}

	override _final(onWritten: () => void): void {
		this.#owner.end(onWritten);
	}

	override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
		this.unref();
		this.#owner.leave();
		callback(error);
	}

	ref(): this {
		if (!this.#isHeld) this.#owner.hold(true);
		this.#isHeld = true;
		return this;
	}

	unref(): this {
		if (this.#isHeld) this.#owner.hold(false);
		this.#isHeld = false;
		return this;
	}

	#writeMore(): void {
		if (this.#isAlone) {
			this.#writing?.onWritten();
			this.#writing = undefined;
		}
		while (this.#writing !== undefined && this.#credit > 0) {
			const { bytes, onWritten } = this.#writing;
			const piece = bytes.subarray(0, Math.min(this.#credit, MAX_CHUNK_BYTES));
			const isLast = piece.length === bytes.length;
			this.#credit -= piece.length;
			this.#writing = isLast ? undefined : { bytes: bytes.subarray(piece.length), onWritten };
			this.#owner.write(piece, isLast ? onWritten : () => undefined);
		}
	}

	#sendHeader(): void {
		if (this.#unreportedBytes < MIN_WINDOW_UPDATE_BYTES) return;
		this.#owner.sendWindowUpdate(this.#unreportedBytes);
		this.#unreportedBytes = 0;
	}
}
