/**
 * A program and its nodes in one process. Runtimes, links, schedulers and the code of worker threads are the real ones.
 * Time, randomness, the network and the stores come from the seed.
 */
import { randomUUID } from "node:crypto";
import { forgetMemoryStore } from "@skein/actors/service";
import { type Duration, type Labels, parseDuration, SINCE, SkeinError, wait } from "@skein/kernel";
import { findCurrentTask } from "@skein/pool/thread";
import { Runtime } from "@skein/runtime";
import {
	type OwnThreadEnvironment,
	ownThreadEnvironment,
	type RunningCall,
	resolveConfig,
} from "@skein/runtime/environment";
import { objectCache } from "@skein/runtime/seam";
import { createSeededRandom, type SeededRandom } from "@skein/testkit";
import { Machine } from "./machine.js";
import { addressOf, SimulatedNetwork } from "./simulated-network.js";
import { SimulatedRuns } from "./simulated-runs.js";
import { SimulatedTime } from "./simulated-time.js";
import type { TestCluster, TestClusterOptions } from "./test-cluster.js";

export const PROGRAM = "program";
/** The machine that hosts the stores and the fake services. No fault is injected into it. */
const OUTSIDE = "outside";

export interface SimulationOptions extends TestClusterOptions {
	/** Whether time always advances. By default it does so only while a call of the program has no outcome, or `advance` waits. */
	readonly isExplored?: boolean;
	/** Whether a workflow is replayed at each wake, although its node could keep it in memory. */
	readonly isCold?: boolean;
	/** Whether simulated time must wait for something that happens in real time. */
	readonly hasPendingIo?: () => boolean;
	/** The maximum latency of a packet in milliseconds. Default: 1. */
	readonly maxLatencyMs?: number;
	/** Called with the name of a node when it gets a call. */
	readonly onCall?: (node: string) => void;
	readonly onClosed?: () => void;
}

/** How often a starting cluster checks whether its nodes know each other. */
const POLL_MS = 10;
const DEPLOY_GRACE_MS = 100;

interface Process {
	readonly runtime: Runtime;
	readonly environment: OwnThreadEnvironment;
}

export class SimulatedCluster implements TestCluster {
	readonly program: Runtime;
	readonly names: readonly string[];
	readonly time: SimulatedTime;
	readonly outside: Machine;
	readonly runs: SimulatedRuns;
	#starts = 0;
	/** What runs now: the nodes that were not killed, and the program. */
	readonly #processes = new Map<string, Process>();
	/** The last machine of each node, also after it was killed. */
	readonly #machines = new Map<string, Machine>();
	/** The machines of all incarnations, including those that were killed. */
	readonly #allMachines: Machine[] = [];
	readonly #random: SeededRandom;
	readonly #network: SimulatedNetwork;
	/** Resolves when the program can make calls. */
	readonly started: Promise<void>;
	readonly #options: SimulationOptions;
	/** The address of the memory in which actors save their states. Each cluster has its own. */
	readonly #store = `memory:${randomUUID()}`;
	/** True while nodes start or shut down, for which simulated time must advance. */
	#isInTransition = true;
	#closing: Promise<void> | undefined;

