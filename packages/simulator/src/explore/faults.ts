/**
 * Fault injection for an explored run: nodes are killed, stopped and restarted, partitioned, or paused. The seed decides what happens
 * when.
 *
 * F1  a majority of nodes is healthy, so that the cluster can keep its guarantees. Only a deploy or a downtime stops all, and neither
 *     overlaps with another fault of a node.
 * F2  every fault ends, and after a while no new one starts.
 * F3  each opportunity for a fault has a number. A run can be repeated with some of its faults left out.
 */
import { createSeededRandom, type SeededRandom } from "@skein/testkit";
import type { SimulatedCluster } from "../simulated-cluster.js";
import type { RunLog } from "./run-log.js";
import type { InjectedFaults, NodeFault } from "./run-seed.js";
import type { WorkflowFaults } from "./workflow-faults.js";

/** Timers add opportunities for faults only during this much simulated time. */
const FAULT_WINDOW_MS = 60_000;
const WORKFLOW_FAULT_WINDOW_MS = 600_000;
const MAX_FAULT_DURATION_MS = 30_000;
/** The grace period of a node that is asked to stop. It is short, so that some of its tasks do not finish. */
export const STOP_GRACE_MS = 4;
/** The maximum number of faults in one run. As many workflow faults may be added. */
const MAX_FAULTS = 4;

export interface FaultsOptions {
	readonly cluster: SimulatedCluster;
	readonly log: RunLog;
	readonly seed: number;
	/** The numbers of the faults that may happen. Undefined for all. */
	readonly allowed: readonly number[] | undefined;
	/** Whether single nodes fail, and responses are lost. */
	readonly hasNodeFaults: boolean;
	readonly workflows: WorkflowFaults;
	/** Fails the run. */
	readonly fail: (error: unknown) => void;
}

export class Faults implements InjectedFaults {
	/** The numbers of the faults that have happened. */
	readonly injected: number[] = [];
	/** The faults among them that were injected into a node. */
	readonly nodeFaults: NodeFault[] = [];
	readonly lostResponses: number[] = [];
	readonly workflowFaults: number[] = [];
	readonly #options: FaultsOptions;
	readonly #random: SeededRandom;
	readonly #faulty = new Set<string>();
	readonly #partitioned = new Set<string>();
	/** The probability of a fault at each opportunity. */
	readonly #probability: number;
	/** The mean time between the opportunities that a timer adds to those at calls and steps. */
	readonly #meanIntervalMs: number;
	readonly #maxFaults: number;
	#opportunities = 0;
	/** When the program started. */
	#startedAt = 0;

	constructor(options: FaultsOptions) {
		this.#options = options;
		const random = createSeededRandom(options.seed);
		this.#random = random;
		this.#probability = logUniform(random, 0.01, 0.5);
		this.#meanIntervalMs = logUniform(random, 1, FAULT_WINDOW_MS / 4);
		this.#maxFaults = 1 + random.integer(MAX_FAULTS);
	}

	start(): void {
		const { cluster, log } = this.#options;
		this.#startedAt = cluster.outside.now();
		log.onFaultPoint = (node) => this.#maybeInject(this.#probability, node);
		log.shouldLoseResponse = () => {
			const isLost = this.#draw(this.#probability, this.#hasFaultsLeft) !== undefined;
			if (isLost) this.lostResponses.push(this.#opportunities);
			return isLost;
		};
		this.#tick(this.#random, { meanIntervalMs: this.#meanIntervalMs, until: FAULT_WINDOW_MS }, () =>
			this.#maybeInject(0.5),
		);
		if (this.#options.workflows.kinds.length > 0) this.#startWorkflowFaults();
	}

	/** They are further apart than the others, so that they also reach the late parts of a workflow. */
	#startWorkflowFaults(): void {
		const { log, seed } = this.#options;
		const random = createSeededRandom(~seed);
		const probability = logUniform(random, 0.002, 0.2);
		const max = 1 + random.integer(MAX_FAULTS);
		const { onFaultPoint } = log;
		log.onFaultPoint = (node) => {
			onFaultPoint(node);
			this.#maybeInjectWorkflowFault(probability, max);
		};
		const times = { meanIntervalMs: logUniform(random, 200, 20_000), until: WORKFLOW_FAULT_WINDOW_MS };
		this.#tick(random, times, () => this.#maybeInjectWorkflowFault(0.5, max));
	}

