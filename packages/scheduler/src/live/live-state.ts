/**
 * The nodes of a cluster, which change, and views of them. A view is immutable and costs no copy until it is read.
 *
 * L1  a view shows the nodes as they were when it was taken, whatever changes later.
 * L2  each change is recorded, so that whoever keeps numbers about all nodes rechecks only those that changed.
 * L3  an old view keeps the changes since then in memory, up to about the size of one copy of all nodes.
 */
import type { ClusterView, NodeView } from "@skein/kernel";
import { isAvoided } from "../score/node-score.js";
import { avoidedKeys } from "../topology/avoided.js";
import { ChangeLog, type ChangeReader } from "./change-log.js";

/** After this many changes, all nodes are copied for older views. With more nodes it happens after more changes. */
const COPY_AFTER_CHANGES = 1024;

/** A mutable set of nodes with immutable views for the scheduler. `createClusterState` returns it. */
export interface ClusterState {
	/** The nodes as they are now. */
	readonly view: ClusterView;
	/** Adds a node, or replaces the one with the same name. The object and everything in it must not change afterwards. */
	set(node: NodeView): void;
	/** Removes a node. Returns whether there was one with this name. */
	remove(name: string): boolean;
	/** Returns the node with this name, or undefined. */
	get(name: string): NodeView | undefined;
}

export class LiveState implements ClusterState {
	/** The nodes as they are now. Their order may change: when a node is removed, the last one takes its position. */
	readonly nodes: NodeView[];
	readonly log = new ChangeLog();
	#positions: Map<string, number> | undefined;
	/** Whoever places a call on a node, or asks for the node, usually changes it next, so its position is remembered. */
	#lastName: string | undefined;
	#lastPosition: number | undefined;
	/**
	 * The next change will be written here. A new view keeps a reference to this object and finds all later changes
	 * from it.
	 */
	#tail = new ViewChange();
	#sinceCopy = 0;
	#view: LiveView<LiveState> | undefined;
	/** The number of nodes with a `PreferNoSchedule` taint. */
	#tainted = 0;
	readonly #avoided = new Map<string, number>();
	#avoidedKeys: readonly string[] = [];

	constructor(nodes: readonly NodeView[] = []) {
		this.nodes = [...nodes];
		for (const node of nodes) {
			if (node.calls !== undefined) this.#noteAvoided(undefined, node);
			if (isAvoided(node)) this.#tainted += 1;
		}
	}

	/** Whether calls should rather not go to some node. */
	get areSomeAvoided(): boolean {
		return this.#tainted > 0;
	}

	get view(): ClusterView {
		this.#view ??= new LiveView(this, this.log.version, this.#tail);
		return this.#view;
	}

	/** The labels that appear in running calls' rules against other calls, sorted. When they change, this is a new list. */
	get avoidedKeys(): readonly string[] {
		return this.#avoidedKeys;
	}

	get(name: string): NodeView | undefined {
		const position = this.#positionOf(name);
		return position === undefined ? undefined : this.nodes[position];
	}

	set(node: NodeView): void {
		this.put(this.#positionOf(node.name) ?? this.nodes.length, node);
	}

	remove(name: string): boolean {
		const position = this.#positionOf(name);
		if (position === undefined) return false;
		const last = this.nodes.length - 1;
		const moved = this.nodes[last]!;
		this.#lastName = undefined;
		this.#positions?.delete(name);
		if (position !== last) this.put(position, moved);
		this.#note(last, moved, undefined);
		this.nodes.length = last;
		return true;
	}

	/** Replaces the node at a position, or adds one at the end. */
	put(position: number, node: NodeView): void {
		const before = this.nodes[position];
		this.#note(position, before, node);
		this.nodes[position] = node;
		if (before?.name !== node.name) this.#positions?.set(node.name, position);
	}

	/** Records that a call was placed on the node at this position. */
	chose(position: number): void {
		this.#lastName = this.nodes[position]!.name;
		this.#lastPosition = position;
	}

	#positionOf(name: string): number | undefined {
		if (name === this.#lastName && this.#lastPosition !== undefined) return this.#lastPosition;
		this.#positions ??= new Map(this.nodes.map((node, position) => [node.name, position]));
		this.#lastName = name;
		this.#lastPosition = this.#positions.get(name);
		return this.#lastPosition;
	}

	#note(position: number, before: NodeView | undefined, after: NodeView | undefined): void {
		this.log.note(position, before, after);
		if (before?.taints !== after?.taints)
			this.#tainted += (after && isAvoided(after) ? 1 : 0) - (before && isAvoided(before) ? 1 : 0);
		if (before?.calls !== after?.calls) this.#noteAvoided(before, after);
		this.#keepForOldViews(position, before);
	}

