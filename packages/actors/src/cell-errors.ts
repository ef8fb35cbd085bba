/** The errors and log lines that describe what happened to an actor in its thread. */
import { ByteWriter, decodeError, defaultCodecLimits, encodeError } from "@skein/codec";
import { errorMessage, SkeinError, warnOnce } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import { identityOf } from "./identity/identity.js";

interface Named {
	readonly id: string;
	/** The id of the actor's class. */
	readonly name: string;
}

interface Ended extends Named {
	readonly outcome: ActorEnd | undefined;
	readonly isStopping: boolean;
}

/** Names an actor in messages: its class, and its key if it has one. */
export function describeActor({ id, name }: Named): string {
	const key = identityOf(id)?.key;
	return key === undefined ? name : `${name} ${JSON.stringify(key)}`;
}

/** Prints the error of an actor that has crashed or failed to stop, with its stack. */
export function logCrash(actor: Ended, task: RunningTask): void {
	if (actor.outcome?.reason !== "crashed") return;
	const { error } = actor.outcome;
	const what = actor.isStopping ? "did not stop cleanly" : "crashed";
	task.enter(() => console.error("skein: the actor %s %s:", describeActor(actor), what, error));
}

/** Warns that code of an actor runs for too long. */
export function warnOfDelay(task: RunningTask, message: string): void {
	task.enter(() => process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_TASK_DEADLINE" }));
}

/** The changes are not saved, because programs rely on a state being stored only when its actor says so or moves. */
export function warnOfUnsavedIdle(actor: Named): void {
	const message = `${describeActor(actor)} has reached its idleTimeout, and its unsaved changes are lost; use update(), or call save() in the method or in the disposer`;
	warnOnce(message, "SKEIN_ACTOR_STATE_UNSAVED", actor.name);
}

/** Leaves room for the values that contain the error. */
const ERROR_LIMITS = { ...defaultCodecLimits, maxDepth: defaultCodecLimits.maxDepth / 2 };

/**
 * Returns the error as the caller of a task would get it: what cannot be sent is replaced by a note. This is for errors that travel in a
 * value. One that the codec refuses would end a stream that many actors share.
 */
export function sendableError(error: unknown): unknown {
	const writer = new ByteWriter(512);
	encodeError(writer, error, ERROR_LIMITS);
	try {
		return decodeError(writer.bytes, 0, writer.position);
	} catch {
		// The `read` of a class has thrown, for example.
		return new Error(errorMessage(error));
	}
}

export const sendableEnd = (end: ActorEnd): ActorEnd =>
	end.error === undefined ? end : { ...end, error: sendableError(end.error) };

export const mailboxFull = ({ name }: Named, capacity: number): SkeinError =>
	new SkeinError(
		"SKEIN_ACTOR_MAILBOX_FULL",
		`the mailbox of the actor ${name} is full (${capacity} ${capacity === 1 ? "message" : "messages"})`,
	);

/** The error for a call that was running when its actor ended. */
export function endedDuringCall({ id, name }: Named, { reason, error }: ActorEnd): SkeinError {
	const how = reason === "killed" ? "was killed" : reason;
	const why = error === undefined ? "" : `: ${errorMessage(error)}`;
	// The next call activates a keyed actor again, so the gateway reports its stop as an outage.
	const reactivates = reason === "stopped" && identityOf(id) !== undefined;
	return new SkeinError("SKEIN_ACTOR_GONE", `the actor ${name} ${how} while it was handling the call${why}`, {
		cause: error,
		...(reactivates && { details: { reactivates } }),
	});
}

export const calledByOwnDisposer = (actor: Named): SkeinError =>
	new SkeinError(
		"SKEIN_ACTOR_DEADLOCK",
		`deadlock: the disposer of ${describeActor(actor)} waits for a call to the same actor, whose next activation starts only after the disposer; call the method on \`this\`, or use tell()`,
	);
