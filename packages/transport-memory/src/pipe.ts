/**
 * Two connected byte streams. Each one receives what the other writes, as with a socket: later, in order, once per
 * turn, and copied, so that neither side sees changes that the other makes afterwards.
 *
 * P1 Bytes are delivered in a microtask, but every TURNS_PER_YIELD-th delivery waits for the event loop. Otherwise two nodes
 *    that respond to each other at once would never let timers and sockets run.
 * P2 What was written before `end` or `destroy` is delivered.
 */
import type { ByteStream, ByteStreamHandlers } from "@skein/transport";

const TURNS_PER_YIELD = 64;

export function createPipe(): readonly [ByteStream, ByteStream] {
	const here = new PipeEnd();
	const there = new PipeEnd();
	here.peer = there;
	there.peer = here;
	return [here, there];
}

class PipeEnd implements ByteStream {
	peer!: PipeEnd;
	private handlers: ByteStreamHandlers | undefined;
	/** What the peer has written and this side has not received yet. */
	private inbox: Uint8Array[] = [];
	private inboxBytes = 0;
	private isPaused = false;
	/** True after `end` was called on this side. */
	private hasEnded = false;
	private hasReceivedEnd = false;
	private isClosed = false;
	private notifiesAllSent = false;
	private deliveryIsDue = false;
	private turns = 0;
	private readonly onTurn = (): void => {
		this.deliveryIsDue = false;
		this.deliver();
	};

	get pending(): number {
		return this.peer.inboxBytes;
	}

	attach(handlers: ByteStreamHandlers): void {
		this.handlers = handlers;
		this.schedule();
	}

	write(chunks: readonly Uint8Array[]): void {
		if (this.hasEnded || this.isClosed || this.peer.isClosed) return;
		const bytes = Buffer.concat(chunks);
		this.peer.inbox.push(bytes);
		this.peer.inboxBytes += bytes.length;
		this.notifiesAllSent = true;
		this.peer.schedule();
	}

	pause(): void {
		this.isPaused = true;
	}

	resume(): void {
		this.isPaused = false;
		this.schedule();
	}

	end(): void {
		this.hasEnded = true;
		this.peer.schedule();
	}

	destroy(): void {
		if (this.isClosed) return;
		this.isClosed = true;
		this.hasEnded = true;
		this.inbox = [];
		this.inboxBytes = 0;
		queueMicrotask(() => this.handlers?.onClose());
		this.peer.schedule();
	}

	/** A pipe uses no resource of the operating system, so it never keeps a process alive. */
	hold(): void {}

	private schedule(): void {
		if (this.deliveryIsDue || this.handlers === undefined) return;
		this.deliveryIsDue = true;
		this.turns += 1;
		if (this.turns % TURNS_PER_YIELD === 0) setImmediate(this.onTurn);
		else queueMicrotask(this.onTurn);
	}

	private deliver(): void {
		if (this.isPaused || this.isClosed) return;
		const arrived = this.inbox;
		this.inbox = [];
		for (let i = 0; i < arrived.length; i += 1) {
			this.inboxBytes -= arrived[i]!.length;
			this.handlers?.onData(arrived[i]!);
			if (this.isClosed) return;
			if (this.isPaused) {
				this.inbox = [...arrived.slice(i + 1), ...this.inbox];
				break;
			}
		}
		if (this.inbox.length > 0) return;
		this.peer.allSent();
		this.deliverEnd();
	}

	private allSent(): void {
		if (!this.notifiesAllSent || this.isClosed) return;
		this.notifiesAllSent = false;
		this.handlers?.onAllSent();
	}

	private deliverEnd(): void {
		if (!this.peer.hasEnded || this.isPaused) return;
		if (!this.hasReceivedEnd) {
			this.hasReceivedEnd = true;
			this.handlers?.onEnd();
		}
		if (this.hasEnded || this.peer.isClosed) this.destroy();
	}
}
