/** The runs that a node has claimed and not begun: prefetched ones, and those whose slot was filled while they were claimed. */
import type { Clock, Timer } from "@skein/kernel";
import type { RunAttempt } from "./run-attempt.js";
import type { QueueKind } from "./run-store.js";

/** Prefetched runs are given back if no slot becomes free within this time, because another node may be idle. */
const STALL_TIMEOUT_MS = 250;
/** They are also given back if slots do become free, but one of the runs has not started after this time. */
const MAX_WAIT_MS = 1_000;

interface Entry {
	readonly attempt: RunAttempt;
	/** Infinite if the run was not prefetched. */
	readonly prefetchedAt: number;
}

export class Backlog {
	readonly #queues: Record<QueueKind, Entry[]> = { plain: [], ranked: [] };
	readonly #clock: Clock;
	readonly #onOverdue: (attempts: readonly RunAttempt[]) => void;
	#timer: Timer | undefined;
	#freedAt = Number.NEGATIVE_INFINITY;

	/** @param onOverdue gets all plain runs, so that none overtakes the overdue one */
	constructor(clock: Clock, onOverdue: (attempts: readonly RunAttempt[]) => void) {
		this.#clock = clock;
		this.#onOverdue = onOverdue;
	}

	size(queueKind?: QueueKind): number {
		return queueKind === undefined ? this.size("plain") + this.size("ranked") : this.#queues[queueKind].length;
	}

	add(attempt: RunAttempt, isPrefetched: boolean): void {
		const prefetchedAt = isPrefetched ? this.#clock.now() : Number.POSITIVE_INFINITY;
		this.#queues[attempt.run.queueKind].push({ attempt, prefetchedAt });
		if (this.#timer === undefined) this.#expire();
	}

	/** Called when a slot was given up. Removes the oldest run whose queue has a free one. */
	takeNext(slots: { free(queueKind: QueueKind): number }): RunAttempt | undefined {
		// If the process was frozen, the timer has not fired yet, and the lease may have ended.
		this.#expire();
		this.#freedAt = this.#clock.now();
		const plain = slots.free("plain") > 0 ? this.#queues.plain[0] : undefined;
		const ranked = slots.free("ranked") > 0 ? this.#queues.ranked[0] : undefined;
		const next =
			plain === undefined || (ranked !== undefined && ranked.attempt.key < plain.attempt.key) ? ranked : plain;
		return next && this.#queues[next.attempt.run.queueKind].shift()!.attempt;
	}

	takeAll(queueKind: QueueKind): RunAttempt[] {
		return this.#queues[queueKind].splice(0).map(({ attempt }) => attempt);
	}

	#expire(): void {
		const [first] = this.#queues.plain;
		if (first === undefined) return;
		const stallsAt = Math.max(first.prefetchedAt, this.#freedAt) + STALL_TIMEOUT_MS;
		const left = Math.min(stallsAt, first.prefetchedAt + MAX_WAIT_MS) - this.#clock.now();
		if (left <= 0) this.#onOverdue(this.takeAll("plain"));
		else if (Number.isFinite(left))
			this.#timer ??= this.#clock.schedule(left, () => {
				this.#timer = undefined;
				this.#expire();
			});
	}
}
