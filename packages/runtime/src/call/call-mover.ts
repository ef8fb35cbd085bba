/**
 * Moves a call that has not started from one node to another. The `Rebalancer` decides which calls move, and where.
 *
 * M1  a call is sent to its new node only after its old one has released it, so it runs at most once.
 * M2  a move is not an attempt, a refusal or a retry, and the deadline of the call stays.
 * M3  a move does not fail a call: if the new node does not take it, it returns to the old one.
 * M4  a moved call takes no resources while a call of higher priority waits for a node.
 */
import { AbortMode, CancelCause, type Frame, FrameKind, findStreams, frameKind, frameTarget } from "@skein/kernel";
import type { CallPlacing } from "./call-placing.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { LinkCalls } from "./link-calls.js";
import type { OutgoingCall } from "./outgoing-call.js";
import type { RetainedFrames } from "./retained-frames.js";
import { isShared } from "./send-frame.js";

/** For this long, a node that has refused a moved call gets no further moved calls of that function. */
const REFUSAL_BACKOFF_MS = 10_000;

export interface CallMoverOwner {
	readonly links: Pick<LinkCalls, "tell" | "leave">;
	readonly placing: Pick<CallPlacing, "place" | "failing" | "queue">;
	/** Sends the call to the node with this name. */
	send(call: OutgoingCall, frame: Frame, node: string): void;
	/** Ends a call that was aborted while it moved. */
	cancel(call: OutgoingCall): void;
}

export class CallMover {
	/** The number of calls that were taken from a node. */
	moved = 0;
	readonly #options: DispatcherOptions;
	readonly #retained: RetainedFrames;
	readonly #owner: CallMoverOwner;
	/** Functions and nodes that are in their `REFUSAL_BACKOFF_MS`. */
	readonly #refused = new Set<string>();

	constructor(options: DispatcherOptions, retained: RetainedFrames, owner: CallMoverOwner) {
		this.#options = options;
		this.#retained = retained;
		this.#owner = owner;
	}

	/** Whether the call may move at all, as far as the caller knows. */
	isMovable(call: OutgoingCall): boolean {
		const { plan, extras, state } = call;
		if (state !== "queued" && state !== "remote" && state !== "local") return false;
		if (call.isBound || call.abortAsked || call.entry.service !== undefined || call.here?.phase === "started")
			return false;
		if (extras.detached || extras.hasSpoken || (extras.move !== undefined && !extras.move.mayMoveAgain)) return false;
		// Their nodes were chosen for more than a free thread, or hold devices for them.
		const { node, strategy } = plan.request;
		if (node !== undefined || strategy === "pack" || strategy === "locality") return false;
		if (plan.isPinned || plan.gang || plan.looks || plan.amounts?.gpu !== undefined) return false;
		// Nodes before 0.4.0 do not acknowledge a withdrawal.
		return state !== "remote" || call.window!.peer.suspended !== undefined;
	}

