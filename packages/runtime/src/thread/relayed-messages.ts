import type { Receiver } from "../call/address.js";

/** The number of messages that are in flight through the node, by the ids of their actors. */
export class RelayedMessages {
	readonly #counts = new Map<string, number>();

	has({ id }: Receiver): boolean {
		return this.#counts.size > 0 && this.#counts.has(id);
	}

	/** Returns a function to call when the message has arrived. */
	add({ id }: Receiver): () => void {
		const counts = this.#counts;
		counts.set(id, (counts.get(id) ?? 0) + 1);
		return () => {
			if (counts.get(id) === 1) counts.delete(id);
			else counts.set(id, counts.get(id)! - 1);
		};
	}
}
