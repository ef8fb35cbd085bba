/**
 * The messages that the entry function of an actor's class receives, and the functions that read them.
 *
 * An actor's home is the node that supervises it, and its host is the node on which it runs. A session connects a home to one thread of
 * a host. A cell is one instance with its mailbox. The strings and keys in this file are part of the protocol between releases.
 */
import { errorMessage, SkeinError } from "@skein/kernel";
import { findFunctionById, learnFunction, type RegisteredFunction } from "@skein/registry";

/** The header, which is the first argument of each such call. It names the request and the actor. The other arguments follow it. */
export type ActorHead =
	/** Asks on which node a call for such an actor would run. */
	| readonly ["locate"]
	/** Asks for the `Release` of the class on this node. */
	| readonly ["release"]
	/** Asks for the `CallLimits` of the class on this node. Nodes of 0.3.0 respond with undefined. */
	| readonly ["limits"]
	/** Settles when `onStart` of the actor has finished, with its error if it fails. Nodes of 0.3.0 have no `onStart`, and respond at once. */
	| readonly ["started", actor: string]
	/** Opens a session. The call lasts as long as a home has actors in the thread, and streams their exits to the home. */
	| readonly ["stay", session: string, home: string, key: number, queuedTells?: SharedArrayBuffer]
	/** Creates an actor that belongs to that session. */
	| readonly [
			"make",
			actor: string,
			session: string,
			generation: number,
			mayRestart?: boolean,
			predecessors?: readonly Predecessor[] | undefined,
			epoch?: number | undefined,
	  ]
	/** Creates the first instances of several actors. Only the home on the same node sends this and the next. */
	| readonly ["makeAll", session: string, actors: readonly NewActor[]]
	/** Asks for the outcome of an actor that was still starting when `makeAll` responded. */
	| readonly ["made", session: string, actor: string]
	| MessageHead
	/**
	 * Asks whether the actor exists and accepts messages. From a sender, it also says that all its messages have arrived, and the response
	 * may be a thread to `confirm`. Releases before 0.4.0 leave out `isFromHost`, and always get a boolean.
	 */
	| readonly ["holds", actor: string, isFromHost?: boolean]
	/** The sender knows what became of its messages to that thread, which this one has replaced. */
	| readonly ["confirm", thread: number]
	/** With `mayReturn`, the home makes callers wait instead of failing them. Releases before 0.4.0 do not send it. */
	| readonly ["stop", actor: string, drain: boolean, mayReturn?: boolean]
	/** Only the home on the same node sends this. */
	| readonly ["stopAll", actors: readonly string[]]
	/** The response is the number of queued tells that were dropped. Threads of 0.3.0 respond with undefined. */
	| readonly ["kill", actor: string, epoch?: number]
	/** Ends the actor between two messages, with its states saved, unless something would be lost with it. */
	| readonly ["move", actor: string]
	/** The node drains: these actors end with their states saved, or stay if that fails. The response is a `VacateResult`. */
	| readonly ["vacate", actors: readonly string[], options: EvacuationOptions]
	/** The node is drained or stops: these spawned actors of the session, or all, leave as with `leave`. */
	| readonly ["dismiss", session: string, actors?: readonly string[] | undefined]
	/** Asks for the keyed actors of the thread that have been idle longest. The response is a list of `IdleActor`. */
	| readonly ["idle", count: number]
	/** Deactivates the actor with its states saved, unless it was used after `lastUsed`. */
	| readonly ["evict", actor: string, lastUsed: number]
	/** Waits until the tells that were sent from the thread have arrived. The response is false if some have not. */
	| readonly ["flush"]
	/** The node stops now. Asks how many of the tells that were sent from the thread have not arrived. The response is an `Unsaved`. */
	| readonly ["undelivered"]
	/** Waits until those tells of an actor have arrived. The response is false after a timeout. */
	| readonly ["arrived", query: TellsQuery]
	/** Lasts while the tells of an actor that has ended are in flight, so that `pool.recycle` leaves the key with this thread. */
	| readonly ["pin", actor: string]
	/** For this many milliseconds, and once after that, the actors of the session or one of them check their revisions before a message. */
	| readonly ["doubt", session: string, duration: number, actor?: string | undefined]
	/** Asks what would be lost if the node stopped now. The response is an `Unsaved`. */
	| readonly ["unsaved", session: string]
	/** Asks whether those actors are idle, so that a program that has finished may stop them. The response is a boolean, or an `IdleMark`. */
	| readonly ["rests", session: string, takesMark?: boolean]
	/** Records when the thread is idle, for this many milliseconds or until "spans" asks for the result. Threads of 0.3.0 ignore both. */
	| readonly ["record", session: string, duration: number]
	| readonly ["spans", session: string]
	/** Waits until the actors of the session have handled the messages that they have now. */
	| readonly ["handled", session: string]
	/** The node stops soon: the idle actors of the session save their changes, and stay. */
	| readonly ["save", session: string, concurrency: number]
	/**
	 * The node or the program stops: all actors of the session drain their mailboxes, and end. That begins `delay` milliseconds later if a
	 * spawned actor has yet to get its first message.
	 */
	| readonly [
			"leave",
			session: string,
			mode?: LeaveMode | undefined,
			concurrency?: number,
			isLastNode?: boolean,
			delay?: number,
	  ];

