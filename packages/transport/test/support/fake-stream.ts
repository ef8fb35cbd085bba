/** A byte stream whose other side is the test. */
import type { ByteStream, ByteStreamHandlers } from "@skein/transport";
import { createFrameNumbering } from "./frame-numbering.js";

export interface FakeStream extends ByteStream {
	/** One entry for each write, with the chunks as they were passed in. */
	readonly writes: readonly (readonly Uint8Array[])[];
	readonly isPaused: boolean;
	readonly hasEnded: boolean;
	readonly isDestroyed: boolean;
	readonly isHeld: boolean;
	/** All bytes that were written. */
	written(): Buffer;
	/** Delivers bytes from the peer. Their frames get their numbers here. */
	feed(...chunks: readonly Uint8Array[]): void;
	/** Delivers bytes that have numbers already, whether right or wrong. */
	feedAsIs(chunk: Uint8Array): void;
	/** Delivers bytes from the peer as a socket does: into the requested memory, or in a chunk that is used again. */
	read(bytes: Uint8Array, options: ReadOptions): { readonly inPlace: number; readonly copied: number };
	/** The memory that is requested for the next bytes. */
	room(): Uint8Array | undefined;
	/** From now on, written bytes stay pending until `take`. */
	block(): void;
	take(): void;
	/** Takes what was written so far, and keeps later bytes pending. */
	takeOnce(): void;
	endByPeer(): void;
	/** Closes the stream, as after `destroy` or when both sides have ended. */
	close(error?: Error): void;
}

export interface ReadOptions {
	/** The size of the chunk in bytes. */
	readonly chunk: number;
	/** The most bytes of one read. */
	readonly most: number;
}

export function createFakeStream(): FakeStream {
	return new Fake();
}

class Fake implements FakeStream {
	readonly writes: (readonly Uint8Array[])[] = [];
	pending = 0;
	isPaused = false;
	hasEnded = false;
	isDestroyed = false;
	isHeld = true;
	private isBlocked = false;
	private isClosed = false;
	private handlers: ByteStreamHandlers | undefined;
	private readonly numbering = createFrameNumbering(true);

	attach(handlers: ByteStreamHandlers): void {
		this.handlers = handlers;
	}

	write(chunks: readonly Uint8Array[]): void {
		if (this.hasEnded || this.isDestroyed) return;
		this.writes.push(chunks);
		if (this.isBlocked) this.pending += chunks.reduce((sum, chunk) => sum + chunk.length, 0);
	}

	pause(): void {
		this.isPaused = true;
	}

	resume(): void {
		this.isPaused = false;
	}

	end(): void {
		this.hasEnded = true;
	}

	destroy(): void {
		if (this.isDestroyed) return;
		this.isDestroyed = true;
		queueMicrotask(() => this.close());
	}

	hold(on: boolean): void {
		this.isHeld = on;
	}

	written(): Buffer {
		return Buffer.concat(this.writes.flat());
	}

	feed(...chunks: readonly Uint8Array[]): void {
		for (const chunk of chunks) this.feedAsIs(this.numbering.number(chunk));
	}

	feedAsIs(chunk: Uint8Array): void {
		const lent = Uint8Array.from(chunk);
		if (!this.isDestroyed) this.handlers?.onData(lent);
		lent.fill(0xdd);
	}

	read(unnumbered: Uint8Array, options: ReadOptions): { readonly inPlace: number; readonly copied: number } {
		const bytes = this.numbering.number(unnumbered);
		const chunk = new Uint8Array(8 + options.chunk).subarray(8);
		const seen = { inPlace: 0, copied: 0 };
		for (let at = 0; at < bytes.length && !this.isDestroyed;) {
			const room = this.room();
			const target = room ?? chunk;
			const size = Math.min(target.length, options.most, bytes.length - at);
			target.set(bytes.subarray(at, at + size));
			this.handlers?.onData(target.subarray(0, size));
			chunk.fill(0xdd);
			seen[room === undefined ? "copied" : "inPlace"] += size;
			at += size;
		}
		return seen;
	}

	room(): Uint8Array | undefined {
		return this.handlers?.findReadBuffer?.();
	}

	block(): void {
		this.isBlocked = true;
	}

	take(): void {
		this.isBlocked = false;
		this.pending = 0;
		this.handlers?.onAllSent();
	}

	takeOnce(): void {
		this.pending = 0;
		this.handlers?.onAllSent();
	}

	endByPeer(): void {
		this.handlers?.onEnd();
	}

	close(error?: Error): void {
		if (this.isClosed) return;
		this.isClosed = true;
		this.isDestroyed = true;
		this.handlers?.onClose(error);
	}
}
