/** The functions by which nodes ask each other about actors by identity. */
import { distributed } from "@skein/registry";
import {
	currentCaller,
	currentService,
	findCurrentTask,
	type NodeService,
	type RunningTask,
} from "@skein/runtime/seam";
import type { Unsaved } from "../actor-call.js";
import type { ActorAddress } from "../home-actor.js";
import type { Answer, Entry, Spot } from "./directory.js";
import { identityOf } from "./identity.js";

/** The actor that a caller wants. */
export interface Wanted {
	readonly id: string;
	/** The module that declares its class. */
	readonly module: string | undefined;
	/** True if the caller did not find the actor where it was said to be. */
	readonly isMissed: boolean;
	/** True if an actor that does not live is not made. */
	readonly isSought?: boolean;
	/** The instances of the nodes that the caller sees. Releases before 0.3.0 do not send them. */
	readonly members?: readonly string[];
}

/** The way of an actor to another node. */
export interface Move {
	readonly id: string;
	readonly module: string | undefined;
	readonly from: Spot;
	/** The instance of the node on which it shall live. */
	readonly to: string;
}

/** What is still on a node. */
export interface Remains {
	/** The number of actors by identity. */
	readonly actors: number;
	/** The number of running calls, without those that only keep these actors in their threads. */
	readonly calls: number;
	/** Nodes of 0.3.0 do not send it. They wait for a busy actor without a limit. */
	readonly honorsGrace?: true;
}

/** The answers that each node gives. */
export interface IdentityAnswers {
	/** Resolves with the address of the actor, which is made if it does not live. Undefined if it was only sought and does not live. */
	find(wanted: Wanted): Promise<ActorAddress | undefined>;
	/** Answers as the owner of the id. */
	own(wanted: Wanted): Promise<Answer>;
	/**
	 * Makes the actor here, unless it lives here already. Resolves with its thread.
	 * @param owner the instance of the node that asks. Releases before 0.4.0 do not send it, and are not fenced
	 */
	host(id: string, module: string | undefined, owner?: string): Promise<number>;
	/** Resolves with true if the actor does not live in that thread of this node. If its end has begun, this waits for the end. */
	hasLeft(id: string, key: number): Promise<boolean>;
	/** Ends the actor, because another one has the same identity. */
	end(id: string): Promise<void>;
	/** Called when the actor has ended at `spot`. */
	forget(id: string, spot: Spot): Promise<void>;
	/** Lets the actor move to another node. Resolves with true if it has. */
	move(move: Move): Promise<boolean>;
	/** Ends the actor between two messages, with its states saved. Resolves with false if it has to stay. */
	release(id: string, key: number): Promise<boolean>;
	/** The number of actors that live here. */
	readonly count: number;
	/** The ids of the actors that live here. */
	readonly ids: readonly string[];
	/** The instances of the nodes that this one sees. */
	readonly members: readonly string[];
	readonly departures: {
		/** Moves those of the actors to other nodes that one of them takes. */
		vacate(ids: readonly string[], grace?: number): Promise<Unsaved>;
		/** Moves the actor to a node with a later release of its class, if it is on an outdated one. */
		upgrade(wanted: Wanted): Promise<void>;
		readonly remains: Remains;
	};
	/** Resolves with what this node knows of the ids that `owner` has among `members`. */
	give(owner: string, members: readonly string[]): Promise<Entry[]>;
}

interface HasIdentities extends NodeService {
	identities(task: Pick<RunningTask, "node" | "clock">): IdentityAnswers;
}

const service = { module: import.meta.url, service: "actors" };
const here = (): IdentityAnswers => currentService<HasIdentities>().identities(findCurrentTask()!);

/** Refuses a caller that may not call the class of the actor. */
function hereFor(id: string): IdentityAnswers {
	currentCaller().checkCall(identityOf(id)?.entry ?? id);
	return here();
}

export const FIND = "skein/actors/identity";

/** References call this function on their own node. */
export const findIdentity = distributed(
	{ id: FIND, ...service },
	async (wanted: Wanted): Promise<ActorAddress> => (await hereFor(wanted.id).find(wanted))!,
);

/** Works like `findIdentity`, but makes no actor. */
export const seekIdentity = distributed(
	{ id: "skein/actors/seek", ...service },
	(wanted: Wanted): Promise<ActorAddress | undefined> => hereFor(wanted.id).find({ ...wanted, isSought: true }),
);

/** References call this function on their own node, when the node of their actor lacks a method. */
export const upgradeIdentity = distributed(
	{ id: "skein/actors/upgrade", ...service },
	(wanted: Wanted): Promise<void> => hereFor(wanted.id).departures.upgrade(wanted),
);

export const askOwner = distributed(
	{ id: "skein/actors/own", ...service },
	(wanted: Wanted): Promise<Answer> => hereFor(wanted.id).own(wanted),
);

export const hostIdentity = distributed(
	{ id: "skein/actors/activate", ...service },
	(id: string, module: string | undefined, owner?: string): Promise<number> => hereFor(id).host(id, module, owner),
);

export const hasLeft = distributed(
	{ id: "skein/actors/has-left", ...service },
	(id: string, key: number): Promise<boolean> => hereFor(id).hasLeft(id, key),
);

export const endIdentity = distributed(
	{ id: "skein/actors/end-double", ...service },
	(id: string): Promise<void> => hereFor(id).end(id),
);

export const forgetIdentity = distributed(
	{ id: "skein/actors/forget", ...service },
	(id: string, spot: Spot): Promise<void> => hereFor(id).forget(id, spot),
);

export const moveIdentity = distributed(
	{ id: "skein/actors/move", ...service },
	(move: Move): Promise<boolean> => hereFor(move.id).move(move),
);

export const releaseIdentity = distributed(
	{ id: "skein/actors/release", ...service },
	(id: string, key: number): Promise<boolean> => hereFor(id).release(id, key),
);

export const countIdentities = distributed({ id: "skein/actors/count", ...service }, (): number => here().count);

export const nameMembers = distributed(
	{ id: "skein/actors/members", ...service },
	(): readonly string[] => here().members,
);

/** `skein drain` calls this when the node takes no new calls any longer. Nodes of 0.3.0 ignore `grace` and answer with undefined. */
export const vacateNode = distributed(
	{ id: "skein/actors/vacate", ...service },
	(grace?: number): Promise<Unsaved | undefined> => {
		const { ids } = here();
		for (const id of ids) hereFor(id);
		return here().departures.vacate(ids, grace);
	},
);

/** `skein drain` asks this after `vacateNode`, until no call runs. */
export const countRemains = distributed(
	{ id: "skein/actors/remains", ...service },
	(): Remains => here().departures.remains,
);

export const giveEntries = distributed(
	{ id: "skein/actors/give", ...service },
	async (owner: string, members: readonly string[]): Promise<Entry[]> => {
		const caller = currentCaller();
		const entries = await here().give(owner, members);
		for (const [id] of entries) caller.checkCall(identityOf(id)!.entry);
		return entries;
	},
);
