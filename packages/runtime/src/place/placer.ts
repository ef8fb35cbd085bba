/** `place()` says for one call where it may run and what it holds. Each of its methods returns a new placer. */
import type { CallAffinity, Duration, GroupStrategy, Labels, Strategy } from "@skein/kernel";
import type { AnyFunction } from "@skein/registry";
import type {
	AffinityOf,
	Cluster,
	ClusterSchema,
	GpuRequestOf,
	NodeLabelsOf,
	RequestOf,
	ResourcesOf,
	TolerationOf,
	TolerationTextOf,
	TopologySpreadOf,
	ZoneOf,
} from "@skein/scheduler";
import { parseToleration } from "@skein/scheduler/taint";
import type { Address, LateAddress } from "../call/address.js";
import { mergeOptions, type PlanOverrides } from "../call/merge-options.js";
import type { JoinHandle } from "../call/task-handle.js";
import type { MapHandle, MapInput, MapOptions, Mappable } from "../map/map-types.js";
import type { StreamHandle } from "../stream/stream-handle.js";
import type { ReturnsValue, Streamed } from "./returns-value.js";
import type { ArgumentsOf, Received } from "./stand-in.js";
import { stoppedBy } from "./stopped-by.js";
import type { PlaceVerbs } from "./verbs.js";

export type { ReturnsValue, Streamed };

/** The object from which all placers inherit. */
export const verbs: object = {};

// biome-ignore lint/suspicious/noExplicitAny: any parameter list is inferred here
export type Spawnable<A extends any[], R> = (...args: A) => R;

/** A function that returns a stream: a generator, or a function that returns an async iterable. */
// biome-ignore lint/suspicious/noExplicitAny: any parameter list is inferred here
export type Streamable<A extends any[], T, R> = (...args: A) => Streamed<T, R> | PromiseLike<Streamed<T, R>>;

/** A function and its arguments. */
// biome-ignore lint/suspicious/noExplicitAny: any parameter list is inferred here
export type GroupMember = readonly [fn: Spawnable<any[], any>, ...args: any[]];

// biome-ignore lint/suspicious/noExplicitAny: as above
type MemberOf<M> = M extends readonly [infer F extends Spawnable<any[], any>, ...unknown[]]
	? readonly [F, ...ArgumentsOf<Parameters<F>>]
	: never;
type MembersOf<M extends readonly GroupMember[]> = { readonly [I in keyof M]: MemberOf<M[I]> };
type HandlesOf<M extends readonly GroupMember[]> = {
	[I in keyof M]: JoinHandle<Received<Awaited<ReturnType<M[I][0]>>>>;
};

/** The functions with which a placer spawns. */
export interface Spawns {
	value<A extends unknown[], R>(
		overrides: PlanOverrides,
		fn: Spawnable<A, R>,
		args: ArgumentsOf<A>,
	): JoinHandle<Received<Awaited<R>>>;
	stream<A extends unknown[], T, R>(
		overrides: PlanOverrides,
		fn: Streamable<A, T, R>,
		args: ArgumentsOf<A>,
	): StreamHandle<Received<T>, Received<R>>;
	map(overrides: PlanOverrides, fn: unknown, items: unknown, options: unknown): MapHandle<unknown, unknown>;
	group(
		overrides: PlanOverrides,
		members: readonly GroupMember[],
		strategy: GroupStrategy | undefined,
	): JoinHandle<unknown>[];
	/** Makes calls for one node or thread, whatever the placer's options are. */
	at(to: AnyAddress | undefined, options?: PlanOverrides): AddressedSpawns;
}

export type AnyAddress = Address | LateAddress;

/** The functions that make calls for one node or thread. */
export interface AddressedSpawns {
	spawnFn<A extends unknown[], R>(
		fn: Spawnable<A, R> & ReturnsValue<R>,
		...args: NoInfer<ArgumentsOf<A>>
	): JoinHandle<Received<Awaited<R>>>;
	spawnStream<A extends unknown[], T, R>(
		fn: Streamable<A, T, R>,
		...args: NoInfer<ArgumentsOf<A>>
	): StreamHandle<Received<T>, Received<R>>;
	/** @internal True if the runtime counts these one-way calls for its shutdown. Otherwise the task that makes them has to. */
	readonly countsTells?: boolean | undefined;
	/** @internal Makes a one-way call without a handle. All arguments after the first must be primitives. */
	readonly send?: ((fn: AnyFunction, args: unknown[], listener: CallListener) => void) | undefined;
}

