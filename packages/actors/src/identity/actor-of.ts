/** `actorOf` finds the actor of a class and a key, wherever it lives. */
import { isSkeinError, SkeinError } from "@skein/kernel";
import { type ActorClass, findFunction, requireActor } from "@skein/registry";
import { type AddressedSpawns, type CallAddress, callHere, findCurrentTask, place } from "@skein/runtime/seam";
import { ActorTurn } from "../actor-cell.js";
import type { ActorRef } from "../actor-refs.js";
import { createRef, RemoteActor, type RemoteOptions, streamsOf } from "../actor-refs.js";
import type { ActorAddress } from "../home-actor.js";
import { callLimits } from "../message-limits.js";
import { idOf } from "./identity.js";
import { findIdentity, seekIdentity, upgradeIdentity } from "./identity-calls.js";

/** The address that a reference has before somebody looks for its actor. */
const NOWHERE = { node: "", key: 0, home: "", generation: 0 } as const;
const NOT_SOUGHT = new SkeinError("SKEIN_UNSCHEDULABLE", "the actor has not been located yet");

/** A class whose actors have an identity. Its constructor gets the key. */
export type IdentityClass = ActorClass & (new (key: string) => object);

/**
 * Returns a reference to a keyed actor, also called an actor by identity or a virtual actor. The cluster has one instance
 * for each class and key. The first call activates it and passes the key to its constructor. It is deactivated after its
 * `idleTimeout`, and a later call activates it again.
 *
 * @param key any string of up to 1,024 characters
 * @throws SKEIN_FUNCTION_UNREGISTERED for a class that is not declared as an actor, SKEIN_ACTOR_KEY
 * @example
 * ```ts
 * import { actor, actorOf, actorState } from "skein";
 *
 * export class Cart {
 *   readonly items = actorState<string[]>([]);
 *   async add(item: string): Promise<number> {
 *     await this.items.update((items) => [...items, item]);
 *     return this.items.value.length;
 *   }
 * }
 * actor(Cart, { idleTimeout: "10m" });
 *
 * await actorOf(Cart, "ann").add("pear");
 * console.log(await actorOf(Cart, "ann").add("tea")); // prints 2
 * ```
 */
export function actorOf<C extends IdentityClass>(of: C, key: string): ActorRef<InstanceType<C>> {
	const { id: entry, entry: fn } = requireActor(of);
	const options = { entry: fn, streams: streamsOf(of), limits: callLimits(of), by: place() };
	return createRef(new IdentityActor({ id: idOf({ entry, key }), ...options }));
}

/** The references that have messages in flight, by their caller and the id of their actor. */
const busyRefs = new WeakMap<object, Map<string, IdentityActor>>();

/**
 * A reference to a keyed actor. It finds the actor by its id, so it stays valid for ever.
 *
 * Each reference keeps its own messages in order, also when the actor moves. While it has some in flight, the caller's other references to
 * that actor send through it, so that `actorOf(…)` can be written again for each message.
 */
export class IdentityActor extends RemoteActor {
	#inFlight = 0;
	/** The node that lacks a method, and from which the actor could not move. */
	#stuckOn: string | undefined;
	/** The caller under which this is in `busyRefs`. */
	#busyFor: object | undefined;

	constructor(options: RemoteOptions) {
		super(options);
		this.settle(NOWHERE);
	}

	override get sender(): RemoteActor {
		const busy = this.#inFlight > 0 ? undefined : busyRefs.get(this.#findCaller())?.get(this.id);
		return busy?.by === this.caller ? busy : this;
	}

	countCall(change: 1 | -1): void {
		this.#inFlight += change;
		if (this.#inFlight === 1 && change === 1) {
			const caller = this.#findCaller();
			const refs = busyRefs.get(caller) ?? new Map<string, IdentityActor>();
			if (refs.has(this.id)) return;
			busyRefs.set(caller, refs.set(this.id, this));
			this.#busyFor = caller;
		} else if (this.#inFlight === 0 && this.#busyFor !== undefined) {
			const refs = busyRefs.get(this.#busyFor)!;
			refs.delete(this.id);
			if (refs.size === 0) busyRefs.delete(this.#busyFor);
			this.#busyFor = undefined;
		}
	}

	/** A caller is an actor, a task, or else the main thread of a runtime. */
	#findCaller(): object {
		const task = findCurrentTask();
		return task?.heir instanceof ActorTurn ? task.heir.cell : (task ?? this.caller);
	}

	/** Stopping or watching an actor does not make one. */
	override async atHome(): Promise<AddressedSpawns> {
		const found = await callHere(this.by).spawnFn(seekIdentity, this.#wanted(false));
		if (found === undefined) return callHere(this.by);
		this.home = found.home;
		return super.atHome();
	}

	/** A node of an earlier release may lack the method. The actor then moves, if it can. */
	override isLeft(error: unknown, hasBegun: boolean): boolean {
		if (hasBegun || !isSkeinError(error, "SKEIN_FUNCTION_UNKNOWN")) return super.isLeft(error, hasBegun);
		const { address } = this.address;
		return address === undefined || (!(address instanceof Error) && address.node !== this.#stuckOn);
	}

	override async find(left: CallAddress, error: unknown): Promise<ActorAddress> {
		const { node, key } = left;
		if (isSkeinError(error, "SKEIN_FUNCTION_UNKNOWN")) return this.#upgrade(left);
		if (isSkeinError(error, "SKEIN_ACTOR_GONE")) await this.reached(left);
		const found = await callHere(this.by).spawnFn(findIdentity, this.#wanted(node !== NOWHERE.node));
		// After the end of an instance or of its thread, the next one may have the same address.
		const hasEnded = isSkeinError(error, "SKEIN_ACTOR_GONE") || isSkeinError(error, "SKEIN_TASK_LOST");
		// Otherwise the directory says that the actor is still there, but calls do not reach it.
		if (found.node === node && found.key === key && !hasEnded) throw error;
		return found;
	}

	/** There is always an address, because the next call makes the actor anew. */
	override isOver(): boolean {
		return false;
	}

	override ended(): void {}

	override findEnd(): undefined {}

	/** Looks for the actor before the first call. That call waits for the address, so that its arguments are encoded only once. */
	protected override seek(): void {
		const { address } = this.address;
		if (address !== undefined && !(address instanceof Error) && address.node === NOWHERE.node)
			this.address.isLeft(address, NOT_SOUGHT, false);
	}

	/** Resolves even if the actor stays, so that only the calls of the missing method fail, when they are sent again. */
	async #upgrade(left: CallAddress): Promise<ActorAddress> {
		await this.reached(left);
		await callHere(this.by).spawnFn(upgradeIdentity, this.#wanted(false)).outcome();
		const found = await callHere(this.by).spawnFn(findIdentity, this.#wanted(true));
		this.#stuckOn = found.node === left.node ? left.node : undefined;
		return found;
	}

	#wanted(isMissed: boolean) {
		return { id: this.id, module: findFunction(this.entry)?.module, isMissed };
	}
}
