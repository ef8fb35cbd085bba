/** The subscription of an actor. It can continue one from another node, without the values that both nodes have received. */
import { countMissed } from "./positions.js";
import { Subscription } from "./subscriptions.js";
import type { Position, TopicBatch } from "./topic-calls.js";

export class ActorSubscription extends Subscription {
	/** By series, the last value that an earlier node has received for it. */
	received: ReadonlyMap<string, Position> = new Map();
	/** What has arrived here while the earlier values are being fetched. */
	#held: Parameters<ActorSubscription["push"]>[] | undefined;
	/** The series that have not advanced here since the handover. This node may not know them, and so sees no gap. */
	#unconfirmed: Set<string> | undefined;

	override push(value: Uint8Array | undefined, dropped = 0, position?: Position): void {
		if (this.#held !== undefined) this.#held.push([value, dropped, position]);
		else if (position === undefined) super.push(value, dropped);
		else {
			const [series, sequence] = position;
			const ahead = sequence - (this.received.get(series)?.[1] ?? 0);
			if (ahead <= 0) return;
			const gap = countMissed(ahead, value);
			super.push(value, this.#unconfirmed?.delete(series) === true ? gap : Math.min(dropped, gap));
		}
	}

	/** Discards the values so far. New ones wait until `release`. */
	hold(): void {
		this.take();
		this.#held = [];
	}

	/**
	 * @param positions those up to which `earlier` has the values
	 * @param heldFrom those after which this node has them. What lies between was missed, as when the earlier node was cut off
	 */
	release([values, dropped]: TopicBatch, positions: readonly Position[], heldFrom: readonly Position[]): void {
		const held = this.#held ?? [];
		this.#held = undefined;
		this.received = new Map(positions.map((position) => [position[0], position]));
		const gaps = heldFrom.map(([id, sequence]) => Math.max(0, sequence - (this.received.get(id)?.[1] ?? sequence)));
		this.#unconfirmed = new Set(this.received.keys());
		for (const [id] of heldFrom) this.#unconfirmed.delete(id);
		this.prepend([values, gaps.reduce((sum, gap) => sum + gap, dropped)]);
		// Publishers of 0.3.0 send no positions. The earlier node has received their values, too.
		for (const [value, missed, position] of held) if (position !== undefined) this.push(value, missed, position);
	}
}
