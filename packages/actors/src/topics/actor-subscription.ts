/** The subscription of an actor. It can continue one from another node, without the values that both nodes have received. */
import { countMissed } from "./positions.js";
import { Subscription } from "./subscriptions.js";
import type { Position, TopicBatch } from "./topic-calls.js";

export class ActorSubscription extends Subscription {
	/** By series, the last value that an earlier node has received for it. */
	received: ReadonlyMap<string, Position> = new Map();
	/** What has arrived here while the earlier values are being fetched. */
	#held: Parameters<ActorSubscription["push"]>[] | undefined;

	override push(value: Uint8Array | undefined, dropped = 0, position?: Position): void {
		const ahead = position === undefined ? Infinity : position[1] - (this.received.get(position[0])?.[1] ?? 0);
		if (this.#held !== undefined) this.#held.push([value, dropped, position]);
		else if (ahead > 0) super.push(value, Math.min(dropped, countMissed(ahead, value)));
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
		this.prepend([values, gaps.reduce((sum, gap) => sum + gap, dropped)]);
		// Publishers of 0.3.0 send no positions. The earlier node has received their values, too.
		for (const [value, missed, position] of held) if (position !== undefined) this.push(value, missed, position);
	}
}
