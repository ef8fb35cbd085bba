/**
 * The pending queue: calls that no node can take now. It decides which calls may wait, for how long, and which goes next.
 *
 * The dispatcher places them.
 */
import {
	type Explanation,
	type Frame,
	isCordoned,
	type NodeView,
	type PlacementRequest,
	warnOnce,
} from "@skein/kernel";
import { type ChangingNode, copyNode } from "../engine/calls-view.js";
import type { CallPlan } from "./call-plan.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { placeCall } from "./place-call.js";
import { type FailedPlacement, needsOtherNode, permanentFailure, tookTooLong } from "./placement-errors.js";
import type { RetainedFrames } from "./retained-frames.js";
import { TenantTurns, WaitingCalls } from "./waiting-calls.js";

/** After this many refusals in a row, a call waits for a change of the view instead of being placed at once. */
const MAX_REFUSALS_IN_A_ROW = 3;
/** How many milliseconds such a call waits if the view does not change. The same is true for a call whose node has just left. */
const RETRY_DELAY_MS = 20;

export interface PendingQueueOwner {
	/** Called when it is the call's turn. The call was removed, and must be added again if it still fits nowhere. */
	place(call: OutgoingCall): void;
	/** Called when a call may not wait any longer. The error says why. */
	unplaced(call: OutgoingCall, error: Error): void;
}

export class PendingQueue {
	readonly #options: DispatcherOptions;
	readonly #retained: RetainedFrames;
	readonly #owner: PendingQueueOwner;
	readonly #waiting: WaitingCalls;
	readonly #turns: TenantTurns | undefined;
	/** The calls whose waiting time is measured. */
	readonly #timed = new Set<OutgoingCall>();
	readonly #warned = new WeakSet<CallPlan>();
	/** True if the anti-affinity of a running call, which may be on any node, has made a call wait since the last change. */
	#waitsForAntiAffinity = false;

