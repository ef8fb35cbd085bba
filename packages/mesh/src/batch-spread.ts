/**
 * Decides what happens to a batch on one node. The node's own threads do some pieces, neighbours with less work get
 * others (`WorkFlow` says how many), and results are merged on their way back. With replicas, neighbours also vote on the
 * pieces that this node does.
 *
 * B1  A piece is always in exactly one state: it waits here, runs on a thread of this node, was given to a neighbour,
 *     or is part of a result.
 * B2  Pieces that a neighbour had, and whose results have not arrived, wait here again after the neighbour has gone.
 */
import { type Clock, errorMessage, isSkeinError, SkeinError } from "@skein/kernel";
import type { Batch, Part, Piece } from "./batch.js";
import { Results } from "./batch.js";
import type { MeshNode, WaitingBatch } from "./mesh-node.js";
import { vote } from "./vote.js";

/** Milliseconds between two results that are sent back before everything is done. */
const REPORT_INTERVAL_MS = 100;
/** For this many milliseconds, a neighbour that has failed gets nothing. */
const FAILURE_BACKOFF_MS = 1_000;
/** A piece that has ended its thread this many times is not tried again. */
const MAX_LOSSES = 3;

export interface Work extends PromiseLike<unknown> {
	abort(): void;
}

/** What a batch needs from its node. */
export interface BatchHost {
	readonly name: string;
	readonly node: MeshNode;
	readonly clock: Clock;
	/** Before this time of the clock, the node may not know all others yet, because it has just started. */
	readonly settledAt: number;
	work(data: unknown): Work;
	merge(one: unknown, other: unknown): Work;
	/** Their names. */
	neighbours(): readonly string[];
	give(neighbour: string, batch: Batch): AsyncIterableIterator<Part>;
	/** Does a piece on the neighbour's threads, for a vote. */
	requestVote(neighbour: string, data: unknown): Work;
}

export class BatchSpread implements WaitingBatch {
	readonly #host: BatchHost;
	readonly #energy: number;
	readonly #replicas: number;
	/** It is true on the first node, where only the complete result is returned. */
	readonly #isRoot: boolean;
	/** How many pieces have no result that was sent back. */
	#left: number;
	readonly #waiting: Piece[] = [];
	/** Pieces that are about to leave. */
	#gifts: { readonly neighbour: string; readonly pieces: readonly Piece[] }[] = [];
	/** How many pieces of this batch are counted in the node's `level`. */
	#counted = 0;
	readonly #results: Results;
	readonly #lost = new Map<number, number>();
	readonly #avoided = new Map<string, number>();
	/** Why neighbours will never take pieces of this job. */
	readonly #refusals = new Map<string, SkeinError>();
	#hasMetNeighbours = false;
	readonly #stops = new Set<() => void>();
	#failure: { readonly error: unknown } | undefined;
	#isOver = false;
	#hasChanged = false;
	#notify = (): void => undefined;

