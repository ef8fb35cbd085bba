/** `actorOf` finds the actor of a class and a key, wherever it lives. */
import { isSkeinError, SkeinError } from "@skein/kernel";
import { type ActorClass, findActorClass, findFunction, requireActor } from "@skein/registry";
import { type AddressedSpawns, type CallAddress, callHere, findCurrentTask, place } from "@skein/runtime/seam";
import { actorGone, type CallChain } from "../actor-call.js";
import type { ActorRef } from "../actor-refs.js";
import { createRef, RemoteActor, type RemoteOptions } from "../actor-refs.js";
import { cellsOn } from "../describe-cells.js";
import type { ActorAddress } from "../home-actor.js";
import { callLimits } from "../message-limits.js";
import { isThreadLoss } from "../refusals.js";
import { streamsOf } from "../stream-methods.js";
import { ActivationBudget } from "./activation-budget.js";
import { crashErrorOf } from "./early-crashes.js";
import { identityOf, idOf } from "./identity.js";
import { type FoundActor, findIdentity, seekIdentity, upgradeIdentity } from "./identity-calls.js";
import { findRevalidation } from "./revalidation.js";

/** The address that a reference has before its actor is located. */
const NOWHERE = { node: "", key: 0, home: "", generation: 0 } as const;
const NOT_LOCATED = new SkeinError("SKEIN_UNSCHEDULABLE", "the actor has not been located yet");
const LACKS_METHOD = new SkeinError("SKEIN_FUNCTION_UNKNOWN", "the node of the actor lacks the method");

/** A class of keyed actors. Its constructor gets the key. */
export type KeyedActorClass = ActorClass & (new (key: string) => object);

/**
 * Returns a reference to a keyed actor, also called a virtual actor. The cluster has one instance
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
export function actorOf<C extends KeyedActorClass>(actorClass: C, key: string): ActorRef<InstanceType<C>> {
	const { id: entry, entry: fn } = requireActor(actorClass);
	const options = { entry: fn, streams: streamsOf(actorClass), limits: callLimits(actorClass), by: place() };
	return createRef(new IdentityActor({ id: idOf({ entry, key }), ...options }));
}

/** A reference to a keyed actor. It finds the actor by its id, so it stays valid forever. */
export class IdentityActor extends RemoteActor {
	/** True while the messages in flight are sent again to an address that they did not reach. */
	#assumesRestart = false;
	readonly #budget = new ActivationBudget();
	/** The node that lacks a method, and from which the actor could not move. */
	#stuckOn: string | undefined;
	/** The methods that were sent through this reference. */
	readonly #methods: string[] = [];
	/** The methods that other nodes have, and the node of the actor does not. */
	#lacks: readonly string[] | undefined;
	/** True if the actor itself may wait for a call in flight, and no lookup has been made for that call. */
	#hasCallback = false;
	/** Interrupts the wait for the next activation. */
	#onCallback: (() => void) | undefined;

	constructor(options: RemoteOptions) {
		super(options);
		this.settle(NOWHERE);
	}

	/** A reference from a stored state may be older than the method. */
	override isStream(method: string): boolean {
		const of = findActorClass(identityOf(this.id)!.entry);
		return super.isStream(method) || (of !== undefined && streamsOf(of).includes(method));
	}

	override senderFor(method?: string): RemoteActor {
		const sender = this.busy.sender as IdentityActor;
		if (method !== undefined) sender.#need(method);
		return sender;
	}

	override countCall(change: 1 | -1): void {
		this.busy.count(change);
		const isIdle = this.busy.inFlight === 0;
		if (isIdle) {
			this.#assumesRestart = false;
			this.#hasCallback = false;
		}
		if (change === -1) this.#budget.onMessageEnd(isIdle || this.address.address !== undefined);
	}

	/** @internal */
	override noteChain(chain: CallChain): void {
		if (!chain.some(([actor]) => actor === this.id)) return;
		for (const ref of [this, this.busy.sender as IdentityActor]) {
			ref.#hasCallback = true;
			ref.#onCallback?.();
		}
	}

