/**
 * Decides where a call goes next: to the node that the scheduler chooses, to this node, to its gang, or into the pending
 * queue. The dispatcher then sends it.
 */
import { FailingRunners, type Frame, FrameKind, isSkeinError, isSuspension, type Placement } from "@skein/kernel";
import { excluding, recordChoice } from "./call-choice.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { GangCalls } from "./gang-calls.js";
import type { LocalCalls } from "./local-calls.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { PendingQueue } from "./pending-queue.js";
import { placeCall } from "./place-call.js";
import { type FailedPlacement, noThreads } from "./placement-errors.js";
import type { RetainedFrames } from "./retained-frames.js";
import { isShared } from "./send-frame.js";

export interface PlacingOwner {
	readonly here: Pick<LocalCalls, "lacksThreads">;
	readonly gangs: Pick<GangCalls, "holds" | "join">;
	/** Sends the call to the node with this name. */
	send(call: OutgoingCall, frame: Frame, node: string, preempts: boolean): void;
	/** Gives the call to this node, which is the only one that can run it. */
	sendHere(call: OutgoingCall, frame: Frame): void;
	/** Ends the call, because no node can take it. */
	unplaced(call: OutgoingCall, error: Error): void;
}

export class CallPlacing {
	readonly queue: PendingQueue;
	readonly failing: FailingNodes;
	readonly #options: DispatcherOptions;
	readonly #owner: PlacingOwner;

	constructor(options: DispatcherOptions, retained: RetainedFrames, owner: PlacingOwner) {
		this.#options = options;
		this.#owner = owner;
		this.failing = new FailingNodes(options.clock);
		this.queue = new PendingQueue(options, retained, {
			place: (call) => this.#placeNow(call, retained.get(call.call)!, this.failing.names()),
			unplaced: (call, error) => owner.unplaced(call, error),
		});
	}

	/** @param exclude the nodes that should not get the call if there are others */
	place(call: OutgoingCall, frame: Frame, exclude: readonly string[]): void {
		const { here, gangs } = this.#owner;
		if (call.plan.local || (frame.attachments !== undefined && isShared(frame))) {
			if (here.lacksThreads(call)) this.#owner.unplaced(call, noThreads(call, isShared(frame)));
			else {
				if (call.plan.booking !== undefined) recordChoice(call, frame, []);
				this.#owner.sendHere(call, frame);
			}
		} else if (call.plan.gang && gangs.holds(call)) gangs.join(call, frame);
		else if (!this.queue.lineUp(call, frame)) this.#placeNow(call, frame, exclude);
	}

	/** @internal The links to a node that has crashed break one after the other. A call that is sent over the last one would be lost, too. */
	onLinkLost(node: string, isBroken: boolean): void {
		if (this.#options.peer(node)?.connection.link === undefined) this.failing.forget(node);
		else if (isBroken) this.failing.avoid(node);
	}

	/** Places a call that need not wait for any other. */
	#placeNow(call: OutgoingCall, frame: Frame, exclude: readonly string[]): void {
		const { request } = call.plan;
		let placement: Placement;
		try {
			placement = placeCall(this.#options, call, exclude.length === 0 ? request : excluding(request, exclude));
		} catch (error) {
			this.#owner.unplaced(call, error as Error);
			return;
		}
		if (!placement.ok) {
			if (exclude.length === 0) this.#wait(call, frame, placement);
			else if (placement.code === "SKEIN_NODE_OVERLOADED" && this.failing.names().length > 0)
				this.queue.defer(call, frame);
			else this.#placeNow(call, frame, []);
			return;
		}
		if (call.plan.booking !== undefined) recordChoice(call, frame, placement.gpus);
		this.#owner.send(call, frame, placement.node, false);
	}

	/** A call of higher priority may preempt others if that helps. Otherwise it waits. */
	#wait(call: OutgoingCall, frame: Frame, placement: FailedPlacement): void {
		const node = this.queue.findNodeToPreempt(call, placement);
		if (node === undefined) this.queue.wait(call, frame, placement);
		else {
			recordChoice(call, frame, [], { preempts: true });
			this.#owner.send(call, frame, node, true);
		}
	}
}

const NONE: readonly string[] = [];

/** Remembers for the dispatcher on which nodes calls fail that work on others (`FailingRunners`). */
class FailingNodes extends FailingRunners<string> {
	answered({ node, entry }: OutgoingCall, kind: number, reply: Frame): void {
		if (kind === FrameKind.ok || isSuspension(reply)) this.worked(node!, entry.index);
		else if (kind === FrameKind.threw) this.failed(node!, entry.index);
	}

	/**
	 * Called when a call did not start on a node. It counts as a failure if the node could not load the function's
	 * module, but not if the node had no capacity, for example.
	 */
	refused(node: string, { entry }: OutgoingCall, error: Error): void {
		if (isSkeinError(error, "SKEIN_FUNCTION_LOAD")) this.failed(node, entry.index);
	}

	/** The nodes that get no calls at present, as long as there are others. */
	names(): readonly string[] {
		return this.any ? [...this.paused()] : NONE;
	}
}