/** @internal Gets the outcome of a call, possibly before `send` returns, and in any async context. It must not throw or make calls. */
export interface CallListener {
	readonly onValue: (value: unknown) => void;
	readonly onError: (error: unknown) => void;
}

/** The spawning functions of each placer. */
const spawnsOf = new WeakMap<object, Spawns>();

export const findSpawns = (placer: object): Spawns | undefined => spawnsOf.get(placer);

/** Lets other code add options to a placer for which it has no method. */
const nextOf = new WeakMap<object, (more: PlanOverrides) => Placer>();

export const withOptions = (placer: Placer, more: PlanOverrides): Placer => nextOf.get(placer)!(more);

/** The options of a placer as data, so that something can be placed again later, perhaps in another thread. */
export type PlacerOptions = PlanOverrides;

const overridesByPlacer = new WeakMap<object, PlanOverrides>();

export const optionsOfPlacer = (placer: Placer): PlacerOptions => overridesByPlacer.get(placer)!;

/**
 * An immutable builder for the options of a call. `place()` returns one, and each `with…` method returns a new one. Its
 * options override those of the function and the configuration.
 *
 * With a cluster schema, anything that the schema lacks is a compile error, and throws SKEIN_SCHEDULER_INVALID.
 */
export interface Placer<S extends ClusterSchema = ClusterSchema> extends PlaceVerbs {
	/**
	 * Allows only the node with this name. The other options apply as well. The call fails with SKEIN_UNSCHEDULABLE if
	 * there is no such node, or if that node leaves while the call waits for it.
	 */
	onNode(name: string): Placer<S>;
	/** Allows only nodes with all of these labels. */
	withNodeSelector(labels: NodeLabelsOf<S>): Placer<S>;
	/**
	 * Allows only nodes that match one of the required terms, and prefers those that match the preferred ones. Replaces
	 * an earlier choice.
	 */
	withAffinity(affinity: AffinityOf<S>): Placer<S>;
	/**
	 * Adds tolerations, or strings such as `"dedicated=ml:NoSchedule"`, to those of the function and the configuration.
	 */
	withTolerations(tolerations: readonly (TolerationOf<S> | TolerationTextOf<S>)[]): Placer<S>;
	/** The resources that the call holds on its node while it runs. */
	withResources(resources: ResourcesOf<S>): Placer<S>;
	/** The same as `withResources({ gpu })`: whole devices, a fraction of one, or a request. Default 1. */
	onGpuNodes(gpu?: GpuRequestOf<S>): Placer<S>;
	/** The same as `withNodeSelector({ zone })`. */
	inZone(zone: ZoneOf<S>): Placer<S>;
	/**
	 * Limits the time from the spawn to the result, including time in queues. Then the call fails with
	 * SKEIN_TASK_DEADLINE and the task is aborted. 0 means no limit.
	 */
	withTimeout(timeout: Duration): Placer<S>;
	/**
	 * Limits the time from the start of the task to its result. Time in a queue does not count. When it has passed, the call
	 * fails with SKEIN_TASK_DEADLINE and the task is aborted. For `spawnActor`, it limits each call of a method. 0 means no limit.
	 */
	withRunTimeout(timeout: Duration): Placer<S>;
	/** The signal aborts the call: before it is sent, while it waits, or while it runs. */
	withSignal(signal: AbortSignal): Placer<S>;
	/** How often the call is retried after its node or thread was lost. Needs an idempotent function. */
	withRetries(retries: number): Placer<S>;
	/** A whole number. Among the calls that wait for a node here, those with a higher number are placed first. Default 0. */
	withPriority(priority: number): Placer<S>;
	/** Lets a call of higher priority preempt this one, which is then retried. Needs an idempotent function. */
	preemptible(): Placer<S>;
	/**
	 * How to rank the nodes that fit: the emptiest (`spread`), the fullest (`pack`), the most evenly used (`balanced`,
	 * the default), or the one with the call's data (`locality`).
	 */
	spread(strategy: Strategy): Placer<S>;
	/** Labels of the call itself. The selectors of other calls see them. */
	withLabels(labels: Labels): Placer<S>;
	/** How evenly calls are spread over the values of node labels. Replaces an earlier choice. */
	withTopologySpread(...constraints: readonly TopologySpreadOf<S>[]): Placer<S>;
	/** Selects calls that this call should run near. Replaces an earlier choice. */
	withCallAffinity(affinity: CallAffinity): Placer<S>;
	/**
	 * Selects calls that this call should stay away from. Required terms also keep such calls away from this one.
	 * Replaces an earlier choice.
	 */
	withCallAntiAffinity(affinity: CallAffinity): Placer<S>;
	/** The tenant whose share of the cluster the call counts against. */
	withTenant(tenant: string): Placer<S>;
	/** How long the call may wait for a node before it fails with SKEIN_PENDING_TIMEOUT. */
	withPendingTimeout(timeout: Duration): Placer<S>;
	/**
	 * What the task writes with `console` and to `process.stdout` and `stderr` goes to `handle.logs`, and is not
	 * printed where it runs.
	 */
	withLogs(): Placer<S>;
	/** The call also waits when no current node could ever run it, because a suitable node may join. */
	waitForNodes(): Placer<S>;
	/**
	 * Prefers the node where the handle's task runs or ran, if that node may take the call. Each handle counts the
	 * same. This sets the strategy `"locality"`. A handle without a known node has no effect: one whose call was not
	 * placed yet, or one inside a task. Await such a handle first.
	 */
	near(handle: Pick<JoinHandle<unknown>, "node">): Placer<S>;
	/** Like the function `spawnFn`, with this placer's options. */
	spawnFn<A extends unknown[], R>(
		fn: Spawnable<A, R> & ReturnsValue<R>,
		...args: NoInfer<ArgumentsOf<A>>
	): JoinHandle<Received<Awaited<R>>>;
	/** Like the function `spawnStream`, with this placer's options. */
	spawnStream<A extends unknown[], T, R>(
		fn: Streamable<A, T, R>,
		...args: NoInfer<ArgumentsOf<A>>
	): StreamHandle<Received<T>, Received<R>>;
	/** Like the function `spawnMap`. The options of this placer apply to each item, and its signal aborts the map. */
	spawnMap<T, R>(fn: Mappable<T, R>, items: MapInput<T>, options?: MapOptions): MapHandle<T, Received<Awaited<R>>>;
	/**
	 * Gang scheduling: spawns several calls with this placer's options, which start only when there is capacity for all.
	 * If one is aborted before they start, the others end, too. The default strategy is `"PACK"`.
	 *
	 * @example place().onGpuNodes(1).spawnGroup([[train, 0], [train, 1]], "STRICT_SPREAD")
	 */
	spawnGroup<const M extends readonly GroupMember[]>(members: M & MembersOf<M>, strategy?: GroupStrategy): HandlesOf<M>;
}

