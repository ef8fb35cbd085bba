/**
 * Creates references to actors. A reference is a proxy whose members are the methods of its actor. A `RemoteActor` holds what is known
 * about that actor.
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import { type AnyFunction, findFunction, findFunctionById } from "@skein/registry";
import type { JoinHandle, Placer, StreamHandle } from "@skein/runtime";
import {
	type AddressedSpawns,
	type AddressFinder,
	type ArgumentsOf,
	type CallAddress,
	callAt,
	callHere,
	encodeTexts,
	findCurrentTask,
	LateAddress,
	place,
	type Received,
	type Receiver,
	type Streamed,
	type ThreadIdentity,
	type ValueOfKind,
} from "@skein/runtime/seam";
import {
	type ActorEntry,
	type ActorHead,
	actorGone,
	actorGoneWithoutStack,
	type CallChain,
	internString,
	type MessageHead,
	methodId,
} from "./actor-call.js";
import { ActorTurn } from "./actor-cell.js";
import { BusyRef } from "./busy-refs.js";
import { cellsOn } from "./describe-cells.js";
import type { ActorAddress } from "./home-actor.js";
import { findActor } from "./home-calls.js";
import { HomeQueries } from "./home-queries.js";
import { waitIfHeld } from "./identity/sent-tells.js";
import { type CallLimits, ordinaryCalls, otherCalls, tellMessages } from "./message-limits.js";
import { createMethods, REMOTE } from "./method-proxy.js";
import { isThreadLoss, isUnreached } from "./refusals.js";
import { askToLiftFences } from "./sender-fences.js";

const DEFAULT_OPTIONS = {};

export interface RemoteOptions {
	readonly id: string;
	readonly entry: AnyFunction;
	/** The names of the methods that return a stream. */
	readonly streams: readonly string[];
	/** Undefined if the class of the actor sets none. */
	readonly limits?: CallLimits | undefined;
	/** Selects the runtime that makes the calls. Default: the runtime that is current at the first call. */
	readonly by?: Placer | undefined;
}

export class RemoteActor implements AddressFinder, Receiver {
	readonly id: string;
	readonly entry: ActorEntry;
	readonly streams: readonly string[];
	readonly limits: CallLimits | undefined;
	readonly address: LateAddress = new LateAddress(this);
	/** The name of the node that supervises the actor. Undefined while the actor starts. */
	home: string | undefined;
	/** The number of the instance that lives at the address, counted from 1. */
	generation = 0;
	/** Where the actor has lived last, if it has ended. */
	lastAddress: CallAddress | undefined;
	/** The methods that `tell` returns, from its first use on. */
	tellMethods: object | undefined;
	protected by: Placer | undefined;
	#busy: BusyRef<RemoteActor> | undefined;
	#calls: AddressedSpawns | undefined;
	#others: AddressedSpawns | undefined;
	#tells: AddressedSpawns | undefined;
	#queries: HomeQueries | undefined;
	/** The instance that calls did not reach although its home reports it as alive. */
	#unreachedGeneration: number | undefined;

	constructor({ id, entry, streams, limits, by }: RemoteOptions) {
		this.id = id;
		this.entry = entry;
		this.streams = streams;
		this.limits = limits;
		this.by = by;
	}

	/** The method has a function of its own if the macro saw it, so that its values have types. */
	entryOf(method: string): ActorEntry {
		return findFunctionById(methodId(findFunction(this.entry)?.id ?? "", method))?.fn ?? this.entry;
	}

	get receiver(): Receiver {
		return this;
	}

	isIn(thread: ThreadIdentity, key: number | undefined): boolean {
		const cell = cellsOn(thread).get(this.id);
		return cell?.isOpen === true && cell.stay.key === key;
	}

	isTell(head: unknown): boolean {
		return (head as MessageHead)[0] === "tell";
	}

	isCall(head: unknown): boolean {
		return (head as MessageHead)[0] === "call";
	}

	isStream(method: string): boolean {
		return this.streams.includes(method);
	}

	settle(address: ActorAddress | Error): void {
		if (!(address instanceof Error)) {
			this.home = internString(address.home);
			this.generation = address.generation;
		}
		this.address.settle(address instanceof Error ? address : { node: internString(address.node), key: address.key });
	}

