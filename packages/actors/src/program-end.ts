/**
 * Stops the actors of a program that has finished, so that each of them can clean up and save.
 *
 * E1  Node emits `beforeExit` when the program itself has nothing left to do. While an actor is busy, the program keeps running, and the
 *     actors are polled with backoff.
 * E2  when all actors are idle, they are stopped gracefully. The program waits at most `GRACE_PERIOD_MS` for that.
 * E3  it warns of unsaved states and queued tells that are lost. A thread that does not respond never counts as having none.
 * E4  `process.exit()`, or a signal that the process sends itself, leaves time only for a warning.
 */

import { exploreWatch, isExitOnly, KeepAlive, realClock, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { warnOfTellsAtExit } from "@skein/runtime/seam";
import { describeUnknown, sumUnsaved, UNKNOWN_UNSAVED, type Unsaved } from "./actor-call.js";
import type { HostedSessions } from "./host-actor.js";
import type { Activity } from "./idle-rounds.js";

/** The actors of the program in one thread. */
export interface EndingSession {
	readonly hasKeyedActors: boolean;
	leave(): Promise<Unsaved | undefined>;
	countUnsaved(): Promise<Unsaved | undefined>;
}

export interface ProgramActors {
	/** True if there are actors that have not ended. */
	readonly hasActors: boolean;
	findActivity(): Promise<Activity>;
	/** Resolves when all actors have ended, or after the grace period. */
	endAll(): Promise<void>;
}

/** The same as the grace period of a node's shutdown. */
const GRACE_PERIOD_MS = 10_000;
/** How long a thread then has to count what is lost. */
const COUNT_TIMEOUT_MS = 2_000;
/** The bounds of the backoff between two polls. */
const MIN_POLL_MS = 10;
const MAX_POLL_MS = 500;

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** The listeners that `skein run --profile` and progress bars add are not the program's. */
export const waitsForSignal = (): boolean => SIGNALS.some((signal) => !process.listeners(signal).every(isExitOnly));

/** This process has one of these for each of its runtimes. */
const programEnds = new Set<ProgramEnd>();
const onBeforeExit = (): void => {
	for (const one of programEnds) void one.beforeExit();
};

/** True once the end of the program has reported queued tells. They are still in their mailboxes at the exit. */
let hasReportedTells = false;

export class ProgramEnd {
	readonly #actors: ProgramActors;
	readonly #alive = new KeepAlive();
	#delay = MIN_POLL_MS;
	#isBusy = false;

	constructor(actors: ProgramActors) {
		this.#actors = actors;
		// The nodes of an explored run end with it, and nobody closes them.
		if (exploreWatch.arrives !== undefined) return;
		if (programEnds.size === 0) process.on("beforeExit", onBeforeExit);
		programEnds.add(this);
	}

	close(): void {
		programEnds.delete(this);
		if (programEnds.size === 0) process.off("beforeExit", onBeforeExit);
		this.#alive.close();
	}

	/** Called when nothing keeps the process alive. Node calls it again if that is so once more. */
	async beforeExit(): Promise<void> {
		if (this.#isBusy || !this.#actors.hasActors) return;
		this.#isBusy = true;
		this.#alive.hold();
		const activity = await this.#actors.findActivity();
		if (activity === "idle") {
			await this.#actors.endAll();
			this.close();
		} else if (activity === "unconfirmed") {
			// No backoff, because both rounds should fit between two ticks of a keyed actor.
			await wait(realClock, 0);
		} else {
			await wait(realClock, this.#delay);
			this.#delay = Math.min(2 * this.#delay, MAX_POLL_MS);
		}
		this.#alive.release();
		this.#isBusy = false;
	}
}

export async function endSessions(
	sessions: readonly EndingSession[],
	runtime: Pick<Runtime, "clock" | "countDeadLetter">,
): Promise<void> {
	const { clock } = runtime;
	const end = async (session: EndingSession): Promise<Unsaved | undefined> => {
		const unknown = session.hasKeyedActors ? UNKNOWN_UNSAVED : undefined;
		const left = session.leave().catch(() => unknown);
		const hasTimedOut = await Promise.race([left.then(() => false), wait(clock, GRACE_PERIOD_MS).then(() => true)]);
		if (!hasTimedOut) return left;
		// If the session has ended meanwhile, `left` has the count.
		const counted = session.countUnsaved().then(
			(unsaved) => unsaved ?? left,
			() => unknown,
		);
		return Promise.race([left, counted, wait(clock, COUNT_TIMEOUT_MS).then(() => unknown)]);
	};
	const lost = sumUnsaved(await Promise.all(sessions.map(end)));
	warnOfDiscarded(lost);
	const { tells = 0 } = lost;
	if (tells === 0) return;
	hasReportedTells = true;
	for (let left = tells; left > 0; left -= 1) runtime.countDeadLetter();
	const message = `the program has ended, and its actors did not handle ${tells} ${tells === 1 ? "tell" : "tells"} within ${GRACE_PERIOD_MS} ms; await a call to each actor before the end`;
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_ACTOR_GONE" });
}

/** Called if the process exits before the node has shut down. */
export function warnOfMailboxes(hosted: HostedSessions): void {
	const tells = [...hosted.values()].reduce((sum, { queuedTells }) => sum + (queuedTells?.[0] ?? 0), 0);
	if (!hasReportedTells) warnOfTellsAtExit(tells, "in the mailboxes of its actors, which are lost");
}

/** The changes are not saved here, because programs rely on a state being stored only when its actor says so or moves. */
export function warnOfDiscarded(unsaved: Unsaved): void {
	const { states, saving = 0, isPartial = false } = unsaved;
	const lost = `the unsaved changes of ${countActors(states - saving)} are lost; use update(), or call save() in the method or in the disposer`;
	const cutOff = `the changes that ${countActors(saving)} had not finished saving may be lost; await the calls, or give shutdown() a longer grace period`;
	if (isPartial) warnOfStates(describeUnknown(unsaved));
	else {
		if (states > saving) warnOfStates(lost);
		if (saving > 0) warnOfStates(cutOff);
	}
}

const countActors = (count: number): string => `${count} ${count === 1 ? "actor" : "actors"}`;

const warnOfStates = (what: string): void =>
	process.emitWarning(`the program has ended, and ${what}`, {
		type: "SkeinWarning",
		code: "SKEIN_ACTOR_STATE_UNSAVED",
	});
