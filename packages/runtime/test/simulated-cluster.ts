/**
 * Programs that only make calls, usually a single one, and nodes, all in one process. Their engines are the real ones.
 * The test provides links, threads, time and randomness.
 */
import {
	AbortMode,
	type Frame,
	type GroupStrategy,
	type Link,
	type LinkSetup,
	type ResourceAmounts,
	SkeinError,
	type StreamWindow,
	type Transport,
} from "@skein/kernel";
import { realmFunctions } from "@skein/registry";
import { createSeededRandom, createVirtualClock, type VirtualClock } from "@skein/testkit";
import { CallEncoder } from "../src/call/call-encoder.js";
import { compilePlan } from "../src/call/call-plan.js";
import { createGang, type Gang } from "../src/call/gang.js";
import type { PlanOverrides } from "../src/call/merge-options.js";
import type { CallFailure, OutgoingCall } from "../src/call/outgoing-call.js";
import { SpawnedCall } from "../src/call/spawned-call.js";
import { createHandle, type JoinHandle } from "../src/call/task-handle.js";
import type { Caller } from "../src/caller.js";
import { resolveConfig } from "../src/config/resolve-config.js";
import { createEngine, type Engine } from "../src/engine/create-engine.js";
import type { Environment } from "../src/engine/environment.js";
import { MapList } from "../src/map/progress-list.js";
import { createStreamHandle, type StreamHandle } from "../src/stream/stream-handle.js";
import { findArgumentStreams, StreamedCall } from "../src/stream/streamed-call.js";
import { SimulatedLink } from "./simulated-link.js";
import { SimulatedPool } from "./simulated-pool.js";

/** A call that counts how often it was settled. */
export class CountedCall extends SpawnedCall {
	get phase(): "pending" | "running" | "done" {
		if (this.state === "done") return "done";
		return this.isUnplaced ? "pending" : "running";
	}

	settled = 0;
	/** By the simulated clock. Undefined until it is settled. */
	settledAt: number | undefined;
	spawnedAt = 0;
	clock!: VirtualClock;
	handle!: JoinHandle<unknown>;
	/** How often a node has given the call back, so that it was placed again. */
	retreats = 0;

	override retreat(): void {
		this.retreats += 1;
		super.retreat();
	}

	override settleReply(reply: Frame): void {
		const before = this.settled;
		super.settleReply(reply);
		// A reply may be settled as a failure, which has already been counted.
		this.settled = before + 1;
		this.settledAt = this.clock.now();
	}

	override settleFailure(failure: CallFailure): void {
		this.settled += 1;
		this.settledAt = this.clock.now();
		super.settleFailure(failure);
	}
}

type Run = (number: number, ...args: unknown[]) => unknown;

export interface Settings {
	readonly joinTimeout?: number;
	/** The labels of every node. */
	readonly labels?: typeof DEFAULTS.node.labels;
	readonly tenants?: typeof DEFAULTS.tenants;
}

export interface SimulatedNode extends Pick<Engine, "node" | "dispatcher" | "membership" | "open" | "close"> {
	readonly name: string;
	readonly pool: SimulatedPool;
}

/** One half of the ids of the tasks of all programs. */
const ORIGIN = 7;
/** How many calls a program may have in flight on a link. */
const WINDOW = 50;
const DEFAULTS = resolveConfig({ pool: { threads: 1 }, limits: { maxPending: 1_000 } }, "a simulated cluster");

export class SimulatedCluster {
	readonly clock: VirtualClock = createVirtualClock();
	readonly programs: readonly SimulatedNode[];
	readonly nodes: readonly SimulatedNode[];
	/** The program's end of every link that was ever created. */
	readonly links: SimulatedLink[] = [];
	readonly #run: Run;
	readonly #settings: Settings;
	/** All nodes share it. Nodes with the same random numbers would mistake each other for one node. */
	readonly #random = createSeededRandom(1);
	readonly #encoder = new CallEncoder(ORIGIN);
	/** The listeners by address. */
	readonly #listeners = new Map<string, { readonly setup: LinkSetup; onLink(link: Link): void }>();
	#sequence = 0;

