/** Holds what must be unique in a cluster to what `cluster.split` decides when the network is cut. */
import { SkeinError } from "@skein/kernel";
import type { Runtime } from "../runtime.js";

export class CutNetwork {
	readonly #runtime: Pick<Runtime, "nodes" | "events">;
	readonly #consequence: string;

	/** @param consequence what is so in the part that is cut off, for messages of errors: "no actor by identity lives here" */
	constructor(runtime: Pick<Runtime, "nodes" | "events">, consequence: string) {
		this.#runtime = runtime;
		this.#consequence = consequence;
	}

	get isCutOff(): boolean {
		return this.#standing === "cut-off";
	}

	/** True while it is not decided which side goes on. */
	get isUnsure(): boolean {
		return this.#standing === "unsure";
	}

	/** Resolves when it is decided that this side goes on. The other side has ended by then what must be unique. */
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
