/** Decides which stored errors the next attempt tries again when the function has failed (J7 of `RunJournal`). */
import { valueBytes } from "../stored-record.js";
import { idOf, type JournalEntry, type NewEntry } from "./stored-journal.js";

export class SeenErrors {
	readonly #stored: JournalEntry[] = [];
	readonly #asked = new Set<string>();
	/** How much was asked for when the function got each error, and the entry of each of them. */
	readonly #got = new Map<unknown, { readonly entry: JournalEntry; readonly asked: number }>();
	#count = 0;

	/** Called with each entry of the journal. */
	add(entry: JournalEntry): void {
		if (entry.failed === true) this.#stored.push(entry);
	}

	/** @param handles whether this shows that the function has handled its earlier errors */
	asks(id: string, handles: boolean): void {
		this.#asked.add(id);
		if (handles) this.#count += 1;
	}

	wasAsked(id: string): boolean {
		return this.#asked.has(id);
	}

	gets(entry: JournalEntry, error: unknown): void {
		this.#got.set(error, { entry, asked: this.#count });
	}

	/** The entry of the error, if the function has asked for something after it. */
	findHandled(error: unknown): JournalEntry | undefined {
		const got = this.#got.get(error);
		return got !== undefined && got.asked < this.#count ? got.entry : undefined;
	}

	/** Undefined if there is nothing to try again. What this attempt has not asked for is as an earlier one has left it. */
	noteToRetry(): NewEntry | undefined {
		const handled = new Set([...this.#got.keys()].map((error) => this.findHandled(error)?.number));
		const again = this.#stored.flatMap((entry) =>
			this.#asked.has(idOf(entry)) && !handled.has(entry.number) ? [entry.number] : [],
		);
		return again.length === 0 ? undefined : { group: "again", name: again[0]!, bytes: valueBytes.ofResult(again) };
	}
}
