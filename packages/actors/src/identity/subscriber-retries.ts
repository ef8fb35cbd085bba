/**
 * Activates subscribers whose state could not be loaded when they arrived from a stopping node. Other actors wait for their next
 * call, but one that only listens to a topic gets none. Its values are buffered for as long as the store fails.
 */
import { type Clock, errorMessage, wait } from "@skein/kernel";
import type { Handovers } from "../topics/handovers.js";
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
	readonly handovers: Pick<Handovers, "announce" | "hasParked" | "renew">;
	readonly activate: (lookup: ActorLookup) => Promise<unknown>;
}

export class SubscriberRetries {
	readonly #options: SubscriberRetriesOptions;
	/** By id, in the order of their last failures. An attempt on another node may have taken the subscriptions since. */
	readonly #waiting = new Map<string, ActorLookup>();
	#isRunning = false;
	#warnedAt = Number.NEGATIVE_INFINITY;

	constructor(options: SubscriberRetriesOptions) {
		this.#options = options;
	}

	get ids(): readonly string[] {
		return [...this.#waiting.keys()].filter((id) => this.#options.handovers.hasParked(id));
	}

	/** Called each time that the store fails an activation on this node. */
	add(id: string, module: string | undefined, error: unknown): void {
		const { handovers } = this.#options;
		this.delete(id);
		if (!handovers.hasParked(id)) return;
		handovers.renew(id);
		this.#waiting.set(id, { id, module, isMissed: true });
		this.#warn(id, error);
		if (!this.#isRunning) void this.#run();
	}

	/** Called when the state is loaded. A failure of the actor's own code is not retried, because it would likely repeat. */
	delete(id: string): void {
		this.#waiting.delete(id);
	}

	async #run(): Promise<void> {
		const { clock, handovers } = this.#options;
		this.#isRunning = true;
		let renewedAt = clock.now();
		for (let isWorking = false; this.#waiting.size > 0;) {
			if (!isWorking) await wait(clock, RETRY_DELAY_MS);
			// With many subscribers, the next attempt for one can be minutes away.
			if (clock.now() - renewedAt >= RENEW_INTERVAL_MS) {
				renewedAt = clock.now();
				for (const id of this.#waiting.keys()) handovers.renew(id);
			}
			isWorking = (await Promise.all(this.#nextBatch().map((lookup) => this.#attempt(lookup)))).includes(true);
		}
		this.#isRunning = false;
	}

	#nextBatch(): ActorLookup[] {
		const batch: ActorLookup[] = [];
		for (const [id, lookup] of this.#waiting) {
			if (!this.#options.handovers.hasParked(id)) this.delete(id);
			else if (batch.push(lookup) === BATCH_SIZE) break;
		}
		return batch;
	}

	/** Resolves with true if the actor is active. */
	async #attempt(lookup: ActorLookup): Promise<boolean> {
		const { handovers, activate } = this.#options;
		try {
			// It may be placed on a node that has only just joined.
			await handovers.announce(lookup.id);
			await activate(lookup);
			this.delete(lookup.id);
			return true;
		} catch (error) {
			if (this.#waiting.has(lookup.id)) this.add(lookup.id, lookup.module, error);
			return false;
		}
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
}