	constructor(options: SimulationOptions) {
		const { nodes = 3, seed = 1, loss = 0, repeats = 0, maxLatencyMs = 1 } = options;
		this.#options = options;
		objectCache.clear?.();
		this.time = new SimulatedTime(() => this.#isAwaited(), options.hasPendingIo);
		this.#random = createSeededRandom(seed);
		this.outside = this.#machineOf(OUTSIDE);
		const networkOptions = { loss: loss / 100, repeats: repeats / 100, maxLatencyMs };
		this.#network = new SimulatedNetwork((node) => this.#machineOf(node), this.#random, networkOptions);
		this.runs = new SimulatedRuns(this.outside, this.#random);
		this.names = Array.from({ length: nodes }, (_, index) => `node-${index + 1}`);
		// One address is enough for the nodes. The program has all addresses, so that its first calls can go to any
		// node.
		const [first = "", ...others] = this.names;
		this.#start(first, []);
		for (const name of others) this.#start(name, [first]);
		this.program = this.#start(PROGRAM, this.names);
		this.started = this.program.ready.then(() => {
			this.#isInTransition = false;
		});
	}

	partition(nodes: readonly string[]): void {
		for (const node of nodes) this.#check(node, [PROGRAM]);
		this.#network.partition(nodes);
	}

	cut(from: string, to: string): void {
		for (const node of [from, to]) this.#check(node, [PROGRAM]);
		this.#network.cut(from, to);
	}

	heal(): void {
		this.#network.heal();
	}

	pause(node: string): void {
		this.#check(node);
		this.#machineOf(node).pause();
	}

	resume(node: string): void {
		this.#check(node);
		this.#machineOf(node).resume();
		this.#network.flush();
	}

	skew(node: string, time: Duration): void {
		this.#check(node);
		this.#machineOf(node).skewMs = parseDuration(time, "skew");
	}

	runtimeOf(node: string): Runtime | undefined {
		this.#check(node);
		return this.#processes.get(node)?.runtime;
	}

	kill(node: string): void {
		this.#check(node);
		this.#machineOf(node).end();
		this.#network.disconnect(node);
		this.#processes.get(node)?.environment.abandon();
		this.#processes.delete(node);
	}

	restart(node: string): void {
		this.kill(node);
		this.#start(
			node,
			this.names.filter((name) => name !== node),
		);
	}

	async deploy(change?: () => void): Promise<void> {
		await this.started;
		const stopped = Promise.all(
			this.names.map((node) => this.enter(node, () => this.runtimeOf(node)?.shutdown({ grace: DEPLOY_GRACE_MS }))),
		);
		this.#isInTransition = true;
		// Time must advance until they have stopped.
		this.time.schedule(0, () => undefined);
		await stopped;
		this.#isInTransition = false;
		change?.();
		for (const node of this.names) this.restart(node);
	}

	downtime(time: Duration): void {
		const milliseconds = parseDuration(time, "downtime");
		for (const node of this.names) this.kill(node);
		this.setClocksForward(milliseconds);
		for (const node of this.names) this.restart(node);
	}

	/** Changes all wall clocks, and no timer. */
	setClocksForward(milliseconds: number): void {
		for (const machine of this.#machines.values()) machine.skewMs += milliseconds;
	}

	delay(one: string, other: string, time: Duration): void {
		for (const node of [one, other]) this.#check(node, [PROGRAM]);
		this.#network.delay(one, other, parseDuration(time, "delay"));
	}

	async advance(time: Duration): Promise<void> {
		const milliseconds = parseDuration(time, "advance");
		await this.started;
		await this.time.advance(milliseconds);
	}

	[Symbol.asyncDispose](): Promise<void> {
		this.#closing ??= this.#close();
		return this.#closing;
	}

	async #close(): Promise<void> {
		await this.started;
		this.#isInTransition = true;
		for (const machine of this.#machines.values()) machine.resume();
		this.#network.flush();
		const closed = Promise.all([...this.#processes.values()].map(({ runtime }) => runtime.shutdown()));
		// Time must advance until they are closed.
		this.time.schedule(0, () => undefined);
		await closed;
		const withValues = this.#allMachines.filter(({ isOver, values }) => !isOver && !values.isEmpty);
		if (withValues.length > 0) await Promise.all(withValues.map(({ values }) => values.end()));
		this.#releaseValues();
		this.time.stop();
		forgetMemoryStore(this.#store);
		this.#options.onClosed?.();
	}

	/** Resolves when all nodes know each other, as they do in a cluster that has run for a while. */
	async converged(): Promise<void> {
		await this.started;
		const knowsAllNodes = ({ runtime }: Process): boolean => {
			const known = new Set(runtime.nodes().map(({ name }) => name));
			return this.names.every((name) => known.has(name));
		};
		while (![...this.#processes.values()].every(knowsAllNodes)) await wait(this.outside, POLL_MS);
	}

	/** Runs `body` as code of that node, or of the program. */
	enter<T>(node: string, body: () => T): T {
		return this.#machineOf(node).enter(body);
	}

	/** What runs on the node. */
	running(node: string): readonly RunningCall[] {
		return this.#processes.get(node)?.environment.running() ?? [];
	}

	/** Ends everything at once, as if all machines lost their power. */
	abandon(): void {
		this.#closing = Promise.resolve();
		for (const machine of this.#machines.values()) machine.end();
		for (const { environment } of this.#processes.values()) environment.abandon();
		this.#releaseValues();
		this.time.stop();
		forgetMemoryStore(this.#store);
	}

	/** A killed node disposes of nothing, but its sockets and child processes are real, and must not outlive the cluster. */
	#releaseValues(): void {
		for (const { values } of this.#allMachines) values.atExit();
	}

	/** The machine that runs the calling code. A task may have been started by code outside. */
	machineHere(): Machine | undefined {
		const here = Machine.here();
		if (here !== undefined) return here;
		const task = findCurrentTask();
		return task && this.#machines.get(task.node);
	}

	#machineOf(name: string): Machine {
		return this.#machines.get(name) ?? this.#newMachine(name);
	}

	#newMachine(name: string): Machine {
		const machine = new Machine(name, this.time, this.#random);
		machine.skewMs = this.#machines.get(name)?.skewMs ?? 0;
		this.#machines.set(name, machine);
		this.#allMachines.push(machine);
		return machine;
	}

	#isAwaited(): boolean {
		if (this.#isInTransition || this.#options.isExplored === true || this.program.insight?.hasOpenCalls === true)
			return true;
		// A test may await a shutdown together with a call. The node ends only after the program has that reply.
		return [...this.#processes].some(
			([name, { runtime }]) => runtime.isClosingLinks && !this.#machineOf(name).isPaused,
		);
	}

	#start(name: string, seeds: readonly string[]): Runtime {
		const { split } = this.#options;
		const machine = this.#newMachine(name);
		const isNode = name !== PROGRAM;
		const resolved = resolveConfig(
			{
				...(isNode && { transport: addressOf(name) }),
				actors: { store: this.#store },
				durable: { store: "memory:", ...(this.#options.isCold === true && { idle: 0 }) },
				...(split && { cluster: { split: split } }),
				discovery: { static: seeds.map(addressOf) },
				node: { name, labels: this.#labelsOfNext(), resources: { cpu: 4, memory: "8Gi" } },
				pool: { threads: isNode ? 1 : 0 },
			},
			"createTestCluster",
		);
		const config = { ...resolved, services: [this.runs.serviceOf(machine, resolved)] };
		const transport = this.#network.transportOf(machine);
		const { onCall } = this.#options;
		const environment = ownThreadEnvironment(config, {
			clock: machine,
			random: this.#random,
			transport,
			enter: (start) => machine.enter(start),
			...(onCall && { onCall: () => onCall(name) }),
		});
		const runtime = machine.enter(() => new Runtime(config, environment));
		this.#processes.set(name, { runtime, environment });
		return runtime;
	}

	/** The oldest node must be the same one in each run. */
	#labelsOfNext(): Labels {
		this.#starts += 1;
		return this.#options.split?.strategy === "keep-oldest" ? { [SINCE]: `${this.#starts}` } : {};
	}

	#check(node: string, others: readonly string[] = []): void {
		const known = [...this.names, ...others];
		if (!known.includes(node)) throw invalid(`unknown node "${node}"; the nodes are ${known.join(", ")}`);
	}
}

export const invalid = (why: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `createTestCluster: ${why}`);
