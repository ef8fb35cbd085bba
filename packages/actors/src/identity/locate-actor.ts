/** Asks the owner of an id where its actor is, and asks again while owners and hosts come and go. */
import { backoff, type Clock, isClusterNode, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { OwnerResponse } from "./directory.js";
import type { DirectoryOwner } from "./directory-owner.js";
import type { HostSearch } from "./host-search.js";
import { identityOf, unreachableActor } from "./identity.js";
import { type ActorLookup, askOwner, type FoundActor } from "./identity-calls.js";
import { isLastNodeError } from "./node-choice.js";
import type { NodeNames } from "./node-names.js";
import { knowsMethods, missingMethods } from "./outdated-nodes.js";
import { isLinkLoss, MAX_ATTEMPTS, MAX_DELAY_MS } from "./retry-with-owner.js";

interface LookupContext {
	readonly runtime: Runtime;
	readonly clock: Clock;
	readonly nodes: NodeNames;
	/** This node's share of the directory. */
	readonly local: DirectoryOwner;
	readonly search: HostSearch;
}

export async function locateActor(lookup: ActorLookup, context: LookupContext): Promise<FoundActor | undefined> {
	const { runtime, clock, nodes, local, search } = context;
	await runtime.settled;
	let { isMissed } = lookup;
	const { entry } = identityOf(lookup.id)!;
	const needsMethods = knowsMethods(entry);
	for (let attempt = 1; ; attempt += 1) {
		const owner = local.directory.ownerOf(lookup.id);
		try {
			const request = { ...lookup, isMissed, needsMethods };
			const { isOwner, spot: address, isNew } = await search.ask(owner, request, (one) => ask(owner, one, context));
			if (isOwner && address === undefined) return undefined;
			const node = address && nodes.nameOf(address.host);
			if (node !== undefined) {
				const lacks = missingMethods(runtime.nodes(), entry, node);
				const more = { ...(lacks.length > 0 && { lacks }), ...(isNew && { isNew }) };
				return { node, key: address!.key, home: node, generation: 0, ...more };
			}
			// The node of the actor is gone, and the entry may be older than that.
			isMissed ||= address !== undefined;
		} catch (error) {
			if (isLastNodeError(error) && nodes.isLeaving(nodes.self)) throw error;
			const mayRetry = !nodes.members().includes(owner) || local.wasInterrupted(owner, error) || isLinkLoss(error);
			if (attempt >= MAX_ATTEMPTS || !mayRetry) throw error;
		}
		if (attempt >= MAX_ATTEMPTS) throw unreachableActor(lookup.id);
		await wait(clock, backoff(attempt, 1, MAX_DELAY_MS));
	}
}

function ask(owner: string, lookup: ActorLookup, { runtime, nodes, local }: LookupContext): PromiseLike<OwnerResponse> {
	if (owner === nodes.self) return local.own(lookup);
	const isFromNode = isClusterNode(runtime.nodes()[0]!);
	return nodes.at(owner).spawnFn(askOwner, { ...lookup, members: nodes.members(), isFromNode });
}
