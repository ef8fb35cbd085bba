/** Knows when another node has last begun or ended an orderly stop, or was cordoned. Its actors and kept results end at these times. */
import { realDate } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { isLeaving } from "../is-stop-error.js";

export class NodeStops {
	readonly #runtime: Runtime;
	/** By name, the other nodes that run tasks: whether they were leaving when they were last seen. */
	readonly #nodes = new Map<string, boolean>();
	/** In milliseconds since 1970. */
	#lastAt = 0;

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
		void this.#follow();
	}

	/**
	 * No event announces that a node begins to stop, so that counts from the first call that sees it.
	 * @param time in milliseconds since 1970
	 */
	hasStoppedSince(time: number): boolean {
		return this.#readNodes() || this.#lastAt > time;
	}

	async #follow(): Promise<void> {
		const events = this.#runtime.events();
		this.#readNodes();
		for await (const { kind, node } of events) {
			if (kind === "left" && this.#nodes.has(node)) this.#lastAt = realDate();
			if (kind === "left" || kind === "lost") this.#nodes.delete(node);
			this.#readNodes();
		}
	}

	/** Returns true if one has begun to leave. */
	#readNodes(): boolean {
		let hasBegun = false;
		for (const node of this.#runtime.nodes().slice(1)) {
			if (node.threads === 0) continue;
			hasBegun ||= isLeaving(node) && this.#nodes.get(node.name) !== true;
			this.#nodes.set(node.name, isLeaving(node));
		}
		if (hasBegun) this.#lastAt = realDate();
		return hasBegun;
	}
}
