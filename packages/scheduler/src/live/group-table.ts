/** The groups of an index, found by what makes nodes alike. Groups without nodes are removed. */
import { type HeapOrder, SlotHeap } from "./slot-heap.js";

/** Up to this many groups are searched one by one, because building a string to find a group costs as much. */
const MAX_LINEAR_GROUPS = 12;

export class GroupTable {
	/** The groups that have nodes. */
	readonly groups: NodeGroup[] = [];
	readonly #byKey = new Map<string, NodeGroup>();

	/** The arrays are copied. */
	find(raws: readonly number[], marks: readonly number[]): NodeGroup {
		if (this.groups.length <= MAX_LINEAR_GROUPS) {
			for (let index = 0; index < this.groups.length; index += 1) {
				const group = this.groups[index]!;
				if (sameNumbers(group.raws, raws) && sameNumbers(group.marks, marks)) return group;
			}
		}
		const key = `${raws.join()}|${marks.join()}`;
		const known = this.#byKey.get(key);
		if (known !== undefined) return known;
		const group = new NodeGroup(key, [...raws], [...marks]);
		this.#byKey.set(key, group);
		return group;
	}

	add(group: NodeGroup, position: number, order: HeapOrder): void {
		if (group.at === -1) {
			group.at = this.groups.push(group) - 1;
			// The group had lost its last node and was removed, so it is added again.
			this.#byKey.set(group.key, group);
		}
		group.heap.add(position, order);
	}

	remove(group: NodeGroup, position: number, order: HeapOrder): void {
		group.heap.remove(position, order);
		if (group.heap.size > 0) return;
		const last = this.groups.pop()!;
		if (last !== group) {
			this.groups[group.at] = last;
			last.at = group.at;
		}
		group.at = -1;
		this.#byKey.delete(group.key);
	}
}

function sameNumbers(a: readonly number[], b: readonly number[]): boolean {
	for (let index = 0; index < a.length; index += 1) if (a[index] !== b[index]) return false;
	return true;
}

/**
 * Nodes that get the same result from every score that compares nodes and from every rule about other calls. So the
 * best node of a group is the one with the best score by itself.
 */
export class NodeGroup {
	readonly heap = new SlotHeap();
	readonly key: string;
	/** The ratings before scaling, in the order of the plan's `scaled`. */
	readonly raws: readonly number[];
	/**
	 * For each term, the number of the node's domain. If each node is a domain of its own, it is the number of calls
	 * there. -1 without the label.
	 */
	readonly marks: readonly number[];
	/** The group's position in the list of groups that are not empty. */
	at = -1;
	/** Whether the rules allowed its nodes in the last search. */
	allowed = false;
	/** The number of calls for each term in the last search. */
	readonly counts: Int32Array;
	/** Whether the preferences for an even spread rated its nodes in the last search. */
	rated = false;
	/** That rating before scaling, in the last search. */
	raw = 0;
	/** The weighted sum of the scores that compare nodes, in the last search. */
	bonus = 0;

	constructor(key: string, raws: readonly number[], marks: readonly number[]) {
		this.key = key;
		this.raws = raws;
		this.marks = marks;
		this.counts = new Int32Array(marks.length);
	}
}
