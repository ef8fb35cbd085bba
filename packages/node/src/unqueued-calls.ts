/** Admitted calls that are not in the shared threads' queue, and the removal of calls when a node drains or a caller is gone. */
import { failureFrame } from "@skein/codec";
import {
	bareFrame,
	type CallClaim,
	type Clock,
	type Frame,
	FrameKind,
	type Pool,
	type SkeinError,
} from "@skein/kernel";
import type { AdmittedCall, ReplySink } from "./admitted-call.js";
import type { Node } from "./node.js";
import { lacks } from "./node-reports.js";

interface AwaitedCall {
	readonly call: AdmittedCall;
	/** What the call will hold. It holds nothing yet. */
	readonly claim: CallClaim;
	readonly frame: Frame;
}

/** Admitted calls that wait until the calls that they preempt have stopped, highest priority first. */
export class AwaitedCalls {
	/** How many there are. */
	size = 0;
	#calls: readonly AwaitedCall[] = [];
	/** False after all victims have stopped. */
	#hasVictims = false;
	#isReviewScheduled = false;

	/** Returns a copy, because the list may change while a caller iterates over it. */
	all(): readonly AwaitedCall[] {
		return this.#calls;
	}

	has(call: AdmittedCall): boolean {
		return this.#calls.some((awaited) => awaited.call === call);
	}

	/** Whether one of these calls should get freed capacity before a call with this claim, if that needs any. */
	goBefore(claim: CallClaim): boolean {
		const [first] = this.#calls;
		if (first === undefined || !this.#hasVictims || claim.amounts === undefined || claim.reservation) return false;
		return priorityOf(claim) < priorityOf(first.claim);
	}

	add(call: AwaitedCall): void {
		this.#calls = [...this.#calls, call].sort((a, b) => priorityOf(b.claim) - priorityOf(a.claim));
		this.size = this.#calls.length;
		this.#hasVictims = true;
	}

	remove(call: AdmittedCall): void {
		this.#calls = this.#calls.filter((awaited) => awaited.call !== call);
		this.size = this.#calls.length;
	}

	/** Refuses the calls for which no victim is left (N9). This runs later, because more victims may be about to be stopped. */
	reviewSoon(node: Node, clock: Clock): void {
		if (this.size === 0 || this.#isReviewScheduled) return;
		this.#isReviewScheduled = true;
		clock.schedule(0, () => {
			this.#isReviewScheduled = false;
			if (node.calls().some(({ stopping, claim }) => stopping && claim?.amounts !== undefined)) return;
			this.#hasVictims = false;
			const error = lacks(node.description, "capacity: another call has got what was freed for this one");
			for (const { call, claim } of this.#calls) {
				if (claim.stays !== true && this.has(call)) call.onReply(failureFrame(FrameKind.refused, error));
			}
		});
	}
}

const priorityOf = ({ priority = 0 }: CallClaim): number => priority;

/**
 * Returns the unstarted calls of other nodes to those nodes. Calls that the node's own tasks made stay,
 * because those tasks wait for them here.
 */
export function giveCallsBack(pool: Pool, awaited: AwaitedCalls, error: SkeinError): void {
	for (const call of pool.calls() as readonly AdmittedCall[]) {
		if (call.sink.admitted !== undefined) call.giveBack(error, (one) => pool.takeBack(one));
	}
	for (const { call } of awaited.all()) {
		call.giveBack(error, (one) => {
			one.onReply(bareFrame(FrameKind.cancelled, one.call));
			return true;
		});
	}
}

/** Aborts the calls of a caller, except for detached ones. Returns the ids of those that had not started. */
export function abortCalls({ admitted }: ReplySink, abort: (call: AdmittedCall) => void): readonly number[] {
	const unstarted: number[] = [];
	for (const call of admitted?.all() ?? []) {
		if (call.detached) continue;
		abort(call);
		// A call that has started completes later.
		if (call.answered) unstarted.push(call.call);
	}
	return unstarted;
}

/**
 * These calls do not go to the shared threads, because they must stay on one thread, or because a service handles them.
 */
export class HostedCalls {
	/** The number of internal calls. */
	business = 0;
	/**
	 * The other calls. Each has its own host, so the hosts cannot list them. A Set would retain ended calls in its old tables until a full
	 * garbage collection.
	 */
	readonly #work: AdmittedCall[] = [];
	#added = 0;

	/** The calls that are not internal, in order, without those that wait for capacity. */
	get work(): readonly AdmittedCall[] {
		return this.#work.filter(({ phase }) => phase !== "new").sort((one, other) => one.hostedAfter - other.hostedAfter);
	}

	add(call: AdmittedCall): void {
		call.hostedAfter = this.#added++;
		call.isBusiness = call.isServed && call.claim?.amounts === undefined;
		if (call.isBusiness) this.business += 1;
		else call.hostedAt = this.#work.push(call) - 1;
	}

	remove(call: AdmittedCall): void {
		if (call.isBusiness) this.business -= 1;
		else if (this.#work[call.hostedAt] === call) {
			const last = this.#work.pop()!;
			if (last === call) return;
			this.#work[call.hostedAt] = last;
			last.hostedAt = call.hostedAt;
		}
	}
}
