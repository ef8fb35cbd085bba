/**
 * A heap of nodes with the best one first. Any node can be found, moved and removed. A node is named by its position in
 * the state's list, which is called `position` here.
 *
 * Each entry has four entries below it. Those are next to each other in memory, together with the numbers that compare
 * them, so a heap of thousands needs few reads of memory.
 */

/** What all heaps of an index share. A node is in at most one heap. */
export interface HeapOrder {
	/** For each node. Decides between equal keys. No two nodes have the same rank. */
	readonly ranks: Int32Array;
	/** For each node, the key that it has when it joins a heap or moves in it. */
	readonly scores: Float64Array;
	/** For each node, its position in its heap. */
	readonly positions: Int32Array;
}

/**
 * The maximum number of nodes that a heap can tell apart. A rank of 32 bits times this number, plus the node's position, is still an
 * exact number.
 */
export const MAX_NODES = 2 ** 21;

export class SlotHeap {
	size = 0;
	/** Two numbers for each entry: its key, and its rank combined with the node's position. */
	#entries = new Float64Array(8);

	/** The heap must not be empty. */
	get best(): number {
		return positionIn(this.#entries[1]!);
	}

	get bestKey(): number {
		return this.#entries[0]!;
	}

	keyOf(position: number, { positions }: HeapOrder): number {
		return this.#entries[2 * positions[position]!]!;
	}

	add(position: number, order: HeapOrder): void {
		const at = this.size;
		if (2 * at === this.#entries.length) this.#grow();
		this.#entries[2 * at] = order.scores[position]!;
		this.#entries[2 * at + 1] = order.ranks[position]! * MAX_NODES + position;
		this.size += 1;
		this.#rise(at, order);
	}

	/** Moves a node whose score is at least as high as its key was. */
	raise(position: number, order: HeapOrder): void {
		const at = order.positions[position]!;
		this.#entries[2 * at] = order.scores[position]!;
		this.#rise(at, order);
	}

	/** Moves the best node down after its score has become lower than its key. */
	lowerBest(order: HeapOrder): void {
		this.#entries[0] = order.scores[this.best]!;
		this.#sink(0, order);
	}

	remove(position: number, order: HeapOrder): void {
		const entries = this.#entries;
		const at = order.positions[position]!;
		this.size -= 1;
		if (at === this.size) return;
		const key = entries[2 * this.size]!;
		const tie = entries[2 * this.size + 1]!;
		const ahead = key - entries[2 * at]!;
		const rises = ahead > 0 || (ahead === 0 && tie > entries[2 * at + 1]!);
		entries[2 * at] = key;
		entries[2 * at + 1] = tie;
		if (rises) this.#rise(at, order);
		else this.#sink(at, order);
	}

	/** Moves the entry at `from` up, and worse entries down. */
	#rise(from: number, { positions }: HeapOrder): void {
		const entries = this.#entries;
		const key = entries[2 * from]!;
		const tie = entries[2 * from + 1]!;
		let at = from;
		while (at > 0) {
			const above = (at - 1) >> 2;
			const other = entries[2 * above]!;
			const otherTie = entries[2 * above + 1]!;
			const ahead = key - other;
			if (ahead < 0 || (ahead === 0 && tie < otherTie)) break;
			entries[2 * at] = other;
			entries[2 * at + 1] = otherTie;
			positions[positionIn(otherTie)] = at;
			at = above;
		}
		entries[2 * at] = key;
		entries[2 * at + 1] = tie;
		positions[positionIn(tie)] = at;
	}

	/** Moves the entry at `from` down, and better entries up. */
	#sink(from: number, { positions }: HeapOrder): void {
		const entries = this.#entries;
		const { size } = this;
		const key = entries[2 * from]!;
		const tie = entries[2 * from + 1]!;
		let at = from;
		for (;;) {
			const first = 4 * at + 1;
			if (first >= size) break;
			const end = Math.min(first + 4, size);
			let best = first;
			let bestKey = entries[2 * first]!;
			let bestTie = entries[2 * first + 1]!;
			for (let below = first + 1; below < end; below += 1) {
				const ahead = entries[2 * below]! - bestKey;
				if (ahead > 0 || (ahead === 0 && entries[2 * below + 1]! > bestTie)) {
					best = below;
					bestKey = entries[2 * below]!;
					bestTie = entries[2 * below + 1]!;
				}
			}
			const ahead = bestKey - key;
			if (ahead < 0 || (ahead === 0 && bestTie < tie)) break;
			entries[2 * at] = bestKey;
			entries[2 * at + 1] = bestTie;
			positions[positionIn(bestTie)] = at;
			at = best;
		}
		entries[2 * at] = key;
		entries[2 * at + 1] = tie;
		positions[positionIn(tie)] = at;
	}

	#grow(): void {
		const entries = new Float64Array(2 * this.#entries.length);
		entries.set(this.#entries);
		this.#entries = entries;
	}
}

/** The node's position, taken from the second number of an entry. That number is negative if the rank is. */
const positionIn = (tie: number): number => tie - Math.floor(tie / MAX_NODES) * MAX_NODES;
