/**
 * Keeps the last calls of links that ended because the other node was silent. Nobody here knows which of them have
 * begun there. When there is a link again, the node is asked. Calls that have not begun are placed again, the others are lost.
 *
 * U1  Calls are also lost if the node has started anew, or if it stays away for too long.
 * U2  A call does not wait if it may be made again anyway, or if its task has sent something. It does not wait either if it
 *     has probably begun: the node was heard after it had got the call, and the call has an address, or the node had a thread
 *     for each call of this one.
 * U3  A call with an address is sent again to the same node. Later calls for the same key wait until then, so that they
 *     keep their order.
 * U4  Calls to services of the node do not wait. Their callers know what to do, and who holds a lock must learn in time that
 *     it is lost.
 * U5  While the node is asked about calls without an address, later ones that are placed there wait for its answer, so that they
 *     keep their order. If no answer comes, they are placed again.
 */
import { isSilence, type Member } from "@skein/cluster";
import type { Clock, Link, Timer } from "@skein/kernel";
import type { Questions } from "../engine/node-control.js";
import type { OutgoingCall } from "./outgoing-call.js";

export interface DoubtfulCallsOptions {
	/** Returns the calls that ask a node what became of those of a link, which is named by its first task. */
	readonly questions: ((node: string) => Pick<Questions, "callsRead" | "callsUnbegun">) | undefined;
	/** The milliseconds of silence after which a link ends. */
	readonly idleTimeout: number;
	readonly clock: Clock;
	readonly peer: (name: string) => Pick<Member, "instance" | "connection"> | undefined;
}

export interface DoubtfulCallsOwner {
	/** Whether the call still has no outcome. */
	isPending(call: OutgoingCall): boolean;
	/** Called when it is known that the call has not begun, or when it has waited for earlier ones and was never sent. */
	again(call: OutgoingCall): void;
	lost(call: OutgoingCall, cause: Error, mayHaveRun: boolean): void;
}

interface Doubt {
	/** The node of the calls. */
	readonly peer: Member;
	readonly first: string;
	readonly cause: Error;
	readonly calls: OutgoingCall[];
	/** The keys for which some of these calls are. */
	readonly keys: Set<number>;
	/** Later calls for these keys, which were not sent. */
	readonly later: OutgoingCall[];
	/** Later calls without an address. Undefined while no question is under way. */
	behind: OutgoingCall[] | undefined;
	readonly timer: Timer;
}

/** A node that is heard so many milliseconds after a call was sent has probably read it. */
const ROUND_TRIP = 50;
/** Calls wait for so many times the limit of silence. */
const PATIENCE = 3;
/** They never wait for more milliseconds. Nodes remember for twice as long how many calls they have read. */
const MAX_TIMEOUT_MS = 300_000;
/** Nodes older than 0.2.0 do not have these functions, or have only the first one. */
const QUESTION = "$skein/callsRead";
const SECOND_QUESTION = "$skein/callsUnbegun";

export class DoubtfulCalls {
	readonly #options: DoubtfulCallsOptions;
	readonly #owner: DoubtfulCallsOwner;
	readonly #doubts = new Map<Link, Doubt>();

	constructor(options: DoubtfulCallsOptions, owner: DoubtfulCallsOwner) {
		this.#options = options;
		this.#owner = owner;
	}

