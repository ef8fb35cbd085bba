/**
 * How many runs work at once on a node. A run that only waits gives up its slot. When it continues, there are more until one ends.
 * A run can also lend its slot while its step is stored. Then it queues for the next free one, before runs that have not begun.
 */
import type { Clock, Timer } from "@skein/kernel";
import type { QueueKind } from "./run-store.js";
import type { RunTimes } from "./short-runs.js";

/** There are more slots than threads, because most tasks wait for something. */
const RUNS_PER_THREAD = 4;
/**
 * If no slot is released within this time, the oldest lender continues without one. Its step may have taken a lock that
 * all working runs need.
 */
const STALL_TIMEOUT_MS = 2_000;
/** No slot is lent for this long after a stall. */
const STALL_COOLDOWN_MS = 300_000;

export interface Slot extends RunTimes {
	readonly queueKind: QueueKind;
	/** Greater for runs that began later. */
	readonly number: number;
	/** False while the run waits, and after its end. */
	isNeeded: boolean;
	isHeld: boolean;
	/** Set during a write to the run's journal. */
	write: "holds" | "lends" | undefined;
	isWorking: boolean;
	updatedAt: number;
}

export interface RunSlotsOptions {
	readonly clock: Clock;
	readonly threads: number;
	/** Limits both queues together. By default each has its own slots, so ranked runs do not wait for others. */
	readonly concurrency: number | undefined;
}

export class RunSlots {
	readonly perQueue: number;
	/** How many runs have lent their slots. All of them are plain. */
	lenders = 0;
	readonly #total: number;
	readonly #clock: Clock;
	readonly #onFree: () => void;
	readonly #working: Record<QueueKind, number> = { plain: 0, ranked: 0 };
	/** The lenders whose steps are stored. */
	readonly #queued: { readonly slot: Slot; readonly resume: () => void }[] = [];
	#taken = 0;
	/** How often a plain slot was given up. */
	#freed = 0;
	#stalledAt = Number.NEGATIVE_INFINITY;
	#timer: Timer | undefined;

	constructor({ clock, threads, concurrency }: RunSlotsOptions, onFree: () => void) {
		this.perQueue = concurrency ?? threads * RUNS_PER_THREAD;
		this.#total = concurrency ?? 2 * this.perQueue;
		this.#clock = clock;
		this.#onFree = onFree;
	}

	/** How many lenders wait for a slot. */
	get queued(): number {
		return this.#queued.length;
	}

	free(queueKind?: QueueKind): number {
		const total = this.#total - this.#working.plain - this.#working.ranked;
		return Math.max(0, queueKind === undefined ? total : Math.min(total, this.perQueue - this.#working[queueKind]));
	}

	take(queueKind: QueueKind): Slot {
		const slot: Slot = {
			queueKind,
			number: this.#taken++,
			isNeeded: true,
			isHeld: false,
			write: undefined,
			workMs: 0,
			writeMs: 0,
			isWorking: false,
			updatedAt: 0,
		};
		this.#update(slot);
		return slot;
	}

	setNeeded(slot: Slot, isNeeded: boolean): void {
		slot.isNeeded = isNeeded;
		this.#update(slot);
	}

	/**
	 * Settles like `write`, once the run has a slot.
	 * @param mayLend whether other runs may use the slot meanwhile. It must be a plain one
	 */
	afterWrite<T>(slot: Slot, write: Promise<T>, mayLend: boolean): Promise<T> {
		if (slot.write !== undefined || !slot.isNeeded) return write;
		const since = this.#clock.now();
		const lends = mayLend && since >= this.#stalledAt + STALL_COOLDOWN_MS;
		slot.write = lends ? "lends" : "holds";
		if (lends) this.lenders += 1;
		this.#update(slot);
		return new Promise((resolve) => {
			const resume = (): void => {
				slot.write = undefined;
				if (lends) this.lenders -= 1;
				this.#update(slot);
				resolve(write);
			};
			const written = (): void => {
				slot.writeMs += this.#clock.now() - since;
				if (lends) this.#queued.push({ slot, resume });
				else resume();
				this.#resumeLenders();
			};
			write.then(written, written);
		});
	}

	/** Called when the end of the run is stored, which has taken the time since it gave up its slot. */
	timesOf({ workMs, writeMs, updatedAt }: Slot): RunTimes {
		return { workMs, writeMs: writeMs + this.#clock.now() - updatedAt };
	}

	#update(slot: Slot): void {
		const now = this.#clock.now();
		if (slot.isWorking) slot.workMs += now - slot.updatedAt;
		slot.isWorking = slot.isNeeded && slot.write === undefined;
		slot.updatedAt = now;
		const isHeld = slot.isNeeded && slot.write !== "lends";
		if (isHeld === slot.isHeld) return;
		slot.isHeld = isHeld;
		this.#working[slot.queueKind] += isHeld ? 1 : -1;
		if (isHeld) return;
		if (slot.queueKind === "plain") this.#freed += 1;
		this.#resumeLenders();
		this.#onFree();
	}

	#resumeLenders(): void {
		while (this.#queued.length > 0 && this.free("plain") > 0) this.#queued.shift()!.resume();
		if (this.#queued.length === 0 || this.#timer !== undefined) return;
		const freed = this.#freed;
		this.#timer = this.#clock.schedule(STALL_TIMEOUT_MS, () => {
			this.#timer = undefined;
			if (this.#freed === freed && this.#queued.length > 0) {
				this.#stalledAt = this.#clock.now();
				this.#queued.sort((one, other) => one.slot.number - other.slot.number);
				this.#queued.shift()!.resume();
			}
			this.#resumeLenders();
		});
	}
}
