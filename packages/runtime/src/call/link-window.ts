/**
 * Limits how many calls a link may carry without an answer, and keeps the calls that wait for their turn on it.
 *
 * V1  at most `limit` calls are under way, and none is added while more bytes wait in the link than it wants.
 * V2  waiting calls are sent by priority, and equal ones in the order in which they were added. Calls that gave up are
 *     skipped.
 */
import type { Member } from "@skein/cluster";

/**
 * The finished entries at the front of a list are removed when there are this many, and they are at least half of the
 * list.
 */
const CUT_AT = 1_024;

/** The fields of a call that a window uses. */
export interface WindowedCall {
	readonly priority: number;
	readonly state: string;
	readonly window: unknown;
	transmit(): void;
}

/** The calls of one priority. */
interface Lane<C> {
	readonly priority: number;
	calls: C[];
	/** The entries before this position are finished. */
	head: number;
}

class LinkWindow<C extends WindowedCall> {
	/** The number of calls that wait and have not given up. */
	waiting = 0;
	/** True while enough bytes wait in the link. */
	isFull = false;
	/** The number of calls that were sent and not answered. */
	underWay = 0;
	readonly #limit: number;
	/** The most important ones first. Nearly every program has only one entry. */
	#lanes: Lane<C>[] = [];

	constructor(limit: number) {
		this.#limit = limit;
	}

	/** Whether a call can be sent now without overtaking another one. */
	get isOpen(): boolean {
		return this.waiting === 0 && this.#hasRoom;
	}

	/** Called when a call is being sent. */
	enter(call: C): void {
		call.transmit();
		this.underWay += 1;
	}

	wait(call: C): void {
		this.#laneOf(call.priority).calls.push(call);
		this.waiting += 1;
	}

	/** Called when the call was answered, was lost, or gave up waiting. */
	leave(call: C): void {
		if (call.state === "remote") this.underWay -= 1;
		else this.#stopWaiting();
	}

	/** Returns the next call, which must then `enter`. Undefined if there is none, or no room. */
	next(): C | undefined {
		while (this.waiting > 0 && this.#hasRoom) {
			const call = this.#first();
			if (call.state === "remote" || call.window !== this) continue;
			this.#stopWaiting();
			return call;
		}
		return undefined;
	}

	get #hasRoom(): boolean {
		return this.underWay < this.#limit && !this.isFull;
	}

	/** Called when nobody waits: all remaining entries have given up. */
	#stopWaiting(): void {
		this.waiting -= 1;
		if (this.waiting === 0) this.#lanes = [];
	}

	/** Removes and returns the first entry, which may have given up. */
	#first(): C {
		const lane = this.#lanes[0]!;
		const call = lane.calls[lane.head]!;
		lane.head += 1;
		if (lane.head === lane.calls.length) this.#lanes.shift();
		else if (lane.head >= CUT_AT && lane.head >= lane.calls.length / 2) {
			lane.calls = lane.calls.slice(lane.head);
			lane.head = 0;
		}
		return call;
	}

	#laneOf(priority: number): Lane<C> {
		const last = this.#lanes.at(-1);
		if (last?.priority === priority) return last;
		const at = this.#lanes.findIndex((lane) => lane.priority <= priority);
		if (at >= 0 && this.#lanes[at]!.priority === priority) return this.#lanes[at]!;
		const lane: Lane<C> = { priority, calls: [], head: 0 };
		this.#lanes.splice(at < 0 ? this.#lanes.length : at, 0, lane);
		return lane;
	}
}

/** The window of a link, together with the peer at its other end. */
export class PeerWindow<C extends WindowedCall> extends LinkWindow<C> {
	/**
	 * After the node has left or was replaced by one with the same name, this peer is no longer in the view. What is
	 * counted for it then has no effect.
	 */
	readonly peer: Member;
	/** The number of calls sent over the link so far, modulo 2^32. */
	sent = 0;
	/** The task of the first of them. */
	first = "";

	constructor(limit: number, peer: Member) {
		super(limit);
		this.peer = peer;
	}
}
