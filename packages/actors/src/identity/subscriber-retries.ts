/**
 * Activates subscribers whose state could not be loaded when they arrived from a stopping node. Other actors wait for their next
 * call, but one that only listens to a topic gets none. Its values are buffered meanwhile, and the retries end when they expire.
 */
import { type Clock, wait } from "@skein/kernel";
import type { ActorLookup } from "./identity-calls.js";

const RETRY_DELAY_MS = 1_000;
/** The activations in flight. While they all fail, this is also the number per delay. */
const BATCH_SIZE = 16;

export interface SubscriberRetriesOptions {
	readonly clock: Clock;
	/** Whether subscriptions of the actor wait here for its next activation. */
	readonly isSubscriber: (id: string) => boolean;
	readonly activate: (lookup: ActorLookup) => Promise<unknown>;
}

export class SubscriberRetries {
	readonly #options: SubscriberRetriesOptions;
	/** By id, in the order of their failures. */
	readonly #failed = new Map<string, ActorLookup>();
	#isRunning = false;

	constructor(options: SubscriberRetriesOptions) {
		this.#options = options;
	}

	/** Called each time that the store fails an activation. Other failures are not retried, because they would likely repeat. */
	add(id: string, module: string | undefined): void {
		if (!this.#options.isSubscriber(id)) return;
		this.#failed.set(id, { id, module, isMissed: true });
		if (!this.#isRunning) void this.#run();
	}

	async #run(): Promise<void> {
		const { clock, activate } = this.#options;
		this.#isRunning = true;
		for (let isWorking = false; this.#failed.size > 0; ) {
			if (!isWorking) await wait(clock, RETRY_DELAY_MS);
			// Values that no activation takes count as dead letters, with a warning.
			const results = await Promise.allSettled(this.#takeBatch().map(activate));
			isWorking = results.some(({ status }) => status === "fulfilled");
		}
		this.#isRunning = false;
	}

	#takeBatch(): ActorLookup[] {
		const batch: ActorLookup[] = [];
		for (const [id, lookup] of this.#failed) {
			this.#failed.delete(id);
			if (this.#options.isSubscriber(id) && batch.push(lookup) === BATCH_SIZE) break;
		}
		return batch;
	}
}