	/** Whether the call waits from now on. Its link has just ended, and had so many calls without an outcome. */
	take(call: OutgoingCall, cause: Error, calls: number): boolean {
		const { link, window, plan, to } = call;
		if (this.#options.questions === undefined || link === undefined || window === undefined) return false;
		const isLast = to !== undefined || call.attempt - call.extras.evictions >= plan.retries;
		if (!isSilence(cause) || !isLast || call.abortAsked || call.extras.hasSpoken) return false;
		if (call.entry.service !== undefined && to?.key === undefined) return false;
		const { clock, idleTimeout } = this.#options;
		const heardAt = clock.now() - idleTimeout;
		const { peer, first } = window;
		const wasRead = call.entered !== undefined && call.entered.at + ROUND_TRIP < heardAt;
		if (wasRead && (to !== undefined || calls <= peer.threads)) return false;
		if (peer.offer(QUESTION) === undefined) return false;
		let doubt = this.#doubts.get(link);
		if (doubt === undefined) {
			const patience = Math.min(MAX_TIMEOUT_MS, PATIENCE * idleTimeout);
			const timer = clock.schedule(patience, () => this.#settle(link));
			doubt = { peer, first, cause, calls: [], keys: new Set(), later: [], behind: undefined, timer };
			this.#doubts.set(link, doubt);
			// The node may have dialled again before this link ended.
			if (peer.connection.link !== undefined) this.#ask(link, doubt, peer.name);
		}
		doubt.calls.push(call);
		if (to?.key !== undefined) doubt.keys.add(to.key);
		return true;
	}

	/** Whether a call that is about to be sent must wait for earlier ones (U3). While there is no link, none is sent. */
	holds(call: OutgoingCall): boolean {
		if (this.#doubts.size === 0 || call.to?.key === undefined) return false;
		const { node, key } = call.to;
		const peer = this.#options.peer(node);
		if (peer?.connection.link === undefined) return false;
		for (const doubt of this.#doubts.values()) {
			if (doubt.peer.instance !== peer.instance || !doubt.keys.has(key)) continue;
			return hold(
				call,
				doubt.later,
				`node ${node} has not yet confirmed whether earlier calls to the same receiver have started`,
			);
		}
		return false;
	}

	/** Whether a call that was placed on the node must wait for earlier ones (U5). */
	holdsPlaced(call: OutgoingCall, node: string): boolean {
		if (this.#doubts.size === 0 || call.entry.service !== undefined) return false;
		const instance = this.#options.peer(node)?.instance;
		for (const { peer, calls, behind } of this.#doubts.values()) {
			if (behind === undefined || peer.instance !== instance || calls.every(({ to }) => to !== undefined)) continue;
			return hold(call, behind, `node ${node} has not yet confirmed whether earlier calls have started`);
		}
		return false;
	}

	/** Called when there is a new link to the node. */
	met({ instance, saidName, name }: Member): void {
		for (const [link, doubt] of this.#doubts) {
			if (doubt.peer.instance === instance) this.#ask(link, doubt, name);
			else if (doubt.peer.saidName === saidName) this.#settle(link);
		}
	}

	close(): void {
		for (const { timer } of this.#doubts.values()) timer.cancel();
		this.#doubts.clear();
	}

	#ask(link: Link, doubt: Doubt, name: string): void {
		const { first, peer } = doubt;
		const questions = this.#options.questions!(name);
		const read = questions.callsRead(first);
		const unbegun = peer.offer(SECOND_QUESTION) === undefined ? [] : questions.callsUnbegun(first);
		doubt.behind ??= [];
		Promise.all([read, unbegun]).then(
			([number, numbers]) => this.#settle(link, number, new Set(numbers)),
			// If this link ends, too, the next one brings the answer.
			() => {
				const { behind = [] } = doubt;
				doubt.behind = undefined;
				this.#goOn(behind);
			},
		);
	}

	#settle(link: Link, callsRead?: number, unbegun: ReadonlySet<number> = new Set()): void {
		const doubt = this.#doubts.get(link);
		if (doubt === undefined) return;
		this.#doubts.delete(link);
		doubt.timer.cancel();
		const isGone = ({ to }: OutgoingCall): boolean =>
			to !== undefined && this.#options.peer(to.node)?.instance !== doubt.peer.instance;
		const again: OutgoingCall[] = [];
		for (const call of doubt.calls) {
			if (!this.#owner.isPending(call)) continue;
			const mayHaveRun = call.mayHaveBegun(callsRead) && !unbegun.has(call.call);
			if (mayHaveRun || isGone(call)) this.#owner.lost(call, doubt.cause, mayHaveRun);
			else again.push(call);
		}
		this.#goOn([...again, ...doubt.later, ...(doubt.behind?.splice(0) ?? [])]);
	}

	#goOn(calls: OutgoingCall[]): void {
		for (const call of calls.sort((one, other) => one.sequence - other.sequence)) {
			if (!this.#owner.isPending(call)) continue;
			if (call.state === "inDoubt") {
				// The ended link may have begun with this call. The next one must not have the same name.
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