	get #hasFaultsLeft(): boolean {
		return this.#options.hasNodeFaults && this.injected.length - this.workflowFaults.length < this.#maxFaults;
	}

	#tick(
		random: SeededRandom,
		times: { readonly meanIntervalMs: number; readonly until: number },
		inject: () => void,
	): void {
		const { cluster } = this.#options;
		const delayMs = -Math.log(1 - random.next()) * times.meanIntervalMs;
		if (cluster.outside.now() + delayMs > times.until) return;
		cluster.outside.schedule(delayMs, () => {
			inject();
			this.#tick(random, times, inject);
		});
	}

	/**
	 * Returns random numbers for the fault, or undefined if there is none.
	 * @param isPossible whether a fault can be injected now
	 */
	#draw(probability: number, isPossible: boolean): readonly number[] | undefined {
		const { seed, allowed } = this.#options;
		this.#opportunities += 1;
		const number = this.#opportunities;
		if (!isPossible || allowed?.includes(number) === false) return undefined;
		// Each opportunity's randomness is derived from its number, so that it stays the same when others are left out.
		const random = createSeededRandom(seed + Math.imul(number, 0x9e3779b1));
		const roll = random.next();
		if (roll >= probability) return undefined;
		this.injected.push(number);
		return [roll / probability, random.next(), random.next(), random.next(), random.next()];
	}

	/** @param activeNode the node whose call or step is the opportunity. The fault most likely hits it */
	#maybeInject(probability: number, activeNode?: string): void {
		const { cluster } = this.#options;
		const drawn = this.#draw(
			probability,
			this.#hasFaultsLeft && this.#faulty.size < Math.floor((cluster.names.length - 1) / 2),
		);
		if (drawn === undefined) return;
		const [roll, nodeRoll, kindRoll, delayRoll, durationRoll] = drawn;
		const randomNode = cluster.names[Math.floor(nodeRoll! * cluster.names.length)]!;
		const node =
			activeNode !== undefined && cluster.names.includes(activeNode) && roll! < 0.8 ? activeNode : randomNode;
		if (this.#faulty.has(node)) return;
		this.#faulty.add(node);
		const number = this.#opportunities;
		// The node first finishes its current synchronous work.
		cluster.outside.schedule(delayOf(delayRoll!), () => {
			const durationMs = 10 * (MAX_FAULT_DURATION_MS / 10) ** durationRoll!;
			const kind = kindRoll! < 0.45 ? "kill" : kindRoll! < 0.6 ? "stop" : kindRoll! < 0.85 ? "partition" : "freeze";
			const times = { at: Math.round(cluster.outside.now() - this.#startedAt), lasts: Math.round(durationMs) };
			// A call may still be in flight to the node.
			const isAtWork = cluster.running(node).length + cluster.program.tasks({ node }).tasks.length > 0;
			this.nodeFaults.push({ number, kind, node, isAtWork, ...times });
			const injectors = { kill: this.#kill, stop: this.#stop, partition: this.#partition, freeze: this.#pause };
			const recover = injectors[kind].call(this, node);
			cluster.outside.schedule(durationMs, () => {
				recover();
				this.#faulty.delete(node);
			});
		});
	}

	#maybeInjectWorkflowFault(probability: number, max: number): void {
		const { cluster, workflows, fail } = this.#options;
		const kinds = workflows.kinds.filter((kind) => kind === "cancel" || this.#faulty.size === 0);
		const drawn = this.#draw(probability, kinds.length > 0 && this.workflowFaults.length < max);
		if (drawn === undefined) return;
		const [, choice, kindRoll, delayRoll] = drawn;
		const kind = kinds[Math.floor(kindRoll! * kinds.length)]!;
		const stopped = kind === "cancel" ? [] : cluster.names;
		this.workflowFaults.push(this.#opportunities);
		for (const node of stopped) this.#faulty.add(node);
		cluster.outside.schedule(delayOf(delayRoll!), () => {
			workflows.inject(kind, choice!).then(() => {
				for (const node of stopped) this.#faulty.delete(node);
			}, fail);
		});
	}

	#kill(node: string): () => void {
		const { cluster, log } = this.#options;
		log.recordKill(node, cluster.running(node));
		cluster.kill(node);
		return () => {
			log.record(`${node} restarts`, true);
			cluster.restart(node);
		};
	}

	/** The node returns what it cannot finish, so calls of idempotent functions are retried, even without `retries`. */
	#stop(node: string): () => void {
		const { cluster, log } = this.#options;
		log.recordKill(node, cluster.running(node), "is shut down");
		void cluster.enter(node, () => cluster.runtimeOf(node)?.shutdown({ grace: STOP_GRACE_MS }));
		return () => {
			log.record(`${node} restarts`, true);
			cluster.restart(node);
		};
	}

	#partition(node: string): () => void {
		const { cluster, log } = this.#options;
		log.record(`${node} is partitioned from the others`, false);
		this.#partitioned.add(node);
		cluster.partition([node]);
		return () => {
			log.record(`${node} is reconnected to the others`, true);
			this.#partitioned.delete(node);
			cluster.heal();
			for (const other of this.#partitioned) cluster.partition([other]);
		};
	}

	#pause(node: string): () => void {
		const { cluster, log } = this.#options;
		log.record(`${node} is paused`, false);
		cluster.pause(node);
		return () => {
			log.record(`${node} resumes`, true);
			cluster.resume(node);
		};
	}
}

/** The milliseconds from an opportunity to its fault, for a random number. */
const delayOf = (delayRoll: number): number => (delayRoll < 0.5 ? 0 : 10 * delayRoll ** 8);

/** Draws from a log-uniform distribution, in which each order of magnitude is equally likely. */
const logUniform = (random: SeededRandom, min: number, max: number): number => min * (max / min) ** random.next();
