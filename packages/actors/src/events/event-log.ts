/** The latest events of one actor, and the memory budget that all such logs of a node or a listening process share. */

/** An encoded event. Undefined stands for one that was withdrawn or lost, so that listeners count it as missed. */
export type LogEntry = Uint8Array | undefined;

/** Consecutive events. A series numbers its events from 1, and the ids of series sort by the time of their start. */
export interface LogSlice {
	readonly series: string;
	/** The number of the first entry. */
	readonly first: number;
	readonly entries: readonly LogEntry[];
}

export const MAX_EVENT_BYTES: number = 2 ** 20;
const MAX_REPLAYED_EVENTS = 1_000;
const MAX_REPLAYED_BYTES = 2 ** 20;
const MAX_TOTAL_BYTES = 64 * 2 ** 20;
/** About the memory of an empty typed array. */
export const ENTRY_OVERHEAD_BYTES = 200;

export const lastOf = ({ first, entries }: LogSlice): number => first + entries.length - 1;

export const sizeOf = (entries: readonly LogEntry[]): number =>
	entries.reduce((sum, entry) => sum + ENTRY_OVERHEAD_BYTES + (entry?.length ?? 0), 0);

export class EventLog {
	readonly series: string;
	/** The number of the latest event, also if that is no longer retained. */
	last: number;
	readonly #budget: LogBudget;
	#entries: LogEntry[] = [];
	#bytes = 0;

	constructor(budget: LogBudget, series: string, last = 0) {
		this.#budget = budget;
		this.series = series;
		this.last = last;
	}

	/** Adds the events that the log does not have yet. */
	merge(slice: LogSlice): void {
		if (lastOf(slice) <= this.last) return;
		if (slice.first > this.last + 1) this.clear();
		const entries = this.#entries;
		for (const entry of slice.entries.slice(Math.max(0, this.last + 1 - slice.first))) {
			entries.push(entry);
			this.#bytes += entry?.length ?? 0;
			while (entries.length > MAX_REPLAYED_EVENTS || this.#bytes > MAX_REPLAYED_BYTES)
				this.#bytes -= entries.shift()?.length ?? 0;
		}
		this.last = lastOf(slice);
		this.#budget.charge(this, this.#bytes + entries.length * ENTRY_OVERHEAD_BYTES);
	}

	snapshot(): LogSlice {
		return { series: this.series, first: this.last + 1 - this.#entries.length, entries: [...this.#entries] };
	}

	/** Frees the events. The numbering continues. */
	clear(): void {
		this.#entries = [];
		this.#bytes = 0;
		this.#budget.release(this);
	}
}

/** Clears the logs that have been quiet longest when all of them together are too large. */
export class LogBudget {
	readonly #sizes = new Map<EventLog, number>();
	#total = 0;

	charge(log: EventLog, bytes: number): void {
		this.release(log);
		this.#sizes.set(log, bytes);
		this.#total += bytes;
		if (this.#total <= MAX_TOTAL_BYTES) return;
		// Finding the first key of a map is slow after many deletions, so each pass frees more than it has to.
		for (const oldest of this.#sizes.keys()) {
			if (this.#total <= 0.9 * MAX_TOTAL_BYTES) return;
			oldest.clear();
		}
	}

	release(log: EventLog): void {
		this.#total -= this.#sizes.get(log) ?? 0;
		this.#sizes.delete(log);
	}
}
