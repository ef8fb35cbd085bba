/**
 * Decides whether the actors of a finished program are idle.
 *
 * I1  a thread may pass work to one that has already responded, or start a chain of messages while it is asked. So the actors are idle only
 *     if two rounds agree that no spawned actor has passed work on, with a `beforeExit` between them, at which no message was in flight.
 * I2  what keyed actors send does not count, because their timers must not keep a program alive.
 * I3  spawned actors may pass on the ticks of those timers so often that two rounds never agree. So if both rounds have found nothing but
 *     such messages, the periodic timers of keyed actors pause for the next two. They resume as soon as these find work.
 */
import type { IdleMark } from "./actor-call.js";

/** `busy`: the program has to keep running because of its actors. `unconfirmed`: the next `beforeExit` decides. */
export type Activity = "busy" | "unconfirmed" | "idle";

export interface PolledSession {
	findIdleMark(): Promise<IdleMark>;
	/** @param duration in milliseconds. 0 resumes them */
	pauseTicks(duration: number): Promise<void>;
}

/** A pause ends by itself, because a blocked thread or a long chain of messages may delay the next round. */
const MAX_PAUSE_MS = 250;

export class IdleRounds {
	/** Those of the last round, if it is unconfirmed. */
	#marks: Map<PolledSession, IdleMark> | undefined;
	#isPaused = false;

	/** Called once for each `beforeExit`. */
	async ask(sessions: readonly PolledSession[]): Promise<Activity> {
		const before = this.#marks;
		this.#marks = undefined;
		const marks = await Promise.all(sessions.map((session) => session.findIdleMark()));
		const isBusy = marks.includes(false);
		if (!isBusy && before === undefined) {
			this.#marks = new Map(sessions.map((session, at) => [session, marks[at]!]));
			return "unconfirmed";
		}
		if (!isBusy && sessions.every((session, at) => before!.get(session) === marks[at])) return "idle";
		if (isBusy && !this.#isPaused) return "busy";
		this.#isPaused = !this.#isPaused;
		await Promise.all(sessions.map((session) => session.pauseTicks(this.#isPaused ? MAX_PAUSE_MS : 0)));
		return this.#isPaused ? "unconfirmed" : "busy";
	}
}
