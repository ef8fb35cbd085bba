/** A mesh in one process with a simulated clock. Its nodes take pieces, pass them on, and die. */
import { setImmediate } from "node:timers/promises";
import { type NodeView, SkeinError } from "@skein/kernel";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import type { Batch, Part } from "../src/batch.js";
import { type BatchHost, BatchSpread, type Work } from "../src/batch-spread.js";
import { MeshNode, WorkFlow } from "../src/mesh-node.js";
import { Neighbours } from "../src/neighbours.js";

interface SimulatedNode {
	readonly name: string;
	readonly mesh: MeshNode;
	readonly place: BatchHost;
	/** The names of the nodes that have given work to this one. */
	readonly givers: Set<string>;
	/** What ends with the node. */
	readonly dying: Set<(error: unknown) => void>;
	done: number;
	/** How many times it has made one result of two. */
	merged: number;
	isDead: boolean;
	/** Whether its results are wrong. */
	isWrong: boolean;
}

export interface SimulatedMesh {
	readonly nodes: readonly SimulatedNode[];
	/** Adds up numbers, each of which is a piece. The job starts on the first node, which has no threads. */
	sum(pieces: readonly number[], energy: number): Promise<number>;
	/** Adds up numbers with votes on each, and also says how the nodes voted. */
	vote(pieces: readonly number[], replicas: number, energy?: number): Promise<Part>;
	/** Kills the node when all nodes together have done this many pieces. */
	killAt(pieces: number, node: SimulatedNode): void;
	now(): number;
}

/** After this many events, other things of the process get their turn. */
const EVENTS = 10_000;
/** The longest time in milliseconds that pieces are on their way to a neighbour. */
const LATENCY = 5;

const cancelled = (): SkeinError => new SkeinError("SKEIN_TASK_CANCELLED", "nobody waits for the result");
const lost = (): SkeinError => new SkeinError("SKEIN_TASK_LOST", "the node is gone");
const refused = (error: SkeinError): Work => Object.assign(Promise.reject(error), { abort: () => undefined });

