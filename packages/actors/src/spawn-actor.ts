/** The functions that spawn, tell, stop, kill and watch an actor. */
import { SkeinError, unknownOptionCheck } from "@skein/kernel";
import { type ActorClass, findFunction, requireActor } from "@skein/registry";
import type { JoinHandle, Placer } from "@skein/runtime";
import { addPlaceVerb, findCurrentTask, place } from "@skein/runtime/seam";
import type { ActorOptions } from "./actor.js";
import type { ActorEnd } from "./actor-call.js";
import { ActorTurn } from "./actor-cell.js";
import { type ActorRef, createRef, RemoteActor, remoteOf, type ToldActor } from "./actor-refs.js";
import { stoppedBy } from "./callbacks.js";
import { awaitEnd, type EndMode, endActor } from "./home-calls.js";
import { recordOwnEnd } from "./identity/early-crashes.js";
import { callLimits, withRestarts } from "./message-limits.js";
import { createMethods } from "./method-proxy.js";
import { nextId } from "./next-id.js";
import { outliveAbort } from "./outlive-abort.js";
import { sendTell } from "./pending-tells.js";
import { placementOf } from "./placement-of.js";
import { warnOfRefusal } from "./refusals.js";
import { flushSpawns, requestSpawn } from "./spawn-requests.js";
import { refuseActivation } from "./start-hooks.js";
import { stopInBatch } from "./stop-requests.js";
import { streamsOf } from "./stream-methods.js";
import { childrenOf } from "./supervise.js";

declare module "@skein/runtime/verbs" {
	interface PlaceVerbs {
		/** Like `spawnActor`, on a node that the placer's options allow. */
		spawnActor<C extends ActorClass>(actorClass: C, ...args: ConstructorParameters<C>): ActorRef<InstanceType<C>>;
	}
}

addPlaceVerb("spawnActor", (placer, actorClass: ActorClass, ...args: never[]) =>
	spawnActorBy(placer, actorClass, args),
);

/**
 * Starts an actor on a node that the scheduler chooses, and returns its reference immediately. Calls wait until the
 * actor has started. If the constructor throws, every call rejects with that error.
 *
 * An actor that a task or another actor spawns on its own node starts in the same thread, unless other threads are idle.
 * The actor lives until it is stopped, or until the program that spawned it ends.
 *
 * @throws SKEIN_FUNCTION_UNREGISTERED for a class that is not declared as an actor
 * @example
 * ```ts
 * import { spawnActor, stopActor } from "skein";
 *
 * export class Counter {
 *   count = 0;
 *   add(amount: number): number {
 *     this.count += amount;
 *     return this.count;
 *   }
 * }
 *
 * const counter = spawnActor(Counter);
 * await counter.add(2);
 * console.log(await counter.add(3)); // prints 5
 * await stopActor(counter);
 * ```
 */
export const spawnActor = <C extends ActorClass>(
	actorClass: C,
	...args: ConstructorParameters<C>
): ActorRef<InstanceType<C>> => spawnActorBy(place(), actorClass, args);

function spawnActorBy<C extends ActorClass>(
	where: Placer,
	actorClass: C,
	args: readonly unknown[],
): ActorRef<InstanceType<C>> {
	const { id: name, entry, options } = requireActor(actorClass);
	const { restart } = options as ActorOptions;
	const id = nextId();
	const words = placementOf(where, name);
	const limits = withRestarts(callLimits(actorClass, words), restart !== undefined);
	const remote = new RemoteActor({ id, entry, streams: streamsOf(actorClass), limits, by: where });
	const thread = Object.keys(words).length === 0 ? findCurrentTask()?.thread : undefined;
	const request = { id, entry: name, module: findFunction(entry)?.module, words, restart, thread };
	requestSpawn(where, remote, request, args);
	return createRef(remote);
}

/**
 * Returns the actor's methods as fire-and-forget messages. An error is printed on the actor's node. A message to an
 * actor that has ended is dropped, and counted in `metrics().deadLetters`.
 *
 * @example tell(room).say("ann", "bye");
 */
export function tell<T>(ref: ActorRef<T>): ToldActor<T> {
	const remote = remoteOf(ref);
	remote.tellMethods ??= createMethods({}, (method) => {
		// The names are not encoded in advance, because the check of the arguments reads them.
		const head = ["tell", remote.id, method] as const;
		return (...args: unknown[]): void => {
			const arePrimitives = !args.some(isObject);
			const node = arePrimitives ? remote.address.open?.node : undefined;
			outliveAbort(() => sendTell(remote, [head, ...args], arePrimitives), node);
		};
	});
	return remote.tellMethods as ToldActor<T>;
}

const isObject = (value: unknown): boolean =>
	(typeof value === "object" && value !== null) || typeof value === "function";

const warnOfStopOptions = unknownOptionCheck<{ readonly drain?: boolean }>({ drain: true });

/**
 * Stops an actor gracefully after its current message, and resolves when its `[Symbol.asyncDispose]()` has finished.
 * Messages in the mailbox are rejected with SKEIN_ACTOR_GONE, or handled first with `drain: true`.
 *
 * Stopping an actor that has ended does nothing. An actor that stops itself does not wait for its own end.
 */
