/** A FIFO queue as a doubly linked list. Each method but `insert` and `clear` takes constant time. */

/** The node of one value in its queue. */
export interface QueueNode<T> {
	readonly value: T;
	before: QueueNode<T> | undefined;
	behind: QueueNode<T> | undefined;
	hasLeft: boolean;
}

export class LinkedQueue<T> implements Iterable<T> {
	#first: QueueNode<T> | undefined;
	#last: QueueNode<T> | undefined;
	#size = 0;

	get size(): number {
		return this.#size;
	}

	/** The node of the first value, for `remove`. */
	get head(): QueueNode<T> | undefined {
		return this.#first;
	}

	get first(): T | undefined {
		return this.#first?.value;
	}

	get last(): T | undefined {
		return this.#last?.value;
	}

	push(value: T): QueueNode<T> {
		const place: QueueNode<T> = { value, before: this.#last, behind: undefined, hasLeft: false };
		if (this.#last === undefined) this.#first = place;
		else this.#last.behind = place;
		this.#last = place;
		this.#size += 1;
		return place;
	}

	/** Puts a value before the values at the end for which `isLater` is true. */
	insert(value: T, isLater: (other: T) => boolean): QueueNode<T> {
		let before = this.#last;
		while (before !== undefined && isLater(before.value)) before = before.before;
		if (before === undefined) return this.unshift(value);
		if (before.behind === undefined) return this.push(value);
		const place: QueueNode<T> = { value, before, behind: before.behind, hasLeft: false };
		before.behind.before = place;
		before.behind = place;
		this.#size += 1;
		return place;
	}

	/** Puts a value before all others. */
	unshift(value: T): QueueNode<T> {
		const place: QueueNode<T> = { value, before: undefined, behind: this.#first, hasLeft: false };
		if (this.#first === undefined) this.#last = place;
		else this.#first.before = place;
		this.#first = place;
		this.#size += 1;
		return place;
	}

	/** Removes the first value and returns it. Returns undefined if the line is empty. */
	shift(): T | undefined {
		const first = this.#first;
		if (first !== undefined) this.remove(first);
		return first?.value;
	}

	/** Returns false if the value is no longer in the queue. */
	remove(place: QueueNode<T>): boolean {
		if (place.hasLeft) return false;
		place.hasLeft = true;
		const { before, behind } = place;
		if (before === undefined) this.#first = behind;
		else before.behind = behind;
		if (behind === undefined) this.#last = before;
		else behind.before = before;
		this.#size -= 1;
		return true;
	}

	clear(): void {
		while (this.#first !== undefined) this.remove(this.#first);
	}

	/** The values in their order. They may be removed meanwhile. */
	*[Symbol.iterator](): Generator<T, void, undefined> {
		for (let place = this.#first; place !== undefined; place = place.behind) if (!place.hasLeft) yield place.value;
	}
}
