/** Places actors around the nodes that refuse them because they have another store. Only a constructor shows whether a class saves. */
import { isSkeinError, SkeinError } from "@skein/kernel";
import type { PlacerWords } from "@skein/runtime/seam";
import type { NodeNames } from "../identity/node-names.js";

/** What a node passes to the thread of an actor that must not save there. */
export interface Refusal {
	readonly message: string;
	/** The instance of the node. */
	readonly refusedBy: string;
}

/** Without it, an actor would wait for the cluster's store even after the last node with that store has left. */
const PENDING_TIMEOUT_MS = 5_000;

export const refusalError = ({ message, refusedBy }: Refusal): SkeinError =>
	new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { key: "actors.store", refusedBy } });

/** Returns the instance of the node that has refused an actor with this error. */
export const refuserOf = (error: unknown): string | undefined =>
	isSkeinError(error, "SKEIN_CONFIG_INVALID") ? (error.details.refusedBy as string | undefined) : undefined;

export class StoreRefusals {
	readonly #nodes: NodeNames;
	/** The errors by class, and then by instance. They hold while the members are the same. */
	readonly #byClass = new Map<string, Map<string, unknown>>();
	#members = "";

	constructor(nodes: NodeNames) {
		this.#nodes = nodes;
	}

	/** Repeats `activate` without the nodes that refuse the class. If no other node takes the actor, this rejects with a refusal. */
	async avoid<T>(entry: string, activate: (words: PlacerWords) => Promise<T>): Promise<T> {
		let isRefused = false;
		for (;;) {
			if (this.#byClass.size > 0) this.#refresh();
			const [members, refusals] = [this.#members, new Map(this.#byClass.get(entry))];
			const exclude = [...refusals.keys()].flatMap((instance) => this.#nodes.nameOf(instance) ?? []);
			try {
				return await activate(refusals.size === 0 ? {} : { exclude, pendingTimeout: PENDING_TIMEOUT_MS });
			} catch (error) {
				this.#refresh();
				const refuser = refuserOf(error);
				const isUnplaced = isSkeinError(error, "SKEIN_PENDING_TIMEOUT") || isSkeinError(error, "SKEIN_UNSCHEDULABLE");
				if (refuser !== undefined && !refusals.has(refuser)) {
					isRefused = true;
					this.#byClass.set(entry, new Map(this.#byClass.get(entry)).set(refuser, error));
				} else if (!isUnplaced || refusals.size === 0) throw error;
				else if (members === this.#members) {
					this.#byClass.delete(entry);
					// A refusal of an earlier activation may be outdated, so the node is asked again.
					if (isRefused) throw refusals.values().next().value;
				}
			}
		}
	}

	#refresh(): void {
		const members = this.#nodes.members().sort().join();
		if (members !== this.#members) this.#byClass.clear();
		this.#members = members;
	}
}