	/** Calls wait until this is settled. */
	settleBy(address: PromiseLike<ActorAddress>): void {
		address.then(
			(known) => this.settle(known),
			(error: Error) => this.settle(error),
		);
	}

	/** The reference through which the current caller has to send its next message to keep the order. */
	senderFor(_method?: string): RemoteActor {
		if (this.limits?.restarts !== true) return this;
		const { sender } = this.busy;
		// Only references that come from the spawner have the limits of its `place()`.
		const isAlike =
			sender.limits!.timeout === this.limits.timeout && sender.limits!.runTimeout === this.limits.runTimeout;
		return isAlike ? sender : this;
	}

	countCall(change: 1 | -1): void {
		if (this.limits?.restarts === true) this.busy.count(change);
	}

	protected get busy(): BusyRef<RemoteActor> {
		this.#busy ??= new BusyRef<RemoteActor>(this, this.caller);
		return this.#busy;
	}

	/** Makes calls with the timeout of ordinary methods. */
	get calls(): AddressedSpawns {
		this.#calls ??= callAt(this.address, ordinaryCalls(this.limits), this.caller);
		this.#beforeMessage();
		return this.#calls;
	}

	/** Makes calls that have a timeout only if the class of the actor sets one. */
	get others(): AddressedSpawns {
		this.#others ??= callAt(this.address, otherCalls(this.limits), this.caller);
		this.#beforeMessage();
		return this.#others;
	}

	/** Sends messages that get no response. */
	get tells(): AddressedSpawns {
		this.#tells ??= callAt(this.address, tellMessages(this.limits), this.caller);
		this.#beforeMessage();
		return this.#tells;
	}

	#beforeMessage(): void {
		this.seek();
		waitIfHeld(this.id, this.address);
	}

	/** @internal Called before a call for which a message of this actor may wait. */
	noteChain(_chain: CallChain): void {}

	/** Called before each message. */
	protected seek(): void {}

	/** Called when the home has reported that the actor has ended. Later calls fail without asking any node. */
	ended(): void {
		const { address } = this.address;
		if (address instanceof Error) return;
		this.lastAddress = address;
		this.address.end(() => actorGoneWithoutStack(this.id));
	}

	/** It is cached at the first call, because the caller is no longer known when a call is retried. */
	get caller(): Placer {
		this.by ??= place();
		return this.by;
	}

	/** Makes calls to the node that supervises the actor. Until that node is known, it is the one on which the reference was created. */
	atHome(): AddressedSpawns | Promise<AddressedSpawns> {
		return this.home === undefined ? callHere(this.by) : callAt({ node: this.home }, DEFAULT_OPTIONS, this.by);
	}

	/**
	 * Resolves when all calls that were sent there before have arrived, or have been refused. The address names its receiver, so no direct message overtakes this one.
	 * @param refusal if given, the other references of this thread locate the actor again with this error
	 */
	async reached(address: CallAddress, refusal?: () => unknown): Promise<void> {
		if (refusal !== undefined) this.busy.pauseAll(address, refusal);
		await askToLiftFences(callAt(address, DEFAULT_OPTIONS, this.by), this.entry, this.id);
	}

	/** Only the thread can report that it does not have the actor. */
	isLeft(error: unknown, hasStarted: boolean): boolean {
		if (isSkeinError(error, "SKEIN_ACTOR_GONE")) return error.details.actor === this.id;
		return !hasStarted && isUnreached(error);
	}

	async find(address: CallAddress, error: unknown): Promise<ActorAddress> {
		const isGone = isSkeinError(error, "SKEIN_ACTOR_GONE");
		const left = isGone ? (error.details.generation as number | undefined) : this.generation;
		const [, found] = await Promise.all([
			// Further calls may still be returning from there, and no new one may overtake them.
			(isGone || isThreadLoss(error)) && this.reached(address, () => (isGone ? error : actorGone(this.id))),
			callAt({ node: this.home! }, DEFAULT_OPTIONS, this.by).spawnFn(findActor, this.id, left),
		]);
		if (!isGone && found.generation === left) {
			// The first time, the node of this caller may just have joined, and know the other one by now.
			const isSecond = this.#unreachedGeneration === left;
			this.#unreachedGeneration = isSecond ? undefined : left;
			if (isSecond) throw error;
		}
		this.generation = found.generation;
		return found;
	}

	isOver(error: unknown): boolean {
		return isSkeinError(error, "SKEIN_ACTOR_GONE");
	}

	findEnd(): ReturnType<AddressFinder["findEnd"]> {
		return this.#home.findEnd();
	}

	/** @internal Only the restart of a spawned actor waits for a cordoned node. */
	get stalls(): HomeQueries | undefined {
		return this.limits?.restarts === true && this.home !== undefined ? this.#home : undefined;
	}

	get #home(): HomeQueries {
		this.#queries ??= new HomeQueries(this.id, this.home!, this.by);
		return this.#queries;
	}
}

