/**
 * The latest changes of the nodes of a state, for readers that keep numbers about all nodes. A node is named by its
 * position in the state's list.
 */
import type { CallGroup, NodeView } from "@skein/kernel";
import { countCalls } from "../topology/topology.js";

/** At least this many changes are remembered, and more if there are more nodes. It must be a power of two. */
const MIN_LOG_LENGTH = 1024;

/** The difference between two lists of calls: the groups that disappeared and the groups that are new. */
interface CallsChange {
	readonly gone: readonly CallGroup[];
	readonly come: readonly CallGroup[];
}

export interface ChangeReader {
	/**
	 * This is called for each change, the oldest first.
	 * @param at the number of the change
	 * @param steady whether name, labels, taints, threads and functions stayed the same
	 * @param last whether the node has not changed again since
	 */
	read(position: number, at: number, steady: boolean, last: boolean): void;
}

export class ChangeLog {
	/** The number of changes so far. */
	version = 0;
	/** The number of changes up to the last one that was not steady. */
	unsteady = 0;
	#positions = new Int32Array(MIN_LOG_LENGTH);
	#steady = new Uint8Array(MIN_LOG_LENGTH);
	/** The group of calls that disappeared with a change, and the new one. A change nearly always has at most one of each. */
	#gone: (CallGroup | undefined)[] = [];
	#come: (CallGroup | undefined)[] = [];
	/** For changes with more groups. */
	readonly #many = new Map<number, CallsChange>();
	#latest = new Float64Array(MIN_LOG_LENGTH);
	/** The number of the oldest change that is remembered. */
	#since = 0;

	note(position: number, before: NodeView | undefined, after: NodeView | undefined): void {
		if (position >= this.#positions.length) this.#grow(position);
		const at = this.version & (this.#positions.length - 1);
		const steady = before !== undefined && after !== undefined && isSteady(before, after);
		this.#positions[at] = position;
		this.#steady[at] = steady ? 1 : 0;
		this.#gone[at] = undefined;
		this.#come[at] = undefined;
		if (this.#many.size > 0) this.#many.delete(at);
		if (steady && before.calls !== after.calls) this.#noteCalls(at, before.calls, after.calls);
		this.#latest[position] = this.version;
		this.version += 1;
		if (!steady) this.unsteady = this.version;
		if (this.version - this.#since > this.#positions.length) this.#since = this.version - this.#positions.length;
	}

	/** Returns false if changes after that version are no longer remembered. */
	readSince(version: number, reader: ChangeReader): boolean {
		if (version < this.#since) return false;
		const mask = this.#positions.length - 1;
		for (let number = version; number < this.version; number += 1) {
			const at = number & mask;
			const position = this.#positions[at]!;
			reader.read(position, number, this.#steady[at] === 1, this.#latest[position] === number);
		}
		return true;
	}

	/** How many more calls accepted by the test a steady change brought to its node. The change must still be remembered. */
	callsBy(number: number, accepts: (call: CallGroup) => boolean): number {
		const at = number & (this.#positions.length - 1);
		const come = this.#come[at];
		const gone = this.#gone[at];
		let change = 0;
		if (come !== undefined && accepts(come)) change += come.count;
		if (gone !== undefined && accepts(gone)) change -= gone.count;
		if (this.#many.size === 0) return change;
		const many = this.#many.get(at);
		return many === undefined ? change : countCalls(many.come, accepts) - countCalls(many.gone, accepts);
	}

	#noteCalls(at: number, before = NONE, after = NONE): void {
		const length = Math.max(before.length, after.length);
		let first = 0;
		while (first < length && before[first] === after[first]) first += 1;
		let end = length;
		while (end > first + 1 && before[end - 1] === after[end - 1]) end -= 1;
		if (end - first > 1) {
			this.#many.set(at, {
				gone: differing(before, after, first, end),
				come: differing(after, before, first, end),
			});
			return;
		}
		this.#gone[at] = before[first];
		this.#come[at] = after[first];
	}

	/** Adds capacity for more nodes, and forgets what was remembered before. */
	#grow(position: number): void {
		let size = this.#positions.length;
		while (size <= position) size *= 2;
		this.#positions = new Int32Array(size);
		this.#steady = new Uint8Array(size);
		this.#latest = new Float64Array(size);
		this.#gone = [];
		this.#come = [];
		this.#many.clear();
		this.#since = this.version;
	}
}

function isSteady(before: NodeView, after: NodeView): boolean {
	return (
		before.labels === after.labels &&
		before.taints === after.taints &&
		before.name === after.name &&
		before.threads === after.threads &&
		before.functions === after.functions
	);
}

const NONE: readonly CallGroup[] = [];

/** The groups of `list` from `first` up to `end` that are not at the same position in `other`. */
function differing(list: readonly CallGroup[], other: readonly CallGroup[], first: number, end: number) {
	return list.slice(first, end).filter((group, index) => group !== other[first + index]);
}