	/** If the node of the actor lacks the method, the actor moves before the message is sent. So no later message overtakes it. */
	#need(method: string): void {
		if (!this.#methods.includes(method)) this.#methods.push(method);
		const { address } = this.address;
		if (this.#lacks?.includes(method) === true && address !== undefined && !(address instanceof Error))
			this.address.isLeft(address, LACKS_METHOD, false);
	}

	/** Stopping or watching an actor does not activate it. */
	override async atHome(): Promise<AddressedSpawns> {
		const found = await callHere(this.by).spawnFn(seekIdentity, this.#lookup(false));
		if (found === undefined) return callHere(this.by);
		this.home = found.home;
		return super.atHome();
	}

	/** A node of an earlier release may lack the method. The actor then moves, if it can. */
	override isLeft(error: unknown, hasStarted: boolean): boolean {
		if (hasStarted || !isSkeinError(error, "SKEIN_FUNCTION_UNKNOWN")) return super.isLeft(error, hasStarted);
		const { address } = this.address;
		return address === undefined || (!(address instanceof Error) && address.node !== this.#stuckOn);
	}

	override async find(left: CallAddress, error: unknown): Promise<ActorAddress> {
		const isUnknown = isSkeinError(error, "SKEIN_FUNCTION_UNKNOWN");
		if (isUnknown || isSkeinError(error, "SKEIN_ACTOR_GONE") || isThreadLoss(error)) await this.#flush(left, error);
		let found = isUnknown ? await this.#upgrade(left) : await this.#locate(left, error);
		const needsMove = found.lacks?.some((method) => this.#methods.includes(method)) === true;
		if (needsMove && found.node !== this.#stuckOn) found = await this.#upgrade(found);
		this.#lacks = found.lacks;
		return found;
	}

	/** Resolves when the messages in flight have arrived or were refused. */
	#flush(left: CallAddress, error: unknown): Promise<void> {
		return this.reached(left, () => (crashErrorOf(error) === undefined ? actorGone(this.id) : error));
	}

	async #locate({ node, key }: CallAddress, error: unknown): Promise<FoundActor> {
		const delay = this.#budget.spend(this.id, error);
		// After the end of an instance or of its thread, the next one may have the same address.
		const hasEnded =
			isSkeinError(error, "SKEIN_ACTOR_GONE") || isSkeinError(error, "SKEIN_TASK_LOST") || isThreadLoss(error);
		const isUnreached = (found: FoundActor): boolean => found.node === node && found.key === key && !hasEnded;
		const found = await (node === NOWHERE.node ? this.#ask(false, delay) : this.#findNext(delay, isUnreached));
		if (found.isNew === true) this.#budget.countActivation();
		if (isUnreached(found)) {
			// The node was gone when the call was sent, and may be back under its name. This is assumed once, so that no call loops.
			this.#assumesRestart = !this.#assumesRestart && isSkeinError(error, "SKEIN_UNSCHEDULABLE");
			// Otherwise the directory says that the actor is still there, but calls do not reach it.
			if (!this.#assumesRestart) throw error;
		}
		return found;
	}

	/**
	 * Waits for the next activation if the actor stops. But it cannot end before a call that it waits for. So each such call makes all
	 * messages go once more to where the actor is now. It accepts that call, and refuses the others again.
	 */
	async #findNext(delay: number, isUnreached: (found: FoundActor) => boolean): Promise<FoundActor> {
		let next: PromiseLike<FoundActor> | undefined;
		for (;;) {
			while (this.#hasCallback) {
				this.#hasCallback = false;
				const current = await this.#ask(false, delay);
				if (!isUnreached(current)) return current;
			}
			next ??= this.#ask(true, delay);
			const interrupted = new Promise<void>((resolve) => {
				this.#onCallback = resolve;
			});
			const found = await Promise.race([next, interrupted]);
			if (found !== undefined) return found;
		}
	}

	#ask(isMissed: boolean, delay = 0): PromiseLike<FoundActor> {
		return callHere(this.by).spawnFn(findIdentity, this.#lookup(isMissed), delay);
	}

	/** There is always an address, because the next call activates the actor again. */
	override isOver(): boolean {
		return false;
	}

	override ended(): void {}

	override findEnd(): undefined {}

	/** Locates the actor before the first call. That call waits for the address, so that its arguments are encoded only once. */
	protected override seek(): void {
		const { address } = this.address;
		if (address === undefined || address instanceof Error || address.node !== NOWHERE.node) return;
		const neighbour = this.#findNeighbour();
		if (neighbour === undefined) this.address.isLeft(address, NOT_LOCATED, false);
		else this.settle(neighbour);
	}

	/** The address of the actor if it is at work in the caller's thread, and no message of that thread still looks for it. */
	#findNeighbour(): ActorAddress | undefined {
		const task = findCurrentTask();
		const cell = task?.thread === undefined ? undefined : cellsOn(task).get(this.id);
		if (cell === undefined || !cell.isOpen || !cell.hasHandledMessage || findRevalidation(cell, task!.clock))
			return undefined;
		// The oldest reference is the one that may have begun its lookup before the actor was here.
		const [oldest] = this.busy.all?.values() ?? [];
		if (oldest !== undefined && oldest.address.open === undefined) return undefined;
		return { node: cell.node, key: cell.stay.key, home: cell.stay.home, generation: cell.generation };
	}

	/** Resolves even if the actor stays, so that only the calls of the missing method fail, when they are sent again. */
	async #upgrade(left: CallAddress): Promise<FoundActor> {
		await callHere(this.by).spawnFn(upgradeIdentity, this.#lookup(false)).outcome();
		const found = await this.#ask(true);
		this.#stuckOn = found.node === left.node ? left.node : undefined;
		return found;
	}

	#lookup(isMissed: boolean) {
		return { id: this.id, module: findFunction(this.entry)?.module, isMissed };
	}
}
