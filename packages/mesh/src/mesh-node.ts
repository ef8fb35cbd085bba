/**
 * The state of one node that all of its jobs share: how much work it has, how much capacity its own threads have, and which
 * batches have pieces that wait.
 */
import { BoundedMap, type Clock } from "@skein/kernel";

/** Some pieces of a job on this node, of which some wait. */
export interface WaitingBatch {
	/** How many pieces this neighbour may get. */
	fitFor(neighbour: string): number;
	give(neighbour: string, pieces: number): void;
	/** This is called when a thread has a free slot. */
	wake(): void;
}

/** What people see of a node. All counts but the first two begin when the node starts. */
export interface MeshView {
	/** How many pieces are here and not done. */
	readonly level: number;
	/** How many times all of these pieces together may still be passed on. */
	readonly energy: number;
	/** Pieces that were done here, and those of them on which several nodes have voted. */
	readonly done: number;
	readonly voted: number;
	/** How many pieces each neighbour got from here. */
	readonly given: readonly (readonly [neighbour: string, pieces: number])[];
}

/** How many neighbours are remembered. A node has at most five at the same time. */
const MAX_REMEMBERED_NEIGHBOURS = 50;

export class MeshNode {
	readonly #capacity: number;
	readonly #given = new BoundedMap<string, number>(MAX_REMEMBERED_NEIGHBOURS);
	#energy = 0;
	#done = 0;
	#voted = 0;
	#level = 0;
	#running = 0;
	readonly #waiting = new Set<WaitingBatch>();
	readonly #onWait: () => void;

	/**
	 * @param capacity how many pieces may be in flight on its threads; with 0 it only gives work away
	 * @param onWait called when pieces wait, and none did before
	 */
	constructor(capacity: number, onWait = (): void => undefined) {
		this.#capacity = capacity;
		this.#onWait = onWait;
	}

	get hasThreads(): boolean {
		return this.#capacity > 0;
	}

	/** How many pieces of all jobs are here and not done. */
	get level(): number {
		return this.#level;
	}

	/**
	 * Adds this many pieces. For pieces that have left, the number is negative.
	 * @param energy of each piece
	 */
	add(pieces: number, energy = 0): void {
		this.#level += pieces;
		this.#energy += pieces * energy;
	}

	noteDone(isVoted: boolean): void {
		this.#done += 1;
		if (isVoted) this.#voted += 1;
	}

	noteGiven(neighbour: string, pieces: number): void {
		this.#given.set(neighbour, (this.#given.get(neighbour) ?? 0) + pieces);
	}

	get view(): MeshView {
		const counts = { level: this.#level, energy: this.#energy, done: this.#done, voted: this.#voted };
		return { ...counts, given: [...this.#given] };
	}

	/** Whether a piece may still move on to a neighbour. */
	get hasEnergy(): boolean {
		return this.#energy > 0;
	}

	/** Whether a piece could begin on a thread of this node. */
	get hasCapacity(): boolean {
		return this.#running < this.#capacity;
	}

	/** The batches that have pieces which wait, the oldest first. */
	get waiting(): ReadonlySet<WaitingBatch> {
		return this.#waiting;
	}

	setWaiting(batch: WaitingBatch, isWaiting: boolean): void {
		if (!isWaiting) this.#waiting.delete(batch);
		else if (this.#waiting.add(batch).size === 1) this.#onWait();
	}

	/** Takes a slot for one piece. Returns false if there is none. */
	enter(): boolean {
		if (!this.hasCapacity) return false;
		this.#running += 1;
		return true;
	}

	leave(): void {
		this.#running -= 1;
		const [oldest] = this.#waiting;
		oldest?.wake();
	}
}

/** Milliseconds between two polls of a neighbour, while work moves, and when none has moved for some time. */
const MIN_POLL_INTERVAL_MS = 100;
const MAX_POLL_INTERVAL_MS = 400;

interface Around {
	/** The names of the neighbours. */
	neighbours(): readonly string[];
	/** Calls `onLevel` with the number of pieces that the neighbour has not done, or with undefined if it does not respond. */
	requestLevel(neighbour: string, onLevel: (level: number | undefined) => void): void;
}

/**
 * Moves work from a node to neighbours that have less. The node asks each neighbour once for all of its batches, and only
 * while pieces wait.
 *
 * Work moves only from a node with more work to one with less, and each step costs energy. So the movement ends by itself.
 */
export class WorkFlow {
	readonly #clock: Clock;
	readonly #around: Around;
	readonly #inFlight = new Set<string>();
	#isOn = false;
	#interval = MIN_POLL_INTERVAL_MS;

	constructor(clock: Clock, around: Around) {
		this.#clock = clock;
		this.#around = around;
	}

	/** Polls until no pieces of the node wait. */
	start(node: MeshNode): void {
		if (this.#isOn) return;
		this.#isOn = true;
		this.#interval = MIN_POLL_INTERVAL_MS;
		const poll = (): void => {
			this.#isOn = node.waiting.size > 0;
			if (!this.#isOn) return;
			this.#poll(node);
			this.#clock.schedule(this.#interval, poll);
			this.#interval = Math.min(2 * this.#interval, MAX_POLL_INTERVAL_MS);
		};
		// Pieces that arrive together are all there then.
		this.#clock.schedule(0, poll);
	}

	#poll(node: MeshNode): void {
		// They wait for something other than a slot: for help, or for nodes that can vote.
		if (node.hasCapacity || !node.hasThreads) for (const batch of [...node.waiting]) batch.wake();
		if (!node.hasEnergy) return;
		const neighbours = this.#around.neighbours();
		for (const name of neighbours) {
			if (this.#inFlight.has(name)) continue;
			this.#inFlight.add(name);
			this.#around.requestLevel(name, (level) => {
				this.#inFlight.delete(name);
				if (level === undefined || 2 * level > node.level) return;
				const share = (node.level - level) / (neighbours.length + 1);
				// One that has nothing to do gets at least one piece. A node without threads gives everything away at last.
				const max = level === 0 || !node.hasThreads ? Math.ceil(share) : Math.floor(share);
				if (give(node, name, max)) this.#interval = MIN_POLL_INTERVAL_MS;
			});
		}
	}
}

/** Returns whether there was something to give. */
function give(node: MeshNode, neighbour: string, max: number): boolean {
	let left = max;
	for (const batch of node.waiting) {
		if (left <= 0) break;
		const pieces = Math.min(left, batch.fitFor(neighbour));
		if (pieces > 0) batch.give(neighbour, pieces);
		left -= pieces;
	}
	return left < max;
}