/** @param piece how many milliseconds a piece takes, and `merge` how many it takes to make one result of two */
export function createSimulatedMesh(size: number, seed: number, piece = 20, merge = piece): SimulatedMesh {
	const clock = createVirtualClock();
	const random = createSeededRandom(seed);
	/** It changes only when a node dies. */
	let known: readonly NodeView[] | undefined;
	const views = (): readonly NodeView[] => {
		known ??= nodes.map(({ name, isDead }, at) => ({
			...{ name, labels: {}, taints: [], capacity: {}, free: {}, running: 0 },
			...{ threads: at === 0 ? 0 : 1, draining: isDead },
		}));
		return known;
	};

	/** Ends after the time that the work takes, or together with the node. */
	const work = (node: SimulatedNode, time: number, give: () => unknown): Work => {
		let stop = (): void => undefined;
		const ended = new Promise((resolve, reject) => {
			const end = (error: unknown): void => {
				timer.cancel();
				node.dying.delete(end);
				reject(error);
			};
			const timer = clock.schedule(time, () => {
				node.dying.delete(end);
				resolve(give());
			});
			stop = () => end(cancelled());
			node.dying.add(end);
		});
		return Object.assign(ended, { abort: stop });
	};

	/** What a node does for another one ends when that one dies, because nobody waits for the results. */
	const placeFor = (from: SimulatedNode, { place }: SimulatedNode): BatchHost => ({
		...place,
		work: (data) => (from.isDead ? refused(cancelled()) : place.work(data)),
		merge: (one, other) => (from.isDead ? refused(cancelled()) : place.merge(one, other)),
	});

	/** The results that arrive before the node dies. Nothing is waited for after that. */
	function give(from: SimulatedNode, to: SimulatedNode, batch: Batch): AsyncIterableIterator<Part> {
		const arrives = to.isDead ? refused(lost()) : work(to, random.next() * LATENCY, () => to.givers.add(from.name));
		let parts: AsyncGenerator<Part, void, undefined> | undefined;
		return {
			[Symbol.asyncIterator]() {
				return this;
			},
			async next() {
				if (parts === undefined) {
					await arrives;
					parts = new BatchSpread(batch, placeFor(from, to)).parts();
				}
				const next = parts.next();
				return new Promise((resolve, reject) => {
					const die = (error: unknown): void => {
						reject(error);
						void parts!.return();
					};
					to.dying.add(die);
					const settled = <T>(settle: (value: T) => void, value: T): void => {
						to.dying.delete(die);
						settle(value);
					};
					next.then(
						(value) => settled(resolve, value),
						(error) => settled(reject, error),
					);
				});
			},
			async return() {
				if (parts === undefined) arrives.abort();
				await parts?.return();
				return { done: true, value: undefined };
			},
		};
	}

	const createNode = (at: number): SimulatedNode => {
		const name = `node-${at}`;
		const nodeOf = (other: string): SimulatedNode => nodes[Number(other.slice("node-".length))]!;
		const neighbours = new Neighbours(random, clock, () => {
			const all = views();
			return [all[at]!, ...all.slice(0, at), ...all.slice(at + 1)];
		});
		const flow = new WorkFlow(clock, {
			neighbours: () => (node.isDead ? [] : neighbours.names),
			requestLevel(other, tell) {
				const { isDead, mesh } = nodeOf(other);
				if (isDead) neighbours.lose(other);
				tell(isDead ? undefined : mesh.level);
			},
		});
		const mesh = new MeshNode(at === 0 ? 0 : 2, () => flow.start(mesh));
		const node: SimulatedNode = {
			name,
			mesh,
			givers: new Set(),
			dying: new Set(),
			done: 0,
			merged: 0,
			isDead: false,
			isWrong: false,
			place: {
				name,
				node: mesh,
				clock,
				settledAt: 0,
				work: (data) =>
					work(node, piece * (0.8 + 0.4 * random.next()), () => {
						node.done += 1;
						killDue();
						return node.isWrong ? -1 : data;
					}),
				merge: (one, other) =>
					work(node, merge, () => {
						node.merged += 1;
						return (one as number) + (other as number);
					}),
				neighbours: () => neighbours.names,
				give: (to, batch) => give(node, nodeOf(to), batch),
				requestVote: (from, data) => (nodeOf(from).isDead ? refused(lost()) : nodeOf(from).place.work(data)),
			},
		};
		return node;
	};
	let kills: { readonly at: number; readonly node: SimulatedNode }[] = [];
	let done = 0;
	const killDue = (): void => {
		done += 1;
		const due = kills.filter(({ at }) => at <= done);
		if (due.length === 0) return;
		kills = kills.filter(({ at }) => at > done);
		known = undefined;
		for (const { node } of due) {
			node.isDead = true;
			const error = lost();
			for (const die of [...node.dying]) die(error);
		}
	};
	const nodes: SimulatedNode[] = Array.from({ length: size }, (_, at) => createNode(at));

	const run = async (pieces: readonly number[], energy: number, replicas: number): Promise<Part> => {
		const batch = { pieces: pieces.map((data, number) => ({ number, data })), energy, replicas };
		const parts = new BatchSpread(batch, nodes[0]!.place, true).parts();
		let isOver = false;
		const over = (): void => {
			isOver = true;
		};
		const ended = parts.next();
		ended.then(over, over);
		for (let event = 1; !isOver; event += 1) {
			// This comes after everything that the event before has caused.
			if (event % EVENTS === 0) await setImmediate();
			else await new Promise<void>((resolve) => process.nextTick(resolve));
			if (!isOver && !clock.step(Number.POSITIVE_INFINITY)) throw new Error("the job waits for nothing");
		}
		return (await ended).value as Part;
	};

	return {
		nodes,
		now: () => clock.now(),
		killAt: (at, node) => void kills.push({ at, node }),
		sum: async (pieces, energy) => (await run(pieces, energy, 1)).result as number,
		vote: (pieces, replicas, energy = 8) => run(pieces, energy, replicas),
	};
}
