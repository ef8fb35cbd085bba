/**
 * The store of the durable calls of a simulated cluster. Messages between it and the nodes have latency, so a node can
 * be killed between any two of them.
 */
import {
	DurableService,
	type FoundRun,
	RunMemory,
	type RunStore,
	runsWith,
	type StoreRoad,
} from "@skein/durable/service";
import { type Random, realClock } from "@skein/kernel";
import type { LazyService, ServiceSettings } from "@skein/runtime/seam";
import type { Machine } from "./machine.js";

/** The maximum one-way latency. */
const MAX_LATENCY_MS = 1;

export class SimulatedRuns {
	readonly #machine: Machine;
	readonly #random: Random;
	readonly #pendingStarts = new Set<() => void>();
	#memory: RunMemory | undefined;
	#store: Promise<RunStore> | undefined;

	/** @param machine the machine that hosts the store */
	constructor(machine: Machine, random: Random) {
		this.#machine = machine;
		this.#random = random;
	}

	/** What a node needs for durable calls. It starts when the first one is made anywhere in the cluster. */
	serviceOf(node: Machine, { durable, functions }: Pick<ServiceSettings, "durable" | "functions">): LazyService {
		const { lease, keep } = durable!;
		const open = () => {
			this.#memory ??= new RunMemory({ now: () => this.#machine.date(), lease, keep });
			return this.#memory.open(realClock, this.#connectionOf(node));
		};
		const service = new DurableService({ durable: durable!, functions, leavesMachine: false }, open);
		return {
			name: service.name,
			functions: service.functions,
			module: service.module,
			startsLater: (_, start) => {
				const enter = (): void => node.enter(start);
				if (this.#memory === undefined) this.#pendingStarts.add(enter);
				else enter();
				return () => this.#pendingStarts.delete(enter);
			},
			load: async () => {
				const starts = [...this.#pendingStarts];
				this.#pendingStarts.clear();
				// The other nodes start in a microtask, because this one counts as started only when `load` has returned.
				queueMicrotask(() => {
					for (const start of starts) start();
				});
				return service;
			},
		};
	}

	async openRuns(): Promise<readonly FoundRun[]> {
		const store = await this.#ownStore();
		const runs: FoundRun[] = [];
		if (store !== undefined)
			for await (const run of runsWith(store, ["waiting", "running", "sleeping"])) runs.push(run);
		return runs;
	}

	/** Returns false if the run had ended. */
	async cancel(id: string): Promise<boolean> {
		return (await this.#ownStore())?.cancel(id) ?? false;
	}

	/** Makes all nodes look for due runs, as each write of this setting does. */
	async notifyNodes(): Promise<void> {
		const store = await this.#ownStore();
		await store?.setDrained(await store.isDrained());
	}

	/** The simulator's connection, which has no latency. Undefined before the first durable call. */
	#ownStore(): Promise<RunStore> | undefined {
		this.#store ??= this.#memory?.open(this.#machine);
		return this.#store;
	}

	/** Messages of one direction arrive in their order. */
	#connectionOf(node: Machine): StoreRoad {
		const route = (to: Machine) => {
			let last = 0;
			return (deliver: () => void): void => {
				last = Math.max(last, to.now() + this.#random.next() * MAX_LATENCY_MS);
				to.schedule(last - to.now(), deliver);
			};
		};
		const [toStore, toNode] = [route(this.#machine), route(node)];
		return {
			get isOpen() {
				return !node.isOver;
			},
			// Code that still runs on a killed node sends nothing.
			toStore: (deliver) => {
				if (!node.isOver) toStore(deliver);
			},
			toNode,
		};
	}
}