/** The placer without the methods that it inherits. */
type OwnMethods = Omit<Placer, keyof PlaceVerbs>;

/** Each placer caches the placers that are derived from it. */
const MAX_CACHED_PLACERS = 64;

/**
 * The same options always return the same placer, so that a plan is compiled only once, however often `place()` is
 * called.
 */
export function createPlacer(spawns: Spawns, cluster?: Cluster<ClusterSchema>, overrides: PlanOverrides = {}): Placer {
	const known = new Map<string, Placer>();
	const next = (more: PlanOverrides): Placer => {
		const cacheKey = written(more);
		const before = cacheKey === undefined ? undefined : known.get(cacheKey);
		if (before !== undefined) return before;
		if (cluster !== undefined) checkOptions(cluster, more);
		const placer = createPlacer(spawns, cluster, copyOf(mergeOptions([overrides, more])));
		if (known.size >= MAX_CACHED_PLACERS) known.clear();
		if (cacheKey !== undefined) known.set(cacheKey, placer);
		return placer;
	};
	const near = (node: string | undefined): Placer => {
		const data = node === undefined ? {} : { data: { [node]: (overrides.data?.[node] ?? 0) + 1 } };
		return next({ spread: "locality", ...data });
	};
	const placer = Object.setPrototypeOf(
		{
			onNode: (node) => next({ node }),
			withNodeSelector: (labels) => next({ nodeSelector: labels }),
			withAffinity: (affinity) => next({ affinity }),
			withTolerations: (tolerations) => next({ tolerations }),
			withResources: (resources) => next({ resources }),
			onGpuNodes: (gpu = 1) => next({ resources: { gpu } }),
			inZone: (zone) => next({ nodeSelector: { zone } }),
			withTimeout: (timeout) => next({ timeout }),
			withRunTimeout: (runTimeout) => next({ runTimeout }),
			// Signals cannot be told apart when serialized, so this placer is not cached.
			withSignal: (signal) => createPlacer(under(signal, spawns), cluster, overrides),
			withRetries: (retries) => next({ retries }),
			withPriority: (priority) => next({ priority }),
			preemptible: () => next({ preemptible: true }),
			spread: (strategy) => next({ spread: strategy }),
			withLabels: (labels) => next({ labels }),
			withTopologySpread: (...topologySpread) => next({ topologySpread }),
			withCallAffinity: (callAffinity) => next({ callAffinity }),
			withCallAntiAffinity: (callAntiAffinity) => next({ callAntiAffinity }),
			withTenant: (tenant) => next({ tenant }),
			withPendingTimeout: (pendingTimeout) => next({ pendingTimeout }),
			withLogs: () => next({ logs: true }),
			waitForNodes: () => next({ waitForNodes: true }),
			near: ({ node }) => near(node),
			spawnFn: (fn, ...args) => spawns.value(overrides, fn, args),
			spawnStream: (fn, ...args) => spawns.stream(overrides, fn, args),
			spawnMap: (fn, items, options) => spawns.map(overrides, fn, items, options) as never,
			spawnGroup: (members, strategy) => spawns.group(overrides, members, strategy) as never,
		} satisfies OwnMethods,
		verbs,
	) as Placer;
	spawnsOf.set(placer, spawns);
	nextOf.set(placer, next);
	overridesByPlacer.set(placer, overrides);
	return placer;
}

