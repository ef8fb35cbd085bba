/**
 * Keeps track of the capacity that a node has given out. These books decide, whatever callers believe, so nothing is
 * given out twice.
 *
 * B1  the sum of what was taken never exceeds the capacity, for any resource.
 */
import type { ResourceAmounts } from "@skein/kernel";

export class Books {
	readonly #capacity: ResourceAmounts;
	#free: Record<string, number>;

	constructor(capacity: ResourceAmounts) {
		this.#capacity = capacity;
		this.#free = { ...capacity };
	}

	/** Returns separate books with the same content. */
	copy(): Books {
		const copy = new Books(this.#capacity);
		copy.#free = this.#free;
		return copy;
	}

	/** A copy that does not change with the books. */
	get free(): ResourceAmounts {
		return this.#free;
	}

	/** Takes all of the amounts and returns undefined, or takes nothing and returns the name of a resource that is short. */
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
 * Keeps track of how much of each GPU of a node is given out.
 *
 * G1  what is taken of a device never exceeds it. In particular, a device that was given out whole is never shared.
 * G2  a call gets exactly the devices that it names, or none. If it names none, the book chooses.
 */
export class DeviceBook {
	readonly #indexes: readonly number[];
	readonly #whole: readonly number[];
	#free: readonly number[];

	/** @param whole how much there is of each device: 1, or less if the node has only a share of it */
	constructor(indexes: readonly number[], whole: readonly number[]) {
		this.#indexes = indexes;
		this.#whole = whole;
		this.#free = whole;
	}

	/** The free share of each device, in order. A copy that does not change with the book. */
	get free(): readonly number[] {
		return this.#free;
	}

	copy(): DeviceBook {
		const copy = new DeviceBook(this.#indexes, this.#whole);
		copy.#free = this.#free;
		return copy;
	}

	/**
	 * Takes this many devices, or a share of one if the amount is below 1. Returns their indexes, or a text that says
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
const STEP = 2 ** -30;
/**
 * From this number on, only whole numbers are counted. These are mostly bytes, and with steps a sum would need more
 * bits than a number has.
 */
const LARGE = 2 ** 23;

/**
 * Rounds an amount down, as the books count it, so that three thirds fit into one. An amount above 0 never becomes 0.
 */
function counted(amount: number): number {
	if (amount >= LARGE) return Math.floor(amount);
	return amount > 0 ? Math.max(1, Math.floor(amount / STEP)) * STEP : 0;
}
