/**
 * Limits how often the messages in flight of one reference activate a keyed actor that ends before any of them starts.
 *
 * B1  early crashes (early-crashes.ts) have a low limit if they come in a row, and the messages fail with the error of the last one.
 * B2  any other end may be one that the start itself has caused, through other code. So each activation that the reference has caused counts
 *     against a higher limit. Those that other callers have caused do not, because many may queue for an actor that stops after each call.
 */
import { backoff, isSkeinError, SkeinError } from "@skein/kernel";
import { describeActor } from "../cell-errors.js";
import { crashErrorOf } from "./early-crashes.js";
import { identityOf } from "./identity.js";

/** The delays between them are 16 s together. */
const MAX_EARLY_CRASHES = 10;
/** The delays between them are 22 s together. */
const MAX_ACTIVATIONS = 30;

export class ActivationBudget {
	#crashes = 0;
	#activations = 0;

	countActivation(): void {
		this.#activations += 1;
	}

	/**
	 * Called when a message has ended.
	 * @param isProgress false if it may only have timed out while the actor was located again
	 */
	onMessageEnd(isProgress: boolean): void {
		this.#activations = 0;
		if (isProgress) this.#crashes = 0;
	}

	/**
	 * Returns the delay before the next lookup. The first refusal causes none.
	 * @throws the error for the messages, if a limit is reached
	 */
	spend(id: string, refusal: unknown): number {
		if (!isSkeinError(refusal, "SKEIN_ACTOR_GONE")) return 0;
		const crash = crashErrorOf(refusal);
		this.#crashes = crash === undefined ? 0 : this.#crashes + 1;
		if (this.#crashes < MAX_EARLY_CRASHES && this.#activations < MAX_ACTIVATIONS)
			return Math.max(delayAfter(this.#crashes, 100, 5_000), delayAfter(this.#activations, 10, 1_000));
		this.onMessageEnd(true);
		throw crash ?? endedEachTime(id);
	}
}

const delayAfter = (count: number, first: number, max: number): number =>
	count < 2 ? 0 : backoff(count - 2, first, max);

function endedEachTime(id: string): SkeinError {
	const actor = describeActor({ id, name: identityOf(id)!.entry });
	return new SkeinError(
		"SKEIN_ACTOR_GONE",
		`${actor} was activated ${MAX_ACTIVATIONS} times for this call, and ended each time before the call could start; check whether its constructor or onStart causes it to be stopped`,
	);
}
