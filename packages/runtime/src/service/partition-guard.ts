/** Applies the decision of `cluster.split` during a network partition to things that must be unique in a cluster. */
import { SkeinError } from "@skein/kernel";
import type { Runtime } from "../runtime.js";

export class PartitionGuard {
	readonly #runtime: Pick<Runtime, "nodes" | "events">;
	readonly #consequence: string;

	/** @param consequence what applies on the losing side, for error messages */
	constructor(runtime: Pick<Runtime, "nodes" | "events">, consequence: string) {
		this.#runtime = runtime;
		this.#consequence = consequence;
	}

	get isCutOff(): boolean {
		return this.#standing === "cut-off";
	}

	/** True while it is not decided which side continues. */
	get isUnsure(): boolean {
		return this.#standing === "unsure";
	}

	/** @internal Whether a lost node may continue, too, as in a cluster of two. */
	get mayBeSplit(): boolean {
		return (this.#runtime.nodes()[0]?.detached ?? 0) > 0;
	}

	/** @internal Whether this node may have started during a partition, so that it has never seen the other side. */
	get hasUnreachedSeeds(): boolean {
		return this.#runtime.nodes()[0]?.hasUnreachedSeeds === true;
	}

	/** Resolves when it is decided that this side continues. The other side has by then stopped everything that must be unique. */
	async over(): Promise<void> {
		if (this.isUnsure) for await (const _ of this.#runtime.events()) if (!this.isUnsure) break;
		this.check();
	}

	/** @throws SKEIN_CLUSTER_SPLIT */
	check(): void {
		if (!this.isCutOff) return;
		const message = `this side of a network partition is cut off from the surviving side, so ${this.#consequence}`;
		throw new SkeinError("SKEIN_CLUSTER_SPLIT", message);
	}

	get #standing() {
		return this.#runtime.nodes()[0]?.standing;
	}
}
