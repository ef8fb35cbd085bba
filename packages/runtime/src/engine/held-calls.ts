/**
 * Keeps the calls of a peer that does not read its answers. They wait in their order until it does.
 *
 * W1  The waiting calls have at most `MAX_BYTES` in all. Further calls are refused. The peer does not read these
 *     answers either.
 * W2  The number of answers to refused and aborted calls is limited by the number of calls that an honest peer has
 *     under way. If a peer goes on after that, its link ends.
 * W3  Finding a call costs the same however many are waiting.
 */
import { type Frame, frameCall, keepFrame, LinkedQueue, type QueueNode, SkeinError } from "@skein/kernel";

const MAX_BYTES = 256 * 1024 * 1024;
/** The bytes that keeping a call costs in addition to its own. */
const OVERHEAD = 512;

export interface HeldCall {
	/** The number of the call. */
	readonly call: number;
	readonly frame: Frame;
	/** Whether the call must go on when its caller is gone. */
	detached: boolean;
	/** Whether the result is to stay here. */
	isKept: boolean;
}

export class HeldCalls {
	readonly #calls = new Map<number, QueueNode<HeldCall>>();
	readonly #line = new LinkedQueue<HeldCall>();
	#bytes = 0;
	/** The number of answers since the peer last read. */
	#unread = 0;
	readonly #window: number;

	/** @param window the number of calls that the peer may have under way */
	constructor(window: number) {
		this.#window = window;
	}

	get size(): number {
		return this.#calls.size;
	}

	/**
	 * Returns false if there is no room for the call. @throws SKEIN_LINK_FRAME if a call with this number is already
	 * waiting
	 */
	add(frame: Frame): boolean {
		const call = frameCall(frame.view, frame.start);
		if (this.#calls.has(call)) throw new SkeinError("SKEIN_LINK_FRAME", `two calls have the number ${call}`);
		const bytes = costOf(frame);
		if (this.#bytes + bytes > MAX_BYTES) return false;
		this.#bytes += bytes;
		this.#calls.set(call, this.#line.push({ call, frame: keepFrame(frame), detached: false, isKept: false }));
		return true;
	}

	/** The numbers of the waiting calls. */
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
		this.#line.remove(place);
		this.#bytes -= costOf(place.value.frame);
		return place.value;
	}

	/** Removes and returns the call that has waited longest. */
	shift(): HeldCall | undefined {
		const { first } = this.#line;
		return first && this.remove(first.call);
	}

	/**
	 * Counts another answer that the peer does not read, and that cost it almost nothing. @throws SKEIN_LINK_FRAME if
	 * there are too many
	 */
	countUnread(): void {
		this.#unread += 1;
		if (this.#unread <= this.#window) return;
		throw new SkeinError("SKEIN_LINK_FRAME", `the peer kept sending calls without reading ${this.#window} responses`);
	}

	/** Called when the peer has read all answers. */
	wasRead(): void {
		this.#unread = 0;
	}
}

const costOf = ({ start, end }: Frame): number => end - start + OVERHEAD;
