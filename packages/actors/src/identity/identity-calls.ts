/** The service functions through which nodes locate, activate and move keyed actors. */
import { wait } from "@skein/kernel";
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
import { type MoveReport, moveSpawned } from "../vacate-spawned.js";
import type { ActivationAddress, Entry, OwnerResponse } from "./directory.js";
import { checkAccess, identityOf } from "./identity.js";
import type { TellsReport } from "./tell-reports.js";

/** A request to locate an actor. */
export interface ActorLookup {
	readonly id: string;
	/** The module that declares its class. */
	readonly module: string | undefined;
	/** True if the caller did not find the actor at its last known address. */
	readonly isMissed: boolean;
	/** True to only look the actor up, without activating it. */
	readonly isSought?: boolean;
	/** The instances of the nodes that the caller sees. Releases before 0.3.0 do not send them. */
	readonly members?: readonly string[];
	/** True if the caller is a node of the cluster, and not a program. Releases before 0.4.0 do not send it. */
	readonly isFromNode?: boolean;
	/** True if the caller names methods by their own ids, which a node that has only learned of the class lacks. */
	readonly needsMethods?: boolean;
}

export interface FoundActor extends ActorAddress {
	/** The methods that other nodes have and that of the actor does not. Absent if there are none. */
	readonly lacks?: readonly string[];
	/** True if this lookup has activated the actor. */
	readonly isNew?: true;
}

/** A move of an actor to another node. */
export interface Move {
	readonly id: string;
	readonly module: string | undefined;
	readonly from: ActivationAddress;
	/** The instance of the node to which it moves. */
	readonly to: string;
}

/** What is still on a node. */
export interface Remains {
	/** The number of keyed actors. */
	readonly actors: number;
	/** The number of running calls, without those that only keep these actors in their threads. */
	readonly calls: number;
	/** Nodes of 0.3.0 do not send it. They wait for a busy actor without a limit. */
	readonly honorsGrace?: true;
}

/** The handlers of these functions on each node. */
export interface IdentityHandlers {
	/** Resolves with the address of the actor, which is activated if necessary. Undefined if `isSought` is set and it is not active. */
	find(lookup: ActorLookup): Promise<FoundActor | undefined>;
	/** Responds as the owner of the id. */
	own(lookup: ActorLookup): Promise<OwnerResponse>;
	/**
	 * Activates the actor here, unless it is active here already. Resolves with its thread.
	 * @param owner the instance of the node that asks. Releases before 0.4.0 do not send it, and are not fenced
	 * @param tells the reports of earlier activations, if there are any
	 */
	host(id: string, module: string | undefined, owner?: string, tells?: readonly TellsReport[]): Promise<number>;
	/** Resolves with true if the actor does not live in that thread of this node. If it is stopping, this waits for the end. */
	hasLeft(id: string, key: number): Promise<boolean>;
	/** Resolves with the thread of the actor if it lives on this node. With `isMissed`, one that is stopping counts as ended. */
	findHosted(id: string, isMissed: boolean): Promise<number | undefined>;
	/** Ends a duplicate activation. */
	end(id: string): Promise<void>;
	/** Called when the activation at that address has ended. */
	forget(id: string, address: ActivationAddress): Promise<void>;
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
		/** Ends all actors with their states saved. */
		saveAll(grace: number): Promise<Unsaved>;
		/** Moves the actor to a node with a later release of its class, if it is on an outdated one. */
		upgrade(lookup: ActorLookup): Promise<void>;
		readonly remains: Remains;
	};
	/** Resolves with what this node knows of the ids that `owner` has among `members`. */
	handOver(owner: string, members: readonly string[]): Promise<Entry[]>;
}

export interface HasIdentities extends NodeService {
	identities(task: Pick<RunningTask, "node" | "clock">): IdentityHandlers;
}

const service = { module: import.meta.url, service: "actors" };
const here = (): IdentityHandlers => currentService<HasIdentities>().identities(findCurrentTask()!);

/** Refuses a caller that may not call the class of the actor. */
function hereFor(id: string): IdentityHandlers {
	checkAccess(id);
	return here();
}

export const FIND_ID = "skein/actors/identity";

/** References call this function on their own node. It first waits for `delay` milliseconds. */
export const findIdentity = distributed(
	{ id: FIND_ID, ...service },
	async (lookup: ActorLookup, delay = 0): Promise<FoundActor> => {
		const identities = hereFor(lookup.id);
		if (delay > 0) await wait(findCurrentTask()!.clock, delay);
		return (await identities.find(lookup))!;
	},
);

/** Works like `findIdentity`, but does not activate the actor. */
export const seekIdentity = distributed(
	{ id: "skein/actors/seek", ...service },
	(lookup: ActorLookup): Promise<ActorAddress | undefined> => hereFor(lookup.id).find({ ...lookup, isSought: true }),
);

/** References call this function on their own node, when the node of their actor lacks a method. */
export const upgradeIdentity = distributed(
	{ id: "skein/actors/upgrade", ...service },
	(lookup: ActorLookup): Promise<void> => hereFor(lookup.id).departures.upgrade(lookup),
);

export const askOwner = distributed(
	{ id: "skein/actors/own", ...service },
	(lookup: ActorLookup): Promise<OwnerResponse> => hereFor(lookup.id).own(lookup),
);

export const hostIdentity = distributed(
	{ id: "skein/actors/activate", ...service },
	(id: string, module: string | undefined, owner?: string, tells?: readonly TellsReport[]): Promise<number> =>
		hereFor(id).host(id, module, owner, tells),
);

export const hasLeft = distributed(
	{ id: "skein/actors/has-left", ...service },
	(id: string, key: number): Promise<boolean> => hereFor(id).hasLeft(id, key),
);

export const findHosted = distributed(
	{ id: "skein/actors/find-hosted", ...service },
	(id: string, isMissed: boolean): Promise<number | undefined> => hereFor(id).findHosted(id, isMissed),
);

export const endIdentity = distributed(
	{ id: "skein/actors/end-double", ...service },
	(id: string): Promise<void> => hereFor(id).end(id),
);

export const forgetIdentity = distributed(
	{ id: "skein/actors/forget", ...service },
	(id: string, address: ActivationAddress): Promise<void> => hereFor(id).forget(id, address),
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

export const listMembers = distributed(
	{ id: "skein/actors/members", ...service },
	(): readonly string[] => here().members,
);

/** `skein drain` calls this when the node takes no new calls any longer. Nodes of 0.3.0 move only keyed actors, ignore `grace`, and respond with undefined. */
export const vacateNode = distributed(
	{ id: "skein/actors/vacate", ...service },
	async (grace?: number): Promise<(Unsaved & MoveReport) | undefined> => {
		const { ids } = here();
		for (const id of ids) checkAccess(id);
		const [unsaved, report] = await Promise.all([here().departures.vacate(ids, grace), moveSpawned(grace)]);
		return { ...unsaved, ...report };
	},
);

/** `skein drain` asks this after `vacateNode`, until no call runs. */
export const countRemains = distributed(
	{ id: "skein/actors/remains", ...service },
	(): Remains => here().departures.remains,
);

export const handOverEntries = distributed(
	{ id: "skein/actors/give", ...service },
	async (owner: string, members: readonly string[]): Promise<Entry[]> => {
		const caller = currentCaller();
		const entries = await here().handOver(owner, members);
		for (const [id] of entries) caller.checkCall(identityOf(id)!.entry);
		return entries;
	},
);
