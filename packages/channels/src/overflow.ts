/** What a producer gets if it does not wait while all slots are full. */
import { SkeinError } from "@skein/kernel";
import type { Slot, WhenFull } from "./channel.js";
import type { MessageType } from "./message/message-type.js";
import { NONE, type Ring } from "./ring/ring.js";

export const WAYS: readonly WhenFull[] = ["wait", "fail", "drop-newest", "drop-oldest"];

export interface OverflowOptions<T> {
	readonly address: string;
	readonly of: Pick<MessageType<T, never>, "bytes" | "view">;
	readonly ring: Ring;
	readonly whenFull: WhenFull;
}

export class Overflow<T> {
	readonly #options: OverflowOptions<T>;
	/** The last slot outside of the ring. It is reused when it is free. */
	#spare: SpareSlot<T> | undefined;

	constructor(options: OverflowOptions<T>) {
		this.#options = options;
	}

	/** Returns a slot of the ring, or one outside of it whose message nobody receives. @throws SKEIN_CHANNEL_FULL */
	claim(): number | Slot<T> {
		const { ring, whenFull, address } = this.#options;
		if (whenFull === "fail") {
			throw new SkeinError("SKEIN_CHANNEL_FULL", `all ${ring.memory.slots} slots of the channel ${address} are full`);
		}
		const slot = whenFull === "drop-oldest" ? ring.claim(true) : NONE;
		if (slot !== NONE) return slot;
		if (this.#spare === undefined || this.#spare.isHeld) this.#spare = new SpareSlot(this.#options);
		return this.#spare.claimed();
	}
}

class SpareSlot<T> implements Slot<T> {
	readonly data: T;
	readonly #ring: Ring;
	isHeld = false;

	constructor({ of, ring }: OverflowOptions<T>) {
		this.data = of.view(new ArrayBuffer(of.bytes), 0, of.bytes);
		this.#ring = ring;
	}

	claimed(): this {
		this.isHeld = true;
		return this;
	}

	commit(): void {
		if (!this.isHeld) return;
		this.isHeld = false;
		this.#ring.countDropped();
	}

	[Symbol.dispose](): void {
		this.isHeld = false;
	}
}
