/** `supervise` starts actors that are restarted and stopped together. */
import { type Duration, isSkeinError, parseDuration, SkeinError, unknownOptionCheck } from "@skein/kernel";
import { type ActorClass, findFunction, requireActor } from "@skein/registry";
import type { JoinHandle, Placer } from "@skein/runtime";
import { addPlaceVerb, callHere, place } from "@skein/runtime/seam";
import type { ActorRef } from "./actor-refs.js";
import { createRef, RemoteActor } from "./actor-refs.js";
import type { ActorAddress } from "./home-actor.js";
import { findActor, superviseActors } from "./home-calls.js";
import { callLimits, withRestarts } from "./message-limits.js";
import { nextId } from "./next-id.js";
import { placementOf } from "./placement-of.js";
import { RestartBudget, type RestartRule } from "./restart-budget.js";
import { streamsOf } from "./stream-methods.js";
import type { ChildRequest, SupervisorRequest } from "./supervision-tree.js";
import type { ChildRestart, SupervisorStrategy } from "./supervisor.js";

/** A class and the arguments of its constructor. */
export type ActorStart = readonly [of: ActorClass, ...args: unknown[]];

export interface ChildOptions {
	/** The class and the arguments of its constructor. */
	readonly actor: ActorStart;
	/**
	 * When the child is restarted: `permanent` (the default) after every exit, `transient` only after a failure,
	 * `temporary` never. A child that other code stops or kills is not restarted.
	 */
	readonly restart?: ChildRestart;
	/** The time that the actor has to stop before it is killed. Default 5 s. */
	readonly shutdown?: Duration;
}

export type Child = ActorStart | ChildOptions | SupervisorOptions;

/** The children of a supervisor, and how it restarts them. */
export interface SupervisorOptions<C extends Children = Children> {
	/**
	 * Which children are restarted when one fails: that child (`oneForOne`, the default), all of them (`oneForAll`), or
	 * that child and those listed after it (`restForOne`).
	 */
	readonly strategy?: SupervisorStrategy;
	/**
	 * The restart limit. At the next failure the supervisor stops its children and fails itself. Default: once within 5
	 * s.
	 */
	readonly restart?: RestartRule;
	/** The children start in this order, one after the other, and stop in the opposite order. A child may be a supervisor with children of its own. */
	readonly children: C;
}

export interface Children {
	readonly [name: string]: Child;
}

type RefOf<C> = C extends readonly [infer A extends ActorClass, ...unknown[]]
	? ActorRef<InstanceType<A>>
	: C extends { readonly actor: infer S }
		? RefOf<S>
		: C extends { readonly children: infer M }
			? { readonly [K in keyof M]: RefOf<M[K]> }
			: never;

/** The type of the child itself if its arguments fit the constructor. */
type Checked<C> = C extends readonly [infer A extends ActorClass, ...infer P]
	? P extends Readonly<ConstructorParameters<A>>
		? C
		: readonly [A, ...ConstructorParameters<A>]
	: C extends { readonly actor: infer S }
		? Omit<C, "actor"> & { readonly actor: Checked<S> }
		: C extends { readonly children: infer M }
			? Omit<C, "children"> & { readonly children: { readonly [K in keyof M]: Checked<M[K]> } }
			: C;

/** The options of a tree whose children all have the arguments that their constructors need. */
type CheckedTree<C extends Children> = SupervisorOptions<C> & {
	readonly children: { readonly [K in keyof C]: Checked<C[K]> };
};

/** A reference to a supervisor. `stopActor`, `killActor` and `watchActor` accept it like an actor. */
export type SupervisorRef<C> = ActorRef<unknown> & {
	/** The references of the children, by name. They stay valid across restarts. */
	readonly children: { readonly [K in keyof C]: RefOf<C[K]> };
};

/** @internal All actors below each supervisor that this thread has started. */
export const childrenOf: WeakMap<RemoteActor, readonly RemoteActor[]> = new WeakMap();

declare module "@skein/runtime/verbs" {
	interface PlaceVerbs {
		/** Like `supervise`. The placer's options apply to each start and restart of each child. */
		supervise<const C extends Children>(options: CheckedTree<C>): SupervisorRef<C>;
	}
}

addPlaceVerb("supervise", superviseBy);

