/**
 * A runtime makes calls, and runs those that it or other nodes place on it.
 *
 * It can be used while it is still starting: calls are then encoded at once, and placed when it is ready.
 *
 * The engine and the configuration are imported when a runtime starts, because a worker thread imports this file, too,
 * and never starts a runtime.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { ClusterEvent, ClusterTable } from "@skein/cluster";
import {
	type Clock,
	callClock,
	type Duration,
	keepAliveUntil,
	type NodeChange,
	type NodeView,
	realRandom,
} from "@skein/kernel";
import { useContext } from "@skein/pool/thread";
import { type ActorClass, type AnyFunction, realmFunctions } from "@skein/registry";
import type { Cluster, ClusterSchema } from "@skein/scheduler";
import { Address } from "./call/address.js";
import {
	type ListedCalls,
	listTasks,
	type TaskExplanation,
	type TaskFilter,
	type TaskList,
} from "./call/list-tasks.js";
import type { JoinHandle } from "./call/task-handle.js";
import { ClusterEvents } from "./cluster-events.js";
import type { ResolvedConfig } from "./config/resolved-config.js";
import { type OpenServers, openServers, type ServiceChecks } from "./control.js";
import type { JoinStages } from "./engine/cluster-warnings.js";
import type { Engine } from "./engine/create-engine.js";
import { closeEngine } from "./engine/drain-within.js";
import type { Environment } from "./engine/environment.js";
import { findTargets } from "./find-targets.js";
import type { MapHandle, MapInput, MapOptions, Mappable } from "./map/map-types.js";
import type { AddressedSpawns, Placer, ReturnsValue, Spawnable, Streamable } from "./place/placer.js";
import type { ArgumentsOf, Received } from "./place/stand-in.js";
import { prepareEngine } from "./prepare-engine.js";
import { readMetrics } from "./read-metrics.js";
import { RuntimeCaller } from "./runtime-caller.js";
import { RuntimeDiagnostics } from "./runtime-diagnostics.js";
import type { RuntimeMetrics } from "./runtime-metrics.js";
import { findServed } from "./service/current-service.js";
import { shutdownGrace } from "./shutdown-grace.js";
import { Spawner } from "./spawner.js";
import type { StreamHandle } from "./stream/stream-handle.js";
import { openTracing } from "./trace/open-tracing.js";

/** This is entered only by `run`, because under `--no-async-context-frame` a single use slows down every promise of the process. */
const entered = new AsyncLocalStorage<Runtime>();
/** A runtime may start with the first call of a request. What it does later for others belongs to no request. */
const outside = AsyncLocalStorage.snapshot();
let everEntered = false;
let defaultRuntime: Runtime | undefined;
let createDefault = (): Runtime =>
	new Runtime(import("./config/load-config.js").then(({ loadConfig }) => loadConfig()));

/** Sets what `Runtime.current()` creates if no runtime was entered. In a worker thread it is something else. */
export function setDefaultRuntime(create: () => Runtime): void {
	createDefault = create;
}

/** What a runtime uses of this machine before its engine exists. */
const MACHINE = { clock: callClock, random: realRandom, functions: realmFunctions };

/**
 * One instance of Skein: a node with its worker threads and its links to the cluster, and the calls that it makes.
 * `spawnFn` and the other top-level functions use `Runtime.current()`. Use `createRuntime` for another one.
 *
 * An idle runtime does not keep the process alive.
 */
export class Runtime implements AsyncDisposable {
	/** @internal True if `shutdown` has warned of data that was lost. */
	hasLostData = false;
	/** @internal True from the end of a successful drain until the shutdown is over. */
	isClosingLinks = false;
	/** @internal The count in `metrics()`. Reading it here does not query services, which may be closed. */
	deadLetters = 0;

	/**
	 * Returns the runtime that was entered with `run`, or else the default one, which reads the configuration and starts
	 * at its first use. Inside a task, it returns a runtime that can only make calls, through the task's node.
	 */
	static current(): Runtime {
		const inner = everEntered ? entered.getStore() : undefined;
		const found = inner ?? findServed()?.runtime;
		if (found !== undefined) return found as Runtime;
		defaultRuntime ??= createDefault();
		return defaultRuntime;
	}