export async function stopActor(ref: ActorRef<unknown>, options: { readonly drain?: boolean } = {}): Promise<void> {
	// `refs.map(stopActor)` passes an index.
	if (typeof options !== "number") warnOfStopOptions(options, "stopActor()");
	const { drain = false } = options;
	const remote = remoteOf(ref);
	const turn = findCurrentTask()?.heir;
	const isItself = turn instanceof ActorTurn && turn.cell.id === remote.id;
	if (refuseActivation(remote.id)) return;
	if (isItself) stoppedBy.set(turn.cell, turn.number);
	await end(isItself ? remote : remote.senderFor(), isItself ? "leave" : drain ? "drain" : "stop", drain);
	// The home does not stop an instance before it knows that it has started.
	if (isItself && turn.cell.isOpen) void turn.cell.stop(drain, turn.task);
}

/**
 * Ends an actor immediately: running and queued calls fail, and its cleanup does not run. Its thread is terminated only
 * if it is blocked. Other actors in that thread then restart if their options allow it.
 */
export function killActor(ref: ActorRef<unknown>): void {
	const remote = remoteOf(ref);
	if (!refuseActivation(remote.id)) end(remote, "kill").catch((error) => warnOfRefusal("killActor", error));
}

/** True for code that still runs in an instance that has ended. It must not stop the next one. */
const isReplaced = ({ heir }: { readonly heir: unknown }): boolean =>
	heir instanceof ActorTurn && heir.cell.outcome !== undefined;

/** Asks the home to end the actor. If the home is gone, so is the actor. */
async function end(remote: RemoteActor, how: EndMode, drain = false): Promise<void> {
	const task = findCurrentTask();
	// The `finally` of an aborted task must be able to stop the actors that it has spawned.
	if (task?.aborted === true && task.fence === undefined && !isReplaced(task))
		return task.detached(() => end(remote, how, drain));
	flushSpawns();
	recordOwnEnd(remote.id, how === "kill" ? "killed" : "stopped");
	if (how !== "kill" && mayWait(remote)) await remote.address.passed();
	if (how === "drain") await Promise.all((childrenOf.get(remote) ?? [remote]).map(untilArrived));
	try {
		// While the actor first starts, its home may not know it yet.
		const hasStarted = remote.home !== undefined;
		const batched = how === "stop" ? stopInBatch(remote) : undefined;
		if (batched === undefined || !(await batched))
			await (await remote.atHome()).spawnFn(endActor, remote.id, how, drain);
		if (hasStarted && how !== "leave") remote.ended();
	} catch (error) {
		const isGone = error instanceof SkeinError && /^SKEIN_(ACTOR_GONE|TASK_LOST|UNSCHEDULABLE)$/.test(error.code);
		if (!isGone) throw error;
	}
}

/** The messages that were sent before a stop have to reach the actor first. A restarting actor ends without a new instance. */
const mayWait = ({ home, address }: RemoteActor): boolean => home === undefined || address.address !== undefined;

async function untilArrived(remote: RemoteActor): Promise<void> {
	if (remote.address.open === undefined && mayWait(remote)) await remote.address.passed();
	const { address } = remote.address;
	if (address !== undefined && !(address instanceof Error) && address.node !== "") await remote.reached(address);
}

type End = IteratorResult<ActorEnd, void>;

const DONE: End = { done: true, value: undefined };

/**
 * Monitors an actor. Yields exactly one value, when the actor has ended permanently; a restart does not count.
 * `return()` stops watching.
 *
 * @example for await (const { reason } of watchActor(room)) console.log(reason);
 */
export const watchActor = (ref: ActorRef<unknown>): AsyncGenerator<ActorEnd, void, undefined> =>
	new Watch(remoteOf(ref));

/** This is not a generator, because the `return()` of a generator waits until its `next()` has a value. */
class Watch implements AsyncGenerator<ActorEnd, void, undefined> {
	readonly #remote: RemoteActor;
	#call: JoinHandle<ActorEnd> | undefined;
	#isOver = false;
	#hasReturned = false;

	constructor(remote: RemoteActor) {
		this.#remote = remote;
	}

	async next(): Promise<End> {
		if (this.#isOver) return DONE;
		this.#isOver = true;
		flushSpawns();
		try {
			const hasStarted = this.#remote.home !== undefined;
			const home = await this.#remote.atHome();
			if (this.#hasReturned) return DONE;
			this.#call = home.spawnFn(awaitEnd, this.#remote.id);
			const value = await this.#call;
			if (hasStarted) this.#remote.ended();
			return { done: false, value };
		} catch (error) {
			return this.#call === undefined || this.#call.status !== "cancelled"
				? { done: false, value: { reason: "lost", error } }
				: DONE;
		}
	}

	async return(): Promise<End> {
		this.#isOver = true;
		this.#hasReturned = true;
		this.#call?.abort();
		return DONE;
	}

	async throw(error: unknown): Promise<End> {
		await this.return();
		throw error;
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.return();
	}
}