/**
 * False if the actors are busy. A number changes when a spawned actor has received a message and then sends something.
 * Threads of 0.3.0 respond with true instead of a number.
 */
export type IdleMark = number | boolean;
/** The mark of a thread that only has calls in flight. It equals no mark, not even itself. */
export const UNSETTLED: IdleMark = Number.NaN;

export type NewActor = readonly [id: string, mayRestart: boolean, ...args: unknown[]];

/** Selects the tells of an actor to one receiver, up to the one with the number `last`. */
export interface TellsQuery {
	readonly actor: string;
	readonly receiver: string;
	readonly last: number;
}

/** The tells that an instance had in flight when it ended. */
export interface TellsLeft {
	/** The number of the last tell that its thread had sent. */
	readonly last: number;
	/** The ids of the actors to which the tells go. */
	readonly receivers: readonly string[];
}

/** Tells of an earlier instance, and the thread that can be asked about them. */
export interface Predecessor extends TellsLeft {
	readonly node: string;
	readonly key: number;
}

export interface IdleActor {
	readonly id: string;
	/** When it got its last message. All threads of a process have the same monotonic clock, so these times order their actors. */
	readonly lastUsed: number;
}

/** `short`: nobody waits for actors that are busy · `moving`: those with saved states save them, because they continue elsewhere. */
export type LeaveMode = "short" | "moving";

/** How many actors of a node save and dispose at the same time when it drains or stops. */
export const MAX_CONCURRENT_MOVES = 1_000;

/** How long an actor that starts on a stopping node accepts messages, for those that have waited for its address. */
export const FIRST_MESSAGES_MS = 100;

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
	/** How many of them are being saved. */
	readonly saving?: number;
	/** True if a thread has not responded, so there may be more. */
	readonly isPartial?: boolean;
	/** The number of tells that still wait in mailboxes, or for their receivers. */
	readonly tells?: number;
	/** The error of the last save that failed. Undefined if only the time ran out. */
	readonly reason?: string | undefined;
}

export interface VacateResult extends Unsaved {
	/** True if all the actors have ended. */
	readonly isComplete: boolean;
}

export const sumUnsaved = (all: readonly (Unsaved | undefined)[]): Unsaved => ({
	states: all.reduce((sum, one) => sum + (one?.states ?? 0), 0),
	reason: all.find((one) => one !== undefined && one.states > 0 && one.reason !== undefined)?.reason,
	...(all.some((one) => one?.isPartial) && { isPartial: true }),
	...(all.some((one) => one?.saving) && { saving: all.reduce((sum, one) => sum + (one?.saving ?? 0), 0) }),
	...(all.some((one) => one?.tells) && { tells: all.reduce((sum, one) => sum + (one?.tells ?? 0), 0) }),
});

/** Stands for the response of a thread that has died or is blocked. */
export const UNKNOWN_UNSAVED: Unsaved = { states: 0, isPartial: true };

export const describeUnknown = ({ states }: Unsaved): string =>
	`a thread did not respond, so the number of actors whose unsaved changes are lost is unknown${states === 0 ? "" : `, and at least ${states}`}`;

