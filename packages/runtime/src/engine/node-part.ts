/** The part of an engine that runs calls: the threads, the inbox that admits calls to them, and the evictor. */
import {
	type CallGroup,
	type Clock,
	type GpuDevice,
	type Labels,
	type NodeDescription,
	type NodeView,
	type Pool,
	type ResourceAmounts,
	SkeinError,
	type Standing,
	type Taint,
	UNSCHEDULABLE,
} from "@skein/kernel";
import { type AdmittedCall, createNode, type Node } from "@skein/node";
import { evictionDelay, formatTaint, quotasOf } from "@skein/scheduler";
import type { ResolvedConfig } from "../config/resolved-config.js";
import { traceRuns } from "../trace/trace-runs.js";
import type { CallHosts } from "./call-hosts.js";
import type { Environment, TaskCalls } from "./environment.js";

export interface NodePart {
	readonly pool: Pool;
	/** Runs calls that are not for any thread. Undefined if there are no services and no threads for keys. */
	readonly hosts: CallHosts | undefined;
	readonly node: Node;
	/** The node as its own scheduler sees it. */
	readonly self: SelfView;
	/** Called when the labels or taints of the node have changed. */
	describe(description: NodeDescription): void;
}

export interface NodeEvents extends TaskCalls {
	/** The runtime that services get when they start. */
	readonly runtime: unknown;
	/** Called when the resources that the node has allocated change. */
	readonly onChange: () => void;
	/** Called when a call has started or ended. */
	readonly onLoad: () => void;
	/** Whether the call may run only on this node, whatever its taints are. */
	isBoundHere(call: AdmittedCall): boolean;
}

export function createNodePart(config: ResolvedConfig, environment: Environment, events: NodeEvents): NodePart {
	const { clock, callClock = clock, functions } = environment;
	const { maxCalls, stopGrace } = config.node;
	const pool = environment.createPool(events);
	const hosts = environment.createHosts?.(events, events.runtime, config);
	const functionOf = (target: number): string | undefined => functions.list[target]?.id;
	const node = createNode({
		description: { ...config.node, threads: config.pool.threads },
		pool,
		clock,
		maxCalls,
		stopGrace,
		quotas: quotasOf(config.tenants),
		functionOf,
		onChange: events.onChange,
		onLoad: events.onLoad,
	});
	traceRuns(node, functionOf);
	const self = new SelfView(node, config.services);
	const evictor = new Evictor({ node, clock: callClock, stays: (call) => events.isBoundHere(call) });
	evictor.update();
	return {
		pool,
		hosts,
		node,
		self,
		describe(description) {
			node.describe(description);
			self.labels = description.labels;
			self.taints = description.taints;
			evictor.update();
		},
	};
}

/** The scheduler that placed the call compares in the same way. */
const COMPARE = { comparisonOperators: true };

export interface EvictorOptions {
	readonly node: Node;
	readonly clock: Clock;
	/** Whether the call may stay whatever the taints are, because it may run only on this node. */
	readonly stays: (call: AdmittedCall) => boolean;
}

/**
 * Stops the calls on this node that do not tolerate one of its `NoExecute` taints, either at once or after the time for
 * which they tolerate it.
 *
 * V1  This time starts when the node has the taint and the call is there. Other changes do not start it again.
 */
export class Evictor {
	readonly #options: EvictorOptions;
	/** The time since which each call does not tolerate the taints. */
	readonly #since = new WeakMap<AdmittedCall, number>();

	constructor(options: EvictorOptions) {
		this.#options = options;
	}

	/** Called when the taints of the node have changed. */
	update(): void {
		const { node } = this.#options;
		const drives = node.description.taints.some(({ effect }) => effect === "NoExecute");
		node.watch(drives ? (call) => this.#evaluate(call) : undefined);
		for (const call of node.calls()) this.#evaluate(call);
	}

	#evaluate(call: AdmittedCall): void {
		const { node, clock, stays } = this.#options;
		const delay = evictionDelay(node.description.taints, call.claim?.tolerations ?? [], COMPARE);
		if (delay === undefined || stays(call)) {
			this.#since.delete(call);
			return;
		}
		const since = this.#since.get(call) ?? clock.now();
		this.#since.set(call, since);
		const left = since + delay * 1_000 - clock.now();
		if (left <= 0) this.#evict(call);
		else clock.schedule(left, () => this.#reevaluate(call));
	}

	#reevaluate(call: AdmittedCall): void {
		if (call.phase !== "done" && !call.stopping && this.#since.has(call)) this.#evaluate(call);
	}

	#evict(call: AdmittedCall): void {
		this.#options.node.stop(call, this.#verdict());
	}

	#verdict(): SkeinError {
		const { name, taints } = this.#options.node.description;
		const which = taints.filter(({ effect }) => effect === "NoExecute").map(formatTaint);
		const hint = which.includes(`${UNSCHEDULABLE}:NoExecute`) ? "; `skein drain` sets it when its --grace is over" : "";
		const message = `node ${name} has the taint ${which.join(", ")}, which the call does not tolerate, or no longer tolerates${hint}`;
		return new SkeinError("SKEIN_TASK_EVICTED", message);
	}
}

/** This node in its own view. It reads the node's resource ledger directly, without a copy. */
export class SelfView implements NodeView {
	readonly name: string;
	readonly capacity: ResourceAmounts;
	readonly gpus: readonly GpuDevice[] | undefined;
	readonly threads: number;
	/** The instance and the address are set before the node meets others. */
	instance = "";
	address = "";
	labels: Labels;
	taints: readonly Taint[];
	standing: Standing | undefined;
	/** @internal */
	detached = 0;
	readonly services: readonly string[];
	readonly #node: Node;
	#hasUnreachedSeeds = (): boolean => false;

	constructor(node: Node, services: readonly { readonly name: string }[] = []) {
		this.services = services.map(({ name }) => name);
		const { name, capacity, gpus, threads, labels, taints } = node.description;
		this.name = name;
		this.capacity = capacity;
		this.gpus = gpus;
		this.threads = threads;
		this.labels = labels;
		this.taints = taints;
		this.#node = node;
	}

	/** @internal */
	watchSeeds(hasUnreached: () => boolean): void {
		this.#hasUnreachedSeeds = hasUnreached;
	}

	/** @internal */
	get hasUnreachedSeeds(): boolean {
		return this.#hasUnreachedSeeds();
	}

	get free(): ResourceAmounts {
		return this.#node.free;
	}

	get gpuFree(): readonly number[] | undefined {
		return this.#node.gpuFree;
	}

	get running(): number {
		return this.#node.running;
	}

	get draining(): boolean {
		return this.#node.draining;
	}

	get avoids(): boolean {
		return this.#node.avoids;
	}

	/** Returns what runs here, in groups, as a new list each time. */
	groups(): readonly CallGroup[] | undefined {
		return this.#node.groups();
	}
}