/** The same functions, whose calls the signal stops. */
function under(signal: AbortSignal, spawns: Spawns): Spawns {
	const link = stoppedBy(signal);
	return {
		value: (overrides, fn, args) => link(spawns.value(overrides, fn, args)),
		stream: (overrides, fn, args) => link(spawns.stream(overrides, fn, args)),
		map: (...given) => link(spawns.map(...given)),
		group: (overrides, members, strategy) => spawns.group(overrides, members, strategy).map(link),
		at(to, options) {
			const there = spawns.at(to, options);
			return {
				countsTells: there.countsTells,
				spawnFn: (fn, ...args) => link(there.spawnFn(fn, ...args)),
				spawnStream: (fn, ...args) => link(there.spawnStream(fn, ...args)),
			};
		},
	};
}

/** Checks options that the type checker has not seen. */
function checkOptions(cluster: Cluster<ClusterSchema>, overrides: PlanOverrides): void {
	const { nodeSelector, affinity, resources, topologySpread, tolerations = [] } = overrides;
	const request = {
		...(topologySpread === undefined ? {} : { topologySpread }),
		...(nodeSelector === undefined ? {} : { nodeSelector }),
		...affinity,
		...(resources === undefined ? {} : { resources }),
		tolerations: tolerations.map((one) => (typeof one === "string" ? parseToleration(one) : one)),
	};
	cluster.request(request as RequestOf<ClusterSchema>);
}

/** Undefined for a value that is not plain data. The check of the options reports it when the call is spawned. */
function written(options: PlanOverrides): string | undefined {
	try {
		return JSON.stringify(options, exactly);
	} catch {
		return undefined;
	}
}

/** Values that JSON cannot represent must not look like other ones. */
function exactly(_key: string, value: unknown): unknown {
	if (typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)) return value;
	return typeof value === "object" ? value : `\0${typeof value} ${String(value)}`;
}

/** Copies the options, so that a later change of the caller's object has no effect. */
function copyOf(options: PlanOverrides): PlanOverrides {
	try {
		return structuredClone(options);
	} catch {
		return options;
	}
}
