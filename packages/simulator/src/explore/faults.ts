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
import type { Harm, NodeFault } from "./run-seed.js";
import type { WorkflowFaults } from "./workflow-faults.js";

/** In simulated milliseconds. */
const LAST_FAULT_MS = 60_000;
const LAST_WORKFLOW_FAULT_MS = 600_000;
const MAX_FAULT_MS = 30_000;
/** The grace period of a node that is asked to stop. It is short, so that some of its tasks do not finish. */
export const STOP_GRACE = 4;
/** The maximum number of faults in one run. As many workflow faults may be added. */
const MAX_FAULTS = 4;

export interface FaultsOptions {
	readonly cluster: SimulatedCluster;
	readonly story: RunLog;
	readonly seed: number;
	/** The numbers of the faults that may happen. Undefined for all. */
	readonly only: readonly number[] | undefined;
	/** Whether single nodes fail, and responses are lost. */
	readonly hasNodeFaults: boolean;
	readonly workflows: WorkflowFaults;
	/** Fails the run. */
	readonly fail: (error: unknown) => void;
}

export class Faults implements Harm {
	/** The numbers of the faults that have happened. */
	readonly happened: number[] = [];
	/** Those of them that have struck a node. */
	readonly struck: NodeFault[] = [];
	readonly lostAnswers: number[] = [];
	readonly workflowFaults: number[] = [];
	readonly #options: FaultsOptions;
	readonly #random: SeededRandom;
	readonly #ill = new Set<string>();
	readonly #cutOff = new Set<string>();
	/** The probability of a fault at each opportunity. */
	readonly #share: number;
	/** The mean time between two other opportunities in milliseconds. */
	readonly #pace: number;
	readonly #maxFaults: number;
	#chances = 0;
	/** When the program has begun. */
	#begin = 0;

	constructor(options: FaultsOptions) {
		this.#options = options;
		const random = createSeededRandom(options.seed);
		this.#random = random;
		this.#share = between(random, 0.01, 0.5);
		this.#pace = between(random, 1, LAST_FAULT_MS / 4);
		this.#maxFaults = 1 + random.integer(MAX_FAULTS);
	}

	start(): void {
		const { cluster, story } = this.#options;
		this.#begin = cluster.outside.now();
		story.onMoment = (node) => this.#maybeInject(this.#share, node);
		story.mayLose = () => {
			const isLost = this.#draw(this.#share, this.#hasFaultsLeft) !== undefined;
			if (isLost) this.lostAnswers.push(this.#chances);
			return isLost;
		};
		this.#tick(this.#random, { pace: this.#pace, until: LAST_FAULT_MS }, () => this.#maybeInject(0.5));
		if (this.#options.workflows.kinds.length > 0) this.#startWorkflowFaults();
	}

	/** They are further apart than the others, so that they also reach the late parts of a workflow. */
	#startWorkflowFaults(): void {
		const { story, seed } = this.#options;
		const random = createSeededRandom(~seed);
		const share = between(random, 0.002, 0.2);
		const max = 1 + random.integer(MAX_FAULTS);
		const { onMoment } = story;
		story.onMoment = (node) => {
			onMoment(node);
			this.#maybeInjectWorkflowFault(share, max);
		};
		const times = { pace: between(random, 200, 20_000), until: LAST_WORKFLOW_FAULT_MS };
		this.#tick(random, times, () => this.#maybeInjectWorkflowFault(0.5, max));
	}

	get #hasFaultsLeft(): boolean {
		return this.#options.hasNodeFaults && this.happened.length - this.workflowFaults.length < this.#maxFaults;
	}

