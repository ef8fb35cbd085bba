/** `spawnFn`, `spawnBlocking`, `spawnStream`, `spawnMap` and `place` for the current runtime. */

import { type Clock, SkeinError } from "@skein/kernel";
import { findCurrentTask } from "@skein/pool/thread";
import type { Cluster, ClusterSchema } from "@skein/scheduler";
import type { JoinHandle } from "./call/task-handle.js";
import { findRunSettings, publishProgramState } from "./config/run-file.js";
import type { MapHandle, MapInput, MapOptions, Mappable } from "./map/map-types.js";
import type { Placer, ReturnsValue, Spawnable, Streamable } from "./place/placer.js";
import type { ArgumentsOf, Received } from "./place/stand-in.js";
import { Runtime, setDefaultRuntime } from "./runtime.js";
import type { Spawner } from "./spawner.js";
import type { StreamHandle } from "./stream/stream-handle.js";

// The nodes of `skein run` may resume stored work before the program starts a runtime. The top of its entry runs in this turn.
if (findRunSettings() !== undefined) setImmediate(publishProgramState, false);

/**
 * Runs a distributed function on a worker thread of this node or of another, as the scheduler decides, and returns its
 * `JoinHandle`. Arguments are copied at the spawn. By default the call runs at most once and has no timeout; use
 * `place()` for options.
 *
 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT, before anything is sent
 * @example
 * ```ts
 * import { distributed, spawnFn } from "skein";
 *
 * export const square = distributed((n: number) => n * n);
 *
 * const squares = await Promise.all([1, 2, 3].map((n) => spawnFn(square, n)));
 * console.log(squares.join()); // prints 1,4,9
 * ```
 */
export function spawnFn<A extends unknown[], R>(
	fn: Spawnable<A, R> & ReturnsValue<R>,
	...args: NoInfer<ArgumentsOf<A>>
): JoinHandle<Received<Awaited<R>>> {
	return currentSpawner().spawnFn(fn, ...args);
}

/** Like `spawnFn`, but only on this node's threads. */
export function spawnBlocking<A extends unknown[], R>(
	fn: Spawnable<A, R> & ReturnsValue<R>,
	...args: NoInfer<ArgumentsOf<A>>
): JoinHandle<Received<Awaited<R>>> {
	return currentSpawner().spawnBlocking(fn, ...args);
}

/**
 * Runs a distributed function that returns a stream, such as an async generator, and returns an async iterator over its
 * values. Leaving the loop stops the task.
 *
 * Backpressure applies when the function is `limits.streamItems` values (default: 1,024) or `limits.streamBytes` (1
 * MiB) ahead of its reader.
 *
 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT, before anything is sent
 * @example
 * ```ts
 * import { distributed, spawnStream } from "skein";
 *
 * export const countTo = distributed(async function* (last: number) {
 *   for (let n = 1; n <= last; n += 1) yield n;
 * });
 *
 * let total = 0;
 * for await (const n of spawnStream(countTo, 4)) total += n;
 * console.log(total); // prints 10
 * ```
 */
export function spawnStream<A extends unknown[], T, R>(
	fn: Streamable<A, T, R>,
	...args: NoInfer<ArgumentsOf<A>>
): StreamHandle<Received<T>, Received<R>> {
	return currentSpawner().spawnStream(fn, ...args);
}

/**
 * Runs a distributed function, or a closure, for each item of an array, an iterable or an async iterable, on all threads
 * and nodes. Short items travel in chunks. The input is pulled lazily, so a slow reader slows the map down, and an
 * endless input needs bounded memory. An item of an iterator is copied when it is pulled. An item of an array, a `Set` or a
 * `Map` must not be changed until its result has arrived.
 *
 * `await` gives the results as an array, `for await` one by one, and `outcomes()` together with the errors. Timeouts,
 * retries and resources apply to each item. A lost item of an `idempotent` function is retried twice, unless `retries` is set.
 *
 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_MAP_INVALID, and SKEIN_CODEC_UNSENDABLE for a captured variable, before anything is sent
 * @example
 * ```ts
 * import { distributed, spawnMap } from "skein";
 *
 * export const square = distributed((n: number) => n * n);
 *
 * console.log((await spawnMap(square, [1, 2, 3])).join()); // prints 1,4,9
 *
 * let total = 0;
 * for await (const result of spawnMap(square, [1, 2, 3], { ordered: false })) total += result;
 * console.log(total); // prints 14
 * ```
 */
export function spawnMap<T, R>(
	fn: Mappable<T, R>,
	items: MapInput<T>,
	options?: MapOptions,
): MapHandle<T, Received<Awaited<R>>> {
	return currentSpawner().spawnMap(fn, items, options);
}

/**
 * Returns a builder for the options of a call: where it may run, its resources, timeouts and retries. With a cluster
 * from `defineCluster`, a request that no node can meet is a compile error.
 *
 * @example
 * ```ts
 * import { distributed, place } from "skein";
 *
 * export const square = distributed((n: number) => n * n);
 *
 * console.log(await place().withResources({ memory: "64Mi" }).withTimeout("5m").spawnFn(square, 3)); // prints 9
 * ```
 */
export function place<S extends ClusterSchema = ClusterSchema>(cluster?: Cluster<S>): Placer<S> {
	return currentSpawner().place(cluster);
}

let threadSpawner: Spawner | undefined;

/** A worker thread calls this once, when it opens its channel. */
export function setThreadSpawner(spawner: Spawner): void {
	threadSpawner = spawner;
	setDefaultRuntime(() => new TaskRuntime(spawner));
}

/**
 * The spawners for tasks in the main thread, by their clocks and the names of their nodes. Undefined if there are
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

function refusal(caller: string): SkeinError {
	const message = `Runtime.current().${caller}() inside a task: it is only available to the main program; a task can only make calls`;
	return new SkeinError("SKEIN_RUNTIME_IN_TASK", message);
}
