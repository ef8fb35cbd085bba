/** How far a node or a program has got in each series of values. A gap in the numbers of a series is what it has missed. */
import { type Clock, wait } from "@skein/kernel";
import type { Position } from "./topic-calls.js";

const MAX_SERIES = 50_000;
/** How long a node waits for values that another node has received already. */
const CATCH_UP_TIMEOUT_MS = 5_000;
/** A value that was received this long ago is no longer in flight to another node. */
const MAX_IN_FLIGHT_MS = 60_000;
/** Within this time of its start, a node may not have links to all publishers. They learn of it through gossip. */
const LINKING_TIMEOUT_MS = 1_000;
const POLL_MS = 10;

interface Series {
	readonly id: string;
	readonly topic: string;
	readonly startedAt: number;
	sequence: number;
	/** When it reached that number. */
	at: number;
}

export class Positions {
	readonly #clock: Clock;
	readonly #startedAt: number;
	/** The most recently advanced one is last. */
	readonly #series = new Map<string, Series>();
	readonly #byTopic = new Map<string, Set<Series>>();
	/** An unknown series that started after this time was missed. An earlier one may have been evicted, or be older than this node. */
	#completeSince: number;

	constructor(clock: Clock) {
		this.#clock = clock;
		this.#startedAt = clock.now();
		this.#completeSince = this.#startedAt;
	}

	/**
	 * Returns by how many values the series has advanced.
	 * @param since when the receiver began to follow the topic
	 */
	advance(topic: string, [id, sequence, age]: Position, since: number = Number.NEGATIVE_INFINITY): number {
		const at = this.#clock.now();
		const startedAt = at - age;
		const isMissed = startedAt > this.#completeSince && startedAt >= since;
		const series = this.#series.get(id) ?? this.#add({ id, topic, startedAt, sequence: isMissed ? 0 : sequence, at });
		const count = sequence - series.sequence;
		if (count <= 0) return 0;
		series.sequence = sequence;
		series.at = at;
		this.#series.delete(id);
		this.#series.set(id, series);
		return count;
	}

	forget(topic: string): void {
		for (const { id } of this.#byTopic.get(topic) ?? []) this.#series.delete(id);
		this.#byTopic.delete(topic);
	}

	hasReached([id, sequence]: Position): boolean {
		return (this.#series.get(id)?.sequence ?? 0) >= sequence;
	}

	/** @param within leaves out the series that have not advanced for this many milliseconds */
	of(topic: string, within: number = Number.POSITIVE_INFINITY): Position[] {
		const now = this.#clock.now();
		const recent = [...(this.#byTopic.get(topic) ?? [])].filter(({ at }) => now - at <= within);
		return recent.map(({ id, sequence, startedAt }) => [id, sequence, Math.ceil(now - startedAt)]);
	}

	/** The positions for which another node should wait. A node that has joined since an earlier value may never get it. */
	latest(topic: string): Position[] {
		return this.of(topic, CATCH_UP_TIMEOUT_MS);
	}

	/** The positions that another node may not have reached, followed by those of `others` that this one has not. */
	including(topic: string, others: Iterable<Position>): Position[] {
		return [...this.of(topic, MAX_IN_FLIGHT_MS), ...[...others].filter((position) => !this.hasReached(position))];
	}

	/** Resolves when this node has reached the positions, or after a timeout, because a publisher may have no link to it. */
	async catchUp(positions: readonly Position[]): Promise<void> {
		const deadline = this.#clock.now() + CATCH_UP_TIMEOUT_MS;
		while (!positions.every((position) => this.hasReached(position)) && this.#clock.now() < deadline)
			await wait(this.#clock, POLL_MS);
	}

	/** Resolves when this node is old enough for publishers to know it. Each of them then sends its positions and values here. */
	async awaitPublishers(): Promise<void> {
		const left = this.#startedAt + LINKING_TIMEOUT_MS - this.#clock.now();
		if (left > 0) await wait(this.#clock, left);
	}

	#add(series: Series): Series {
		this.#series.set(series.id, series);
		this.#byTopic.set(series.topic, (this.#byTopic.get(series.topic) ?? new Set()).add(series));
		if (this.#series.size <= MAX_SERIES) return series;
		const oldest = this.#series.values().next().value!;
		const ofTopic = this.#byTopic.get(oldest.topic)!;
		this.#series.delete(oldest.id);
		ofTopic.delete(oldest);
		if (ofTopic.size === 0) this.#byTopic.delete(oldest.topic);
		// A value that is delayed makes its series look younger.
		this.#completeSince = Math.max(this.#completeSince, oldest.startedAt + MAX_IN_FLIGHT_MS);
		return series;
	}
}

/** How many values were missed if their series has advanced by `count`, with or without a value. */
export const countMissed = (count: number, value: Uint8Array | undefined): number =>
	Math.max(0, value === undefined ? count : count - 1);
