/**
 * Chooses the nodes on which a keyed actor may be activated while releases of the program, or stores, are mixed.
 *
 * N1  an activation avoids outdated nodes, unless no other takes it in time.
 * N2  a node refuses an actor if its release is earlier than the stored state, or if it has another store. The other nodes are tried then.
 * N3  a refusal because of the store also guides later activations of the class, but never makes them wait or fail.
 * N4  when the members change, all refusals are forgotten.
 * N5  if all nodes are stopping, an activation fails. The actors of those nodes may wait for it, which would delay the stop.
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { PlacerOptions } from "@skein/runtime/seam";
import { describeLastNode } from "../actor-call.js";
import { PENDING_POLL_MS } from "../choose-node.js";
import { refuserOf } from "../state/store-refusals.js";
import { identityOf } from "./identity.js";
import type { ActorLookup } from "./identity-calls.js";
import type { NodeNames } from "./node-names.js";
import type { Releases } from "./releases.js";

/** How long an actor waits for capacity on the newest nodes. */
export const NEWEST_TIMEOUT_MS = 2_000;
/** How long an actor that was refused waits for another node. */
const REFUSED_TIMEOUT_MS = 5_000;

/** Whether an activation has failed because all nodes are stopping (N5). */
export const isLastNodeError = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_NODE_DRAINING") && error.details.isLastNode === true;

export class NodeChoice {
	readonly #runtime: Pick<Runtime, "nodes" | "clock">;
	readonly #nodes: NodeNames;
	readonly #releases: Pick<Releases, "outdated">;
	/** By class, the names of the nodes that have refused it because of their store. */
	readonly #otherStores = new Map<string, readonly string[]>();
	#members = "";

	constructor(runtime: Pick<Runtime, "nodes" | "clock">, nodes: NodeNames, releases: Pick<Releases, "outdated">) {
		this.#runtime = runtime;
		this.#nodes = nodes;
		this.#releases = releases;
	}

	/** Calls `place` with the nodes to exclude, until one takes the actor. If none does after a refusal, this rejects with that refusal. */
	async activate<T>(lookup: ActorLookup, place: (placement: PlacerOptions) => Promise<T>): Promise<T> {
		const { entry } = identityOf(lookup.id)!;
		const { clock } = this.#runtime;
		const finalError = this.findLastNodeError(lookup.id);
		if (finalError !== undefined) throw finalError;
		const refusals = new Map<string, unknown>();
		let outdated = await this.#releases.outdated(entry, lookup.module);
		let members = this.#refresh();
		let remembered = this.#otherStores.get(entry) ?? [];
		let since = clock.now();
		for (;;) {
			const exclude = [...outdated, ...remembered, ...refusals.keys()];
			try {
				return await place(exclude.length === 0 ? {} : { exclude, pendingTimeout: PENDING_POLL_MS });
			} catch (error) {
				const refuser = this.findRefuser(error);
				const isPending = isSkeinError(error, "SKEIN_PENDING_TIMEOUT");
				if (refuser !== undefined && !exclude.includes(refuser)) {
					refusals.set(refuser, error);
					if (refuserOf(error) !== undefined) this.#remember(entry, refuser);
				} else if (exclude.length === 0 || !(isPending || isSkeinError(error, "SKEIN_UNSCHEDULABLE"))) throw error;
				else if (members !== this.#refresh()) {
					[members, remembered] = [this.#members, []];
					refusals.clear();
					if (outdated.length > 0) outdated = await this.#releases.outdated(entry, lookup.module);
				} else if (remembered.length > 0) {
					remembered = [];
					this.#otherStores.delete(entry);
				} else if (isPending && clock.now() - since < (outdated.length > 0 ? NEWEST_TIMEOUT_MS : REFUSED_TIMEOUT_MS))
					continue;
				else if (outdated.length > 0) outdated = [];
				else throw refusals.values().next().value;
				since = clock.now();
			}
		}
	}

	/** Returns the name of the node that has refused an actor with this error (N2). */
	findRefuser(error: unknown): string | undefined {
		const instance = refuserOf(error);
		// A node that has gone meanwhile has no name. The next attempt does not find it anyway.
		if (instance !== undefined) return this.#nodes.nameOf(instance) ?? instance;
		if (!isSkeinError(error, "SKEIN_ACTOR_STATE_FORMAT")) return undefined;
		const { stored = 0, expected = 0, node } = error.details as { stored?: number; expected?: number; node?: string };
		return stored > expected ? node : undefined;
	}

	/** Returns the error for an activation if all nodes are stopping (N5). */
	findLastNodeError(id: string): SkeinError | undefined {
		const { name, draining } = this.#runtime.nodes()[0]!;
		if (!draining || this.#nodes.hasOthers) return undefined;
		const { entry, key } = identityOf(id)!;
		const message = `the actor ${entry} "${key}" cannot be activated: ${describeLastNode(name)}`;
		return new SkeinError("SKEIN_NODE_DRAINING", message, { details: { isLastNode: true } });
	}

	#remember(entry: string, node: string): void {
		this.#otherStores.set(entry, [...new Set(this.#otherStores.get(entry)).add(node)]);
	}

	/** Returns a string that stands for the current members. */
	#refresh(): string {
		const members = this.#nodes.members().sort().join();
		if (members !== this.#members) this.#otherStores.clear();
		this.#members = members;
		return members;
	}
}
