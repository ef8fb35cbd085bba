/** Two connected byte streams. The test moves a number of bytes in either direction, until it cuts the connection. */
import type { ByteStream, ByteStreamHandlers } from "@skein/transport";

export interface WireEnd extends ByteStream {
	/** The number of bytes on their way to this end. */
	readonly waiting: number;
	/** Lets up to `max` bytes arrive here. Returns false if there were none. */
	arrive(max: number): boolean;
}

export interface SimulatedWire {
	readonly ends: readonly [WireEnd, WireEnd];
	/** Both ends lose each other, and bytes on their way are lost. */
	cut(): void;
}

export function createSimulatedWire(): SimulatedWire {
	const here = new End();
	const there = new End();
	here.peer = there;
	there.peer = here;
	return {
		ends: [here, there],
		cut() {
			here.close(new Error("the wire was cut"));
			there.close(new Error("the wire was cut"));
		},
	};
}

class End implements WireEnd {
	peer!: End;
	private readonly inbox: Uint8Array[] = [];
	private handlers: ByteStreamHandlers | undefined;
	private isPaused = false;
	private hasEnded = false;
	private hasReceivedEnd = false;
	private isClosed = false;
	private notifiesAllSent = false;

	get waiting(): number {
		return this.inbox.reduce((sum, { length }) => sum + length, 0);
	}

	get pending(): number {
		return this.peer.waiting;
	}

	attach(handlers: ByteStreamHandlers): void {
		this.handlers = handlers;
	}

	/** The chunks stay in the sender's memory until they arrive, like bytes that a kernel has not taken yet. */
	write(chunks: readonly Uint8Array[]): void {
		if (this.hasEnded || this.isClosed || this.peer.isClosed) return;
		this.peer.inbox.push(...chunks);
		this.notifiesAllSent = true;
	}

	arrive(max: number): boolean {
		if (this.isClosed || this.isPaused || this.handlers === undefined) return false;
		const chunk = this.inbox.shift();
		if (chunk === undefined) return this.receiveEnd();
		const arrived = Uint8Array.from(chunk.subarray(0, max));
		if (max < chunk.length) this.inbox.unshift(chunk.subarray(max));
		this.handlers.onData(arrived);
		// The bytes were valid only until now, so code that still reads them must get wrong ones.
		arrived.fill(0xdd);
		if (this.inbox.length === 0) this.peer.allSent();
		return true;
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

	/** What was written before still arrives, followed by the end of the stream. */
	destroy(): void {
		this.hasEnded = true;
		queueMicrotask(() => this.close());
	}

	hold(): void {}

	close(error?: Error): void {
		if (this.isClosed) return;
		this.isClosed = true;
		this.inbox.length = 0;
		this.handlers?.onClose(error);
	}

	private allSent(): void {
		if (!this.notifiesAllSent || this.isClosed) return;
		this.notifiesAllSent = false;
		this.handlers?.onAllSent();
	}

	private receiveEnd(): boolean {
		if (!this.peer.hasEnded || this.hasReceivedEnd) return false;
		this.hasReceivedEnd = true;
		this.handlers?.onEnd();
		if (this.hasEnded) queueMicrotask(() => this.close());
		return true;
	}
}
