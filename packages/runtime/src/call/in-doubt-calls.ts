/**
 * Holds the in-doubt calls of links that timed out: this node does not know which of them have started. After a reconnect it queries the
 * peer. Calls that have not started are placed again, and the others are lost.
 *
 * U1  Calls are also lost if the node has restarted, or stays unreachable for too long.
 * U2  A call does not wait if it can be retried anyway, or if its task has sent something. Nor does it wait if it has probably started: a
 *     frame arrived from the node after the call had reached it, and the call has an address, or the node had a thread for each call of
 *     this one.
 * U3  A call with an address is resent to the same node. Later calls for the same key wait until then, to preserve their order.
 * U4  Calls to the node's services do not wait. Their callers handle the loss, and the holder of a lock must learn of it in time.
 * U5  While the node is queried about calls without an address, later calls that are placed there wait for the response, to preserve their
 *     order. If none comes, they are placed again.
 */
import { isSilence, type Member } from "@skein/cluster";
import type { Clock, Link, Timer } from "@skein/kernel";
import type { ControlClient } from "../engine/node-control.js";
import type { OutgoingCall } from "./outgoing-call.js";

export interface InDoubtCallsOptions {
	/** Returns the client that queries a node about the calls of a link. A link is identified by its first task. */
	readonly questions: ((node: string) => Pick<ControlClient, "callsRead" | "callsUnbegun">) | undefined;
	/** The milliseconds of silence after which a link ends. */
	readonly idleTimeout: number;
	readonly clock: Clock;
	readonly peer: (name: string) => Pick<Member, "instance" | "connection"> | undefined;
}

export interface InDoubtCallsOwner {
	/** Whether the call still has no outcome. */
	isPending(call: OutgoingCall): boolean;
	/** Called when it is known that the call has not started, or when it has waited for earlier ones and was never sent. */
	again(call: OutgoingCall): void;
	lost(call: OutgoingCall, cause: Error, mayHaveRun: boolean): void;
}

interface LostLink {
	/** The node of the calls. */
	readonly peer: Member;
	readonly first: string;
	readonly cause: Error;
	readonly calls: OutgoingCall[];
	/** The keys of these calls. */
	readonly keys: Set<number>;
	/** Later calls for these keys, which were not sent. */
	readonly later: OutgoingCall[];
	/** Later calls without an address. Undefined while no query is in flight. */
	behind: OutgoingCall[] | undefined;
	readonly timer: Timer;
}

/** A node that sends a frame this long after a call was sent has probably read the call. */
const ROUND_TRIP_MS = 50;
/** Calls wait for this multiple of the idle timeout. */
const IDLE_TIMEOUT_FACTOR = 3;
/** The upper bound of that wait. Nodes remember for twice as long how many calls they have read. */
const MAX_TIMEOUT_MS = 300_000;
/** Nodes older than 0.2.0 do not have these functions, or have only the first one. */
const CALLS_READ_ID = "$skein/callsRead";
const CALLS_UNSTARTED_ID = "$skein/callsUnbegun";

export class InDoubtCalls {
	readonly #options: InDoubtCallsOptions;
	readonly #owner: InDoubtCallsOwner;
	readonly #lostLinks = new Map<Link, LostLink>();

	constructor(options: InDoubtCallsOptions, owner: InDoubtCallsOwner) {
		this.#options = options;
		this.#owner = owner;
	}

