/** How an end of a channel is given to a function in another thread. `@skein/sync-nodes` connects the two threads. */
import { SkeinError } from "@skein/kernel";

/** Each end has a method by this name. `skein` finds it without loading this package. */
export const giveEnd: unique symbol = Symbol.for("skein.end");

export type EndKind =
	"sender" | "receiver" | "oneshot-sender" | "oneshot-receiver" | "watch-sender" | "watch-receiver" | "token";

export interface TransferredEnd {
	readonly kind: EndKind;
	/** What the function's end is created with. */
	readonly start?: unknown;
	/** What takes the place of the end in this thread. */
	readonly end: object;
}

/** The error for whoever uses or gives an end after it was given to a function. */
export const givenAway = (message: string): SkeinError => new SkeinError("SKEIN_SYNC_CLOSED", message);