export const describeUnsaved = ({ states, reason = "there was not enough time" }: Unsaved): string =>
	`the changed state of ${states} ${states === 1 ? "actor" : "actors"} could not be saved: ${reason}`;

/**
 * Wraps a call whose arguments the thread has not fully read yet. The promise resolves with all of them, including the head. It is never
 * sent.
 */
export type LateHead = readonly ["late", head: ActorHead, whole: Promise<readonly unknown[]>];

/** The header of one kind of request. */
export type HeadOf<K> = Extract<ActorHead, readonly [K, ...unknown[]]>;

/** `client` is what `currentClient()` returns in the message. Releases before 0.4.0 ignore it. */
export type MessageHead = readonly [
	"call" | "tell" | "stream",
	actor: string,
	method: string,
	chain?: CallChain | undefined,
	client?: object,
];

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

/** Reports that an actor in the thread has ended. */
export interface ActorExit {
	readonly actor: string;
	readonly end: ActorEnd;
	/** True if the actor ended because its node stops or is drained. It may then restart elsewhere. */
	readonly leaves?: boolean;
	/** Says why another instance replaces this one. Absent if the actor ended in another way. */
	readonly replaced?: string;
	/** Set if a spawned actor that may restart has tells in flight. Releases before 0.4.0 neither set nor read it. */
	readonly tells?: TellsLeft;
	/** The epoch in which the instance was created. See `HomeActor`. */
	readonly epoch?: number;
}

/** A thread reports a plain stop to a home on its own node as the id of the actor, which is much cheaper to send. */
export type SentExit = ActorExit | string;

export const describeLastNode = (node: string): string => `node ${node} is shutting down, and there is no other node`;

/** Returns the error for a caller whose actor is not at the address that was called. From the home, it means that the actor has ended permanently. */
export const actorGone = (actor: string): SkeinError =>
	new SkeinError("SKEIN_ACTOR_GONE", "the actor has ended", { details: { actor } });

/** For stopped references and refused messages. To capture a stack costs more than the stop or the message, and a call adds its own anyway. */
export const actorGoneWithoutStack = (actor: string): SkeinError => withoutStack(() => actorGone(actor));

export function withoutStack(create: () => SkeinError): SkeinError {
	const { stackTraceLimit } = Error;
	// An assignment would throw under `--frozen-intrinsics`.
	Reflect.set(Error, "stackTraceLimit", 0);
	const error = create();
	Reflect.set(Error, "stackTraceLimit", stackTraceLimit);
	return error;
}

/** A constructor may throw any value, but a reference takes only an error for a failure. */
export const startFailure = (thrown: unknown): Error =>
	thrown instanceof Error ? thrown : new Error(errorMessage(thrown), { cause: thrown });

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

/** Whether the chain has a message of the actor whose number matches. */
export const hasLink = (chain: CallChain | undefined, id: string, matches: (message: number) => unknown): boolean =>
	chain?.some(([actor, , message]) => actor === id && matches(message)) === true;

/** The pool of `internString`, so that ten thousand actors of a class do not each hold a copy of its name. */
const internedStrings = new Map<string, string>();
/** How many strings are cached. They are names of classes, modules and nodes, which are few. */
const MAX_CACHED_STRINGS = 1_000;

export function internString(string: string): string {
	const shared = internedStrings.get(string);
	if (shared !== undefined) return shared;
	if (internedStrings.size >= MAX_CACHED_STRINGS) internedStrings.clear();
	internedStrings.set(string, string);
	return string;
}

let lastMethod = { of: "", method: "", id: "#" };

/** The id of a method's function. The last one is cached, because a string that was just concatenated is slow as a key. */
export function methodId(of: string, method: string): string {
	if (of !== lastMethod.of || method !== lastMethod.method) lastMethod = { of, method, id: `${of}#${method}` };
	return lastMethod.id;
}

/**
 * The registered function of a class of actors that another node may have named, with the module that declares the class.
 * A class that is unknown here is imported from its module. This must be a file, because other URLs, such as `data:`, can bring code that is
 * not on this machine.
 */
export function learnClass(entry: string, module?: string): RegisteredFunction {
	const known = findFunctionById(entry);
	if (known !== undefined) return known;
	return learnFunction({ id: entry, isForeign: true, ...(module?.startsWith("file:") ? { module } : {}) });
}