	/** Returns whether the call now waits. Its link has just ended, with this many pending calls. */
	take(call: OutgoingCall, cause: Error, calls: number): boolean {
		const { link, window, plan, to } = call;
		if (this.#options.questions === undefined || link === undefined || window === undefined) return false;
		const isLast = to !== undefined || call.attempt - call.extras.evictions >= plan.retries;
		if (!isSilence(cause) || !isLast || call.abortAsked || call.extras.hasSpoken) return false;
		if (call.entry.service !== undefined && to?.key === undefined) return false;
		const { clock, idleTimeout } = this.#options;
		const lastReceivedAt = clock.now() - idleTimeout;
		const { peer, first } = window;
		const wasRead = call.entered !== undefined && call.entered.at + ROUND_TRIP_MS < lastReceivedAt;
		if (wasRead && (to !== undefined || calls <= peer.threads)) return false;
		if (peer.offer(CALLS_READ_ID) === undefined) return false;
		let lost = this.#lostLinks.get(link);
		if (lost === undefined) {
			const timeoutMs = Math.min(MAX_TIMEOUT_MS, IDLE_TIMEOUT_FACTOR * idleTimeout);
			const timer = clock.schedule(timeoutMs, () => this.#settle(link));
			lost = { peer, first, cause, calls: [], keys: new Set(), later: [], behind: undefined, timer };
			this.#lostLinks.set(link, lost);
			// The node may have dialled again before this link ended.
			if (peer.connection.link !== undefined) this.#query(link, lost, peer.name);
		}
		lost.calls.push(call);
		if (to?.key !== undefined) lost.keys.add(to.key);
		return true;
	}

	/** Whether a call that is about to be sent must wait for earlier ones (U3). While there is no link, none is sent. */
	holds(call: OutgoingCall): boolean {
		if (this.#lostLinks.size === 0 || call.to?.key === undefined) return false;
		const { node, key } = call.to;
		const peer = this.#options.peer(node);
		if (peer?.connection.link === undefined) return false;
		for (const lost of this.#lostLinks.values()) {
			if (lost.peer.instance !== peer.instance || !lost.keys.has(key)) continue;
			return hold(
				call,
				lost.later,
				`node ${node} has not yet confirmed whether earlier calls to the same receiver have started`,
			);
		}
		return false;
	}

	/** Whether a call that was placed on the node must wait for earlier ones (U5). */
	holdsPlaced(call: OutgoingCall, node: string): boolean {
		if (this.#lostLinks.size === 0 || call.entry.service !== undefined) return false;
		const instance = this.#options.peer(node)?.instance;
		for (const { peer, calls, behind } of this.#lostLinks.values()) {
			if (behind === undefined || peer.instance !== instance || calls.every(({ to }) => to !== undefined)) continue;
			return hold(call, behind, `node ${node} has not yet confirmed whether earlier calls have started`);
		}
		return false;
	}

	/** Called when there is a new link to the node. */
	met({ instance, saidName, name }: Member): void {
		for (const [link, lost] of this.#lostLinks) {
			if (lost.peer.instance === instance) this.#query(link, lost, name);
			else if (lost.peer.saidName === saidName) this.#settle(link);
		}
	}

	close(): void {
		for (const { timer } of this.#lostLinks.values()) timer.cancel();
		this.#lostLinks.clear();
	}

	#query(link: Link, lost: LostLink, name: string): void {
		const { first, peer } = lost;
		const client = this.#options.questions!(name);
		const read = client.callsRead(first);
		const unbegun = peer.offer(CALLS_UNSTARTED_ID) === undefined ? [] : client.callsUnbegun(first);
		lost.behind ??= [];
		Promise.all([read, unbegun]).then(
			([number, numbers]) => this.#settle(link, number, new Set(numbers)),
			// If this link ends, too, the next one brings the response.
			() => {
				const { behind = [] } = lost;
				lost.behind = undefined;
				this.#resume(behind);
			},
		);
	}

	#settle(link: Link, callsRead?: number, unbegun: ReadonlySet<number> = new Set()): void {
		const lost = this.#lostLinks.get(link);
		if (lost === undefined) return;
		this.#lostLinks.delete(link);
		lost.timer.cancel();
		const isGone = ({ to }: OutgoingCall): boolean =>
			to !== undefined && this.#options.peer(to.node)?.instance !== lost.peer.instance;
		const again: OutgoingCall[] = [];
		for (const call of lost.calls) {
			if (!this.#owner.isPending(call)) continue;
			const mayHaveRun = call.mayHaveBegun(callsRead) && !unbegun.has(call.call);
			if (mayHaveRun || isGone(call)) this.#owner.lost(call, lost.cause, mayHaveRun);
			else again.push(call);
		}
		this.#resume([...again, ...lost.later, ...(lost.behind?.splice(0) ?? [])]);
	}

	#resume(calls: OutgoingCall[]): void {
		for (const call of calls.sort((one, other) => one.sequence - other.sequence)) {
			if (!this.#owner.isPending(call)) continue;
			if (call.state === "inDoubt") {
				// The ended link may have started with this call. The next one must not have the same name.
				call.nextAttempt();
				call.ownExtras().evictions += 1;
			}
			this.#owner.again(call);
		}
	}
}

function hold(call: OutgoingCall, among: OutgoingCall[], summary: string): true {
	among.push(call);
	call.ownExtras().waiting = () => ({ summary, scores: {}, rejections: {} });
	return true;
}
