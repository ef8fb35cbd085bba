/**
 * Decides how long one node is suspected before it counts as dead. The more other nodes suspect it, the shorter this
 * time is.
 */
interface SuspicionLimits {
	/** The milliseconds if enough other nodes have confirmed the suspicion. */
	readonly minMs: number;
	/** The milliseconds if no other node has. */
	readonly maxMs: number;
	/** The number of other nodes that are enough. */
	readonly wanted: number;
}

export class Suspicion {
	readonly #begin: number;
	readonly #limits: SuspicionLimits;
	readonly #from: Set<string>;
	/** The milliseconds that do not count. */
	#excused = 0;

	constructor(now: number, from: string, limits: SuspicionLimits) {
		this.#begin = now;
		this.#limits = limits;
		this.#from = new Set([from]);
	}

	/** Returns false if this node has already confirmed it, or if enough others have. */
	confirm(from: string): boolean {
		if (this.#from.has(from) || this.#from.size > this.#limits.wanted) return false;
		this.#from.add(from);
		return true;
	}

	/** Adds time that did not count. This happens once, so that a node which is always late finds out in the end, too. */
	excuse(milliseconds: number): void {
		this.#excused ||= milliseconds;
	}

	get endsAt(): number {
		const { minMs, maxMs, wanted } = this.#limits;
		const share = wanted < 1 ? 1 : Math.log(this.#from.size) / Math.log(wanted + 1);
		return this.#begin + this.#excused + Math.max(minMs, maxMs - share * (maxMs - minMs));
	}
}

/**
 * Returns how many milliseconds a node has to refute a suspicion. It has more time in larger clusters, because gossip
 * takes longer there. The formula is that of memberlist.
 */
export function suspicionTimeout({
	multiplier,
	nodes,
	interval,
}: {
	readonly multiplier: number;
	readonly nodes: number;
	/** The milliseconds between two probes. */
	readonly interval: number;
}): number {
	const scale = Math.max(1, Math.log10(Math.max(1, nodes)));
	return (multiplier * Math.floor(scale * 1000) * interval) / 1000;
}