	constructor(options: DispatcherOptions, retained: RetainedFrames, owner: PendingQueueOwner) {
		const { scheduler, clock, maxPending, tenants = {} } = options;
		this.#options = options;
		this.#retained = retained;
		this.#owner = owner;
		this.#turns =
			Object.keys(tenants).length === 0 ? undefined : new TenantTurns(tenants, (call) => this.#mayHaveTurn(call));
		this.#waiting = new WaitingCalls({
			limit: maxPending,
			clock,
			place: (call) => owner.place(call),
			onAwaitsNode: (call, remove) => this.#limitJoinWait(call, remove),
			mayFit: (request, node) => scheduler.mayFit(request, node) || this.#mayPreempt(request, node as ChangingNode),
			turns: this.#turns,
		});
	}

	get size(): number {
		return this.#waiting.size;
	}

	/**
	 * Returns true if the call waits for its turn from now on. A call that needs resources queues after waiting calls of at least its
	 * priority, because free resources may be for them. It is placed in this turn, after them. If
	 * there are tenants, every call waits for its turn.
	 */
	lineUp(call: OutgoingCall, frame: Frame): boolean {
		if (this.#turns === undefined) {
			if (call.plan.booking === undefined || !this.#waiting.goBefore(call.priority)) return false;
		} else if (this.#turns.has(call)) return false;
		call.ownExtras().waiting = () => this.#explainTurn(call);
		if (this.#keep(call, frame)) this.#waiting.wake();
		return true;
	}

	/** Whether a call of higher priority waits, which may need the resources that this one asks for. */
	outranks(call: OutgoingCall): boolean {
		return call.plan.amounts !== undefined && this.#waiting.goBefore(call.priority + 1);
	}

	/** @internal The node on which a call that fits nowhere can preempt calls of lower priority. */
	findNodeToPreempt({ plan }: OutgoingCall, { code }: FailedPlacement): string | undefined {
		if (code !== "SKEIN_NODE_OVERLOADED" || plan.claim?.priority === undefined) return undefined;
		return this.#options.scheduler.preempt(plan.request, this.#options.view(true))?.node;
	}

	/** Adds a call that no node takes now, with the reasons. */
	wait(call: OutgoingCall, frame: Frame, placement: FailedPlacement): void {
		const awaitsNode = needsOtherNode(call, placement);
		if (awaitsNode && !this.#mayNodeJoin()) {
			this.#giveUp(call, placement);
			return;
		}
		const { scheduler, view } = this.#options;
		const { request, looks } = call.plan;
		this.#waitsForAntiAffinity ||= !looks && view(false).nodes.some((node) => scheduler.mayFit(request, node));
		call.ownExtras().waiting = () => placement.explain();
		this.#keep(call, frame, awaitsNode);
	}

	/**
	 * Called when a node has refused the call. Returns false if the call should be placed again at once. Otherwise it
	 * waits for a change of the view, or for a short time.
	 */
	defers(call: OutgoingCall, frame: Frame, { message }: Error): boolean {
		call.retreat();
		call.ownExtras().refusals += 1;
		if (call.extras.refusals % MAX_REFUSALS_IN_A_ROW !== 0) return false;
		call.ownExtras().waiting = () => ({ summary: message, scores: {}, rejections: {} });
		this.defer(call, frame);
		return true;
	}

	/** Lets the call wait for a change of the view, or for a short delay. */
	defer(call: OutgoingCall, frame: Frame): void {
		if (this.#keep(call, frame)) this.#waiting.wakeIn(RETRY_DELAY_MS);
	}

	/** @param changed the node if the change concerns one node only; otherwise any node may have joined, left or changed */
	wake(changed?: NodeView): void {
		const { draining, description } = this.#options.node;
		// The scheduler says that nothing fits a draining or cordoned node, but the calls of its own tasks may.
		this.#waiting.wake(draining || isCordoned(description) || this.#waitsForAntiAffinity ? undefined : changed);
		this.#waitsForAntiAffinity = false;
	}

	/** Says where the call runs, or why it waits, or where it would go now and why. */
	explain({ extras, plan, state, node, isRunning }: OutgoingCall): Explanation {
		const { scheduler, view } = this.#options;
		if (state === "done") return { summary: "it has finished", scores: {}, rejections: {} };
		if (isRunning) return { summary: `it runs on node ${node}`, scores: {}, rejections: {} };
		return extras.waiting?.() ?? scheduler.place(plan.request, view(plan.looks)).explain();
	}

	/** Called when a call that has waited here has ended. */
	leave(call: OutgoingCall): void {
		this.#waiting.remove(call);
		if (this.#timed.size > 0) this.#timed.delete(call);
		if (this.#turns?.done(call) === true) this.#waiting.wake();
	}

	/** Whether the node alone could take the call if it stopped calls of lower priority. */
	#mayPreempt(request: PlacementRequest, node: ChangingNode): boolean {
		if (!request.priority) return false;
		const nodes = [copyNode(node, node.functions, node.groups())];
		return this.#options.scheduler.preempt(request, { nodes }) !== undefined;
	}

	#mayNodeJoin(): boolean {
		const { joinTimeout, missingSeeds } = this.#options;
		return !this.#hasTriedAllNodes() || (missingSeeds().length > 0 && joinTimeout > 0);
	}

	/** Whether every address, and every node that was named there, was tried, so that the errors are known. */
	#hasTriedAllNodes(): boolean {
		const { missingSeeds, isMeeting } = this.#options;
		return !isMeeting() && missingSeeds().every(({ error }) => error !== undefined);
	}

	#limitJoinWait(call: OutgoingCall, remove: () => boolean): void {
		const { clock, joinTimeout } = this.#options;
		if (joinTimeout === 0) return;
		clock.schedule(joinTimeout, () => {
			if (!remove()) return;
			// With tenants, a call is placed only when it fits, so its node may have joined meanwhile.
			const refusal = this.#findRefusal(call);
			if (refusal !== undefined && needsOtherNode(call, refusal)) this.#giveUp(call, refusal);
			else this.defer(call, this.#retained.get(call.call)!);
		});
	}

	#giveUp(call: OutgoingCall, placement: FailedPlacement): void {
		const { missingSeeds, peers } = this.#options;
		this.#owner.unplaced(call, permanentFailure(call, placement, peers(), missingSeeds()));
	}

	/** With tenants, a call that no node can run waits for one, because programs rely on that. */
	#mayHaveTurn(call: OutgoingCall): boolean {
		const refusal = this.#findRefusal(call);
		if (refusal === undefined || this.findNodeToPreempt(call, refusal) !== undefined) return true;
		if (!needsOtherNode(call, refusal) || this.#warned.has(call.plan) || !this.#hasTriedAllNodes()) return false;
		this.#warned.add(call.plan);
		const { missingSeeds, peers } = this.#options;
		const { message, code } = permanentFailure(call, refusal, peers(), missingSeeds());
		const advice =
			"Because `tenants` is set, the call waits for such a node. Limit that with a timeout, or confirm it with waitForNodes()";
		warnOnce(`${message}. ${advice}`, code, call.entry.id);
		return false;
	}

	/** Undefined if a node can take the call now. */
	#findRefusal(call: OutgoingCall): FailedPlacement | undefined {
		try {
			const placement = placeCall(this.#options, call);
			return placement.ok ? undefined : placement;
		} catch {
			// A score of the program has thrown. The call fails with that error when it is placed.
			return undefined;
		}
	}

	#keep(call: OutgoingCall, frame: Frame, awaitsNode = false): boolean {
		call.ownExtras().hasWaited = true;
		try {
			this.#waiting.add(call, awaitsNode);
			this.#retained.keep(call.call, frame);
		} catch (error) {
			this.#owner.unplaced(call, error as Error);
			return false;
		}
		if (call.plan.pendingTimeout > 0 && !this.#timed.has(call)) this.#measure(call);
		return true;
	}

	/** The time counts from the first wait. If it is over while the call runs, the call may not wait again. */
	#measure(call: OutgoingCall): void {
		const { pendingTimeout } = call.plan;
		this.#timed.add(call);
		this.#options.clock.schedule(pendingTimeout, () => {
			if (!this.#timed.delete(call) || !this.#waiting.remove(call)) return;
			this.#owner.unplaced(call, tookTooLong(call, pendingTimeout));
		});
	}

	#explainTurn(call: OutgoingCall): Explanation {
		const { scheduler, view } = this.#options;
		const quota = this.#turns?.reasonFor(call);
		const now = scheduler.place(call.plan.request, view(call.plan.looks)).explain();
		return quota === undefined ? now : { ...now, summary: `${quota}; ${now.summary}` };
	}
}