	#tick(random: SeededRandom, times: { readonly pace: number; readonly until: number }, inject: () => void): void {
		const { cluster } = this.#options;
		const delayMs = -Math.log(1 - random.next()) * times.pace;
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
	#draw(share: number, isPossible: boolean): readonly number[] | undefined {
		const { seed, only } = this.#options;
		this.#chances += 1;
		const number = this.#chances;
		if (!isPossible || only?.includes(number) === false) return undefined;
		// Each opportunity's randomness is derived from its number, so that it stays the same when others are left out.
		const random = createSeededRandom(seed + Math.imul(number, 0x9e3779b1));
		const hit = random.next();
		if (hit >= share) return undefined;
		this.happened.push(number);
		return [hit / share, random.next(), random.next(), random.next(), random.next()];
	}

	/** @param near the node that does something now */
	#maybeInject(share: number, near?: string): void {
		const { cluster } = this.#options;
		const drawn = this.#draw(share, this.#hasFaultsLeft && this.#ill.size < Math.floor((cluster.names.length - 1) / 2));
		if (drawn === undefined) return;
		const [hit, where, what, when, long] = drawn;
		const others = cluster.names[Math.floor(where! * cluster.names.length)]!;
		const node = near !== undefined && cluster.names.includes(near) && hit! < 0.8 ? near : others;
		if (this.#ill.has(node)) return;
		this.#ill.add(node);
		const number = this.#chances;
		// What the node does now is done first.
		cluster.outside.schedule(delayOf(when!), () => {
			const lasts = 10 * (MAX_FAULT_MS / 10) ** long!;
			const kind = what! < 0.45 ? "kill" : what! < 0.6 ? "stop" : what! < 0.85 ? "partition" : "freeze";
			const times = { at: Math.round(cluster.outside.now() - this.#begin), lasts: Math.round(lasts) };
			// A call may still be in flight to the node.
			const isAtWork = cluster.running(node).length + cluster.program.tasks({ node }).tasks.length > 0;
			this.struck.push({ number, kind, node, isAtWork, ...times });
			const ends = { kill: this.#kill, stop: this.#stop, partition: this.#isolate, freeze: this.#pause };
			const end = ends[kind].call(this, node);
			cluster.outside.schedule(lasts, () => {
				end();
				this.#ill.delete(node);
			});
		});
	}

	#maybeInjectWorkflowFault(share: number, max: number): void {
		const { cluster, workflows, fail } = this.#options;
		const kinds = workflows.kinds.filter((kind) => kind === "cancel" || this.#ill.size === 0);
		const drawn = this.#draw(share, kinds.length > 0 && this.workflowFaults.length < max);
		if (drawn === undefined) return;
		const [, choice, what, when] = drawn;
		const kind = kinds[Math.floor(what! * kinds.length)]!;
		const stopped = kind === "cancel" ? [] : cluster.names;
		this.workflowFaults.push(this.#chances);
		for (const node of stopped) this.#ill.add(node);
		cluster.outside.schedule(delayOf(when!), () => {
			workflows.inject(kind, choice!).then(() => {
				for (const node of stopped) this.#ill.delete(node);
			}, fail);
		});
	}

	#kill(node: string): () => void {
		const { cluster, story } = this.#options;
		story.killed(node, cluster.running(node));
		cluster.kill(node);
		return () => {
			story.happened(`${node} restarts`, true);
			cluster.restart(node);
		};
	}

	/** The node returns what it cannot finish, so calls of idempotent functions are retried, even without `retries`. */
	#stop(node: string): () => void {
		const { cluster, story } = this.#options;
		story.killed(node, cluster.running(node), "is shut down");
		void cluster.enter(node, () => cluster.runtimeOf(node)?.shutdown({ grace: STOP_GRACE }));
		return () => {
			story.happened(`${node} restarts`, true);
			cluster.restart(node);
		};
	}

	#isolate(node: string): () => void {
		const { cluster, story } = this.#options;
		story.happened(`${node} is partitioned from the others`, false);
		this.#cutOff.add(node);
		cluster.partition([node]);
		return () => {
			story.happened(`${node} is reconnected to the others`, true);
			this.#cutOff.delete(node);
			cluster.heal();
			for (const other of this.#cutOff) cluster.partition([other]);
		};
	}

	#pause(node: string): () => void {
		const { cluster, story } = this.#options;
		story.happened(`${node} is paused`, false);
		cluster.pause(node);
		return () => {
			story.happened(`${node} resumes`, true);
			cluster.resume(node);
		};
	}
}

/** The milliseconds from an opportunity to its fault, for a random number. */
const delayOf = (when: number): number => (when < 0.5 ? 0 : 10 * when ** 8);

/** Small numbers are as likely as large ones, on a logarithmic scale. */
const between = (random: SeededRandom, min: number, max: number): number => min * (max / min) ** random.next();
