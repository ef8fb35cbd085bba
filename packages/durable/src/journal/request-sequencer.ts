/**
 * Sleeps and waits are numbered in the order in which the function asks for them. A new `await patched()` in one branch must not let
 * the others overtake it, or they would get each other's timers.
 */

/** Resolves when all callbacks of promises have run, but in the same turn. */
const drained = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

export class RequestSequencer {
	/** What other branches have asked for since a branch began to wait for its result. */
	#held: (() => void)[] | undefined;

	submit<T>(request: () => Promise<T>): Promise<T> {
		const held = this.#held;
		return held === undefined ? request() : new Promise((resolve) => held.push(() => resolve(this.submit(request))));
	}

	/** Calls `decide` after `ready`. What the function asks for at once with that result keeps the position of this call. */
	keepPosition<T>(ready: Promise<unknown>, decide: () => Promise<T>): Promise<T> {
		return this.submit(async () => {
			const held: (() => void)[] = [];
			this.#held = held;
			await ready.then(drained);
			this.#held = undefined;
			void drained().then(() => {
				for (const request of held) request();
			});
			return decide();
		});
	}
}
