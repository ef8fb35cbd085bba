/** How far a node has got in the values of each publisher. All nodes receive them in the same order, so positions can be compared. */
import { BoundedMap, type Clock, wait } from "@skein/kernel";
import type { Position } from "./topic-calls.js";

const MAX_PUBLISHERS = 10_000;
/** How long a node waits for values that another node has received already. */
const CATCH_UP_TIMEOUT_MS = 5_000;
/** A value that was received this long ago is no longer in flight to another node. */
const MAX_IN_FLIGHT_MS = 60_000;
const POLL_MS = 10;

/** Whether a value comes after those that were received, by publisher. Publishers of 0.3.0 send no positions. */
export const isNewValue = (position: Position | undefined, received: ReadonlyMap<string, number>): boolean =>
	position === undefined || position[1] > (received.get(position[0]) ?? 0);

export class Positions {
	readonly #clock: Clock;
	readonly #last = new BoundedMap<string, { readonly sequence: number; readonly at: number }>(MAX_PUBLISHERS);

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Returns how many values of the publisher this node has missed since the last one. */
	note([publisher, sequence]: Position): number {
		const expected = (this.#last.get(publisher)?.sequence ?? sequence) + 1;
		this.#last.set(publisher, { sequence, at: this.#clock.now() });
		return Math.max(0, sequence - expected);
	}

	/** The positions for which another node should wait. A node that has joined since an earlier value never gets it. */
	latest(): Position[] {
		return this.#within(CATCH_UP_TIMEOUT_MS);
	}

	/** The positions that another node may not have reached, followed by those of `others` that this one has not. */
	including(others: Iterable<Position>): Position[] {
		return [...this.#within(MAX_IN_FLIGHT_MS), ...[...others].filter((position) => !this.#hasReached(position))];
	}

	/** Resolves when this node has reached the positions, or after a timeout, because a publisher may have no link to it. */
	async catchUp(positions: readonly Position[]): Promise<void> {
		const deadline = this.#clock.now() + CATCH_UP_TIMEOUT_MS;
		while (!positions.every((position) => this.#hasReached(position)) && this.#clock.now() < deadline)
			await wait(this.#clock, POLL_MS);
	}

	#hasReached([publisher, sequence]: Position): boolean {
		return (this.#last.get(publisher)?.sequence ?? 0) >= sequence;
	}

	#within(milliseconds: number): Position[] {
		const since = this.#clock.now() - milliseconds;
		return [...this.#last].flatMap(([publisher, { sequence, at }]) => (at < since ? [] : [[publisher, sequence]]));
	}
}
