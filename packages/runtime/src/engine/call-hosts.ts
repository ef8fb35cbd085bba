/** Finds out what runs a call that cannot go to just any thread: a service of the node, or the thread for the call's key. */
import { type Clock, type Pool, type PoolOwner, SkeinError } from "@skein/kernel";
import type { AdmittedCall } from "@skein/node";
import { createLoopPool, createPool, type PoolOptions, type WorkerPool } from "@skein/pool";
import { listFunctions, type RegisteredFunction } from "@skein/registry";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { ServiceOf } from "../service/node-service.js";
import { ServiceRegistry } from "../service/service-registry.js";

interface Threads extends PoolOptions {
	/** The clock of services in this thread. Default: `clock`. */
	readonly callClock?: Clock;
	/** The threads of the node. They also run the calls with keys. */
	readonly pool: WorkerPool;
}
type Config = Pick<ResolvedConfig, "node" | "streams" | "services">;

export class CallHosts {
	readonly services: ServiceRegistry;
	readonly #config: Config;
	readonly #runtime: unknown;
	readonly #threads: Threads;
	readonly #owner: PoolOwner;
	/** Those of the services that have a thread of their own. */
	readonly #servicePools: WorkerPool[] = [];

	/** @param runtime is given to services when they start; @param owner is the owner of every thread */
	constructor(config: Config, runtime: unknown, threads: Threads, owner: PoolOwner) {
		this.#config = config;
		this.#runtime = runtime;
		this.#threads = threads;
		this.#owner = owner;
		this.services = new ServiceRegistry({
			services: config.services ?? [],
			node: config.node.name,
			runtime,
			createPool: (service) => this.#createPool(service),
		});
	}

	/**
	 * Returns undefined if any thread may run the call.
	 * @throws SKEIN_FUNCTION_UNKNOWN, SKEIN_UNSCHEDULABLE if this node cannot run it
	 */
	of(entry: RegisteredFunction, key: number | undefined): Pool | undefined {
		if (entry.service !== undefined) return this.services.poolOf(entry);
		if (this.#threads.threads > 0) return key === undefined ? undefined : this.#threads.pool.of(key);
		const message = `${entry.id}: node ${this.#config.node.name} has no worker threads`;
		throw new SkeinError("SKEIN_UNSCHEDULABLE", message);
	}

	/** @internal */
	countUnconfirmedTells(): number {
		return this.#workerPools.reduce((sum, pool) => sum + pool.countUnconfirmedTells(), 0);
	}

	/** @internal True if there was a moment during this call at which no thread had a direct call or a tell in flight. */
	areThreadsIdle(): boolean {
		const read = (): number => this.#workerPools.reduce((sum, pool) => sum + pool.readIdleStamp(), 0);
		const first = read();
		return read() === first;
	}

	async close(): Promise<void> {
		await this.services.close();
	}

	get #workerPools(): WorkerPool[] {
		return [this.#threads.pool, ...this.#servicePools];
	}

	#createPool(service: ServiceOf<never>): Pool {
		const { streams, node } = this.#config;
		if (service.runsOn === "main") {
			const find = (target: number): RegisteredFunction => listFunctions()[target]!;
			const accessOf = (call: number) => (pool.find(call) as AdmittedCall | undefined)?.sink.access;
			const pool = createLoopPool({
				clock: this.#threads.callClock ?? this.#threads.clock,
				node: node.name,
				streams,
				owner: { service, runtime: this.#runtime, accessOf, workers: this.#threads.pool },
				asksAtOnce: service.asksAtOnce,
				find,
			});
			return pool;
		}
		const source = (index: number) => ({ id: this.#owner.function(index).id, module: service.module });
		const pool = createPool({ ...this.#threads, threads: 1 }, { ...this.#owner, function: source });
		this.#servicePools.push(pool);
		return pool;
	}
}
