/** The identity of an actor is its class and its key. Its id consists of both, so they can be read from the id. */
import { SkeinError } from "@skein/kernel";
import { currentCaller } from "@skein/runtime/seam";
import type { ActorEntry } from "../actor-call.js";
import { learnClass } from "../actor-call.js";

export interface Identity {
	/** The id of the class. */
	readonly entry: string;
	/** The key may be any string. */
	readonly key: string;
}

const MAX_KEY_LENGTH = 1_024;

/** @throws SKEIN_ACTOR_KEY */
export function idOf({ entry, key }: Identity): string {
	if (typeof key === "string" && key.length <= MAX_KEY_LENGTH) return `${entry}\n${key}`;
	const what = typeof key === "string" ? `a string of ${key.length} characters` : `a value of type ${typeof key}`;
	throw new SkeinError(
		"SKEIN_ACTOR_KEY",
		`the key of an actor must be a string of at most ${MAX_KEY_LENGTH} characters, not ${what}`,
	);
}

/** Returns undefined for an actor from `spawnActor`. */
export function identityOf(id: string): Identity | undefined {
	const end = id.indexOf("\n");
	return end < 0 ? undefined : { entry: id.slice(0, end), key: id.slice(end + 1) };
}

/** Refuses the current caller if it may not call the class of that keyed actor. */
export const checkAccess = (id: string): void => currentCaller().checkCall(identityOf(id)?.entry ?? id);

/** Returns the entry function through which threads handle requests for that keyed actor. */
export const entryOf = (id: string): ActorEntry => learnClass(identityOf(id)!.entry).fn as ActorEntry;

/** The error for an actor that lives on a node without a link. */
export function unreachableActor(id: string): SkeinError {
	const { entry, key } = identityOf(id)!;
	return new SkeinError(
		"SKEIN_UNSCHEDULABLE",
		`cannot reach the actor ${entry} "${key}": this node is not connected to the node that hosts it, or the nodes disagree about who is in the cluster. Check that \`skein nodes\` shows the same list on every node, and retry the call`,
	);
}
