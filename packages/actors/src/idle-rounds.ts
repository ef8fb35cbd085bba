/**
 * Decides whether the actors of a finished program are idle.
 *
 * I1  a thread may pass work to one that has already responded, or start a chain of messages while it is asked. So the actors are idle only
 *     if two rounds agree that no spawned actor has passed work on, with a `beforeExit` between them, at which no message was in flight.
 * I2  what keyed actors send does not count, because their timers must not keep a program alive.
 * I3  spawned actors may pass on the ticks of those timers so often that two rounds never agree. So if two rounds differ although neither
 *     has found a busy thread, the ticks pause for the next two. They resume as soon as these find work.
 * I4  the work may have been the program's own, and a held tick may save its result. So each held tick runs, and two more rounds follow.
 */
import { type Clock, realClock } from "@skein/kernel";
import type { IdleMark } from "./actor-call.js";

/** `busy`: the program has to keep running because of its actors. `unconfirmed`: the next `beforeExit` decides. */
export type Activity = "busy" | "unconfirmed" | "idle";

export interface PolledSession {
	findIdleMark(): Promise<IdleMark>;
	/** Runs the ticks that are held, and holds further ones for this many milliseconds. */
	pauseTicks(duration: number): Promise<void>;
}

/** A pause ends by itself, because a blocked thread or a long chain of messages may delay the next round. */
const MAX_PAUSE_MS = 250;
/** After a pause, the ticks run this many times as long before the next one. */
const BACKOFF_FACTOR = 10;

export class IdleRounds {
	readonly #clock: Clock;
	/** Those of the last round, if it is unconfirmed. */
	#marks: Map<PolledSession, IdleMark> | undefined;
	/** `isLast` is true once the held ticks have run (I4). */
	#pause: { readonly since: number; readonly isLast: boolean } | undefined;
	#nextPauseAt = 0;

	constructor(clock: Clock = realClock) {
		this.#clock = clock;
	}

	/** True if the program must not end without a further round. */
	get mayHoldTicks(): boolean {
		return this.#pause !== undefined;
	}

	/** Called once for each `beforeExit`. */
	async ask(sessions: readonly PolledSession[]): Promise<Activity> {
		const found = await this.#compareMarks(sessions);
		if (found === "unconfirmed") return found;
		const now = this.#clock.now();
		if (this.#pause === undefined) {
			if (found !== "changed") return found;
			return now < this.#nextPauseAt ? "busy" : this.#startPause(sessions, false);
		}
		const { since, isLast } = this.#pause;
		if (found === "idle") return isLast ? found : this.#startPause(sessions, true);
		const paused = Math.min(now - since, MAX_PAUSE_MS);
		// Only the last ticks can have caused this work.
		if (isLast && paused < MAX_PAUSE_MS) return "unconfirmed";
		this.#pause = undefined;
		this.#nextPauseAt = now + BACKOFF_FACTOR * paused;
		await Promise.all(sessions.map((session) => session.pauseTicks(0)));
		return "busy";
	}

	async #compareMarks(sessions: readonly PolledSession[]): Promise<Activity | "changed"> {
		const before = this.#marks;
		this.#marks = undefined;
		const marks = await Promise.all(sessions.map((session) => session.findIdleMark()));
		if (marks.includes(false)) return "busy";
		if (before !== undefined)
			return sessions.every((session, at) => before.get(session) === marks[at]) ? "idle" : "changed";
		this.#marks = new Map(sessions.map((session, at) => [session, marks[at]!]));
		return "unconfirmed";
	}

	async #startPause(sessions: readonly PolledSession[], isLast: boolean): Promise<Activity> {
		this.#pause = { since: this.#clock.now(), isLast };
		await Promise.all(sessions.map((session) => session.pauseTicks(MAX_PAUSE_MS)));
		return "unconfirmed";
	}
}
