/** The functions that make an actor, tell it something, stop it, kill it and watch it. */
import { randomUUID } from "node:crypto";
import { SkeinError } from "@skein/kernel";
import { type ActorClass, findFunction, requireActor } from "@skein/registry";
import type { JoinHandle, Placer } from "@skein/runtime";
import { addPlaceVerb, callHere, findCurrentTask, place, wordsOf } from "@skein/runtime/seam";
import type { ActorOptions } from "./actor.js";
import type { ActorEnd } from "./actor-call.js";
import { ActorTurn } from "./actor-cell.js";
import {
	type ActorRef,
	createMethods,
	createRef,
	RemoteActor,
	remoteOf,
	streamsOf,
	type ToldActor,
} from "./actor-refs.js";
import { awaitEnd, countDeadLetter, endActor, makeActor, type WayToEnd } from "./home-calls.js";
import { callLimits } from "./message-limits.js";

declare module "@skein/runtime/verbs" {
	interface PlaceVerbs {
		/** Works like `spawnActor`, on a node that the words before it allow. */
		spawnActor<C extends ActorClass>(of: C, ...args: ConstructorParameters<C>): ActorRef<InstanceType<C>>;
	}
}

addPlaceVerb("spawnActor", (placer, of: ActorClass, ...args: never[]) => spawnActorBy(placer, of, args));

/**
 * Makes an actor on some node and gives its reference at once; calls wait until it has started. It lives until it is stopped, or until the
 * program that made it is gone. When the constructor throws, every call to it gets that error.
 *
 * @example const room = spawnActor(Room, "lobby"); await room.say("ann", "hi");
 * @throws SKEIN_FUNCTION_UNREGISTERED for a class that is not declared as an actor
 */
export const spawnActor = <C extends ActorClass>(of: C, ...args: ConstructorParameters<C>): ActorRef<InstanceType<C>> =>
	spawnActorBy(place(), of, args);

function spawnActorBy<C extends ActorClass>(where: Placer, of: C, args: readonly unknown[]): ActorRef<InstanceType<C>> {
	const { id: name, entry, options } = requireActor(of);
	const { restart } = options as ActorOptions;
	const id = nextId();
	const words = wordsOf(where);
	const limits = callLimits(of, words);
	const remote = new RemoteActor({ id, entry, streams: streamsOf(of), limits, by: where });
	const request = { id, entry: name, module: findFunction(entry)?.module, words, restart };
	remote.settleBy(callHere(where).spawnFn(makeActor, request, ...args));
	return createRef(remote);
}

/**
 * Returns the methods of the actor for messages without an answer. An error is printed where the actor lives. A message to an actor that has
 * ended is dropped, and counted in `metrics().deadLetters`.
 */
export function tell<T>(ref: ActorRef<T>): ToldActor<T> {
	const remote = remoteOf(ref);
	remote.told ??= createMethods({}, (method) => {
		// The names are not encoded in advance, because the check of the arguments reads them.
		const head = ["tell", remote.id, method] as const;
		return (...args: unknown[]): void => void remote.tells.spawnFn(remote.entry, head, ...args).then(undefined, drop);
	});
	return remote.told as ToldActor<T>;
}

const drop = (): void => void callHere().spawnFn(countDeadLetter).outcome();

/**
 * Ends the actor after the message that runs now, and resolves when its `[Symbol.asyncDispose]()` is done. What waits is refused with
 * SKEIN_ACTOR_GONE; with `drain` it is worked off first. An actor that has ended stays as it is. An actor that stops itself does not wait
 * for its end.
 */
export async function stopActor(
	ref: ActorRef<unknown>,
	{ drain = false }: { readonly drain?: boolean } = {},
): Promise<void> {
	const remote = remoteOf(ref);
	const turn = findCurrentTask()?.heir;
	const isItself = turn instanceof ActorTurn && turn.cell.id === remote.id;
	if (isItself && turn.cell.birth !== undefined) turn.cell.birth.isUnwanted = true;
	else await end(remote, isItself ? "leave" : drain ? "drain" : "stop", drain);
}

/**
 * Abandons the actor at once: calls that run or wait fail, and its clean-up does not run. Its thread ends only if it is stuck; then other
 * actors there begin anew, if they may.
 */
export function killActor(ref: ActorRef<unknown>): void {
	end(remoteOf(ref), "kill").catch(() => undefined);
}

/** Tells the home to end the actor. If the home is gone, so is the actor. */
async function end(remote: RemoteActor, how: WayToEnd, drain = false): Promise<void> {
	// The messages that were sent before have to reach it first. An actor that restarts ends without beginning anew.
	const mayWait = remote.home === undefined || remote.address.address !== undefined;
	if (mayWait && how !== "kill") await remote.address.passed();
	const { address } = remote.address;
	const isKnown = address !== undefined && !(address instanceof Error) && address.node !== "";
	if (how === "drain" && isKnown) await remote.reached(address);
	try {
		// While the actor first starts, its home may not know it yet.
		const hasStarted = remote.home !== undefined;
		await (await remote.atHome()).spawnFn(endActor, remote.id, how, drain);
		if (hasStarted && how !== "leave") remote.ended();
	} catch (error) {
		const isGone = error instanceof SkeinError && /^SKEIN_(ACTOR_GONE|TASK_LOST|UNSCHEDULABLE)$/.test(error.code);
		if (!isGone) throw error;
	}
}

type End = IteratorResult<ActorEnd, void>;

const NOTHING: End = { done: true, value: undefined };

/**
 * `watchActor` tells how an actor ended.
 * Yields exactly one value, which says how the actor ended. A restart is no end. `return()` stops watching.
 */
export const watchActor = (ref: ActorRef<unknown>): AsyncGenerator<ActorEnd, void, undefined> =>
	new Watch(remoteOf(ref));

/** This is no generator, because the `return()` of a generator waits until its `next()` has a value. */
class Watch implements AsyncGenerator<ActorEnd, void, undefined> {
	readonly #remote: RemoteActor;
	#call: JoinHandle<ActorEnd> | undefined;
	#isOver = false;
	#isLeft = false;

	constructor(remote: RemoteActor) {
		this.#remote = remote;
	}

	async next(): Promise<End> {
		if (this.#isOver) return NOTHING;
		this.#isOver = true;
		try {
			const hasStarted = this.#remote.home !== undefined;
			const home = await this.#remote.atHome();
			if (this.#isLeft) return NOTHING;
			this.#call = home.spawnFn(awaitEnd, this.#remote.id);
			const value = await this.#call;
			if (hasStarted) this.#remote.ended();
			return { done: false, value };
		} catch (error) {
			return this.#call === undefined || this.#call.status !== "cancelled"
				? { done: false, value: { reason: "lost", error } }
				: NOTHING;
		}
	}

	async return(): Promise<End> {
		this.#isOver = true;
		this.#isLeft = true;
		this.#call?.abort();
		return NOTHING;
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

const prefix = `${randomUUID().slice(0, 13)}-`;
let made = 0;

/** Gives each actor and each supervisor an id that no other one has. */
export function nextId(): string {
	made += 1;
	return prefix + made.toString(36);
}
