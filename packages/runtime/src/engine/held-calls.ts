/**
 * Backpressure for a peer that does not read its replies: its calls are held, in order, until it does.
 *
 * W1  The held calls take at most `MAX_BYTES` in total. Further calls are refused. The peer does not read these replies either.
 * W2  The number of replies to refused and aborted calls is limited to the number of calls that a well-behaved peer has in flight. If a
 *     peer continues after that, its link is closed.
 * W3  Finding a call takes constant time.
 */
import { type Frame, frameCall, keepFrame, LinkedQueue, type QueueNode, SkeinError } from "@skein/kernel";

const MAX_BYTES = 256 * 1024 * 1024;
const CALL_OVERHEAD_BYTES = 512;

export interface HeldCall {
	/** The id of the call. */
	readonly call: number;
	readonly frame: Frame;
	/** Whether the call must continue when its caller is gone. */
	detached: boolean;
	/** Whether the result is to stay here. */
	isKept: boolean;
}

export class HeldCalls {
	readonly #calls = new Map<number, QueueNode<HeldCall>>();
	readonly #queue = new LinkedQueue<HeldCall>();
	#bytes = 0;
	/** The number of replies since the peer last read. */
	#unread = 0;
	readonly #window: number;

	/** @param window the number of calls that the peer may have in flight */
	constructor(window: number) {
		this.#window = window;
	}

	get size(): number {
		return this.#calls.size;
	}

	/**
	 * Returns false if there is no capacity for the call. @throws SKEIN_LINK_FRAME if a call with this id is already
	 * waiting
	 */
	add(frame: Frame): boolean {
		const call = frameCall(frame.view, frame.start);
		if (this.#calls.has(call)) throw new SkeinError("SKEIN_LINK_FRAME", `two calls have the number ${call}`);
		const bytes = costOf(frame);
		if (this.#bytes + bytes > MAX_BYTES) return false;
		this.#bytes += bytes;
		this.#calls.set(call, this.#queue.push({ call, frame: keepFrame(frame), detached: false, isKept: false }));
		return true;
	}

	/** The ids of the waiting calls. */
	numbers(): Iterable<number> {
		return this.#calls.keys();
	}

	find(call: number): HeldCall | undefined {
		return this.#calls.get(call)?.value;
	}

	/** Removes and returns the call. */
	remove(call: number): HeldCall | undefined {
		const place = this.#calls.get(call);
		if (place === undefined) return undefined;
		this.#calls.delete(call);
		this.#queue.remove(place);
		this.#bytes -= costOf(place.value.frame);
		return place.value;
	}

	/** Removes and returns the call that has waited longest. */
	shift(): HeldCall | undefined {
		const { first } = this.#queue;
		return first && this.remove(first.call);
	}

	/**
	 * Counts another reply that the peer does not read, and that cost it almost nothing. @throws SKEIN_LINK_FRAME if
	 * there are too many
	 */
	countUnread(): void {
		this.#unread += 1;
		if (this.#unread <= this.#window) return;
		throw new SkeinError(
			"SKEIN_LINK_FRAME",
			`the link is closed, because the peer kept sending calls and left over ${this.#window} responses unread; check that the peer is a Skein process, and that responses reach it`,
		);
	}

	/** Called when the peer has read all replies. */
	wasRead(): void {
		this.#unread = 0;
	}
}

const costOf = ({ start, end }: Frame): number => end - start + CALL_OVERHEAD_BYTES;
