/** Decides which stored errors the next attempt tries again when the function has failed (J7 of `RunJournal`). */
import { valueBytes } from "../stored-record.js";
import { idOf, type JournalEntry, type NewEntry } from "./stored-journal.js";

interface Seen {
	readonly entry: JournalEntry;
	readonly error: unknown;
	/** How much was asked for when the function got it. */
	readonly at: number;
}

export class SeenErrors {
	readonly #stored: JournalEntry[] = [];
	/** How much was asked for before each id. */
	readonly #requested = new Map<string, number>();
	readonly #seen: Seen[] = [];
	#count = 0;

	/** Called with each entry of the journal. The errors of a cancel are final. */
	add(entry: JournalEntry): void {
		if (entry.failed === true && entry.isCancel !== true) this.#stored.push(entry);
	}

	/** @param handles whether this shows that the function has handled its earlier errors */
	onRequest(id: string, handles: boolean): void {
		this.#requested.set(id, this.#count);
		if (handles) this.#count += 1;
	}

	wasRequested(id: string): boolean {
		return this.#requested.has(id);
	}

	onOutcome(entry: JournalEntry, error: unknown): void {
		this.#seen.push({ entry, error, at: this.#count });
	}

	/** The entry of the error, if the function has asked for something after it. */
	findHandled(error: unknown): JournalEntry | undefined {
		const seen = this.#seen.findLast((one) => one.error === error);
		return seen !== undefined && seen.at < this.#count ? seen.entry : undefined;
	}

	/** Undefined if there is nothing to try again. What this attempt has not asked for is as an earlier one has left it. */
	noteToRetry(error: unknown): NewEntry | undefined {
		const handled = new Set(this.#seen.flatMap(({ entry, at }) => (at < this.#count ? [entry.number] : [])));
		const from = this.#startOfHandler(error);
		const retried = this.#stored.flatMap((entry) =>
			(this.#requested.get(idOf(entry)) ?? -1) >= from && !handled.has(entry.number) ? [entry.number] : [],
		);
		return retried.length === 0
			? undefined
			: { group: "again", name: retried[0]!, bytes: valueBytes.ofResult(retried) };
	}

	/** If the function has failed while it handled an error, with a refund for example, it has given up the branches from before. */
	#startOfHandler(error: unknown): number {
		const seen = this.#seen.filter(({ entry }) => entry.isInner !== true);
		const thrown = seen.findLast((one) => one.error === error);
		if (thrown !== undefined && thrown.at < this.#count) return thrown.at;
		const last = thrown ?? seen.at(-1);
		const asked = last === undefined ? -1 : this.#requested.get(idOf(last.entry))!;
		return seen.findLast(({ at }) => at <= asked)?.at ?? 0;
	}
}
