/**
 * Keeps the nodes in a state for which schedulers have indexes. Each time the view is read, only the nodes that changed
 * are read again.
 *
 * In a small cluster most calls use the plain view of the membership, which costs them nothing. Calls that are placed by
 * what runs on the nodes always need this view, because the plain one does not contain that.
 */
import type { CallGroup, ClusterView, NodeView } from "@skein/kernel";
import { createClusterState } from "@skein/scheduler";

/** A node's entry in the view, which changes. */
export interface ChangingNode extends NodeView {
	/** The number of changes so far. If it is absent, the node may have changed. */
	readonly version?: number;
	/** The number of changes of its functions, because these may be one set that changes. */
	readonly offersVersion?: number;
	/** Whether a call that runs there keeps other calls away. */
	readonly avoids: boolean;
	groups(): readonly CallGroup[] | undefined;
}

export interface CallsViewOptions {
	readonly self: ChangingNode;
	/** This value changes when other nodes have come or gone. */
	readonly plain: () => ClusterView;
	readonly others: () => readonly ChangingNode[];
	/** The other nodes that have changed since this set was emptied. */
	readonly changed: () => Set<ChangingNode>;
	/** Whether the view contains what runs on the nodes. */
	readonly includesCalls: boolean;
}

interface Seen {
	readonly node: ChangingNode;
	readonly version: number | undefined;
	readonly offersVersion: number | undefined;
	readonly copy: NodeView;
}

export class CallsView {
	readonly #options: CallsViewOptions;
	readonly #state = createClusterState();
	readonly #seen = new Map<string, Seen>();
	#plain: ClusterView | undefined;
	#changed: Set<ChangingNode> | undefined;

	constructor(options: CallsViewOptions) {
		this.#options = options;
	}

	get view(): ClusterView {
		const { self, plain, others, changed } = this.#options;
		this.#changed ??= changed();
		const nodes = plain();
		if (nodes !== this.#plain) {
			this.#plain = nodes;
			this.#refreshAll(others());
		} else for (const node of this.#changed) this.#refresh(node);
		if (this.#changed.size > 0) this.#changed.clear();
		this.#refresh(self);
		return this.#state.view;
	}

	#refreshAll(others: readonly ChangingNode[]): void {
		for (const node of others) this.#refresh(node);
		const names = new Set([this.#options.self.name, ...others.map(({ name }) => name)]);
		for (const name of [...this.#seen.keys()]) {
			if (names.has(name)) continue;
			this.#seen.delete(name);
			this.#state.remove(name);
		}
	}

	#refresh(node: ChangingNode): void {
		const { version, offersVersion } = node;
		const seen = this.#seen.get(node.name);
		const isKnown = seen !== undefined && seen.node === node;
		if (isKnown && this.#isUnchanged(node, seen)) return;
		const areSame = isKnown && seen.offersVersion === offersVersion;
		const functions = areSame ? seen.copy.functions : node.functions && new Set(node.functions);
		const copy = copyNode(node, functions, this.#options.includesCalls ? node.groups() : undefined);
		this.#seen.set(node.name, { node, version, offersVersion, copy });
		this.#state.set(copy);
	}

	#isUnchanged(node: ChangingNode, { version, copy }: Seen): boolean {
		if (node.version !== undefined) return node.version === version;
		return !this.#options.includesCalls && isLike(node, copy);
	}
}

/** Whether a node without a version has not changed, apart from the calls that run there. */
function isLike(node: NodeView, copy: NodeView): boolean {
	return (
		node.running === copy.running &&
		node.free === copy.free &&
		node.gpuFree === copy.gpuFree &&
		node.labels === copy.labels &&
		node.taints === copy.taints &&
		node.draining === copy.draining
	);
}

/** Each member is copied by name, because a changing node may be an instance of a class, whose getters a spread would miss. */
export function copyNode(
	node: NodeView,
	functions: ReadonlySet<string> | undefined,
	calls: readonly CallGroup[] | undefined,
): NodeView {
	const { name, labels, taints, capacity, gpus, threads, free, running, draining, gpuFree, services } = node;
	return {
		name,
		labels,
		taints,
		capacity,
		gpus,
		threads,
		free,
		running,
		draining,
		busy: node.busy === true,
		gpuFree,
		calls,
		...(functions === undefined ? {} : { functions, actorClasses: node.actorClasses }),
		...(services === undefined ? {} : { services }),
	};
}