	/** Resolves when calls can be placed. */
	readonly #opened: Promise<JoinStages>;
	readonly #joined: Promise<void>;
	readonly #caller: RuntimeCaller;
	readonly #spawner: Spawner;
	readonly #locals: Runtime[] = [];
	readonly #events = new ClusterEvents(() => this.#caller.onThreadsChanged());
	#engine: Engine | undefined;
	#servers: OpenServers | undefined;
	#closing: Promise<void> | undefined;

	/** Use `createRuntime` instead. By default the environment is this machine. */
	constructor(config: ResolvedConfig | Promise<ResolvedConfig>, environment?: Environment) {
		openTracing();
		this.#caller = new RuntimeCaller(environment ?? MACHINE);
		this.#spawner = new Spawner(this.#caller);
		const start = (): Promise<JoinStages> => this.#start(config, environment);
		this.#opened = outside(() => environment?.enter?.(start) ?? start());
		this.#joined = this.#opened.then(({ over }) => over);
		// A caller learns of a failed start through the handle. `ready` is for code that wants to wait.
		this.#joined.catch(() => undefined);
	}

	/**
	 * Resolves when the runtime listens and has tried every configured address once. Once one node is connected, the
	 * others have one second to respond. The process stays alive until then.
	 */
	get ready(): Promise<void> {
		const ready = keepAliveUntil(this.#joined);
		ready.catch(() => undefined);
		return ready;
	}

	/**
	 * @internal Resolves when this node is in its cluster, or has tried to join it for `discovery.joinTimeout`. What must be
	 * unique in the cluster starts after that.
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	get settled(): Promise<void> {
		return this.#opened.then(({ settled }) => settled);
	}

	/**
	 * @internal The clock of this node, for what services do although nobody has called them.
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	get clock(): Clock {
		return this.#caller.clock;
	}

	/** Runs `fn` where the scheduler places it. If an argument cannot be sent, this throws before anything is sent. */
	spawnFn<A extends unknown[], R>(
		fn: Spawnable<A, R> & ReturnsValue<R>,
		...args: NoInfer<ArgumentsOf<A>>
	): JoinHandle<Received<Awaited<R>>> {
		return this.#spawner.spawnFn(fn, ...args);
	}

	/** Runs `fn` on this node's threads, and never elsewhere. */
	spawnBlocking<A extends unknown[], R>(
		fn: Spawnable<A, R> & ReturnsValue<R>,
		...args: NoInfer<ArgumentsOf<A>>
	): JoinHandle<Received<Awaited<R>>> {
		return this.#spawner.spawnBlocking(fn, ...args);
	}

	/** Runs `fn` where the scheduler places it, and streams the values that it yields. */
	spawnStream<A extends unknown[], T, R>(
		fn: Streamable<A, T, R>,
		...args: NoInfer<ArgumentsOf<A>>
	): StreamHandle<Received<T>, Received<R>> {
		return this.#spawner.spawnStream(fn, ...args);
	}

	/** Runs `fn` for each item, like the function `spawnMap`. */
	spawnMap<T, R>(fn: Mappable<T, R>, items: MapInput<T>, options?: MapOptions): MapHandle<T, Received<Awaited<R>>> {
		return this.#spawner.spawnMap(fn, items, options);
	}

	/**
	 * Starts the worker threads of this process, and loads the modules of these functions and actor classes in each, so that
	 * their first calls do not wait for it. Threads that start later load them, too. No function runs, and nodes in other
	 * processes are not affected. Inside a task it does nothing.
	 *
	 * @example await Runtime.current().warmUp(render);
	 * @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_FUNCTION_LOAD, SKEIN_FUNCTION_UNKNOWN, SKEIN_RUNTIME_CLOSED
	 */
	async warmUp(...functions: readonly (((...args: never[]) => unknown) | ActorClass)[]): Promise<void> {
		const targets = findTargets(functions as readonly AnyFunction[], this.#caller.functions);
		const warm = (): Promise<unknown> =>
			Promise.all([this, ...this.#locals].map((runtime) => runtime.#engine!.warmUp(targets)));
		await keepAliveUntil(this.#opened.then(warm));
	}

	/** Like the function `place`, for this runtime. */
	place<S extends ClusterSchema = ClusterSchema>(cluster?: Cluster<S>): Placer<S> {
		return this.#spawner.place(cluster);
	}

	/**
	 * @internal Makes calls for one address, as `callAt` of `@skein/runtime/seam` does.
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	at(...args: Parameters<Spawner["at"]>): AddressedSpawns {
		return this.#spawner.at(...args);
	}

	/** Runs `body` with this runtime as the current one, including everything after its awaits. */
	run<T>(body: () => T): T {
		everEntered = true;
		return entered.run(this, body);
	}

	/** This node, and those to which it has a link. */
	nodes(): readonly NodeView[] {
		return this.#engine?.membership.view.nodes ?? [];
	}

	/**
	 * @internal The nodes to which this one has a link now, by their instances. `nodes()` may have others, too.
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	links(): readonly string[] {
		return this.#engine?.membership.peers().map(({ instance }) => instance) ?? [];
	}

	/**
	 * Yields changes in the cluster's membership from now on, until this runtime is shut down. Reading does not keep the
	 * process alive.
	 *
	 * @example
	 * for await (const { kind, node } of runtime.events()) if (kind === "lost") console.warn(`${node} is gone`);
	 */
	events(): AsyncIterableIterator<ClusterEvent> {
		return this.#events.read();
	}

	/**
	 * Changes the labels and taints of this node, or of one to which it has a link. Resolves when that node has confirmed it.
	 * Everybody who may call a node may also change it.
	 * @throws SKEIN_LINK_CLOSED, SKEIN_LINK_TIMEOUT
	 */
	async changeNode(name: string, change: Partial<NodeChange>): Promise<void> {
		const none = { addTaints: [], removeTaints: [], setLabels: {}, removeLabels: [] };
		await this.#withEngine(({ controlHandler }) => controlHandler.changeNode(name, { ...none, ...change }));
	}

	/**
	 * Says why a task runs on its node, or why it waits. The task may belong to this runtime, or to any node to which a
	 * linked node has a link.
	 * @throws SKEIN_ACCESS_DENIED if nobody knows the task, and the rules of a node keep it from responding
	 */
	async explainTask(id: string): Promise<TaskExplanation | undefined> {
		return this.#withEngine(({ controlHandler }) => controlHandler.explain(id));
	}

	/** The seed addresses (`uri`) that are not connected, each with its last `error`. They are redialled with backoff. */
	missing(): readonly { readonly uri: string; readonly error: unknown }[] {
		return this.#engine?.membership.missing() ?? [];
	}

	/**
	 * Returns the state of each other node and each seed address, and why this node has not joined, if it has not. Nodes
	 * that were lost or have left stay in the list for an hour.
	 *
	 * @example const lost = runtime.cluster().nodes.filter(({ state }) => state === "lost");
	 */
	cluster(): ClusterTable {
		return this.#engine?.membership.table() ?? { nodes: [], addresses: [], apart: "The node is starting." };
	}

	/** The address at which other nodes dial this one. Empty if it does not listen. */
	get address(): string {
		return this.#engine?.address ?? "";
	}

	/** The address of this node's dashboard, with its token. Empty if the configuration has no `control`. */
	get dashboard(): string {
		return this.#servers?.dashboard ?? "";
	}

	/** The address of `/health`, `/ready` and `/metrics` for machines. Empty if the configuration has no `health`. */
	get health(): string {
		return this.#servers?.health ?? "";
	}

	/**
	 * Lists the calls of this runtime and of its node's tasks: totals, the oldest calls in flight, and those that ended
	 * last.
	 *
	 * @param filter selects the calls; a number is short for `{ most }`
	 */
	tasks(filter: number | TaskFilter = {}): TaskList {
		return listTasks(this.#listed(), typeof filter === "number" ? { most: filter } : filter);
	}

	/**
	 * @internal Diagnostic queries. Undefined while the runtime starts.
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	get insight(): RuntimeDiagnostics | undefined {
		return this.#engine && new RuntimeDiagnostics(this.#engine, this.#listed(), this.#caller.maps);
	}

	/**
	 * @internal Applies `secret`, `access` and `tls.revoked` of a reloaded configuration.
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	async renew(config: ResolvedConfig): Promise<void> {
		await this.#engine?.renew(config);
	}

	/**
	 * @internal Notifies the readers of `events()` that an actor on that node has a new instance, or has moved there.
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	noteReplaced(node: string, reason: string, hasMoved = false): void {
		this.#events.emit({ kind: hasMoved ? "moved" : "replaced", node, reason });
	}

	/**
	 * @internal
	 * @deprecated Not part of the public API. It stays in the published types because 0.3.0 has it.
	 */
	countDeadLetter(): void {
		this.deadLetters += 1;
	}

	/** @internal What probes and scrapes ask of this node's services. Undefined while it starts. */
	get serviceChecks(): ServiceChecks | undefined {
		return this.#engine?.serviceChecks();
	}

	/** Returns a snapshot of this runtime's counters and gauges. */
	metrics(): RuntimeMetrics {
		return readMetrics(this.#engine, this.deadLetters);
	}

	/**
	 * Shuts the runtime down. It accepts no new calls, lets running ones finish for `grace` (default: 0), and then
	 * cancels them. The tasks' signals fire when a quarter of the grace period is left. Idle actors and services are
	 * cleaned up in any case. Idempotent.
	 */
	shutdown(options: { grace?: Duration } = {}): Promise<void> {
		this.#closing ??= keepAliveUntil(this.#shutdown(shutdownGrace(options)));
		return this.#closing;
	}

	/** Calls `shutdown()` at the end of an `await using` block. */
	[Symbol.asyncDispose](): Promise<void> {
		return this.shutdown();
	}

	async #start(config: ResolvedConfig | Promise<ResolvedConfig>, given: Environment | undefined): Promise<JoinStages> {
		try {
			useContext((await config).context);
			this.#servers = await openServers(this, await config);
			const own = await this.#startLocals(await config, given);
			const getEngine = (): Engine => this.#engine!;
			const { createEngine, createControlClient, resolved, environment } = await prepareEngine(own, given, getEngine);
			const engine = createEngine(resolved, environment, {
				runtime: this,
				questions: (node) => createControlClient(this.#spawner.at(new Address({ node }), { timeout: "5s" })),
				planFor: (entry, overrides) => this.#spawner.planFor(entry, overrides),
				recycle: (attachments) => this.#caller.recycle(attachments),
				origin: this.#caller.origin,
				maps: this.#caller.maps,
				onEvent: (event) => this.#events.emit(event),
			});
			const joining = await engine.open();
			this.#engine = engine;
			this.#spawner.configure(resolved.functions, resolved.node.name);
			this.#caller.streams = resolved.streams;
			await joining.met;
			this.#caller.open(engine, this.#spawner);
			await engine.startServices();
			return joining;
		} catch (error) {
			this.#caller.fail(error as Error);
			this.#events.end();
			await Promise.all([this.#servers?.close(), ...this.#locals.map((local) => local.shutdown())]);
			throw error;
		}
	}

	/**
	 * Starts further nodes in this process, one after the other. Each has a link to the earlier ones, and they get its
	 * GPUs.
	 */
	async #startLocals(config: ResolvedConfig, environment: Environment | undefined): Promise<ResolvedConfig> {
		if (config.localNodes === 0) return config;
		const { localNode, ownNode } = await import("./config/local-node.js");
		const addresses = [...config.discovery.static];
		for (let index = 1; index <= config.localNodes; index += 1) {
			const local = new Runtime(localNode(config, index, addresses), environment);
			this.#locals.push(local);
			await local.#opened;
			addresses.push(local.address);
		}
		return ownNode(config, addresses);
	}

	#listed(): ListedCalls {
		const { origin, made, clock } = this.#caller;
		const calls = this.#engine?.dispatcher.pending.values() ?? [];
		return { calls, log: this.#engine?.log ?? { recent: [] }, origin, made, now: clock.now() };
	}

	#withEngine<T>(request: (engine: Engine) => Promise<T>): Promise<T> {
		return keepAliveUntil(this.#joined.then(() => request(this.#engine!)));
	}

	async #shutdown(grace: number): Promise<void> {
		// Other nodes must not count as lost because this one leaves.
		this.#events.end();
		await this.#opened.catch(() => undefined);
		if (this.#engine === undefined) return;
		if (!(await closeEngine(this.#engine, grace, this, this.#caller.tells))) this.hasLostData = true;
		this.#caller.close();
		await Promise.all([this.#servers?.close(), ...this.#locals.map((local) => local.shutdown())]);
	}
}
