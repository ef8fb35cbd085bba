/**
 * The resource ledger: the capacity that a node has allocated. It is authoritative, even if a caller's view is stale, so nothing is
 * allocated twice.
 *
 * B1  the sum of the allocations never exceeds the capacity, for any resource.
 */
import type { ResourceAmounts } from "@skein/kernel";

export class Ledger {
	readonly #capacity: ResourceAmounts;
	#free: Record<string, number>;

	constructor(capacity: ResourceAmounts) {
		this.#capacity = capacity;
		this.#free = { ...capacity };
	}

	/** Returns an independent copy. */
	copy(): Ledger {
		const copy = new Ledger(this.#capacity);
		copy.#free = this.#free;
		return copy;
	}

	/** A snapshot, which does not change with the ledger. */
	get free(): ResourceAmounts {
		return this.#free;
	}

	/** Allocates all of the amounts and returns undefined, or allocates nothing and says which resource is insufficient. */
	take(amounts: ResourceAmounts): string | undefined {
		for (const [name, amount] of Object.entries(amounts)) {
			const free = amountOf(this.#free, name);
			if (counted(amount) > free) return `${name}: need ${amount}, have ${free} of ${amountOf(this.#capacity, name)}`;
		}
		this.#change(amounts, -1);
		return undefined;
	}

	give(amounts: ResourceAmounts): void {
		this.#change(amounts, 1);
	}

	#change(amounts: ResourceAmounts, sign: 1 | -1): void {
		const free = { ...this.#free };
		for (const [name, amount] of Object.entries(amounts)) {
			free[name] = Math.min(amountOf(free, name) + sign * counted(amount), amountOf(this.#capacity, name));
		}
		this.#free = free;
	}
}

/** A node has 0 of any resource that it does not name. Callers choose the names, so one of them may be `constructor`. */
const amountOf = (amounts: ResourceAmounts, name: string): number =>
	Object.hasOwn(amounts, name) ? amounts[name]! : 0;

/**
 * Tracks how much of each GPU of a node is allocated.
 *
 * G1  the allocations of a device never exceed it. In particular, a device that was allocated whole is never shared.
 * G2  a call gets exactly the devices that it names, or none. If it names none, the ledger chooses.
 */
export class DeviceLedger {
	readonly #indexes: readonly number[];
	readonly #whole: readonly number[];
	#free: readonly number[];

	/** @param whole how much there is of each device: 1, or less if the node has only a share of it */
	constructor(indexes: readonly number[], whole: readonly number[]) {
		this.#indexes = indexes;
		this.#whole = whole;
		this.#free = whole;
	}

	/** The free share of each device, in order. A snapshot, which does not change with the ledger. */
	get free(): readonly number[] {
		return this.#free;
	}

	copy(): DeviceLedger {
		const copy = new DeviceLedger(this.#indexes, this.#whole);
		copy.#free = this.#free;
		return copy;
	}

	/**
	 * Takes this many devices, or a share of one if the amount is below 1. Returns their indexes, or a message that says
	 * why this is impossible.
	 * @param named the indexes that the call wants; undefined for any
	 */
	take(amount: number, named: readonly number[] | undefined): readonly number[] | string {
		const devices = Math.ceil(amount);
		if (amount > 1 && devices !== amount)
			return `gpu: ${amount} is neither a fraction of a device nor a whole number of devices`;
		const share = counted(Math.min(1, amount));
		const positions = named === undefined ? this.#choose(devices, share) : this.#find(named);
		if (typeof positions === "string") return positions;
		if (positions.length !== devices) return `gpu: ${positions.length} devices are listed, not ${devices}`;
		for (const position of positions) {
			if (this.#free[position]! >= share) continue;
			return `gpu: device ${this.#indexes[position]!} has ${this.#free[position]!} left, not ${Math.min(1, amount)}`;
		}
		this.#change(positions, -share);
		return positions.map((position) => this.#indexes[position]!);
	}

	give(amount: number, indexes: readonly number[]): void {
		const positions = indexes.map((index) => this.#indexes.indexOf(index));
		this.#change(positions, counted(Math.min(1, amount)));
	}

	#find(named: readonly number[]): readonly number[] | string {
		const positions = named.map((index) => this.#indexes.indexOf(index));
		const missing = positions.indexOf(-1);
		return missing < 0 ? positions : `gpu: there is no device ${named[missing]!}`;
	}

	/** A share goes to the fullest device that has enough left. Whole devices are the first free ones. */
	#choose(devices: number, share: number): readonly number[] | string {
		const fitting = this.#free.flatMap((free, position) => (free >= share ? [position] : []));
		if (share < 1) fitting.sort((a, b) => this.#free[a]! - this.#free[b]! || a - b);
		if (fitting.length >= devices) return fitting.slice(0, devices);
		return `gpu: need ${devices} ${share < 1 ? "with that fraction free" : "whole"}, have ${fitting.length}`;
	}

	#change(positions: readonly number[], change: number): void {
		this.#free = this.#free.map((free, position) =>
			positions.includes(position) ? Math.min(free + change, this.#whole[position]!) : free,
		);
	}
}

/** A power of two, so that sums of steps are exact and many calls leave no rounding error. */
const AMOUNT_STEP = 2 ** -30;
/**
 * From this amount on, only integers are counted. These are mostly bytes, and with fractional steps a sum would exceed the precision of a
 * double.
 */
const LARGE_AMOUNT = 2 ** 23;

/**
 * Rounds an amount down, as the ledger counts it, so that three thirds fit into one. An amount above 0 never becomes 0.
 */
function counted(amount: number): number {
	if (amount >= LARGE_AMOUNT) return Math.floor(amount);
	return amount > 0 ? Math.max(1, Math.floor(amount / AMOUNT_STEP)) * AMOUNT_STEP : 0;
}