	constructor({ pieces, energy, replicas }: Batch, host: BatchHost, isRoot = false) {
		this.#host = host;
		this.#energy = energy;
		this.#replicas = replicas;
		this.#isRoot = isRoot;
		this.#left = pieces.length;
		this.#results = new Results({
			merge: (one, other) => this.#stoppable(host.merge(one, other)),
			changed: () => this.wake(),
			fail: (error) => this.#fail(error, "merge"),
		});
		this.#wait(pieces);
	}

	/** @throws SKEIN_MESH_FAILED if a function of the job threw an error */
	async *parts(): AsyncGenerator<Part, void, undefined> {
		const { clock } = this.#host;
		let last = clock.now();
		try {
			while (this.#left > 0) {
				this.#startWork();
				for (const { neighbour, pieces } of this.#gifts.splice(0)) void this.#give(neighbour, pieces);
				this.#checkHelp();
				if (this.#failure !== undefined) throw this.#failure.error;
				const part = this.#results.merged;
				const isWhole = part?.numbers.length === this.#left;
				const delay = part === undefined || this.#isRoot ? undefined : last + REPORT_INTERVAL_MS - clock.now();
				if (part === undefined || !(isWhole || (delay !== undefined && delay <= 0))) {
					await this.#nextChange(delay);
					continue;
				}
				this.#results.clear();
				this.#left -= part.numbers.length;
				last = clock.now();
				yield part;
			}
		} finally {
			this.#count(-this.#counted);
			this.#isOver = true;
			this.#host.node.setWaiting(this, false);
			for (const stop of this.#stops) stop();
		}
	}

	wake(): void {
		this.#hasChanged = true;
		this.#notify();
	}

	/** Each vote of another node costs energy as well, so a piece stops while there is enough for its votes. */
	fitFor(neighbour: string): number {
		const isAvoided = this.#refusals.has(neighbour) || (this.#avoided.get(neighbour) ?? 0) > this.#host.clock.now();
		const kept = this.#host.node.hasThreads ? this.#replicas - 1 : 0;
		return this.#energy <= kept || isAvoided ? 0 : this.#waiting.length;
	}

	/** The calls to the neighbour are made by `parts`, because they must end with the task that it runs in. */
	give(neighbour: string, count: number): void {
		const pieces = this.#waiting.splice(-count);
		this.#count(-pieces.length);
		this.#gifts.push({ neighbour, pieces });
		this.#wait([]);
		this.wake();
	}

	#count(pieces: number): void {
		if (this.#isOver) return;
		this.#counted += pieces;
		this.#host.node.add(pieces, this.#energy);
	}

	/** Adds pieces that are not counted in the node's level. */
	#wait(pieces: Iterable<Piece>): void {
		const before = this.#waiting.length;
		for (const piece of pieces) this.#waiting.push(piece);
		this.#count(this.#waiting.length - before);
		if (!this.#isOver) this.#host.node.setWaiting(this, this.#waiting.length > 0);
	}

	/** Resolves when something has changed, or after the given milliseconds. */
	async #nextChange(delay: number | undefined): Promise<void> {
		if (!this.#hasChanged) {
			await new Promise<void>((resolve) => {
				const timer = delay === undefined ? undefined : this.#host.clock.schedule(delay, resolve);
				this.#notify = () => {
					timer?.cancel();
					resolve();
				};
			});
		}
		this.#hasChanged = false;
	}

	#startWork(): void {
		if (this.#replicas > 1 && this.#mayFindVoters()) return;
		const before = this.#waiting.length;
		while (this.#waiting.length > 0 && this.#host.node.enter()) void this.#work(this.#waiting.pop()!);
		if (this.#waiting.length < before) this.#wait([]);
	}

	async #work(piece: Piece): Promise<void> {
		try {
			const done =
				this.#replicas > 1 ? await this.#vote(piece) : { result: await this.#stoppable(this.#host.work(piece.data)) };
			this.#host.node.noteDone(this.#replicas > 1);
			this.#count(-1);
			this.#results.add({ numbers: [piece.number], ...done });
		} catch (error) {
			const lost = (this.#lost.get(piece.number) ?? 0) + 1;
			this.#lost.set(piece.number, lost);
			this.#count(-1);
			if (isSkeinError(error, "SKEIN_TASK_LOST") && lost < MAX_LOSSES) this.#wait([piece]);
			else this.#fail(error, `piece ${piece.number}`);
		}
		this.#host.node.leave();
		this.wake();
	}

	/** A node that has just started would otherwise decide alone, although others are there. */
	#mayFindVoters(): boolean {
		const { clock, settledAt } = this.#host;
		return clock.now() < settledAt && this.#host.neighbours().length + 1 < this.#replicas;
	}

	/** Other neighbours vote on each piece, so that all have as much to do. */
	#vote({ number, data }: Piece): ReturnType<typeof vote> {
		const { name: here, work, requestVote } = this.#host;
		const neighbours = this.#host.neighbours();
		const first = number % Math.max(1, neighbours.length);
		const voters = [here, ...neighbours.slice(first), ...neighbours.slice(0, first)];
		return vote(Math.min(this.#replicas, 1 + this.#energy), voters, async (voter) => {
			if (this.#isOver) throw new SkeinError("SKEIN_TASK_CANCELLED", "the job has finished");
			return this.#stoppable(voter === here ? work(data) : requestVote(voter, data));
		});
	}

	/** A node without threads cannot do anything alone. If it waited for help that never comes, the job would never end. */
	#checkHelp(): void {
		const { node, clock, settledAt } = this.#host;
		if (node.hasThreads || this.#waiting.length === 0) return;
		const others = this.#energy === 0 ? [] : this.#host.neighbours();
		this.#hasMetNeighbours ||= others.length > 0;
		const refusals = others.map((name) => this.#refusals.get(name));
		if (refusals.includes(undefined)) return;
		if (others.length === 0 && this.#energy > 0 && (this.#hasMetNeighbours || clock.now() < settledAt)) return;
		const why = this.#energy === 0 ? "the job's energy is 0" : "no other node accepts work";
		const message = `this program has no threads, and ${why}, so the pieces cannot run anywhere; give it threads, or start a node`;
		this.#failure ??= { error: refusals[0] ?? new SkeinError("SKEIN_UNSCHEDULABLE", message) };
	}

	async #give(neighbour: string, pieces: readonly Piece[]): Promise<void> {
		const missing = new Map(pieces.map((piece) => [piece.number, piece]));
		this.#host.node.noteGiven(neighbour, pieces.length);
		let stop = (): void => undefined;
		try {
			const parts = this.#host.give(neighbour, { pieces, energy: this.#energy - 1, replicas: this.#replicas });
			stop = () => void parts.return?.()?.catch(() => undefined);
			this.#stops.add(stop);
			for await (const part of parts) {
				for (const number of part.numbers) missing.delete(number);
				this.#results.add(part);
				this.wake();
			}
		} catch (error) {
			if (isSkeinError(error, "SKEIN_MESH_FAILED")) {
				// A node of 0.3 reports its own refusal as a failure of the job.
				if (!isRefusal(error.cause)) this.#failure ??= { error };
			} else if (isSkeinError(error) && !error.retryable) this.#refusals.set(neighbour, error);
			this.#avoided.set(neighbour, this.#host.clock.now() + FAILURE_BACKOFF_MS);
		}
		this.#stops.delete(stop);
		this.#wait(missing.values());
		this.wake();
	}

	async #stoppable(work: Work): Promise<unknown> {
		const stop = (): void => work.abort();
		this.#stops.add(stop);
		try {
			return await work;
		} finally {
			this.#stops.delete(stop);
		}
	}

	/**
	 * An error of the job's own functions ends the job. It does not end if a node lacks these functions, or if a
	 * neighbour drains or is full, because another node may run them.
	 */
	#fail(error: unknown, what: string): void {
		const lacks = isSkeinError(error, "SKEIN_FUNCTION_UNKNOWN") || isSkeinError(error, "SKEIN_UNSCHEDULABLE");
		const isOfNode = lacks || (isRefusal(error) && !this.#isRoot);
		const message = `${what} of the job failed: ${errorMessage(error)}`;
		this.#failure ??= { error: isOfNode ? error : new SkeinError("SKEIN_MESH_FAILED", message, { cause: error }) };
	}
}

const isRefusal = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_NODE_DRAINING") || isSkeinError(error, "SKEIN_NODE_OVERLOADED");