/**
 * Starts a supervision tree, as in Erlang/OTP: a group of actors that are restarted when they fail. It returns the
 * references immediately, and calls wait until their actor has started. If a child fails to start, the earlier ones are
 * stopped.
 *
 * @throws SKEIN_CONFIG_INVALID, SKEIN_FUNCTION_UNREGISTERED, before any child starts
 * @example
 * const shop = supervise({ strategy: "restForOne", children: { stock: [Stock], orders: [Orders, "eu"] } });
 * await shop.children.orders.add("tea");
 * await stopActor(shop);
 */
export function supervise<const C extends Children>(options: CheckedTree<C>): SupervisorRef<C> {
	return superviseBy(place(), options);
}

function superviseBy<C extends Children>(by: Placer, options: SupervisorOptions<C>): SupervisorRef<C> {
	const placement = placementOf(by, "supervise");
	const refs: ((started: JoinHandle<unknown>) => void)[] = [];
	const remotes: RemoteActor[] = [];
	const { tree, children } = describe(options, (id, of) => {
		const remote = new RemoteActor({
			id,
			entry: requireActor(of).entry,
			streams: streamsOf(of),
			limits: withRestarts(callLimits(of, placement)),
			by,
		});
		remotes.push(remote);
		const find = (): JoinHandle<ActorAddress> => callHere(by).spawnFn(findActor, id);
		refs.push((started) => {
			// While the arguments of a child wait for something, such as an actor that starts, the home does not know the children.
			const findLater = async (error: unknown): Promise<ActorAddress> => {
				if (!isSkeinError(error, "SKEIN_ACTOR_GONE")) throw error;
				await started.outcome();
				return find();
			};
			remote.settleBy(find().then(undefined, findLater));
		});
		return createRef(remote);
	});
	const id = nextId();
	const remote = new RemoteActor({ id, entry: superviseActors, streams: [], by });
	const started = callHere(by).spawnFn(superviseActors, id, placement, tree);
	remote.settleBy(started);
	childrenOf.set(remote, remotes);
	for (const settle of refs) settle(started);
	return createRef(remote, { children }) as SupervisorRef<C>;
}

type Refs = { readonly [name: string]: unknown };
type CreateRef = (id: string, of: ActorClass) => unknown;

function describe(
	options: SupervisorOptions,
	create: CreateRef,
): { readonly tree: SupervisorRequest; readonly children: Refs } {
	warnOfOptions(options, "supervise()");
	const { strategy = "oneForOne", restart: rule = { limit: 1, within: "5s" }, children } = options;
	if (!STRATEGIES.has(strategy))
		throw invalid(`strategy must be one of ${[...STRATEGIES].join(", ")}, not ${strategy}`);
	// The constructor rejects an invalid rule.
	new RestartBudget(rule, "supervise");
	const refs: Record<string, unknown> = {};
	const described = Object.entries(children ?? {}).map(([name, child]): ChildRequest | SupervisorRequest => {
		if (typeof child === "object" && "children" in child) {
			const inner = describe(child, create);
			refs[name] = inner.children;
			return inner.tree;
		}
		const request = describeChild(name, isStart(child) ? { actor: child } : child);
		refs[name] = create(request.id, (isStart(child) ? child : child.actor)[0]);
		return request;
	});
	return { tree: { strategy, rule, restart: "permanent", children: described }, children: refs };
}

function describeChild(name: string, options: ChildOptions): ChildRequest {
	const { actor, restart = "permanent", shutdown = "5s" } = options;
	if (!isStart(actor))
		throw invalid(`${name} needs a class and the arguments of its constructor, as in [Room, "lobby"]`);
	warnOfChild(options, `supervise: ${name}`);
	if (!RESTARTS.has(restart))
		throw invalid(`${name}: restart must be one of ${[...RESTARTS].join(", ")}, not ${restart}`);
	const [of, ...args] = actor;
	const { id: entry, entry: fn } = requireActor(of);
	const limit = parseDuration(shutdown, `supervise: ${name}: shutdown`);
	return { id: nextId(), entry, module: findFunction(fn)?.module, restart, shutdown: limit, args };
}

const warnOfOptions = unknownOptionCheck<SupervisorOptions>({ strategy: true, restart: true, children: true });
const warnOfChild = unknownOptionCheck<ChildOptions>({ actor: true, restart: true, shutdown: true });
const STRATEGIES: ReadonlySet<unknown> = new Set<SupervisorStrategy>(["oneForOne", "oneForAll", "restForOne"]);
const RESTARTS: ReadonlySet<unknown> = new Set<ChildRestart>(["permanent", "transient", "temporary"]);
const isStart = (child: unknown): child is ActorStart => Array.isArray(child) && child.length > 0;
const invalid = (why: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `supervise: ${why}`);
