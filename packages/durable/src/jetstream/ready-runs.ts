/**
 * This node knows the runs with a rank that are due. The one with the greatest priority is the next one, and of two with
 * the same priority the one that was stored first. Groups whose limit is reached are skipped.
 */
import type { Rank } from "../run-records.js";

export interface ReadyRun {
	readonly id: string;
	/** The number of its record. */
	readonly sequence: number;
	readonly rank: Rank;
}

interface RankQueue {
	readonly rank: Rank;
	/** Those that were put back, which go first. */
	readonly requeued: Map<string, ReadyRun>;
	/** By id, the oldest one first. */
	readonly runs: Map<string, ReadyRun>;
}

export class ReadyRuns {
	readonly #queues = new Map<string, RankQueue>();
	/** Until when groups must wait, in milliseconds since 1970, and which of their runs need not. */
	readonly #held = new Map<string, { readonly until: number; readonly except: readonly string[] }>();
	/** The groups of which a run is being admitted. */
	readonly #locked = new Set<string>();

	get isEmpty(): boolean {
		return this.#queues.size === 0;
	}

	/** A record that is already known keeps its place. */
	add(run: ReadyRun): void {
		const { requeued, runs } = this.#queueOf(run);
		if ((requeued.get(run.id) ?? runs.get(run.id))?.sequence === run.sequence) return;
		this.remove(run);
		this.#queueOf(run).runs.set(run.id, run);
	}

	/** Returns a run that was taken but could not start yet, unless a later record of it has come meanwhile. */
	putBack(run: ReadyRun): void {
		const { requeued, runs } = this.#queueOf(run);
		if (((requeued.get(run.id) ?? runs.get(run.id))?.sequence ?? 0) <= run.sequence) requeued.set(run.id, run);
	}

	/** Removes and returns the next run with at least this priority. Undefined if none may start at `now`. */
	take(now: number, lowest: number): ReadyRun | undefined {
		let best: ReadyRun | undefined;
		for (const { rank, requeued, runs } of this.#queues.values()) {
			if (rank.priority < lowest || this.#locked.has(rank.group)) continue;
			const held = this.#held.get(rank.group);
			const isHeld = held !== undefined && held.until > now;
			const [first] = isHeld
				? held.except.flatMap((id) => requeued.get(id) ?? runs.get(id) ?? [])
				: (requeued.size > 0 ? requeued : runs).values();
			if (first !== undefined && (best === undefined || isBefore(first, best))) best = first;
		}
		if (best !== undefined) this.remove(best);
		return best;
	}

	remove({ id, rank }: Pick<ReadyRun, "id" | "rank">): void {
		const key = keyOf(rank);
		const queue = this.#queues.get(key);
		if (queue === undefined) return;
		queue.requeued.delete(id);
		queue.runs.delete(id);
		if (queue.requeued.size + queue.runs.size === 0) this.#queues.delete(key);
	}

	/** Passes over a group until `unlock`, even if it is freed. Runs without a limit have no group. */
	lock(group: string): void {
		if (group !== "") this.#locked.add(group);
	}

	unlock(group: string): void {
		this.#locked.delete(group);
	}

	/** Lets a group wait until the given time, except the runs with the given ids. */
	hold(group: string, until: number, except: readonly string[] = []): void {
		this.#held.set(group, { until, except });
	}

	free(group: string): void {
		this.#held.delete(group);
	}

	/** When the next group that waits now may start a run. Infinity if none waits. */
	nextTime(now: number): number {
		let next = Number.POSITIVE_INFINITY;
		for (const [group, { until }] of this.#held) {
			if (until <= now) this.#held.delete(group);
			else next = Math.min(next, until);
		}
		return next;
	}

	#queueOf({ rank }: ReadyRun): RankQueue {
		const key = keyOf(rank);
		let queue = this.#queues.get(key);
		if (queue === undefined) {
			queue = { rank, requeued: new Map(), runs: new Map() };
			this.#queues.set(key, queue);
		}
		return queue;
	}
}

const keyOf = ({ priority, group }: Rank): string => `${priority} ${group}`;

const isBefore = (a: ReadyRun, b: ReadyRun): boolean =>
	a.rank.priority === b.rank.priority ? a.sequence < b.sequence : a.rank.priority > b.rank.priority;
