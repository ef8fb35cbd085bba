/**
 * Activates subscribers whose state could not be loaded when they arrived from a stopping node. Other actors wait for their next
 * call, but one that only listens to a topic gets none. Its values are buffered for as long as the store fails.
 */
import { type Clock, errorMessage, wait } from "@skein/kernel";
import { identityOf } from "./identity.js";
import type { ActorLookup } from "./identity-calls.js";

const RETRY_DELAY_MS = 1_000;
/** The activations in flight. While they all fail, this is also the number per delay. */
const BATCH_SIZE = 16;
/** A third of the time for which a parked subscription waits. */
const RENEW_INTERVAL_MS = 20_000;
const WARNING_INTERVAL_MS = 60_000;

export interface SubscriberRetriesOptions {
	readonly clock: Clock;
	/** Whether subscriptions of the actor wait here for its next activation. */
	readonly isSubscriber: (id: string) => boolean;
	/** Lets those subscriptions wait for their full time again. */
	readonly renew: (id: string) => void;
	readonly activate: (lookup: ActorLookup) => Promise<unknown>;
}

export class SubscriberRetries {
	readonly #options: SubscriberRetriesOptions;
	/** By id, in the order of their failures. */
	readonly #failed = new Map<string, ActorLookup>();
	#isRunning = false;
	#warnedAt = Number.NEGATIVE_INFINITY;

	constructor(options: SubscriberRetriesOptions) {
		this.#options = options;
	}

	/** The subscribers that wait for their next attempt. */
	get ids(): readonly string[] {
		return [...this.#failed.keys()].filter(this.#options.isSubscriber);
	}

	/** Called each time that the store fails an activation. Other failures are not retried, because they would likely repeat. */
	add(id: string, module: string | undefined, error: unknown): void {
		if (!this.#options.isSubscriber(id)) return;
		this.#options.renew(id);
		this.#failed.set(id, { id, module, isMissed: true });
		this.#warn(id, error);
		if (!this.#isRunning) void this.#run();
	}

	#warn(id: string, error: unknown): void {
		const now = this.#options.clock.now();
		if (now - this.#warnedAt < WARNING_INTERVAL_MS) return;
		this.#warnedAt = now;
		const { entry, key } = identityOf(id)!;
		const what = `${entry} ${JSON.stringify(key)} and perhaps other subscribers cannot be activated after a move: ${errorMessage(error)}`;
		const message = `${what}; this is retried, and the values of their topics are buffered meanwhile`;
		process.emitWarning(message, { type: "SkeinWarning" });
	}

	async #run(): Promise<void> {
		const { clock, activate, renew } = this.#options;
		this.#isRunning = true;
		let renewedAt = clock.now();
		for (let isWorking = false; this.#failed.size > 0; ) {
			if (!isWorking) await wait(clock, RETRY_DELAY_MS);
			// With many subscribers, the next attempt for one can be minutes away.
			if (clock.now() - renewedAt >= RENEW_INTERVAL_MS) {
				renewedAt = clock.now();
				for (const id of this.#failed.keys()) renew(id);
			}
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
