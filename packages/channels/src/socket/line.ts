/**
 * One connection that carries several streams of bytes, so that two programs need one for all their channels.
 *
 * Each piece begins with the number of its stream and its length, four bytes each. Marks in place of the length say that a
 * stream ends, that its other end is gone, or how many bytes were read. The end that has connected opens the streams and
 * numbers them from 1.
 *
 * L1  A stream has at most WINDOW bytes on the way that its reader has not read. So a slow reader delays no other stream,
 *     and needs no more memory than this.
 */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { realClock, SkeinError, type Timer } from "@skein/kernel";
import type { ByteSource } from "./greeting.js";

const ENDS = 0xffff_ffff;
const GONE = 0xffff_fffe;
/** Followed by the number of bytes. */
const READ = 0xffff_fffd;
const HEAD = 8;

export class Line {
	readonly #socket: Socket;
	readonly #streams = new Map<number, LineStream>();
	readonly #onStream: ((stream: Socket) => void) | undefined;
	/** The number of the newest stream. */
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
		const stream = new LineStream({
			write: (bytes, onWritten) => {
				this.#socket.cork();
				this.#say(number, bytes.length);
				this.#socket.write(bytes, onWritten);
				this.#socket.uncork();
			},
			end: (onWritten) => this.#say(number, ENDS, onWritten),
			tellRead: (count) => {
				this.#socket.cork();
				this.#say(number, READ);
				this.#socket.write(Buffer.from(Uint32Array.of(count).buffer));
				this.#socket.uncork();
			},
			leave: () => {
				this.#streams.delete(number);
				if (this.isOpen) this.#say(number, GONE);
				// The end that has connected opens another line when it needs one.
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

	#say(number: number, length: number, onWritten?: () => void): void {
		const head = Buffer.allocUnsafe(HEAD);
		head.writeUInt32LE(number);
		head.writeUInt32LE(length, 4);
		this.#socket.write(head, onWritten);
	}

	async #read(source: ByteSource): Promise<void> {
		for (let head = await source.exactly(HEAD); head !== undefined; head = await source.exactly(HEAD)) {
			const [number, length] = [head.readUInt32LE(), head.readUInt32LE(4)];
			const stream = this.#streams.get(number) ?? this.#accept(number);
			if (length === ENDS) stream?.hearEnd();
			else if (length === GONE) stream?.hearGone();
			else if (length === READ) stream?.hearRead((await source.exactly(4))?.readUInt32LE() ?? 0);
			else {
				for (let left = length; left > 0; ) {
					const piece = await source.upTo(left);
					if (piece === undefined) return;
					left -= piece.length;
					stream?.hear(piece);
				}
			}
		}
	}

	/** The result is undefined for what was still on the way to a stream that has ended. */
	#accept(number: number): LineStream | undefined {
		if (this.#onStream === undefined || number <= this.#newest) return undefined;
		this.#newest = number;
		const stream = this.#add(number);
		this.#onStream(stream);
		return this.#streams.get(number);
	}

	/** What has arrived can still be read. */
	#end(): void {
		this.#socket.destroy();
		for (const stream of this.#streams.values()) stream.hearGone();
	}
}

/** How many bytes may be on the way before the other end has read some. */
const WINDOW = 256 * 1024;
/** Longer pieces would delay other streams. */
const LONGEST_PIECE = 64 * 1024;
/** The reader does not tell of fewer bytes than this. */
const WORTH_TELLING = WINDOW / 4;

/** What the stream asks of its line. */
interface LineEnd {
	write(bytes: Buffer, onWritten: (error?: Error | null) => void): void;
	end(onWritten: () => void): void;
	tellRead(count: number): void;
	leave(): void;
	/** Says whether this stream keeps the process alive. */
	hold(isHeld: boolean): void;
}

interface Writing {
	readonly bytes: Buffer;
	readonly onWritten: (error?: Error | null) => void;
}

/** One of the streams of a line. It has what channels need of a socket. */
class LineStream extends Duplex {
	readonly #line: LineEnd;
	#room = WINDOW;
	#isAlone = false;
	#writing: Writing | undefined;
	/** How many bytes have arrived of which the other end has not been told that they were read. */
	#untold = 0;
	#isHeld = false;
	#timer: Timer | undefined;

	constructor(line: LineEnd) {
		super({ allowHalfOpen: false });
		this.#line = line;
	}

	hear(piece: Buffer): void {
		this.#untold += piece.length;
		if (this.#untold > WINDOW)
			this.destroy(new SkeinError("SKEIN_CHANNEL_LOST", "the other end of a channel exceeded the flow control window"));
		else if (this.push(piece)) this.#tell();
	}

	hearEnd(): void {
		this.push(null);
	}

	/** The other end reads no more, so what is written from now on goes nowhere. */
	hearGone(): void {
		this.#isAlone = true;
		this.#writeMore();
		this.push(null);
	}

	hearRead(count: number): void {
		this.#room += count;
		this.#writeMore();
	}

	override _read(): void {
		this.#tell();
	}

	override _write(bytes: Buffer, _: BufferEncoding, onWritten: Writing["onWritten"]): void {
		this.#writing = { bytes, onWritten };
		this.#writeMore();
	}

	override _final(onWritten: () => void): void {
		this.#line.end(onWritten);
	}

	override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
		this.#timer?.cancel();
		this.unref();
		this.#line.leave();
		callback(error);
	}

	ref(): this {
		if (!this.#isHeld) this.#line.hold(true);
		this.#isHeld = true;
		return this;
	}

	unref(): this {
		if (this.#isHeld) this.#line.hold(false);
		this.#isHeld = false;
		return this;
	}

	/** Calls back after so many milliseconds, unless it is called again. 0 means never. */
	setTimeout(milliseconds: number, onTimeout?: () => void): this {
		this.#timer?.cancel();
		if (milliseconds > 0 && onTimeout !== undefined) this.#timer = realClock.schedule(milliseconds, onTimeout);
		return this;
	}

	#writeMore(): void {
		if (this.#isAlone) {
			this.#writing?.onWritten();
			this.#writing = undefined;
		}
		while (this.#writing !== undefined && this.#room > 0) {
			const { bytes, onWritten } = this.#writing;
			const piece = bytes.subarray(0, Math.min(this.#room, LONGEST_PIECE));
			const isLast = piece.length === bytes.length;
			this.#room -= piece.length;
			this.#writing = isLast ? undefined : { bytes: bytes.subarray(piece.length), onWritten };
			this.#line.write(piece, isLast ? onWritten : () => undefined);
		}
	}

	#tell(): void {
		if (this.#untold < WORTH_TELLING) return;
		this.#line.tellRead(this.#untold);
		this.#untold = 0;
	}
}
