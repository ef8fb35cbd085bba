/**
 * The few nodes to which a node gives work, and 30 others from which it takes new neighbours. All of them are first chosen
 * at random. From time to time the nearest neighbours stay, and others get a chance to be nearer. So a node finds near ones,
 * all nodes of a cluster stay connected, and a node has no more to do in a large cluster than in a small one.
 */
import type { Clock, NodeView, Random } from "@skein/kernel";

const MAX_NEIGHBOURS = 5;
/** The nearest neighbours are not replaced in a review. */
const RETAINED_NEIGHBOURS = 3;
/** How many other nodes are known, from which new neighbours are taken. */
const MAX_CANDIDATES = 30;
/** Milliseconds between two choices. The first ones follow each other sooner, because other nodes may be about to join. */
const REVIEW_INTERVAL_MS = 10_000;
const FIRST_REVIEW_MS = 1_000;
/** Milliseconds between two scans of the whole cluster, while too few others are known. */
const SCAN_INTERVAL_MS = 500;

export class Neighbours {
	readonly #random: Random;
	readonly #clock: Clock;
	readonly #nodes: () => readonly NodeView[];
	#chosen: string[] = [];
	#known: string[] = [];
	/** The shortest time in milliseconds that each neighbour has needed for a response. */
	readonly #times = new Map<string, number>();
	#reviewAt: number;
	#interval = FIRST_REVIEW_MS;
	#scanAt = 0;

	/** @param nodes returns all nodes of the cluster, beginning with this one */
	constructor(random: Random, clock: Clock, nodes: () => readonly NodeView[]) {
		this.#random = random;
		this.#clock = clock;
		this.#nodes = nodes;
		this.#reviewAt = clock.now() + FIRST_REVIEW_MS;
	}

	get names(): readonly string[] {
		const now = this.#clock.now();
		const isFull = this.#chosen.length + this.#known.length === MAX_NEIGHBOURS + MAX_CANDIDATES;
		if (now >= (isFull ? this.#reviewAt : this.#scanAt)) this.#refresh(now);
		while (this.#chosen.length < MAX_NEIGHBOURS && this.#known.length > 0) this.#chosen.push(this.#known.pop()!);
		return this.#chosen;
	}

	/** Records the time in milliseconds that a neighbour took to respond. */
	note(name: string, took: number): void {
		this.#times.set(name, Math.min(took, this.#timeOf(name)));
	}

	/** This is called when a neighbour does not respond, or takes no work. Another node takes its place. */
	lose(name: string): void {
		this.#chosen = this.#chosen.filter((one) => one !== name);
		this.#times.delete(name);
	}

	#refresh(now: number): void {
		const isDue = now >= this.#reviewAt;
		this.#scanAt = now + SCAN_INTERVAL_MS;
		const [, ...others] = this.#nodes();
		const candidates = new Set(others.filter(takesWork).map(({ name }) => name));
		this.#chosen = this.#chosen.filter((name) => candidates.has(name));
		if (isDue) {
			this.#interval = Math.min(2 * this.#interval, REVIEW_INTERVAL_MS);
			this.#reviewAt = now + this.#interval;
			this.#chosen = this.#chosen.sort((a, b) => this.#timeOf(a) - this.#timeOf(b)).slice(0, RETAINED_NEIGHBOURS);
		}
		for (const name of this.#times.keys()) if (!this.#chosen.includes(name)) this.#times.delete(name);
		for (const name of this.#chosen) candidates.delete(name);
		// At a review all are drawn again, so that each node has its chance.
		this.#known = isDue ? [] : this.#known.filter((name) => candidates.delete(name));
		const rest = [...candidates];
		while (this.#known.length < MAX_CANDIDATES + MAX_NEIGHBOURS - this.#chosen.length && rest.length > 0) {
			const drawn = Math.floor(this.#random.next() * rest.length);
			this.#known.push(rest[drawn]!);
			rest[drawn] = rest.at(-1)!;
			rest.pop();
		}
	}

	#timeOf(name: string): number {
		return this.#times.get(name) ?? Number.POSITIVE_INFINITY;
	}
}

/** Nodes of programs have no threads, or a taint that keeps work of others away. */
export const takesWork = ({ threads, draining, busy, taints }: NodeView): boolean =>
	threads > 0 && !draining && busy !== true && taints.every(({ effect }) => effect === "PreferNoSchedule");
