/** `spawnFn`, `spawnBlocking`, `spawnStream`, `spawnMap` and `place` for the current runtime. */

import { type Clock, SkeinError } from "@skein/kernel";
import { findCurrentTask } from "@skein/pool/thread";
import type { Cluster, ClusterSchema } from "@skein/scheduler";
import type { JoinHandle } from "./call/task-handle.js";
import { findOrders, publishSurroundings } from "./config/run-surroundings.js";
import type { MapHandle, MapInput, MapOptions, Mappable } from "./map/map-types.js";
import type { GivesValue, Placer, Spawnable, Streamable } from "./place/placer.js";
import type { ArgumentsOf, Arrived } from "./place/stand-in.js";
import { Runtime, setDefaultRuntime } from "./runtime.js";
import type { Spawner } from "./spawner.js";
import type { StreamHandle } from "./stream/stream-handle.js";

// The nodes of `skein run` may resume stored work before the program starts a runtime. The top of its entry runs in this turn.
if (findOrders() !== undefined) setImmediate(publishSurroundings, false);

/**
 * Runs a distributed function where the scheduler places it: on a thread of this node, or on another node.
 * The handle settles with the function's value or its own error, or with a `JoinError`.
 *
 * @example
 * const handle = spawnFn(fib, 30);
 * const value = await handle;
 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT, before anything is sent
 */
export function spawnFn<A extends unknown[], R>(
	fn: Spawnable<A, R> & GivesValue<R>,
	...args: NoInfer<ArgumentsOf<A>>
): JoinHandle<Arrived<Awaited<R>>> {
	return currentSpawner().spawnFn(fn, ...args);
}

/** Like `spawnFn`, but only on this node's threads. */
export function spawnBlocking<A extends unknown[], R>(
	fn: Spawnable<A, R> & GivesValue<R>,
	...args: NoInfer<ArgumentsOf<A>>
): JoinHandle<Arrived<Awaited<R>>> {
	return currentSpawner().spawnBlocking(fn, ...args);
}

/**
 * Runs a distributed function that returns a stream, such as an async generator, and reads the values that it yields.
 * The function may be ahead of its reader by a limited window (`limits.streamItems`, `limits.streamBytes`), and then
 * waits. Leaving the loop stops it.
 *
 * @example for await (const row of spawnStream(scan, path)) console.log(row);
 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT, before anything is sent
 */
export function spawnStream<A extends unknown[], T, R>(
	fn: Streamable<A, T, R>,
	...args: NoInfer<ArgumentsOf<A>>
): StreamHandle<Arrived<T>, Arrived<R>> {
	return currentSpawner().spawnStream(fn, ...args);
}

/**
 * Runs a distributed function, or a closure, for each item of an array, an iterable or an async iterable, on all threads
 * and nodes. Short items travel in chunks. The input is pulled lazily, so a slow reader slows the map down, and an
 * endless input needs bounded memory. An item must not be changed until its result has arrived.
 *
 * `await` gives the results as an array, `for await` one by one, and `outcomes()` together with the errors. Timeouts,
 * retries and resources apply to each item. A lost item of an `idempotent` function is retried twice, unless `retries` is set.
 *
 * @example const sizes = await spawnMap(resize, paths);
 * @example for await (const size of spawnMap((path) => resize(path, quality), walk("photos"), { ordered: false })) total += size;
 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_MAP_INVALID, and SKEIN_CODEC_UNSENDABLE for a captured variable, before anything is sent
 */
export function spawnMap<T, R>(
	fn: Mappable<T, R>,
	items: MapInput<T>,
	options?: MapOptions,
): MapHandle<T, Arrived<Awaited<R>>> {
	return currentSpawner().spawnMap(fn, items, options);
}

/**
 * Says where a call may run. With a cluster (`defineCluster`), the options are checked against the cluster's schema,
 * and what no node can have does not compile.
 *
 * @example place().withNodeSelector({ disk: "ssd" }).spawnFn(fn, 1); place(cluster).inZone("eu-1").onGpuNodes({ count:
 * 2, model: "H200" }).spawnFn(fn, 1);
 */
export function place<S extends ClusterSchema = ClusterSchema>(cluster?: Cluster<S>): Placer<S> {
	return currentSpawner().place(cluster);
}

let threadSpawner: Spawner | undefined;

/** A worker thread calls this once, when it opens its lane. */
export function setThreadSpawner(spawner: Spawner): void {
	threadSpawner = spawner;
	setDefaultRuntime(() => new TaskRuntime(spawner));
}

/**
 * The spawners for tasks in the program's own thread, by their clocks and the names of their nodes. Undefined if there are
 * none. In a simulated cluster, each start of a node has its own clock, so a task of a killed node does not call through
 * the node that has its name now.
 */
let taskSpawners: WeakMap<Clock, Map<string, Spawner>> | undefined;

export function setTaskSpawner(clock: Clock, node: string, spawner: Spawner): void {
	taskSpawners ??= new WeakMap();
	const spawners = taskSpawners.get(clock) ?? new Map();
	taskSpawners.set(clock, spawners.set(node, spawner));
}

function findTaskSpawner(): Spawner | undefined {
	const task = taskSpawners && findCurrentTask();
	return task && taskSpawners?.get(task.clock)?.get(task.node);
}

/**
 * Finds what makes the calls of `spawnFn` and similar functions: in a worker thread the thread's spawner, and elsewhere
 * the current runtime.
 */
export const currentSpawner = (): Pick<
	Spawner,
	"spawnFn" | "spawnBlocking" | "spawnStream" | "spawnMap" | "place" | "at"
> => threadSpawner ?? findTaskSpawner() ?? Runtime.current();

/** This runtime has no engine, so it never needs a configuration. */
const NEVER = new Promise<never>(() => undefined);

/**
 * The runtime that `Runtime.current()` returns inside a task. It makes calls through the task's node, and starts no
 * other runtime in the thread.
 */
class TaskRuntime extends Runtime {
	override readonly spawnFn: Runtime["spawnFn"];
	override readonly spawnBlocking: Runtime["spawnBlocking"];
	override readonly spawnStream: Runtime["spawnStream"];
	override readonly spawnMap: Runtime["spawnMap"];
	override readonly place: Runtime["place"];
	override readonly at: Runtime["at"];

	constructor(spawner: Spawner) {
		super(NEVER);
		this.spawnFn = spawner.spawnFn.bind(spawner);
		this.spawnBlocking = spawner.spawnBlocking.bind(spawner);
		this.spawnStream = spawner.spawnStream.bind(spawner);
		this.spawnMap = spawner.spawnMap.bind(spawner);
		this.place = spawner.place.bind(spawner);
		this.at = spawner.at.bind(spawner);
	}

	override get ready(): Promise<void> {
		return Promise.resolve();
	}

	override changeNode(): Promise<void> {
		return Promise.reject(refusal("changeNode"));
	}

	override explainTask(): Promise<undefined> {
		return Promise.reject(refusal("explainTask"));
	}

	/** Does nothing, because the threads of the node have started, and this one is busy with the task. */
	override async warmUp(): Promise<void> {}

	/** Does nothing, because only the node may end the thread. */
	override async shutdown(): Promise<void> {}
}

function refusal(asked: string): SkeinError {
	const message = `Runtime.current().${asked}() inside a task: it is only available to the main program; a task can only make calls`;
	return new SkeinError("SKEIN_RUNTIME_IN_TASK", message);
}