	#keepForOldViews(position: number, before: NodeView | undefined): void {
		this.#view = undefined;
		this.#sinceCopy += 1;
		if (this.#sinceCopy > Math.max(COPY_AFTER_CHANGES, this.nodes.length)) {
			this.#tail.copy = [...this.nodes];
			this.#tail = new ViewChange();
			this.#sinceCopy = 0;
		}
		const next = new ViewChange();
		this.#tail.position = position;
		this.#tail.before = before;
		this.#tail.next = next;
		this.#tail = next;
	}

	#noteAvoided(before: NodeView | undefined, after: NodeView | undefined): void {
		const gone = before === undefined ? undefined : avoidedKeys(before);
		const come = after === undefined ? undefined : avoidedKeys(after);
		if (gone === undefined && come === undefined) return;
		for (const key of come ?? []) this.#avoided.set(key, (this.#avoided.get(key) ?? 0) + 1);
		for (const key of gone ?? []) this.#avoided.set(key, this.#avoided.get(key)! - 1);
		const keys = [...this.#avoided].filter(([, count]) => count > 0).map(([key]) => key);
		keys.sort();
		if (keys.join("\n") !== this.#avoidedKeys.join("\n")) this.#avoidedKeys = keys;
	}
}

/**
 * Creates a list of a cluster's nodes that can change, with immutable views of it.
 * Placing a call in a view of this state costs about the same with a thousand nodes as with ten thousand, because a
 * scheduler rechecks only the nodes that have changed.
 *
 * @example
 * const state = createClusterState(nodes);
 * const placement = scheduler.place(request, state.view);
 * state.set({ ...state.get("a")!, running: 4 });
 */
export function createClusterState(nodes: readonly NodeView[] = []): ClusterState {
	return new LiveState(nodes);
}

/** The changing list that a view shows. */
interface ChangingNodes {
	/** The nodes as they are now. */
	readonly nodes: readonly NodeView[];
	readonly log: { readonly version: number };
}

/** The nodes as they were at one moment. When the view is read, it takes the present nodes and undoes all later changes. */
export class LiveView<S extends ChangingNodes> implements ClusterView {
	readonly #state: S;
	readonly #version: number;
	readonly #from: ViewChange;
	#nodes: readonly NodeView[] | undefined;

	constructor(state: S, version: number, from: ViewChange) {
		this.#state = state;
		this.#version = version;
		this.#from = from;
	}

	get nodes(): readonly NodeView[] {
		this.#nodes ??= this.#restore();
		return this.#nodes;
	}

	/** The state behind the view, as long as nothing has changed since the view was taken. */
	get state(): S | undefined {
		return this.#state.log.version === this.#version ? this.#state : undefined;
	}

	#restore(): readonly NodeView[] {
		const later: ViewChange[] = [];
		let at = this.#from;
		while (at.next !== undefined) {
			later.push(at);
			at = at.next;
		}
		const nodes = [...(at.copy ?? this.#state.nodes)];
		for (const { position, before } of later.reverse()) {
			if (before === undefined) nodes.length = position;
			else nodes[position] = before;
		}
		return nodes;
	}
}

/**
 * One change of the nodes, as an older view needs it: the node that was there before. Each change refers to the next
 * one and not to the one before, so that memory is freed once no old view needs it.
 */
class ViewChange {
	/** -1 if the change has not happened yet. */
	position = -1;
	/** It is undefined if there was no node at this position. */
	before: NodeView | undefined = undefined;
	next: ViewChange | undefined = undefined;
	/** Set if the list of changes ends early. It then has all nodes as they were at that time. */
	copy: readonly NodeView[] | undefined = undefined;
}

/** Remembers up to which change a reader has followed the nodes of a state. Readers keep numbers about these nodes. */
export class ChangeFollower {
	/** The version of the state that the reader knows. */
	version: number;
	readonly #state: LiveState;
	/** How many nodes the reader has capacity for. */
	readonly #size: number;
	readonly #onlyUnsteady: boolean;
	#broken = false;

	/** @param onlyUnsteady true if the reader ignores steady changes */
	constructor(state: LiveState, size: number, onlyUnsteady = false) {
		this.#state = state;
		this.#size = size;
		this.#onlyUnsteady = onlyUnsteady;
		this.version = state.log.version;
	}

	/** Reads what has changed. Returns false if the reader must be created again. */
	catchUp(reader: ChangeReader): boolean {
		const { log, nodes } = this.#state;
		if (this.#broken || nodes.length > this.#size) return false;
		if (this.version === log.version) return true;
		const from = this.version;
		this.version = log.version;
		if (this.#onlyUnsteady && log.unsteady <= from) return true;
		// If a plugin throws, the reader has seen only some of the changes, so it must not be used again.
		this.#broken = true;
		this.#broken = !log.readSince(from, reader);
		return !this.#broken;
	}
}
