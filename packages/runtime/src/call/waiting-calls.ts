/**
 * Calls that no node can take now, by priority, and then in the order of their arrival. A change of the view wakes the
 * calls that it can help, once per turn.
 *
 * W1  at most `limit` calls wait.
 * W2  a woken call no longer waits. It is added again if it still fits nowhere, and it keeps its position.
 * W3  among calls with equal requests, none is placed after one that had to wait again in the same turn. So a change
 *     costs as much as the calls that it helps, however many wait.
 * W4  a call that joins the queue is placed in the same turn, after those that go before it.
 * W5  calls that wait for a node to join have a queue of their own. So each call in a queue learns that no present node
 *     can run it, or that one can now.
 * W6  calls that have come back from a node are older than those that were never sent. So they go first, in the order in
 *     which they were made, and have queues of their own.
 */
import { type Clock, type NodeView, type PlacementRequest, type ResourceAmounts, warnOnce } from "@skein/kernel";
import {
	type CallQueue,
	createCallQueue,
	PriorityQueue,
	type QueuedCall,
	quotasOf,
	type TenantOptions,
} from "@skein/scheduler";
import type { OutgoingCall } from "./outgoing-call.js";
import { overloaded } from "./placement-errors.js";

export interface WaitingOptions {
	readonly limit: number;
	readonly clock: Clock;
	readonly place: (call: OutgoingCall) => void;
	/** Called for a call that begins to wait for a node to join. `remove` returns false if it no longer waits for that. */
	readonly onAwaitsNode: (call: OutgoingCall, remove: () => boolean) => void;
	/** Whether the node alone could take such a call now, if necessary by preemption. */
	readonly mayFit: (request: PlacementRequest, node: NodeView) => boolean;
	/** Decides whose turn it is if tenants share the cluster. By default, priority and age decide. */
	readonly turns?: TenantTurns | undefined;
}

/** Finds the call whose turn it is. `unplaceable` has the keys of the requests for which there is no capacity. */
type NextCall = (unplaceable: Set<string>) => Waiting | undefined;

interface Waiting {
	readonly call: OutgoingCall;
	/** The key of its queue. Calls from `place()` have equal requests, but not the same object. */
	readonly request: string;
	readonly priority: number;
	readonly awaitsNode: boolean;
}

export class WaitingCalls {
	readonly #options: WaitingOptions;
	readonly #calls = new Map<OutgoingCall, Waiting>();
	readonly #byPriority = new PriorityQueue<Waiting>();
	/** The call that is being placed. It keeps its position in its queue until it is known whether it must wait again. */
	#woken: Waiting | undefined;
	/** The nodes that have changed since calls were last placed. Undefined if anything may have changed. */
	#changed: Set<NodeView> | undefined = new Set();
	#waking = false;

	constructor(options: WaitingOptions) {
		this.#options = options;
	}

	get size(): number {
		return this.#calls.size;
	}

	/** Whether a waiting call goes before one of this priority that arrives now. */
	goBefore(priority: number): boolean {
		return this.#calls.size > 0 && this.#byPriority.highestPriority! >= priority;
	}

