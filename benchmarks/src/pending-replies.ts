/** Keeps the promises of calls without a response, by slot. No raw peer can do this with less work. */

export class PendingReplies {
	/** The slot of the call that was added last. */
	slot = 0;
	readonly #resolvers: (((response: unknown) => void) | undefined)[] = [];
	readonly #free: number[] = [];

	add(): Promise<unknown> {
		this.slot = this.#free.pop() ?? this.#resolvers.length;
		return new Promise(this.#keep);
	}

	settle(slot: number, response: unknown): void {
		const resolve = this.#resolvers[slot]!;
		this.#resolvers[slot] = undefined;
		this.#free.push(slot);
		resolve(response);
	}

	readonly #keep = (resolve: (response: unknown) => void): void => {
		this.#resolvers[this.slot] = resolve;
	};
}
