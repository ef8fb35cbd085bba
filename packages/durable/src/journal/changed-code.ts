/**
 * Detects non-determinism: decides when a replayed function that does not request a stored outcome counts as changed. It may
 * also be slow code that has not reached that outcome yet.
 *
 * C1  if the function waits for more than it did when the outcome was stored, it has asked for something else instead. Then the
 *     run stops after a second.
 * C2  branches with slow code outside of steps can look the same, if another one is faster this time. So the next attempt
 *     waits for a minute, and the run continues if that was the reason.
 */
import { findUnreadableClass } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import { valueBytes } from "../stored-record.js";
import type { JournalEntry } from "./stored-journal.js";

const SHORT_GRACE_SECONDS = 1;
export const LONG_GRACE_SECONDS = 60;

/**
 * For how many seconds the function may do something else before it asks for `entry`.
 * @param waits for how many other outcomes it waits now
 */
export function graceSecondsFor(
	{ number, beside: concurrent = Number.POSITIVE_INFINITY }: JournalEntry,
	waits: number,
	journal: readonly JournalEntry[],
): number {
	if (waits <= concurrent) return LONG_GRACE_SECONDS;
	const stops = journal.filter(({ group, name }) => group === "changed" && name === number).length;
	return stops % 2 === 0 ? SHORT_GRACE_SECONDS : LONG_GRACE_SECONDS;
}

export function changed(stored: string, asked: readonly string[]): SkeinError {
	const instead = asked.length === 0 ? "nothing more" : asked.join(", ");
	return new SkeinError(
		"SKEIN_DURABLE_CHANGED",
		`replay failed because the workflow's code has changed: the journal has ${stored}, but the function asks for ${instead}; run it with the earlier code, or cancel the run`,
		{ details: { stored, asked } },
	);
}

/**
 * Returns SKEIN_DURABLE_CHANGED if the error says that this code cannot decode an instance in the stored bytes, so that the
 * run waits for code that can. Any other error is returned as it is.
 */
export function changedIfUnreadable(error: unknown, stored: Uint8Array): unknown {
	const tag = findUnreadableClass(error);
	// The function may have got such an error from a call of its own.
	if (tag === undefined || !Buffer.from(stored).includes(Buffer.from(valueBytes.ofResult(tag)))) return error;
	const message = `the workflow's code cannot read what its run has stored: ${(error as Error).message}; the run waits for code that can, or until it is cancelled`;
	return new SkeinError("SKEIN_DURABLE_CHANGED", message, { cause: error });
}

/** @throws SKEIN_DURABLE_CHANGED */
export function readOutcome({ bytes }: JournalEntry): unknown {
	try {
		return valueBytes.toValue(bytes);
	} catch (error) {
		throw changedIfUnreadable(error, bytes);
	}
}
