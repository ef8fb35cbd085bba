/** Replays the stored outcomes in order, one per event loop turn, and detects changed code (J2 and J5 of `RunJournal`). */
import { type Clock, nextTurn } from "@skein/kernel";
import { changed, graceSecondsFor, LONG_GRACE_SECONDS } from "./changed-code.js";
import { turn } from "./journal-writer.js";
import { findOrder, idOf, isNote, type JournalEntry, type NewEntry, NOTHING } from "./stored-journal.js";

/** The grace period is counted in ticks of one second. */
const TICK_MS = 1_000;
/** A read-only replay counts faster, so that its user does not wait for a minute. */
const READ_ONLY_TICK_MS = 50;

/** How far a function has come, by the outcomes that it has got outside of steps. */
export interface Progress {
	readonly outcomes: number;
	/** The number of the latest one's entry, and the token of the attempt that has stored it. That is infinite for this attempt. */
	readonly number: number;
	readonly token: number;
}

export const NO_PROGRESS: Progress = { outcomes: 0, number: 0, token: 0 };

export const advance = (before: Progress, number: number, token: number): Progress => ({
	outcomes: before.outcomes + 1,
	number: Math.max(before.number, number),
	token: Math.max(before.token, token),
});

export interface ReplayOptions {
	readonly clock: Clock;
	/** Whether the replay only displays the run, and stores no outcomes. */
	readonly isReadOnly: boolean;
	/** Returns false if the function has not asked for the outcome. */
	readonly deliver: (entry: JournalEntry) => boolean;
	readonly isAwaited: (id: string) => boolean;
	readonly fail: (error: unknown) => void;
	/** What the function has asked for and is not stored. */
	readonly asked: () => readonly string[];
	/** Describes the id of an entry for an error message. */
	readonly describe: (id: string) => string;
	readonly isOver: () => boolean;
	/** Called while the function asks for something else. */
	readonly waits: () => void;
	readonly store: (note: NewEntry) => Promise<void>;
}

export class JournalReplayer {
	/** The outcome for which the function must ask next. */
	blocking: JournalEntry | undefined;
	/** Called when the function has asked for something or has ended. */
	notify = (): void => undefined;
	readonly #options: ReplayOptions;
	/** By id: the outcomes for which the function may ask later or never, and the sends that the replay has not reached. */
	readonly #unordered = new Map<string, JournalEntry>();
	readonly #sends = new Map<string, JournalEntry>();
	/** The outcome that the function gets in the next turn, if it asks for it. */
	#next: JournalEntry | undefined;

	constructor(options: ReplayOptions) {
		this.#options = options;
	}

	isNextStep(name: string | undefined): boolean {
		return this.#next?.group === "step" && this.#next.name === name;
	}

	/** Returns true if the function will get a stored outcome that it need not have asked for. */
	serves(id: string, scope: string | undefined): boolean {
		const stored = this.#unordered.get(id);
		if (stored?.failed === true && stored.scope !== scope) this.#unordered.delete(id);
		if (!this.#unordered.has(id)) return this.#sends.has(id);
		nextTurn(() => {
			try {
				this.#deliverOldest(this.#unordered);
			} catch (error) {
				this.#options.fail(error);
			}
		});
		return true;
	}

	/** @throws SKEIN_DURABLE_CHANGED */
	async replay(entries: readonly JournalEntry[]): Promise<void> {
		const isOrdered = findOrder(entries);
		for (const entry of entries) if (entry.group === "send") this.#sends.set(idOf(entry), entry);
		for (const entry of entries) {
			if (isNote(entry)) continue;
			this.#next = entry;
			await turn();
			this.#next = undefined;
			const isSend = entry.group === "send";
			if ((isSend && !this.#sends.delete(idOf(entry))) || this.#options.deliver(entry)) continue;
			if (!isSend && isOrdered(entry)) await this.#waitForRequest(entry, entries);
			else this.#unordered.set(idOf(entry), entry);
		}
		await turn();
	}

	/** The oldest goes first, so that races get the same winners where possible. Returns false if none of them is awaited. */
	#deliverOldest(entries: Map<string, JournalEntry>): boolean {
		const { isAwaited, deliver } = this.#options;
		for (const [id, entry] of entries) if (isAwaited(id) && deliver(entry)) return entries.delete(id);
		return false;
	}

	async #waitForRequest(entry: JournalEntry, entries: readonly JournalEntry[]): Promise<void> {
		const { clock, isReadOnly, deliver, describe } = this.#options;
		this.blocking = entry;
		// Seconds are counted one by one, so time during which the process is frozen does not count.
		for (let seconds = 0; !deliver(entry);) {
			// A send that a later release or changed code has added is stored after the outcomes that follow from it.
			if (this.#deliverOldest(this.#sends)) {
				await turn();
				continue;
			}
			const asked = this.#options.asked();
			const error = (): Error => changed(describe(idOf(entry)), asked.map(describe));
			if (this.#options.isOver()) throw error();
			if (
				asked.length > 0 &&
				seconds >= (isReadOnly ? LONG_GRACE_SECONDS : graceSecondsFor(entry, asked.length, entries))
			) {
				await this.#options.store({ group: "changed", name: entry.number, bytes: NOTHING });
				throw error();
			}
			// Runs whose code has changed must not keep others from their slots.
			if (asked.length > 0 && !isReadOnly) this.#options.waits();
			await new Promise<void>((resume) => {
				const timer = clock.schedule(isReadOnly ? READ_ONLY_TICK_MS : TICK_MS, () => {
					seconds += 1;
					resume();
				});
				this.notify = () => {
					timer.cancel();
					this.blocking = undefined;
					resume();
				};
			});
			await turn();
			this.blocking = entry;
		}
		this.blocking = undefined;
	}
}
