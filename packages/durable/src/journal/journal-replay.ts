/** Gives a function the stored outcomes in their order, one in a turn, and notices when its code has changed (J2 and J5 of `RunJournal`). */
import type { Clock } from "@skein/kernel";
import { changed, graceSecondsFor, LONG } from "./changed-code.js";
import { turn } from "./journal-writer.js";
import { findOrder, idOf, isNote, type JournalEntry } from "./stored-journal.js";

/** In milliseconds. */
const SECOND = 1_000;
/** The same for a run that is only shown again, so that nobody waits for a minute. */
const SECOND_OF_REPLAY = 50;

export interface ReplayOptions {
	readonly clock: Clock;
	/** Whether the run is only shown again. */
	readonly isShown: boolean;
	/** Returns false if the function has not asked for the outcome. */
	readonly deliver: (entry: JournalEntry) => boolean;
	/** Takes an outcome for which the function may ask later, or never. */
	readonly keep: (entry: JournalEntry) => void;
	/** What the function has asked for and is not stored. */
	readonly asked: () => readonly string[];
	/** Turns the id of an entry into words for people. */
	readonly describe: (id: string) => string;
	readonly isOver: () => boolean;
	/** Called while the function asks for something else. */
	readonly waits: () => void;
	readonly noteChange: (entry: JournalEntry) => Promise<void>;
}

export class JournalReplayer {
	/** The outcome for which the function must ask next. */
	blocking: JournalEntry | undefined;
	/** Called when the function has asked for something or has ended. */
	tell = (): void => undefined;
	readonly #options: ReplayOptions;

	constructor(options: ReplayOptions) {
		this.#options = options;
	}

	/** @throws SKEIN_DURABLE_CHANGED */
	async replay(entries: readonly JournalEntry[]): Promise<void> {
		const { deliver, keep } = this.#options;
		const isOrdered = findOrder(entries);
		for (const entry of entries) {
			if (isNote(entry) || entry.group === "send") continue;
			await turn();
			if (deliver(entry)) continue;
			if (isOrdered(entry)) await this.#waitForAsk(entry, entries);
			else keep(entry);
		}
		await turn();
	}

	async #waitForAsk(entry: JournalEntry, entries: readonly JournalEntry[]): Promise<void> {
		const { clock, isShown, deliver, describe } = this.#options;
		this.blocking = entry;
		// Seconds are counted one by one, so the time in which the process stands still does not count.
		for (let seconds = 0; !deliver(entry); ) {
			const asked = this.#options.asked();
			const error = (): Error => changed(describe(idOf(entry)), asked.map(describe));
			if (this.#options.isOver()) throw error();
			if (asked.length > 0 && seconds >= (isShown ? LONG : graceSecondsFor(entry, asked.length, entries))) {
				await this.#options.noteChange(entry);
				throw error();
			}
			// Runs whose code has changed must not keep others from their slots.
			if (asked.length > 0 && !isShown) this.#options.waits();
			await new Promise<void>((told) => {
				const timer = clock.schedule(isShown ? SECOND_OF_REPLAY : SECOND, () => {
					seconds += 1;
					told();
				});
				this.tell = () => {
					timer.cancel();
					this.blocking = undefined;
					told();
				};
			});
			await turn();
			this.blocking = entry;
		}
		this.blocking = undefined;
	}
}
