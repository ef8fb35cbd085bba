/** Stores the entries of a journal in their order. All that is written while a request is in flight goes with the next one. */
import { nextTurn } from "@skein/kernel";
import { isNote, type JournalEntry, type NewEntry } from "./stored-journal.js";

const MAX_ITEMS = 500;
/** A batch ends with the item that reaches this size. */
const MAX_BYTES = 1024 * 1024;

export interface WriterOptions {
	/** Returns the numbers of the entries, or undefined if a later attempt has begun. */
	readonly add: (entries: readonly NewEntry[], last: number) => PromiseLike<readonly number[] | undefined>;
	/** Called with each entry that is stored. Outcomes come one in a turn, as they do in a replay. */
	readonly stored: (entry: JournalEntry) => void;
	readonly refused: () => void;
	readonly failed: (error: unknown) => void;
}

export const turn = (): Promise<void> => new Promise((resolve) => void nextTurn(resolve));

/** How many items from the start of a queue go into one request. */
export function batchSize<T>(queue: readonly T[], bytesOf: (item: T) => Uint8Array): number {
	let count = 0;
	for (let size = 0; count < Math.min(MAX_ITEMS, queue.length) && size < MAX_BYTES; count += 1)
		size += bytesOf(queue[count]!).length;
	return count;
}

export class JournalWriter {
	/** The number of the last entry that is known to be stored. */
	last = 0;
	/** Once this is true, nothing more is stored or passed on. */
	isClosed = false;
	readonly #options: WriterOptions;
	#queue: { readonly entry: NewEntry; readonly done: () => void }[] = [];
	#ahead: (() => void) | undefined;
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

	/**
	 * Calls `write` when the function has reacted to all that was stored. What it writes comes before the queued entries. Only one
	 * such call may be open.
	 */
	writeAhead(write: () => Promise<void> | undefined): Promise<void> {
		return new Promise((done) => {
			this.#ahead = () => {
				this.#ahead = undefined;
				const later = this.#queue.splice(0);
				done(write());
				this.#queue = this.#queue.concat(later);
			};
			this.#flushing ??= this.#flush();
		});
	}

	async idle(): Promise<void> {
		while (this.#flushing !== undefined) await this.#flushing;
	}

	async #flush(): Promise<void> {
		// Entries that are written together are stored together.
		await undefined;
		while (this.#queue.length > 0 || this.#ahead !== undefined) {
			if (this.#ahead !== undefined) await turn().then(this.#ahead);
			const batch = this.#queue.splice(
				0,
				batchSize(this.#queue, ({ entry }) => entry.bytes),
			);
			try {
				if (!this.isClosed && batch.length > 0) await this.#store(batch.map(({ entry }) => entry));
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
}
