/**
 * Fences the directory owners that activate actors on this node. While nodes see different members, two of them may take themselves for the
 * owner of one id.
 *
 * F1  before an owner activates anything, it queries every node for its activations. That request is its claim to its ids.
 * F2  a node activates an id only for the owner with the latest claim to it. So an activation is either in the response to a claim, or refused.
 *     A refused owner asks all nodes again, and so learns what the other one has activated.
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import { ownersAmong } from "./node-names.js";

export class OwnerClaims {
	/** How each owner divides the ids, from the latest claim to the earliest. */
	#claims: (readonly [owner: string, ownerOf: ReturnType<typeof ownersAmong>])[] = [];

	/** @param isPresent reports whether this node still sees an earlier owner */
	add(owner: string, members: readonly string[], isPresent: (owner: string) => boolean): void {
		const earlier = this.#claims.filter(([other]) => other !== owner && isPresent(other));
		this.#claims = [[owner, ownersAmong(members)], ...earlier];
	}

	/** @throws an error for which `isSuperseded` is true, unless `asker` has the latest claim to the id */
	check(id: string, asker: string): void {
		const [latest] = this.#claims.find(([owner, ownerOf]) => ownerOf(id) === owner) ?? [];
		if (latest !== asker) throw superseded();
	}
}

export const superseded = (): SkeinError =>
	new SkeinError("SKEIN_CLUSTER_SPLIT", "the nodes do not agree yet which of them activates the actor", {
		details: { isSuperseded: true },
	});

export const isSuperseded = (error: unknown): boolean => isSkeinError(error) && error.details.isSuperseded === true;
