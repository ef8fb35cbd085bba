/** The runs that a node has claimed and not begun: prefetched ones, and those whose slot was filled while they were claimed. */
import type { Clock, Timer } from "@skein/kernel";
import type { RunAttempt } from "./run-attempt.js";
import type { Lane } from "./run-store.js";

/** A prefetched run that has not begun after this time is given back, because another node may be idle. */
const MAX_WAIT_MS = 250;

interface Entry {
	readonly attempt: RunAttempt;
	readonly deadline: number;
}

export class Backlog {
	readonly #lanes: Record<Lane, Entry[]> = { plain: [], ranked: [] };
	readonly #clock: Clock;
	readonly #onOverdue: (attempts: readonly RunAttempt[]) => void;
	#timer: Timer | undefined;

	/** @param onOverdue gets all plain runs, so that none overtakes the overdue one */
	constructor(clock: Clock, onOverdue: (attempts: readonly RunAttempt[]) => void) {
		this.#clock = clock;
		this.#onOverdue = onOverdue;
	}

	size(lane?: Lane): number {
		return lane === undefined ? this.size("plain") + this.size("ranked") : this.#lanes[lane].length;
	}

	add(attempt: RunAttempt, isPrefetched: boolean): void {
		const deadline = isPrefetched ? this.#clock.now() + MAX_WAIT_MS : Number.POSITIVE_INFINITY;
		this.#lanes[attempt.run.lane].push({ attempt, deadline });
		if (this.#timer === undefined) this.#expire();
	}

	/** Removes the oldest run whose lane has a free slot. */
	takeNext(slots: { free(lane: Lane): number }): RunAttempt | undefined {
		// If the process was frozen, the timer has not fired yet, and the lease may have ended.
		this.#expire();
		const plain = slots.free("plain") > 0 ? this.#lanes.plain[0] : undefined;
		const ranked = slots.free("ranked") > 0 ? this.#lanes.ranked[0] : undefined;
		const next =
			plain === undefined || (ranked !== undefined && ranked.attempt.key < plain.attempt.key) ? ranked : plain;
		return next && this.#lanes[next.attempt.run.lane].shift()!.attempt;
	}

	takeAll(lane: Lane): RunAttempt[] {
		return this.#lanes[lane].splice(0).map(({ attempt }) => attempt);
	}

	#expire(): void {
		const [first] = this.#lanes.plain;
		if (first === undefined) return;
		const left = first.deadline - this.#clock.now();
		if (left <= 0) this.#onOverdue(this.takeAll("plain"));
		else if (Number.isFinite(left))
			this.#timer ??= this.#clock.schedule(left, () => {
				this.#timer = undefined;
				this.#expire();
			});
	}
}
