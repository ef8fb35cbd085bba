/**
 * Keeps a tell from timing out while it waits for earlier tells to the same thread. Nobody would send it again, and the time in a mailbox
 * does not count either. So its timeout starts again whenever that thread accepts or refuses a tell, and ends only one that is stuck.
 * A thread of this node may also be busy with other work, such as sending the burst. Only there is it known that a tell has not started.
 *
 * A call that waits for the refusals of earlier messages gets the same, unless its timeout counts the wait for its actor. It will be refused,
 * too, and has its whole timeout at the next address.
 */
import { BoundedMap, type Clock, FrameKind } from "@skein/kernel";
import type { Refusal } from "./address.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { RelayCall } from "./relay-call.js";

/** True for a tell with the timeout of its class. A deadline that it has inherited from its task stays as it is. */
export const isTimedTell = ({ plan, timeout, to }: OutgoingCall): boolean =>
	timeout > 0 && plan.overrides?.oneWay === true && timeout === plan.timeout && to?.key !== undefined;

/** Nodes come and go. */
const MAX_THREADS = 10_000;

export class TellProgress {
	readonly #clock: Clock;
	readonly #lastReplies = new BoundedMap<string, number>(MAX_THREADS);
	/** The last refused tell between two threads. The node does not know its actor, so the calling thread ends its calls to other actors in time. */
	readonly #relayedRefusals = new BoundedMap<string, Refusal>(MAX_THREADS);
	/** The tells that had not started at their last deadline. They may have started just before the next, so they get one more. */
	readonly #queued = new WeakSet<OutgoingCall>();

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	onReply(call: OutgoingCall, kind: number): void {
		if (isTimedTell(call)) this.#lastReplies.set(threadOf(call), this.#clock.now());
		if (kind === FrameKind.threw && call instanceof RelayCall && call.plan.overrides?.oneWay === true && call.to)
			this.#relayedRefusals.set(pathOf(call), { sequence: call.sequence, at: this.#clock.now() });
	}

	/** Called at the deadline of a call. Returns a later one, or undefined if the call has timed out. */
	extend(call: OutgoingCall): number | undefined {
		if (!isTimedTell(call)) return this.#afterRefusals(call);
		const { here, timeout, deadline } = call;
		const isQueued = here !== undefined && (here.channel === undefined || here.channel.hasStarted?.(here) === false);
		if (isQueued) this.#queued.add(call);
		if (isQueued || this.#queued.delete(call)) return this.#clock.now() + timeout;
		const last = this.#lastReplies.get(threadOf(call));
		return last !== undefined && last + timeout > deadline ? last + timeout : undefined;
	}

	#afterRefusals(call: OutgoingCall): number | undefined {
		const { to, plan, timeout, deadline, sequence, record } = call;
		// The receiver of a direct call has a copy of its deadline.
		const isDirect = (record as { readonly route?: object } | undefined)?.route !== undefined;
		if (to === undefined || plan.countsWaiting || timeout !== plan.timeout || isDirect) return undefined;
		const last = call instanceof RelayCall ? this.#relayedRefusals.get(pathOf(call)) : to.refusal;
		return last !== undefined && last.sequence < sequence && last.at + timeout > deadline
			? last.at + timeout
			: undefined;
	}
}

const threadOf = ({ to }: OutgoingCall): string => `${to!.node}/${to!.key}`;
const pathOf = (call: RelayCall): string => `${call.origin.origin} ${threadOf(call)}`;
