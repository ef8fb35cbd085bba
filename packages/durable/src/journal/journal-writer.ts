/** Stores the entries of a journal in their order. All that is written while a request is in flight goes with the next one. */
import { nextTurn } from "@skein/kernel";
import { isNote, type JournalEntry, type NewEntry } from "./stored-journal.js";

const MAX_ENTRIES = 500;
/** A batch ends with the entry that reaches this size. */
const MAX_BYTES = 1024 * 1024;

export interface WriterOptions {
	/** Returns the numbers of the entries, or undefined if a later attempt has begun. */
	readonly add: (entries: readonly NewEntry[], last: number) => PromiseLike<readonly number[] | undefined>;
	/** Called with each entry that is stored. Outcomes come one in a turn, as they do in a replay. */
	readonly stored: (entry: JournalEntry) => void;
	readonly refused: () => void;
	readonly failed: (error: unknown) => void;
}

export const turn = (): Promise<void> => new Promise((over) => void nextTurn(over));

export class JournalWriter {
	/** The number of the last entry that is known to be stored. */
	last = 0;
	/** Once this is true, nothing more is stored or passed on. */
	isClosed = false;
	readonly #options: WriterOptions;
	readonly #queue: { readonly entry: NewEntry; readonly done: () => void }[] = [];
	#flushing: Promise<void> | undefined;

	constructor(options: WriterOptions) {
		this.#options = options;
	}

	/** Resolves when the entry was stored and passed on, or dropped. */
	write(entry: NewEntry): Promise<void> {
		return new Promise((done) => {
			this.#queue.push({ entry, done });
			this.#flushing ??= this.#flush();
		});
	}

	async idle(): Promise<void> {
		while (this.#flushing !== undefined) await this.#flushing;
	}

	async #flush(): Promise<void> {
		// Entries that are written together are stored together.
		await undefined;
		while (this.#queue.length > 0) {
			const batch = this.#queue.splice(0, this.#batchSize());
			try {
				if (!this.isClosed) await this.#store(batch.map(({ entry }) => entry));
			} catch (error) {
				if (!this.isClosed) this.#options.failed(error);
				this.isClosed = true;
			}
			for (const { done } of batch) done();
		}
		this.#flushing = undefined;
	}

	async #store(entries: readonly NewEntry[]): Promise<void> {
		const numbers = await this.#options.add(entries, this.last);
		if (numbers === undefined) {
			if (!this.isClosed) this.#options.refused();
			this.isClosed = true;
			return;
		}
		this.last = numbers.at(-1)!;
		let outcomes = 0;
		for (const [index, entry] of entries.entries()) {
			if (!isNote(entry) && outcomes++ > 0) await turn();
			if (!this.isClosed) this.#options.stored({ ...entry, number: numbers[index]! });
		}
	}

	#batchSize(): number {
		let [count, bytes] = [0, 0];
		for (; count < Math.min(MAX_ENTRIES, this.#queue.length) && bytes < MAX_BYTES; count += 1)
			bytes += this.#queue[count]!.entry.bytes.length;
		return count;
	}
}
