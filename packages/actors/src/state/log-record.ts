/** The stored form of an `actorLog`. */

export const VERSION = 1;
/** The names of the records that have older events. */
export const EVENTS_NAME: RegExp = /^events[\da-f]{32}$/;

/** What is stored. Everything in it is encoded already. */
export interface Kept {
	/** The value before `events`. Undefined if it is the initial one. */
	readonly value: Uint8Array | undefined;
	readonly events: readonly Uint8Array[];
	/** The names of the records with earlier events. */
	readonly earlier: readonly string[];
}

/** Undefined if the value is not an event log that this release reads. */
export function findLog(value: unknown): Kept | undefined {
	if (!Array.isArray(value) || value.length !== 4) return undefined;
	const [version, snapshot, events, earlier] = value as unknown[];
	const isLog =
		version === VERSION &&
		(snapshot === undefined || snapshot instanceof Uint8Array) &&
		Array.isArray(events) &&
		events.every((event) => event instanceof Uint8Array) &&
		Array.isArray(earlier) &&
		earlier.every((name) => typeof name === "string" && EVENTS_NAME.test(name));
	return isLog ? { value: snapshot, events, earlier } : undefined;
}
