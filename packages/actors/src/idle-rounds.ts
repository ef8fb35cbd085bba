/**
 * Decides whether the actors of a finished program are idle.
 *
 * I1  a thread may pass work to one that has already responded, or start a chain of messages while it is asked. So the actors are idle
 *     if two rounds agree that no spawned actor has passed work on, with a `beforeExit` between them, at which no message was in flight.
 * I2  what keyed actors send does not count, because their timers must not keep a program alive.
 * I3  spawned actors may pass on what those timers send so often that two rounds never agree. So if a round does not confirm the one
 *     before, the threads record when they are idle. The actors are also idle if all threads were so at the next `beforeExit`.
 */
import type { IdleMark } from "./actor-call.js";
import { machineTime, type TimeSpan } from "./idle-spans.js";

/** `busy`: the program has to keep running because of its actors. `unconfirmed`: the next `beforeExit` decides. */
export type Activity = "busy" | "unconfirmed" | "idle";

export interface PolledSession {
	/** Whether its thread belongs to this process. */
	readonly isLocal: boolean;
	findIdleMark(): Promise<IdleMark>;
	/**
	 * Resolves with the thread's `machineTime`, or with undefined if it cannot record.
	 * @param duration in milliseconds
	 */
	recordIdleSpans(duration: number): Promise<number | undefined>;
	/** Ends the recording. Resolves with none if the thread is busy now. */
	takeIdleSpans(): Promise<readonly TimeSpan[]>;
}

/** A recording ends by itself, because a long chain of messages may delay the next `beforeExit`. */
const MAX_RECORDING_MS = 1_000;
/** How many recordings in a row are checked before the program backs off. Each often ends just after a tick. */
const MAX_RECORDINGS = 10;

interface Recording {
	/** Counts from 1. */
	readonly number: number;
	/** For each session that records, the bounds of how far its `machineTime` is ahead of this thread's. */
	readonly offsets: Map<PolledSession, readonly [min: number, max: number]>;
}

export class IdleRounds {
	readonly #areThreadsIdle: () => boolean;
	readonly #now: () => number;
	/** Those of the last round, if it is unconfirmed. */
	#marks: Map<PolledSession, IdleMark> | undefined;
	/** Set if the threads record since the last `beforeExit`. */
	#recording: Recording | undefined;

	/** @param areThreadsIdle whether no thread of this node has a message in flight */
	constructor(areThreadsIdle: () => boolean, now: () => number = machineTime) {
		this.#areThreadsIdle = areThreadsIdle;
		this.#now = now;
	}

	/** Called synchronously in each `beforeExit`. */
	ask(sessions: readonly PolledSession[]): Promise<Activity> {
		const recording = this.#recording;
		this.#recording = undefined;
		return recording === undefined ? this.#compareMarks(sessions) : this.#check(recording, sessions);
	}

	async #compareMarks(sessions: readonly PolledSession[]): Promise<Activity> {
		const before = this.#marks;
		this.#marks = undefined;
		const marks = await Promise.all(sessions.map((session) => session.findIdleMark()));
		if (before !== undefined)
			return sessions.every((session, at) => before.get(session) === marks[at]) ? "idle" : this.#record(sessions, 1);
		if (marks.includes(false)) return "busy";
		this.#marks = new Map(sessions.map((session, at) => [session, marks[at]!]));
		return "unconfirmed";
	}

	async #record(sessions: readonly PolledSession[], number: number): Promise<Activity> {
		const offsets: Recording["offsets"] = new Map();
		const start = this.#now();
		const record = async (session: PolledSession): Promise<void> => {
			const time = await session.recordIdleSpans(MAX_RECORDING_MS);
			if (time !== undefined) offsets.set(session, session.isLocal ? [0, 0] : [time - this.#now(), time - start]);
		};
		await Promise.all(sessions.map(record));
		this.#recording = { number, offsets };
		return "unconfirmed";
	}

	async #check({ number, offsets }: Recording, sessions: readonly PolledSession[]): Promise<Activity> {
		// A thread may have sent something since the node let the process end.
		const [begin, isNothingInFlight, end] = [this.#now(), this.#areThreadsIdle(), this.#now()];
		const wasIdle = await Promise.all(
			Array.from(offsets, async ([session, [min, max]]) =>
				(await session.takeIdleSpans()).some(([from, to]) => from <= begin + min && end + max <= to),
			),
		);
		if (!sessions.every((session) => offsets.has(session))) return "busy";
		if (isNothingInFlight && !wasIdle.includes(false)) return "idle";
		return number < MAX_RECORDINGS ? this.#record(sessions, number + 1) : "busy";
	}
}
