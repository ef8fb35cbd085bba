/**
 * Waiting calls. Those of higher priority come first, and among equals the one that arrived first.
 *
 * Calls with the same request wait in one line. Only the first of them has to be checked, so the calls behind it cost
 * nothing.
 */
import { LinkedQueue, type QueueNode } from "@skein/kernel";

interface Entry<C> {
	readonly call: C;
	/** Its position among the calls of its priority. */
	readonly at: number;
}

/** The lines by their request. */
type Level<C> = Map<unknown, LinkedQueue<Entry<C>>>;

export class PriorityQueue<C extends { readonly request: unknown }> {
	readonly #entries = new Map<C, QueueNode<Entry<C>>>();
	readonly #levels = new Map<number, Level<C>>();
	/** The priorities in use, the highest first. */
	#priorities: readonly number[] = [];
	#added = 0;

	get empty(): boolean {
		return this.#entries.size === 0;
	}

	/** The result is undefined if no call waits. */
	get highestPriority(): number | undefined {
		return this.#priorities[0];
	}

	/** @param at its position. By default it is the number of calls that have arrived before it */
	add(call: C, priority: number, at: number = this.#added): void {
		const level = this.#levels.get(priority) ?? this.#open(priority);
		const line = level.get(call.request) ?? new LinkedQueue<Entry<C>>();
		level.set(call.request, line);
		this.#entries.set(
			call,
			line.insert({ call, at }, (other) => other.at > at),
		);
		this.#added += 1;
	}

	delete(call: C, priority: number): boolean {
		const entry = this.#entries.get(call);
		if (entry === undefined) return false;
		this.#entries.delete(call);
		const level = this.#levels.get(priority)!;
		const line = level.get(call.request)!;
		line.remove(entry);
		if (line.size === 0) level.delete(call.request);
		if (level.size === 0) this.#close(priority);
		return true;
	}

	/** The first call of each line. */
	*firsts(): Generator<C> {
		for (const priority of this.#priorities) {
			const firsts = [...this.#levels.get(priority)!.values()].map((line) => line.first!);
			// The oldest call can usually run, so the others are sorted only if it cannot.
			yield firsts.reduce((a, b) => (b.at < a.at ? b : a)).call;
			if (firsts.length === 1) continue;
			for (const { call } of firsts.sort((a, b) => a.at - b.at).slice(1)) yield call;
		}
	}

	#open(priority: number): Level<C> {
		const level: Level<C> = new Map();
		this.#levels.set(priority, level);
		this.#priorities = [...this.#levels.keys()].sort((a, b) => b - a);
		return level;
	}

	#close(priority: number): void {
		this.#levels.delete(priority);
		this.#priorities = this.#priorities.filter((one) => one !== priority);
	}
}