	/**
	 * @param run what the function does with the number of its call; `capacity` is that of every node, or of each node
	 * by name
	 */
	constructor(
		names: readonly string[],
		run: Run,
		capacity: ResourceAmounts | Readonly<Record<string, ResourceAmounts>> = {},
		programs: readonly string[] = ["program"],
		settings: Settings = {},
	) {
		this.#run = run;
		this.#settings = settings;
		this.nodes = names.map((name) =>
			this.#createNode(name, { capacity: (capacity[name] ?? capacity) as ResourceAmounts, listens: true }),
		);
		const seeds = names.map(addressOf);
		this.programs = programs.map((name) => this.#createNode(name, { capacity: {}, listens: false, seeds }));
	}

	get program(): SimulatedNode {
		return this.programs[0]!;
	}

	/** Dials the nodes. */
	async join(): Promise<void> {
		for (const one of [...this.nodes, ...this.programs]) await (await one.open()).over;
	}

	/** Lets a program die: the nodes see their links to it end. */
	lose({ name, dispatcher, membership }: SimulatedNode): void {
		for (const link of this.links) if (link.other.peer.node.name === name) link.other.lose();
		dispatcher.pending.close();
		void membership.leave();
	}

	/** Does what `spawnGroup` does. */
	spawnGroup(
		id: string,
		numbers: readonly number[],
		overrides: PlanOverrides,
		strategy: GroupStrategy | undefined,
		program = this.program,
	): CountedCall[] {
		const gang = createGang<OutgoingCall>(numbers.length, strategy);
		return numbers.map((number) => this.spawn(id, number, { ...overrides, gang: true }, program, gang));
	}

	/** Does what `spawnFn` does. */
	spawn(
		id: string,
		number: number,
		overrides?: PlanOverrides,
		program = this.program,
		gang?: Gang<OutgoingCall>,
		made?: (call: CountedCall) => void,
	): CountedCall {
		const { dispatcher } = program;
		const entry = realmFunctions.findById(id)!;
		const owner = {
			origin: ORIGIN,
			abort: (call: OutgoingCall) => dispatcher.stop(call, AbortMode.abort),
			kill: (call: OutgoingCall) => dispatcher.stop(call, AbortMode.kill),
			detach: (call: OutgoingCall) => dispatcher.detach(call),
			keep: (call: OutgoingCall) => dispatcher.keep(call),
			explain: (call: OutgoingCall) => dispatcher.explain(call),
			send: (call: OutgoingCall, frame: Frame) => dispatcher.sendStreamFrame(call, frame),
		};
		const call = new CountedCall(entry, compilePlan(entry, overrides), owner, undefined);
		if (gang !== undefined) call.ownExtras().gang = gang;
		call.handle = createHandle(owner, call);
		// Failures are checked at the end of the run, and need no warning before.
		call.handle.catch(() => undefined);
		call.clock = this.clock;
		call.spawnedAt = this.clock.now();
		this.#sequence += 1;
		call.sequence = this.#sequence;
		made?.(call);
		dispatcher.pending.add(call);
		dispatcher.dispatch(call, this.#encoder.encode(call, [number]));
		return call;
	}

	/** Does what `spawnStream` does. `window` is for the values that the task yields. */
	spawnStream(id: string, args: readonly unknown[], window: StreamWindow): StreamHandle<unknown> {
		const { dispatcher } = this.program;
		const entry = realmFunctions.findById(id)!;
		const caller: Caller = {
			origin: ORIGIN,
			clock: this.clock,
			functions: realmFunctions,
			streams: window,
			maps: new MapList(this.clock),
			start: () => undefined,
			send: (call, frame) => dispatcher.sendStreamFrame(call, frame),
			abort: (call) => dispatcher.stop(call, AbortMode.abort),
			kill: (call) => dispatcher.stop(call, AbortMode.kill),
			detach: (call) => dispatcher.detach(call),
			keep: (call) => dispatcher.keep(call),
			explain: (call) => dispatcher.explain(call),
		};
		const sent = findArgumentStreams(args) ?? { args: [], sources: [], values: args };
		const call = new StreamedCall({
			entry,
			plan: compilePlan(entry),
			caller,
			spawned: undefined,
			isStream: true,
			sent,
		});
		const handle = createHandle(caller, call);
		const settled = (): void => call.settled();
		handle.then(settled, settled);
		this.#sequence += 1;
		call.sequence = this.#sequence;
		dispatcher.pending.add(call);
		dispatcher.dispatch(call, this.#encoder.encode(call, sent.values));
		return createStreamHandle(call, handle);
	}

	close(): void {
		const error = new SkeinError("SKEIN_RUNTIME_CLOSED", "the cluster was closed");
		for (const one of [...this.programs, ...this.nodes]) void one.close(error);
	}

	#createNode(
		name: string,
		{ capacity, listens, seeds = [] }: { capacity: ResourceAmounts; listens: boolean; seeds?: readonly string[] },
	): SimulatedNode {
		const { joinTimeout = 1e9, tenants = DEFAULTS.tenants, labels = DEFAULTS.node.labels } = this.#settings;
		const config = {
			...DEFAULTS,
			tenants,
			listen: listens ? addressOf(name) : undefined,
			discovery: { static: seeds, joinTimeout },
			node: { ...DEFAULTS.node, name, labels, capacity, maxCalls: 1_000 },
			pool: { threads: listens ? 1 : 0 },
			window: listens ? DEFAULTS.window : WINDOW,
		};
		const pool = new SimulatedPool(this.#run);
		const environment = this.environmentOf(pool);
		const owner = { origin: ORIGIN, planFor: compilePlanOf, recycle: () => undefined };
		const { node, dispatcher, membership, open, close } = createEngine(config, environment, owner);
		return { name, pool, node, dispatcher, membership, open, close };
	}

	/** The environment for an engine or a runtime of this cluster. */
	environmentOf(pool: SimulatedPool): Environment {
		return {
			clock: this.clock,
			random: this.#random,
			functions: realmFunctions,
			transports: { get: () => this.#transport },
			createPool(owner) {
				pool.owner = owner;
				return pool;
			},
		};
	}

	readonly #transport: Transport = {
		scheme: "memory",
		listen: async (address, setup, onLink) => {
			this.#listeners.set(address, { setup, onLink });
			return { address, close: async () => void this.#listeners.delete(address) };
		},
		dial: async (address, setup) => {
			const listener = this.#listeners.get(address)!;
			const [here, there] = await this.connect(untold(setup), untold(listener.setup));
			listener.onLink(there);
			return here;
		},
	};

	/** Creates a link: the end of the dialling side, and the other end. */
	protected async connect(dialling: LinkSetup, listening: LinkSetup): Promise<readonly [Link, Link]> {
		const ends = SimulatedLink.pair(dialling.hello(), listening.hello());
		this.links.push(ends[0]);
		return ends;
	}
}

/** The test decides which nodes are linked, so the nodes must not announce to each other any further ones. */
const untold = (setup: LinkSetup): LinkSetup => ({
	...setup,
	hello: () => ({ ...setup.hello(), tellsMembers: false }),
});

const addressOf = (name: string): string => `memory://${name}`;
const compilePlanOf: Parameters<typeof createEngine>[2]["planFor"] = (entry, overrides) =>
	compilePlan(entry, undefined, overrides);
