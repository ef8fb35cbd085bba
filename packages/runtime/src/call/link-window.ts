/**
 * The flow control window of a link: it limits the calls in flight, and queues the others.
 *
 * V1  at most `limit` calls are in flight, and none is added while the link is above its high-water mark or is probed.
 * V2  queued calls are sent by priority, and in FIFO order within a priority. Cancelled calls are skipped.
 */
import type { Member } from "@skein/cluster";
import type { Timer } from "@skein/kernel";

/** A list is compacted when this many entries at its front are finished, and they are at least half of it. */
const COMPACT_AT_ENTRIES = 1_024;

/** The fields of a call that a window uses. */
export interface WindowedCall {
	readonly priority: number;
	readonly state: string;
	readonly window: unknown;
	transmit(): void;
}

/** The calls of one priority. */
interface PriorityQueue<C> {
	readonly priority: number;
	calls: C[];
	/** The entries before this position are finished. */
	head: number;
}

class LinkWindow<C extends WindowedCall> {
	/** The number of calls that wait and are not cancelled. */
	waiting = 0;
	/** True while the link is above its high-water mark. */
	isFull = false;
	/** @internal Set while the link must show that its peer is alive. The timer limits that wait. */
	probe: Timer | undefined = undefined;
	/** The number of calls that were sent and not completed. */
	inFlight = 0;
	readonly #limit: number;
	/** The highest priority first. Nearly every program has only one entry. */
	#queues: PriorityQueue<C>[] = [];

	constructor(limit: number) {
		this.#limit = limit;
	}

	/** Whether a call can be sent now without overtaking another one. */
	get isOpen(): boolean {
		return this.waiting === 0 && this.#hasCapacity;
	}

	/** @internal Whether one more call would wait only for the probe. */
	get opensAfterProbe(): boolean {
		return this.probe !== undefined && !this.isFull && this.inFlight + this.waiting < this.#limit;
	}

	/** Called when a call is being sent. */
	enter(call: C): void {
		call.transmit();
		this.inFlight += 1;
	}

	wait(call: C): void {
		this.#queueOf(call.priority).calls.push(call);
		this.waiting += 1;
	}

	/** Called when the call has completed, was lost, or was cancelled in the queue. */
	leave(call: C): void {
		if (call.state === "remote") this.inFlight -= 1;
		else this.#stopWaiting();
	}

	/** Returns the next call, which must then `enter`. Undefined if there is none, or no capacity. */
	next(): C | undefined {
		while (this.waiting > 0 && this.#hasCapacity) {
			const call = this.#first();
			if (call.state === "remote" || call.window !== this) continue;
			this.#stopWaiting();
			return call;
		}
		return undefined;
	}

	get #hasCapacity(): boolean {
		return this.inFlight < this.#limit && !this.isFull && this.probe === undefined;
	}

	/** Called when no call waits: all remaining entries are cancelled. */
	#stopWaiting(): void {
		this.waiting -= 1;
		if (this.waiting === 0) this.#queues = [];
	}

	/** Removes and returns the first entry, which may be cancelled. */
	#first(): C {
		const queue = this.#queues[0]!;
		const call = queue.calls[queue.head]!;
		queue.head += 1;
		if (queue.head === queue.calls.length) this.#queues.shift();
		else if (queue.head >= COMPACT_AT_ENTRIES && queue.head >= queue.calls.length / 2) {
			queue.calls = queue.calls.slice(queue.head);
			queue.head = 0;
		}
		return call;
	}

	#queueOf(priority: number): PriorityQueue<C> {
		const last = this.#queues.at(-1);
		if (last?.priority === priority) return last;
		const at = this.#queues.findIndex((queue) => queue.priority <= priority);
		if (at >= 0 && this.#queues[at]!.priority === priority) return this.#queues[at]!;
		const queue: PriorityQueue<C> = { priority, calls: [], head: 0 };
		this.#queues.splice(at < 0 ? this.#queues.length : at, 0, queue);
		return queue;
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
