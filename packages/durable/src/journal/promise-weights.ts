/** Adds up the weights of a function's open promises (`weightOf`). Reading a stack is slow, so that waits until the sum is needed. */
import type { FollowedPromise } from "./followed-promise.js";
import { weightOf } from "./promise-origin.js";

/** After so many promises, those that are settled are dropped, in case nobody reads the sum. */
const MAX_UNREAD = 10_000;

export class PromiseWeights {
	#sum = 0;
	/** Those whose origins may not be part of the sum yet. */
	#unread: FollowedPromise[] = [];
	#added = 0;

	get sum(): number {
		for (const made of this.#unread.splice(0))
			if (!made.isWeighed) this.set(made, made.weight + weightOf(made.origin, made.hasParent));
		return this.#sum;
	}

	/** @param weight what it weighs apart from its origin */
	add(made: FollowedPromise, weight: number): void {
		if (++this.#added % MAX_UNREAD === 0) this.#unread = this.#unread.filter(({ isWeighed }) => !isWeighed);
		this.#unread.push(made);
		made.weight = weight;
		this.#sum += weight;
	}

	/** Its origin no longer counts. */
	set(made: FollowedPromise, weight: number): void {
		this.#sum += weight - made.weight;
		made.weight = weight;
		made.isWeighed = true;
	}
}
