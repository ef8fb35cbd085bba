/** The stored format of an `actorLog`. */

export const VERSION = 1;
/** The names of the records that have older events. */
export const EVENTS_NAME: RegExp = /^events[\da-f]{32}$/;

/** What is stored. Everything in it is encoded already. */
export interface LogRecord {
	/** The snapshot: the value before `events`. Undefined if it is the initial one. */
	readonly value: Uint8Array | undefined;
	readonly events: readonly Uint8Array[];
	/** The names of the records with earlier events. */
	readonly earlier: readonly string[];
}

type StoredLog = readonly [
	version: number,
	value: LogRecord["value"],
	events: LogRecord["events"],
	earlier: LogRecord["earlier"],
];

/** A record does not say which kind of field has saved a value, so only its shape distinguishes a log from a state. */
export function isLog(value: unknown): value is StoredLog {
	if (!Array.isArray(value) || value.length !== 4) return false;
	const [version, snapshot, events, earlier] = value as unknown[];
	return (
		version === VERSION &&
		(snapshot === undefined || snapshot instanceof Uint8Array) &&
		Array.isArray(events) &&
		events.every((event) => event instanceof Uint8Array) &&
		Array.isArray(earlier) &&
		earlier.every((name) => typeof name === "string" && name.startsWith("events"))
	);
}

/** Undefined if the value is not an event log that this release reads. */
export function findLog(stored: unknown): LogRecord | undefined {
	if (!isLog(stored)) return undefined;
	const [, value, events, earlier] = stored;
	return earlier.every((name) => EVENTS_NAME.test(name)) ? { value, events, earlier } : undefined;
}
