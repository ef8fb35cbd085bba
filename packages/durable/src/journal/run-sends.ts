/**
 * The signals, cancels and retries by which a function changes other runs. Each is made once, however often it is replayed.
 *
 * N1  a send takes the oldest stored one with its kind and its value.
 * N2  failing that, it takes the oldest of its kind that was stored after the function's last outcome, so values may have a time.
 */
import { whenAvailable } from "./attempt-calls.js";
import type { Execution } from "./execution.js";
import type { JournalEntry } from "./stored-journal.js";

export class RunSends {
	/** They are made even if the function does not await them. */
	readonly inFlight: Set<Promise<unknown>> = new Set();
	readonly #execution: Execution;
	/** The stored sends that none has taken yet: by their kind, and by that and their hash. */
	#free: Map<string, Set<JournalEntry>> | undefined;
	readonly #names = new Set<string | number>();
	/** The next number of each kind. */
	readonly #counts = new Map<string, number>();

	constructor(execution: Execution) {
		this.#execution = execution;
	}

	/**
	 * @param kind its target, its name and its step
	 * @param hash that of the value
	 * @param perform gets the name of the entry
	 */
	send<T>(kind: string, hash: string, perform: (name: string) => Promise<T>): Promise<T> {
		const execution = this.#execution;
		const { journal } = execution;
		let settle = (): void => undefined;
		const ended = new Promise<void>((resolve) => (settle = resolve));
		this.inFlight.add(ended);
		const request = (): Promise<unknown> => {
			const name = this.#nameOf(kind, hash);
			const body = (): Promise<T> => whenAvailable(execution.task, () => perform(name));
			return journal.request(
				"send",
				name,
				() => void execution.perform({ group: "send", name, hash }, body).then(settle),
			);
		};
		return (journal.entries === undefined ? journal.load().then(request) : request()).finally(() => {
			this.inFlight.delete(ended);
			settle();
		}) as Promise<T>;
	}

	#nameOf(kind: string, hash: string): string {
		this.#free ??= this.#readStored();
		const [exact] = this.#free.get(`${kind} ${hash}`) ?? [];
		const stored = exact ?? this.#findAhead(kind);
		if (stored !== undefined) {
			for (const key of [kind, `${kind} ${stored.hash}`]) this.#free.get(key)!.delete(stored);
			return String(stored.name);
		}
		// A send whose entry was lost gets its number again, and so its key against repetition.
		let number = this.#counts.get(kind) ?? 0;
		while (this.#names.has(`${kind} ${number}`)) number += 1;
		this.#counts.set(kind, number + 1);
		return `${kind} ${number}`;
	}

	#findAhead(kind: string): JournalEntry | undefined {
		const { number } = this.#execution.journal.progress;
		for (const entry of this.#free!.get(kind) ?? []) if (entry.number > number) return entry;
		return undefined;
	}

	#readStored(): Map<string, Set<JournalEntry>> {
		const free = new Map<string, Set<JournalEntry>>();
		for (const entry of this.#execution.journal.entries!) {
			if (entry.group !== "send") continue;
			const kind = String(entry.name).replace(/ \d+$/, "");
			this.#names.add(entry.name);
			for (const key of [kind, `${kind} ${entry.hash}`]) free.set(key, (free.get(key) ?? new Set()).add(entry));
		}
		return free;
	}
}