	/**
	 * @param awaitsNode true if the call fails unless a node joins that can run it
	 * @throws SKEIN_OVERLOADED
	 */
	add(call: OutgoingCall, awaitsNode: boolean): void {
		if (this.#calls.size >= this.#options.limit) throw overloaded(this.#calls.size);
		call.retreat();
		this.#options.turns?.add(call);
		if (this.#woken?.call === call && this.#woken.awaitsNode === awaitsNode) {
			this.#calls.set(call, this.#woken);
			this.#woken = undefined;
			return;
		}
		const { hasReturned } = call.extras;
		const text = hasReturned ? `back ${textOf(call.plan.request)}` : textOf(call.plan.request);
		const request = awaitsNode ? `join ${text}` : call.plan.waitForNodes ? `wait ${text}` : text;
		const waiting = { call, request, priority: call.priority, awaitsNode };
		this.#calls.set(call, waiting);
		this.#byPriority.add(waiting, waiting.priority, hasReturned ? Number.MIN_SAFE_INTEGER + call.sequence : undefined);
		if (awaitsNode) this.#options.onAwaitsNode(call, () => this.#calls.get(call) === waiting && this.remove(call));
	}

	/** Returns false if the call was not waiting. */
	remove(call: OutgoingCall): boolean {
		this.#options.turns?.remove(call);
		const waiting = this.#calls.get(call);
		if (waiting === undefined) return false;
		this.#calls.delete(call);
		this.#byPriority.delete(waiting, waiting.priority);
		return true;
	}

	/** @param changed the node if the change concerns one node only; otherwise any node may have joined, left or changed */
	wake(changed?: NodeView): void {
		if (this.#calls.size === 0) return;
		if (changed === undefined) this.#changed = undefined;
		else this.#changed?.add(changed);
		if (this.#waking) return;
		this.#waking = true;
		queueMicrotask(() => this.#placeAll());
	}

	/** For calls that wait although no change of the view may come. */
	wakeIn(milliseconds: number): void {
		this.#options.clock.schedule(milliseconds, () => this.wake());
	}

	#placeAll(): void {
		this.#waking = false;
		const changed = this.#changed && [...this.#changed];
		this.#changed = new Set();
		const unplaceable = new Set<string>();
		const next =
			this.#options.turns === undefined ? this.#nextByPriority(changed) : this.#nextByTurn(this.#options.turns);
		for (let waiting = next(unplaceable); waiting !== undefined; waiting = next(unplaceable)) {
			this.#calls.delete(waiting.call);
			this.#woken = waiting;
			this.#options.place(waiting.call);
			if (this.#woken === waiting) this.#byPriority.delete(waiting, waiting.priority);
			else unplaceable.add(waiting.request);
			this.#woken = undefined;
		}
	}

	/** A change of one node is not enough to choose a tenant, so all waiting calls are considered. */
	#nextByTurn(turns: TenantTurns): NextCall {
		return (unplaceable) => {
			const call = turns.next((call) => !unplaceable.has(this.#calls.get(call)!.request));
			return call && this.#calls.get(call);
		};
	}

	#nextByPriority(changed: readonly NodeView[] | undefined): NextCall {
		// This is asked again after each placement, because the calls before have taken free capacity. For calls whose
		// placement depends on what runs elsewhere, any change counts.
		const isHelped = ({ call }: Waiting): boolean =>
			changed === undefined || call.plan.looks || changed.some((node) => this.#options.mayFit(call.plan.request, node));
		return (unplaceable) => {
			for (const waiting of this.#byPriority.firsts()) {
				if (unplaceable.has(waiting.request)) continue;
				if (isHelped(waiting)) return waiting;
				unplaceable.add(waiting.request);
			}
			return undefined;
		};
	}
}

const texts = new WeakMap<PlacementRequest, string>();

function textOf(request: PlacementRequest): string {
	let text = texts.get(request);
	if (text === undefined) {
		text = JSON.stringify(request);
		texts.set(request, text);
	}
	return text;
}

interface Turn extends QueuedCall {
	readonly call: OutgoingCall;
}

/** Decides whose call goes next when tenants share the cluster: by their weights, and within their quotas. */
export class TenantTurns {
	readonly #queue: CallQueue<Turn>;
	readonly #quotas: Readonly<Record<string, ResourceAmounts>>;
	readonly #fits: (call: OutgoingCall) => boolean;
	readonly #waiting = new Map<OutgoingCall, Turn>();
	/** The calls whose turn has come, until they have ended or wait again. */
	readonly #taken = new Map<OutgoingCall, Turn>();

	/** @throws SKEIN_SCHEDULER_INVALID */
	constructor(tenants: Readonly<Record<string, TenantOptions>>, fits: (call: OutgoingCall) => boolean) {
		this.#queue = createCallQueue<Turn>({ tenants });
		this.#quotas = quotasOf(tenants);
		this.#fits = fits;
	}

	/** Whether the turn of the call has come. */
	has(call: OutgoingCall): boolean {
		return this.#taken.has(call);
	}

	add(call: OutgoingCall): void {
		this.done(call);
		const turn = { call, request: call.plan.request };
		this.#waiting.set(call, turn);
		this.#queue.add(turn);
		if (call.plan.amounts !== undefined) this.#warnIfAboveQuota(call, call.plan.amounts);
	}

	remove(call: OutgoingCall): void {
		const turn = this.#waiting.get(call);
		if (turn === undefined) return;
		this.#waiting.delete(call);
		this.#queue.remove(turn);
	}

	/** Returns the next call among those that `isWanted` accepts and that some node can take now. */
	next(isWanted: (call: OutgoingCall) => boolean): OutgoingCall | undefined {
		const turn = this.#queue.next(({ call }) => isWanted(call) && this.#fits(call))?.call;
		if (turn === undefined) return undefined;
		this.#waiting.delete(turn.call);
		this.#taken.set(turn.call, turn);
		return turn.call;
	}

	/** Called for a call whose turn had come and that holds nothing any more. Returns false for any other call. */
	done(call: OutgoingCall): boolean {
		const turn = this.#taken.get(call);
		if (turn === undefined) return false;
		this.#taken.delete(call);
		this.#queue.done(turn);
		return true;
	}

	/** Why a call must wait although some node could take it. Undefined if it need not wait. */
	reasonFor(call: OutgoingCall): string | undefined {
		const turn = this.#waiting.get(call);
		return turn && this.#queue.reasonFor(turn);
	}

	/** The turn of such a call never comes. */
	#warnIfAboveQuota({ plan, entry }: OutgoingCall, amounts: ResourceAmounts): void {
		const { tenant = "" } = plan.request;
		for (const [name, limit] of Object.entries(this.#quotas[tenant] ?? {})) {
			if ((amounts[name] ?? 0) <= limit) continue;
			const why = `needs more ${name} than the whole quota of tenant ${JSON.stringify(tenant)}`;
			const message = `${entry.id} ${why}, so the call waits until it times out or is aborted. Request less, or raise the quota in \`tenants\``;
			warnOnce(message, "SKEIN_UNSCHEDULABLE");
		}
	}
}
