/**
 * Late binding between nodes: notices when a node is idle while calls of this caller wait for a thread on another one.
 * `planMoves` chooses the calls, and the `CallMover` moves them.
 *
 * R1  a round follows an event: a reply, or a change of the view. Nothing polls while calls merely wait.
 * R2  a call moves only after it has waited for MIN_WAIT_MS, so that bursts of short calls stay where they are.
 * R3  rounds take a small share of the main thread: they are further apart with more calls, and after rounds that moved
 *     nothing.
 */
import type { PlacementRequest, Timer } from "@skein/kernel";
import type { CallMover } from "./call-mover.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { OutgoingCall } from "./outgoing-call.js";
import type { PendingCalls } from "./pending-calls.js";
import { hasQueue, isIdle, type MoveRules, type NodeLoad, planMoves } from "./plan-moves.js";

const MIN_WAIT_MS = 4;
const MIN_DELAY_MS = 2;
const MAX_BACKOFF_MS = 64;
/** The delay of a round grows by a millisecond for this many calls, and for this many nodes. */
const CALLS_PER_MS = 1_000;
const NODES_PER_MS = 20;
/** How often one round asks the scheduler. Calls with the same options count once for each node. */
const MAX_CHECKS = 4_096;

export interface RebalancerOwner {
	readonly pending: Pick<PendingCalls, "size" | "values">;
	readonly mover: CallMover;
}

export class Rebalancer {
	/** False while there is no other node, or while a round is due anyway. Replies then need not be reported. */
	wantsReplies = false;
	readonly #options: DispatcherOptions;
	readonly #owner: RebalancerOwner;
	#timer: Timer | undefined;
	#backoff = MIN_DELAY_MS;
	/** The number of other nodes. */
	#peers = 0;

	constructor(options: DispatcherOptions, owner: RebalancerOwner) {
		this.#options = options;
		this.#owner = owner;
	}

	/** Called when nodes may have joined or left. */
	onMembers(): void {
		this.#peers = this.#options.peers().length;
		this.wantsReplies = this.#peers > 0 && this.#timer === undefined;
		this.wake();
	}

	/** Called when a node may have become idle, or may have got a queue. */
	wake(): void {
		if (!this.wantsReplies) return;
		const calls = this.#owner.pending.size;
		if (calls === 0) return;
		this.wantsReplies = false;
		const delay = this.#backoff + Math.floor(calls / CALLS_PER_MS + this.#peers / NODES_PER_MS);
		this.#timer = this.#options.clock.schedule(delay, this.#round);
	}

	close(): void {
		this.#timer?.cancel();
	}

	readonly #round = (): void => {
		this.#timer = undefined;
		this.wantsReplies = this.#peers > 0;
		const loads = this.#loads();
		if (!loads.some(isIdle) || !loads.some(hasQueue)) {
			this.#backoff = MIN_DELAY_MS;
			return;
		}
		const { mover } = this.#owner;
		const { queues, hasYoung } = this.#findQueues(loads);
		const moves = planMoves(loads, queues, this.#rules());
		this.#backoff = moves.length > 0 ? MIN_DELAY_MS : Math.min(MAX_BACKOFF_MS, 2 * this.#backoff);
		// The end of one call may end others, such as those that its task has made.
		for (const { call, to } of moves.sort((one, other) => byUrgency(one.call, other.call, 1)))
			if (mover.isMovable(call)) mover.move(call, to);
		if (hasYoung || moves.length > 0) this.wake();
	};

	/** The nodes with threads that can be asked now. */
	#loads(): NodeLoad[] {
		const { node, peers } = this.#options;
		const { name, threads } = node.description;
		const others = peers().filter(({ connection, busy }) => connection.link !== undefined && !busy);
		return [{ name, threads, running: node.running, suspended: node.suspended }, ...others]
			.filter(({ threads }) => threads > 0)
			.map(({ name, threads, running, suspended = 0 }) => ({
				name,
				threads,
				running,
				active: Math.max(0, running - suspended),
			}));
	}

	/** Also counts the calls that are being withdrawn for their new nodes, so that those do not look idle meanwhile. */
	#findQueues(loads: readonly NodeLoad[]): { queues: Map<string, OutgoingCall[]>; hasYoung: boolean } {
		const { pending, mover } = this.#owner;
		const byName = new Map(loads.map((load) => [load.name, load]));
		const queues = new Map<string, OutgoingCall[]>();
		const latest = this.#options.clock.now() - MIN_WAIT_MS;
		let hasYoung = false;
		for (const call of pending.values()) {
			const load = call.node === undefined ? undefined : byName.get(call.node);
			if (load === undefined) continue;
			const { move } = call.extras;
			if (move?.state === "asked") {
				addCalls(load, -1);
				addCalls(byName.get(move.to), 1);
			} else if (!hasQueue(load) || !mover.isMovable(call)) continue;
			else if (call.entered!.at > latest) hasYoung = true;
			else if (queues.get(load.name)?.push(call) === undefined) queues.set(load.name, [call]);
		}
		// The newest calls would wait longest, and are the least likely to have started.
		for (const calls of queues.values()) calls.sort((one, other) => byUrgency(one, other, -1));
		return { queues, hasYoung };
	}

	#rules(): MoveRules<OutgoingCall> {
		const { mover } = this.#owner;
		const known = new Map<PlacementRequest, Map<string, boolean>>();
		let checks = 0;
		return {
			fills: ({ plan }) => plan.amounts !== undefined,
			accepts(call, node) {
				const verdicts = known.get(call.plan.request) ?? new Map<string, boolean>();
				if (!verdicts.has(node) && checks < MAX_CHECKS) {
					checks += 1;
					verdicts.set(node, mover.accepts(call, node));
					known.set(call.plan.request, verdicts);
				}
				return verdicts.get(node) === true;
			},
		};
	}
}

function addCalls(load: NodeLoad | undefined, count: number): void {
	if (load === undefined) return;
	load.running += count;
	load.active = Math.max(0, load.active + count);
}

/** Higher priorities first. @param direction 1 puts older calls first among equals, and -1 newer ones */
const byUrgency = (one: OutgoingCall, other: OutgoingCall, direction: 1 | -1): number =>
	other.priority - one.priority || direction * (one.made!.at - other.made!.at || one.sequence - other.sequence);
