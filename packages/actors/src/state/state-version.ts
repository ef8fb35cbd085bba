/** The version of a state's shape, and the migration of values that earlier releases of the program stored. */
import { errorMessage, isThenable, SkeinError, unknownOptionCheck } from "@skein/kernel";
import { ADVICE, isAccidentalResult } from "./accidental-result.js";
import { isLog } from "./log-record.js";
import { decodeState, encodeState } from "./state-record.js";

/** The options of `actorState`, for a state whose shape changes between releases of the program. */
export interface ActorStateOptions<T> {
	/**
	 * The version of the value's shape, an integer from 1. It is stored with the value. Default: 1. An actor whose stored
	 * version is later than this one fails to activate with SKEIN_ACTOR_STATE_FORMAT, so the state is never overwritten.
	 */
	readonly version?: number;
	/**
	 * Converts a value that was stored with the earlier version `from` to the current shape. It returns the new value, or
	 * mutates its argument and returns nothing. It runs once per activation and must be synchronous. The next save stores the
	 * result. Without it, a value of an earlier version is rejected with SKEIN_ACTOR_STATE_FORMAT.
	 */
	// biome-ignore lint/suspicious/noExplicitAny: the program no longer has the types of its earlier releases
	readonly migrate?: (old: any, from: number) => T | undefined;
}

/** An encoded value with the version of its shape. */
export interface VersionedValue {
	readonly bytes: Uint8Array;
	readonly version: number;
}

/** @throws SKEIN_CONFIG_INVALID */
export function checkVersion(options: ActorStateOptions<unknown>): void {
	warnOfOptions(options, "actorState()");
	const { version = 1, migrate } = options;
	if (!Number.isSafeInteger(version) || version < 1)
		throw invalid(`version must be an integer from 1, but is ${JSON.stringify(version)}`);
	if (migrate !== undefined && typeof migrate !== "function") throw invalid("migrate must be a function");
	if (migrate !== undefined && version === 1)
		throw invalid("migrate would never run, because the state has version 1; set version to 2 or more");
}

const warnOfOptions = unknownOptionCheck<ActorStateOptions<unknown>>({ version: true, migrate: true });
const invalid = (why: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `actorState: ${why}`);

/**
 * Returns a stored value in the current version of its state.
 * @param subject names the state in errors
 * @param node is passed on in errors, so that the activation can be tried on the other nodes
 * @throws SKEIN_ACTOR_STATE_FORMAT
 */
export function migrateValue(
	{ bytes, version: from }: VersionedValue,
	{ version = 1, migrate }: ActorStateOptions<unknown>,
	{ subject, node }: { readonly subject: string; readonly node: string },
): Uint8Array {
	if (from === version) return bytes;
	const unreadable = (why: string, cause?: unknown): SkeinError =>
		new SkeinError("SKEIN_ACTOR_STATE_FORMAT", `${subject} is stored with version ${from}, ${why}`, {
			details: { stored: from, expected: version, node },
			...(cause !== undefined && { cause }),
		});
	if (from > version) throw unreadable(`but this release of the program has version ${version}`);
	if (migrate === undefined) throw unreadable(`and version ${version} has no migrate function`);
	try {
		const old = decodeState(bytes);
		if (isLog(old)) throw new TypeError("the store has an event log, which only an actorLog can read");
		const result = migrate(old, from);
		if (result === undefined) return encodeState(old);
		if (isAccidentalResult(migrate, old, result) && !isThenable(result))
			throw new TypeError(`migrate has mutated its argument and returned another value; ${ADVICE}`);
		if (!isThenable(result)) return encodeState(result);
		// The error below reports the cause. A rejection must not also crash the actor.
		result.then(undefined, () => undefined);
		throw new TypeError("migrate must be synchronous, but returned a promise");
	} catch (error) {
		throw unreadable(`and its migration to version ${version} failed: ${errorMessage(error)}`, error);
	}
}
