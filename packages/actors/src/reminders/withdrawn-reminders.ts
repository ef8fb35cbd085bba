/**
 * Prevents a reminder from running if its actor cancels or postpones it while its call is in flight. The activation that has done so skips
 * the call. Other activations know nothing of that, so the sender asks the store whenever it has located one (reminder-delivery.ts).
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import { callHere } from "@skein/runtime/seam";
import type { CallChain } from "../actor-call.js";
import type { ActorCell, ActorMethod, ActorTurn } from "../actor-cell.js";
import { waitForStore } from "../store-waits.js";
import { listReminders } from "./reminder-calls.js";

/** No actor has this id. Earlier releases pass the link on like any other. */
const REMINDER = "skein/reminder";

/** The chain of the message that a reminder sends. */
export const chainOfReminder = (number: string): CallChain => [[REMINDER, number, 0]];

/** For each method whose reminder an activation has withdrawn, the number of the one that it has set since. */
const latest = new WeakMap<ActorCell, Map<string, string | undefined>>();

/** @param next the number of the reminder that replaces the earlier one */
export function withdraw(cell: ActorCell, method: string, next?: string): void {
	latest.set(cell, (latest.get(cell) ?? new Map()).set(method, next));
}

export const withdrawnError = (reminder: string): SkeinError =>
	new SkeinError("SKEIN_ACTOR_GONE", "the reminder was cancelled", { details: { reminder } });

export const isWithdrawn = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_ACTOR_GONE") && error.details.reminder !== undefined;

/** Returns the method for a message. The store is asked only if this activation may have withdrawn the reminder. */
export function unlessWithdrawn(turn: ActorTurn, method: ActorMethod): ActorMethod {
	const link = turn.chain?.length === 1 ? turn.chain[0] : undefined;
	return link?.[0] === REMINDER ? withReminderCheck(turn, method, link[1]) : method;
}

function withReminderCheck(turn: ActorTurn, method: ActorMethod, sent: string): ActorMethod {
	return async function (this: unknown, ...args: unknown[]) {
		const numbers = latest.get(turn.cell);
		if (numbers?.has(turn.method!) === true && numbers.get(turn.method!) !== sent) {
			const stored = await waitForStore(turn, callHere().spawnFn(listReminders, turn.cell.id));
			// An empty result could violate the contract of the method.
			if (!stored.some(({ number }) => number === sent)) throw withdrawnError(sent);
			numbers.set(turn.method!, sent);
		}
		return method.apply(this, args);
	};
}