/** This class distinguishes a reference from plain data when it is sent. */
class Reference {
	readonly #remote: RemoteActor;

	constructor(remote: RemoteActor) {
		this.#remote = remote;
	}

	get [REMOTE](): RemoteActor {
		return this.#remote;
	}
}

/** @param members what the reference has in addition to the methods */
export function createRef<T>(remote: RemoteActor, members?: object): ActorRef<T> {
	const own = new Reference(remote);
	const ref = createMethods(members === undefined ? own : Object.assign(own, members), (method) => {
		const typed = remote.entryOf(method);
		if (remote.isStream(method)) {
			const entry = typed as (head: ActorHead, ...args: unknown[]) => AsyncIterable<unknown, unknown, never>;
			const nextHead = createHeads("stream", remote, method);
			return (...args: unknown[]) => remote.others.spawnStream(entry, nextHead(), ...args);
		}
		const nextHead = createHeads("call", remote, method);
		const isConcurrent = remote.limits?.reentrant?.includes(method) === true;
		return (...args: unknown[]) =>
			(isConcurrent ? remote.others : remote.senderFor(method).calls).spawnFn(typed, nextHead(), ...args);
	});
	return ref as ActorRef<T>;
}

/** Gives the head of each call of one method. If an actor makes the call, the head says which messages wait for it. */
function createHeads(kind: "call" | "stream", remote: RemoteActor, method: string): () => MessageHead {
	const actor = remote.id;
	/** The head of all calls that no actor makes. */
	let encoded: MessageHead | undefined;
	return () => {
		const turn = findCurrentTask()?.heir;
		if (turn instanceof ActorTurn) {
			if (turn.chain !== undefined || turn.cell.id === actor) remote.noteChain(turn.longerChain);
			return [kind, actor, method, turn.longerChain];
		}
		encoded ??= encodeTexts([kind, actor, method] as const);
		return encoded;
	};
}

export const findRemote = (value: unknown): RemoteActor | undefined =>
	value instanceof Reference ? value[REMOTE] : undefined;

/** @throws SKEIN_ACTOR_GONE for a value that is not a reference */
export function remoteOf(ref: object): RemoteActor {
	// `instanceof` is slow for a proxy.
	const remote = (ref as Partial<Reference> | undefined)?.[REMOTE];
	if (remote instanceof RemoteActor) return remote;
	throw new SkeinError("SKEIN_ACTOR_GONE", "expected an actor reference, such as the one that spawnActor() returns");
}

// biome-ignore lint/suspicious/noExplicitAny: any parameter list is inferred here
type Method = (...args: any[]) => any;

/** The names of the methods that others may call. These are the public methods; getters and other fields are left out. */
type MethodsOf<T> = { [K in keyof T]: K extends string ? (T[K] extends Method ? K : never) : never }[keyof T];

type HandleOf<R> =
	Awaited<R> extends Streamed<infer Y, infer E>
		? StreamHandle<Received<Y>, Received<E>>
		: JoinHandle<Received<Awaited<R>>>;

/**
 * A reference to an actor. Calling one of its methods sends a message and returns a `JoinHandle`, or a `StreamHandle`
 * for a generator. The actor handles the messages of one caller one at a time, in the order in which they were sent.
 *
 * A reference can be an argument or a result of distributed functions and of other actors.
 */
export type ActorRef<T> = ValueOfKind<"skein.actor"> & {
	readonly [K in MethodsOf<T>]: T[K] extends (...args: infer A) => infer R
		? (...args: ArgumentsOf<A>) => HandleOf<R>
		: never;
};

/** The methods of an actor as fire-and-forget messages, which return nothing. `tell` returns it. */
export type ToldActor<T> = {
	readonly [K in MethodsOf<T>]: T[K] extends (...args: infer A) => unknown ? (...args: ArgumentsOf<A>) => void : never;
};
