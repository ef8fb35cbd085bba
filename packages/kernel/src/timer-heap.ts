/** A binary heap of timers, for clocks that keep many of them. Adding and removing a timer takes O(log n). */

export interface HeapTimer {
	readonly at: number;
	/** Counts the timers of a heap, so that equal times have an order. */
	readonly order: number;
	readonly callback: () => void;
	/** The timer's position in the heap. -1 if it is not in the heap. */
	position: number;
}

/** Timers in the order in which they are due. Timers with the same time are in FIFO order. */
export class TimerHeap {
	readonly #timers: HeapTimer[] = [];
	#added = 0;

	get size(): number {
		return this.#timers.length;
	}

	get first(): HeapTimer | undefined {
		return this.#timers[0];
	}

	add(at: number, callback: () => void): HeapTimer {
		this.#added += 1;
		const timer = { at, order: this.#added, callback, position: -1 };
		this.#rise(timer, this.#timers.length);
		return timer;
	}

	/** Returns false if the timer is not in the heap. */
	remove(timer: HeapTimer): boolean {
		const { position } = timer;
		if (position < 0) return false;
		timer.position = -1;
		const last = this.#timers.pop()!;
		if (last === timer) return true;
		const above = this.#timers[(position - 1) >> 1];
		if (position > 0 && isBefore(last, above!)) this.#rise(last, position);
		else this.#sink(last, position);
		return true;
	}

	#rise(timer: HeapTimer, from: number): void {
		let position = from;
		while (position > 0) {
			const above = this.#timers[(position - 1) >> 1]!;
			if (!isBefore(timer, above)) break;
			this.#put(above, position);
			position = (position - 1) >> 1;
		}
		this.#put(timer, position);
	}

	#sink(timer: HeapTimer, from: number): void {
		let position = from;
		for (;;) {
			const left = this.#timers[2 * position + 1];
			const right = this.#timers[2 * position + 2];
			const next = left !== undefined && right !== undefined && isBefore(right, left) ? right : left;
			if (next === undefined || !isBefore(next, timer)) break;
			const below = next.position;
			this.#put(next, position);
			position = below;
		}
		this.#put(timer, position);
	}

	#put(timer: HeapTimer, position: number): void {
		this.#timers[position] = timer;
		timer.position = position;
	}
}

const isBefore = (one: HeapTimer, other: HeapTimer): boolean =>
	one.at < other.at || (one.at === other.at && one.order < other.order);
