/** The subscription of an actor. It can continue one from another node, without the values that both nodes have received. */
import { isNewValue } from "./positions.js";
import { Subscription } from "./subscriptions.js";
import type { Position, TopicBatch } from "./topic-calls.js";

export class ActorSubscription extends Subscription {
	/** By publisher, the last value that an earlier node has received for it. */
	received: ReadonlyMap<string, number> = new Map();
	/** What has arrived here while the earlier values are being fetched. */
	#held: (readonly [value: Uint8Array, position: Position | undefined])[] | undefined;

	override push(value: Uint8Array, dropped?: number, position?: Position): void {
		if (this.#held !== undefined) this.#held.push([value, position]);
		else if (isNewValue(position, this.received)) super.push(value, dropped);
	}

	/** New values wait until `release`. */
	hold(): void {
		this.#held = [];
	}

	/** @param positions those up to which `earlier` has the values */
	release(earlier: TopicBatch, positions: readonly Position[]): void {
		const held = this.#held ?? [];
		this.#held = undefined;
		this.received = new Map(positions);
		this.prepend(earlier);
		// Publishers of 0.3.0 send no positions. The earlier node has received their values, too.
		for (const [value, position] of held) if (position !== undefined) this.push(value, 0, position);
	}
}