	/** Whether the node may get the call now. */
	accepts(call: OutgoingCall, node: string): boolean {
		const { plan, entry } = call;
		// A node on which calls fail fast is always idle.
		if (this.#owner.placing.failing.names().includes(node)) return false;
		if (this.#refused.has(`${entry.index} ${node}`)) return false;
		const link = this.#options.peer(node)?.connection.link;
		if (plan.runTimeout !== 0 && link !== undefined && link.peer.enforcesRunTimeout !== true) return false;
		return this.#fits(call, node);
	}

	/** Moves the call at once if this node has it, and otherwise asks its node to release it. */
	move(call: OutgoingCall, to: string): void {
		const { node } = this.#options;
		const { here, state } = call;
		const frame = here === undefined ? this.#retained.get(call.call) : node.frameOf(here);
		const stays = frame === undefined || isShared(frame) || hasStreams(frame);
		call.ownExtras().move = { from: call.node!, to, state: stays ? "declined" : "asked", mayMoveAgain: false };
		if (stays) return;
		if (state === "queued") this.#onWithdrawn(call);
		else if (here === undefined) this.#owner.links.tell(call, AbortMode.withdraw);
		else {
			// The memory of a frame that was retained earlier may have gone to a thread since.
			this.#retained.drop(call.call);
			this.#retained.keep(call.call, frame);
			if (!node.withdraw(here)) this.#onDeclined(call);
		}
	}

	/** Called with the kind of a frame for which `isWithdrawalResponse` is true. A response to no request changes nothing. */
	onAnswer(call: OutgoingCall, kind: number): void {
		if (call.extras.move?.state !== "asked") return;
		if (kind === FrameKind.started) this.#onDeclined(call);
		else this.#onWithdrawn(call);
	}

	/** The call stays on its node, which is not asked again. */
	#onDeclined(call: OutgoingCall): void {
		const { move } = call.extras;
		if (move?.state === "asked") call.ownExtras().move = { ...move, state: "declined" };
	}

	#onWithdrawn(call: OutgoingCall): void {
		const { move, detached } = call.extras;
		const { from, to } = move!;
		// A link is named after its first call, so that call must not open another link to the same node.
		const mayMoveAgain = call.state !== "remote" || call.sentAs !== 1;
		if (!this.#leaveLink(call)) return;
		// A call that was detached meanwhile may be meant to outlive this process.
		if (detached || !this.accepts(call, to)) this.#sendBack(call, from);
		else {
			this.moved += 1;
			call.ownExtras().move = { from, to, state: "moved", mayMoveAgain };
			this.#send(call, to);
		}
	}

	/**
	 * Called when a node has not taken the call. Returns true if the call was moved there; it then returns (M3).
	 * @param frame the frame of the call, if it may not be among the retained frames
	 */
	takesBack(call: OutgoingCall, frame?: Frame): boolean {
		const { move } = call.extras;
		if (move?.state !== "moved" || (frame ?? this.#retained.get(call.call)) === undefined) return false;
		if (frame !== undefined) this.#retained.keep(call.call, frame);
		const route = `${call.entry.index} ${move.to}`;
		if (!this.#refused.has(route)) this.#options.clock.schedule(REFUSAL_BACKOFF_MS, () => this.#refused.delete(route));
		this.#refused.add(route);
		if (this.#leaveLink(call)) this.#sendBack(call, move.from);
		return true;
	}

	/** Returns false if the call has ended, because it was aborted. */
	#leaveLink(call: OutgoingCall): boolean {
		this.#owner.links.leave(call);
		if (call.abortAsked) this.#owner.cancel(call);
		else call.retreat();
		return !call.abortAsked;
	}

	#sendBack(call: OutgoingCall, node: string): void {
		const { placing } = this.#owner;
		if (this.#fits(call, node)) this.#send(call, node);
		else placing.place(call, this.#retained.get(call.call)!, placing.failing.names());
	}

	#send(call: OutgoingCall, node: string): void {
		this.#owner.send(call, this.#retained.get(call.call)!, node);
	}

	#fits(call: OutgoingCall, node: string): boolean {
		if (this.#owner.placing.queue.outranks(call)) return false;
		const { scheduler, view } = this.#options;
		try {
			return scheduler.place({ ...call.plan.request, node }, view(false)).ok;
		} catch {
			// A score of the program has thrown. That fails a call only when the call needs a node.
			return false;
		}
	}
}

export function isWithdrawalResponse({ view, start }: Frame): boolean {
	const kind = frameKind(view, start);
	return (
		kind === FrameKind.started || (kind === FrameKind.cancelled && frameTarget(view, start) === CancelCause.withdrawn)
	);
}

/** Values or credit of a stream may have been sent to the call's node already. */
const hasStreams = ({ bytes, view, start }: Frame): boolean => findStreams(bytes, view, start) !== undefined;
