/** This file has the messages that the entry of an actor's class gets, and the functions that read them. */
import { SkeinError } from "@skein/kernel";
import { learnFunction, type RegisteredFunction } from "@skein/registry";

/** The first argument of each such call. It says what is asked for, and of which actor. The other arguments follow it. */
export type ActorHead =
	/** Asks on which node a call for such an actor would run. */
	| readonly ["locate"]
	/** This call lasts as long as a home has actors in the thread, and tells the home how they end. */
	| readonly ["stay", stay: string, home: string, key: number]
	/** Makes an actor that belongs to that stay. */
	| readonly ["make", actor: string, stay: string, generation: number, mayRestart?: boolean]
	| MessageHead
	/** Asks whether the actor is there and takes messages. */
	| readonly ["holds", actor: string]
	| readonly ["stop", actor: string, drain: boolean]
	| readonly ["kill", actor: string]
	/** Ends the actor between two messages, with its states saved, unless something would be lost with it. */
	| readonly ["move", actor: string]
	/** The node drains: these actors end with their states saved, or stay if that fails. The answer is a `Vacated`. */
	| readonly ["vacate", actors: readonly string[], options: EvacuationOptions]
	/** Waits until the tells that were sent from the thread have arrived. */
	| readonly ["flush"]
	/** For so many milliseconds, and once after that, the actors of the stay or one of them check their revisions before a message. */
	| readonly ["doubt", stay: string, duration: number, actor?: string | undefined]
	/** Asks what would be lost if the node stopped now. The answer is an `Unsaved`. */
	| readonly ["unsaved", stay: string]
	/** Asks whether a program that is over may end those actors. */
	| readonly ["rests", stay: string]
	/** The node or the program stops: all actors of the stay work off what waits, and end. */
	| readonly ["leave", stay: string, way?: WayToLeave | undefined, concurrency?: number];

/** `short`: nobody waits for actors that are busy · `moving`: those with saved states save them, because they go on elsewhere. */
export type WayToLeave = "short" | "moving";

/** How many actors of a node save and dispose at the same time when it drains or stops. */
export const MAX_CONCURRENT_MOVES = 1_000;

export interface EvacuationOptions {
	/** How many idle actors move at the same time. */
	readonly concurrency: number;
	/** For how many milliseconds failed saves are retried, after which those actors stay. Undefined if the node stops, so that none can stay. */
	readonly retryFor?: number | undefined;
	/** True if actors that are still busy after `retryFor` are not waited for. They move when they are done. */
	readonly leavesBusy?: boolean;
}

/** The changed states that are not in the store. */
export interface Unsaved {
	readonly states: number;
	/** The error of the last save that failed. Undefined if there was only too little time. */
	readonly reason?: string | undefined;
}

export interface Vacated extends Unsaved {
	/** True if all the actors have ended. */
	readonly isComplete: boolean;
}

export const sumUnsaved = (all: readonly (Unsaved | undefined)[]): Unsaved => ({
	states: all.reduce((sum, one) => sum + (one?.states ?? 0), 0),
	reason: all.find((one) => one !== undefined && one.states > 0 && one.reason !== undefined)?.reason,
});

export const describeUnsaved = ({ states, reason = "there was not enough time" }: Unsaved): string =>
	`the changed state of ${states} ${states === 1 ? "actor" : "actors"} could not be saved: ${reason}`;

/** Stands before a call of which the thread has yet to read some arguments. The promise gives all of them, with the head. It is never sent. */
export type LateHead = readonly ["late", head: ActorHead, whole: Promise<readonly unknown[]>];

export type MessageHead = readonly ["call" | "tell" | "stream", actor: string, method: string, chain?: CallChain];

/** The messages that wait for this one, from the first to the last. Each link names the actor in which a message runs, and its number there. */
export type CallChain = readonly ChainLink[];
export type ChainLink = readonly [actor: string, name: string, message: number];

export type ActorEntry = (head: ActorHead, ...args: unknown[]) => unknown;

/** How an actor ended. `watchActor` yields it. */
export interface ActorEnd {
	/**
	 * `stopped`: it was stopped gracefully. `crashed`: an error occurred outside a call and no restart was left, or its
	 * cleanup failed. `killed`: `killActor` ended it. `lost`: its thread, its node or the program that spawned it is
	 * gone.
	 */
	readonly reason: "stopped" | "crashed" | "killed" | "lost";
	/** The error that ended the actor, if there was one. */
	readonly error?: unknown;
}

/** The news that an actor in the thread has ended. */
export interface ActorNews {
	readonly actor: string;
	readonly end: ActorEnd;
	/** True if the actor ended because its node stops. It may then go on elsewhere. */
	readonly leaves?: boolean;
	/** Says why another instance replaces this one. Absent if the actor ended in another way. */
	readonly replaced?: string;
}

/** Returns the error for a caller whose actor is not where it was sought. From the home, it means that the actor has ended for good. */
export const actorGone = (actor: string): SkeinError =>
	new SkeinError("SKEIN_ACTOR_GONE", "the actor has ended", { details: { actor } });

interface Callee {
	readonly id: string;
	readonly name: string;
}

/**
 * Finds messages that wait for themselves.
 * Returns undefined if the message that runs in the actor does not wait for the chain.
 */
export function deadlockOf(chain: CallChain, { id, name }: Callee, running: number): SkeinError | undefined {
	const first = chain.findIndex(([actor, , message]) => actor === id && message === running);
	if (first < 0) return undefined;
	const names = [...chain.slice(first).map(([, link]) => link), name];
	const message = `deadlock: ${names.join(" calls ")}, which is waiting for the reply; use tell(), which does not wait, or list the method in \`reentrant\``;
	return new SkeinError("SKEIN_ACTOR_DEADLOCK", message, { details: { chain: names } });
}

/** Returns the same text for equal texts out of messages, so that ten thousand actors of a class do not each keep its name in memory. */
const known = new Map<string, string>();
/** How many texts are kept. They are names of classes, modules and nodes, which are few. */
const MAX_CACHED_STRINGS = 1_000;

export function shareText(text: string): string {
	const shared = known.get(text);
	if (shared !== undefined) return shared;
	if (known.size >= MAX_CACHED_STRINGS) known.clear();
	known.set(text, text);
	return text;
}

/**
 * The registered function of a class of actors that another node may have named, with the module that declares the class.
 * A class that is unknown here is imported from its module. This must be a file, because other URLs, such as `data:`, can bring code that is
 * not on this machine.
 */
export function learnClass(entry: string, module?: string): RegisteredFunction {
	return learnFunction({ id: entry, isForeign: true, ...(module?.startsWith("file:") ? { module } : {}) });
}
