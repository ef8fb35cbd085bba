/**
 * Decides whether the actors of a finished program are idle.
 *
 * I1  a thread may pass work to one that has already responded, or start a chain of messages while it is asked. So the actors are idle only
 *     if two rounds agree that no spawned actor has passed work on, with a `beforeExit` between them, at which no message was in flight.
 * I2  what keyed actors send does not count, because their timers must not keep a program alive.
 * I3  spawned actors may pass on the ticks of those timers so often that two rounds never agree. So if two rounds differ although neither
 *     has found a busy thread, the ticks pause for the next two. They resume as soon as these find work.
 * I4  the program's own work may have ended during the pause, and ticks may have to save its result. So after a pause they run for at least
 *     as long. The program ends during a pause only if several in a row have found it idle. That is a guess: a batch that a tick
 *     starts looks like a relayed tick if it ends during the next pause.
 */
import { type Clock, realClock } from "@skein/kernel";
import type { IdleMark } from "./actor-call.js";

/** `busy`: the program has to keep running because of its actors. `unconfirmed`: the next `beforeExit` decides. */
export type Activity = "busy" | "unconfirmed" | "idle";

export interface PolledSession {
	findIdleMark(): Promise<IdleMark>;
	/** @param duration in milliseconds */
	pauseTicks(duration: number): Promise<void>;
	resumeTicks(): Promise<void>;
}

/** A pause ends by itself, because a blocked thread or a long chain of messages may delay the next round. */
const MAX_PAUSE_MS = 250;
/** After a pause that has found work, the ticks run this many times as long before the next one. */
const BACKOFF_FACTOR = 10;
/** How many pauses in a row must find no work before the program ends during one. */
const IDLE_PAUSES_TO_END = 4;

export class IdleRounds {
	readonly #clock: Clock;
	/** Those of the last round, if it is unconfirmed. */
	#marks: Map<PolledSession, IdleMark> | undefined;
	#pausedAt: number | undefined;
	#catchUpUntil = 0;
	#nextPauseAt = 0;
	#idlePauses = 0;

	constructor(clock: Clock = realClock) {
		this.#clock = clock;
	}

	/** True while ticks are paused or catch up. The program must not end then, even if its last spawned actor has. */
	get owesTicks(): boolean {
		return this.#pausedAt !== undefined || this.#clock.now() < this.#catchUpUntil;
	}

	/** Called once for each `beforeExit`. */
	async ask(sessions: readonly PolledSession[]): Promise<Activity> {
		if (this.#clock.now() < this.#catchUpUntil) return "busy";
		const found = await this.#compareMarks(sessions);
		const now = this.#clock.now();
		if (this.#pausedAt === undefined) {
			if (found !== "changed") return found;
			if (now < this.#nextPauseAt) return "busy";
			this.#pausedAt = now;
			await Promise.all(sessions.map((session) => session.pauseTicks(MAX_PAUSE_MS)));
			return "unconfirmed";
		}
		if (found === "unconfirmed") return found;
		this.#idlePauses = found === "idle" ? this.#idlePauses + 1 : 0;
		if (this.#idlePauses >= IDLE_PAUSES_TO_END) return "idle";
		await Promise.all(sessions.map((session) => session.resumeTicks()));
		const resumedAt = this.#clock.now();
		const paused = Math.min(resumedAt - this.#pausedAt, MAX_PAUSE_MS);
		this.#pausedAt = undefined;
		this.#catchUpUntil = resumedAt + paused;
		if (found !== "idle") this.#nextPauseAt = resumedAt + BACKOFF_FACTOR * paused;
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
}
