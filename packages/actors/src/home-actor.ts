/** What a home knows of one actor, or of one supervisor, that was spawned on its node. */
import type { PlacerOptions } from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import type { HomeSession } from "./home-session.js";
import { identityOf } from "./identity/identity.js";
import type { RestartBudget, RestartRule } from "./restart-budget.js";
import type { Supervisor } from "./supervisor.js";

/** The address under which a reference finds its actor. */
export interface ActorAddress {
	readonly node: string;
	/** The number of the thread there. */
	readonly key: number;
	/** The name of the node that supervises the actor. */
	readonly home: string;
	/** The number of the instance that lives there, counted from 1. */
	readonly generation: number;
}

export interface ActorRequest {
	readonly id: string;
	/** The id of the class, and the module that declares it. */
	readonly entry: string;
	readonly module: string | undefined;
	/** The options of `place()` that constrain the placement of the actor. The name of the field is part of the protocol. */
	readonly words: PlacerOptions;
	readonly restart?: RestartRule | undefined;
	/** The origin of the thread in which the actor should start, if it starts on the home's node. */
	readonly thread?: number | undefined;
}

/** Applies to the first instance of an actor, if that starts on the home's node. */
export interface StartHints {
	/** The keys of the threads to choose from. Default: all. */
	readonly threads?: ReadonlySet<number> | undefined;
	/** True if its arguments are small and always sendable, so that it may share a call with other actors. */
	readonly isBatched?: boolean;
	/** Where it starts, because that node has redirected it. This applies to any instance and node. */
	readonly at?: Pick<ActorAddress, "node" | "key"> & { readonly redirects: number };
}

/** `halting`: its supervisor ends the instance, and may start another one · `stopping`: it ends permanently. */
type Phase = "starting" | "running" | "halting" | "stopping" | "over";

export class HomeActor {
	readonly request: ActorRequest;
	args: readonly unknown[];
	/** Returns the arguments for an instance that replaces an unresponsive one. Undefined: they are the same, and `budget` counts. */
	reload: ((id: string) => Promise<readonly unknown[]>) | undefined = undefined;
	readonly budget: RestartBudget | undefined;
	/** The session of the thread in which its instance lives, or is being created. */
	session: HomeSession<HomeActor> | undefined = undefined;
	phase: Phase = "starting";
	/** False for a keyed actor. Only a spawned one can keep the program running. */
	readonly isSpawned: boolean;
	/** The number of instances that the actor has had. */
	generation = 0;
	/**
	 * Distinguishes the exit of its instance from that of a killed activation with the same id, which its thread may report much later. Set only for
	 * a keyed actor, whose thread is on the home's node, and only once the home has killed one.
	 */
	epoch: number | undefined = undefined;
	/** Set if the instance ended before its thread had reported that it was created. */
	earlyExit: { readonly end: ActorEnd; readonly replaced: string | undefined } | undefined = undefined;
	/** True if the thread of the last instance holds the mailbox for the next one. */
	hasMailboxInThread = false;
	/** The error that prevented the actor from starting. */
	failure: unknown = undefined;
	/** Set by its supervisor, which decides what follows the exit of its instance. Undefined: its own restart rule decides. */
	onExit: ((end: ActorEnd) => void) | undefined = undefined;
	/** True for the child of a supervisor that never restarts it. */
	isTemporary = false;
	/** True for the child of a supervisor whose restart limit is 0. */
	hasStrictSupervisor = false;
	/** True if its supervisor may stop other children when it exits. */
	stopsSiblings = false;
	/** For a supervised actor, the id of the supervisor at the top of its tree. */
	tree: string | undefined = undefined;
	/** Set if this is a supervisor. */
	supervisor: Supervisor | undefined = undefined;
	/** Most actors have one watcher, which needs no set. */
	#firstWatcher: ((end: ActorEnd) => void) | undefined = undefined;
	#watchers: Set<(end: ActorEnd) => void> | undefined = undefined;
	#phaseWaiters: (() => void)[] | undefined = undefined;

	constructor(request: ActorRequest, args: readonly unknown[], budget: RestartBudget | undefined) {
		this.request = request;
		this.isSpawned = identityOf(request.id) === undefined;
		this.args = args;
		this.budget = budget;
	}

	get isOver(): boolean {
		return this.phase === "over";
	}

	get mayRestart(): boolean {
		return this.budget !== undefined || this.onExit !== undefined;
	}

	/** True if another instance follows one that is ended because it is unresponsive. */
	get isReplaceable(): boolean {
		return this.mayRestart && !this.isTemporary;
	}

	/** True if another instance follows one that leaves a draining node. */
	get outlivesDrain(): boolean {
		return this.isReplaceable && !this.hasStrictSupervisor && this.budget?.allowsRestarts !== false;
	}

	/** Called before a thread is asked to create the next instance. */
	beginInstance(epoch: number | undefined): void {
		this.earlyExit = undefined;
		this.generation += 1;
		if (!this.isSpawned) this.epoch = epoch;
	}

	enter(phase: Phase): void {
		this.phase = phase;
		const waiting = this.#phaseWaiters;
		this.#phaseWaiters = undefined;
		if (waiting !== undefined) for (const resolve of waiting) resolve();
	}

	/** Resolves when the actor is in another phase. */
	async waitWhile(phase: Phase): Promise<void> {
		while (this.phase === phase) await this.changed();
	}

	/** Resolves when the actor enters another phase. */
	changed(): Promise<void> {
		return new Promise((resolve) => {
			this.#phaseWaiters ??= [];
			this.#phaseWaiters.push(resolve);
		});
	}

	/** Calls `listener` once, at the final end, unless the returned function was called before. */
	watch(listener: (end: ActorEnd) => void): () => void {
		if (this.#firstWatcher === undefined && this.#watchers === undefined) {
			this.#firstWatcher = listener;
			return () => {
				if (this.#firstWatcher === listener) this.#firstWatcher = undefined;
			};
		}
		this.#watchers ??= new Set();
		const watchers = this.#watchers.add(listener);
		return () => watchers.delete(listener);
	}

	finish(end: ActorEnd): void {
		this.enter("over");
		this.#firstWatcher?.(end);
		if (this.#watchers !== undefined) for (const listener of this.#watchers) listener(end);
		this.#firstWatcher = undefined;
		this.#watchers = undefined;
	}
}
