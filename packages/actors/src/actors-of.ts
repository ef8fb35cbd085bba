/** `actorsOf` lists the running actors of a class. */
import { isSkeinError } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import { callAt, callHere } from "@skein/runtime/seam";
import type { ActorRef } from "./actor-refs.js";
import { createRef, RemoteActor } from "./actor-refs.js";
import { IdentityActor } from "./identity/actor-of.js";
import { identityOf } from "./identity/identity.js";
import { callLimits, withRestarts } from "./message-limits.js";
import { hostsOfActors, type ListedActor, type PageRequest, pageOfActors } from "./page-of-actors.js";
import { streamsOf } from "./stream-methods.js";

/** A running actor, as `actorsOf` lists it. */
export interface LivingActor<T> {
	/** The key of a keyed actor. Undefined for an actor from `spawnActor`. */
	readonly key: string | undefined;
	/** The name of the node on which it lives. */
	readonly node: string;
	/** The number of messages that are running or in its mailbox. */
	readonly waiting: number;
	/** A reference through which to call the actor. */
	readonly ref: ActorRef<T>;
}

/**
 * Lists the running actors of a class on all nodes, without activating any. The list is read page by page, so actors
 * that start, end or move meanwhile may be missing or appear twice.
 *
 * @example for await (const { key, node, waiting } of actorsOf(Cart)) console.log(key, node, waiting);
 */
export async function* actorsOf<C extends ActorClass>(
	actorClass: C,
): AsyncGenerator<LivingActor<InstanceType<C>>, void> {
	const { id: entry, entry: fn } = requireActor(actorClass);
	const options = { entry: fn, streams: streamsOf(actorClass), limits: callLimits(actorClass) };
	for (const node of await callHere().spawnFn(hostsOfActors)) {
		for (let after = ""; ;) {
			const page = await pageAt(node, { entry, after });
			for (const { id, waiting, ...address } of page) {
				const key = identityOf(id)?.key;
				const remote =
					key === undefined
						? new RemoteActor({ id, ...options, limits: withRestarts(options.limits) })
						: new IdentityActor({ id, ...options });
				if (key === undefined) remote.settle({ node, ...address });
				yield { key, node, waiting, ref: createRef(remote) };
			}
			const last = page.at(-1);
			if (last === undefined) break;
			after = last.id;
		}
	}
}

async function pageAt(node: string, request: PageRequest): Promise<readonly ListedActor[]> {
	try {
		return await callAt({ node }).spawnFn(pageOfActors, request);
	} catch (error) {
		// The node has gone, and its actors with it.
		if (isSkeinError(error) && /^SKEIN_(TASK_LOST|UNSCHEDULABLE)$/.test(error.code)) return [];
		throw error;
	}
}
