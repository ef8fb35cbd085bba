/** Lets tests and tools see what the durable calls of this process do. Programs leave it empty. */
import type { JournalEntry } from "./stored-journal.js";

/** The observer of a read-only replay, in which only stored outcomes are delivered and nothing new starts. */
export interface JournalReplay {
	/** Called with each stored outcome that the function gets. */
	gets(entry: JournalEntry): void;
	/** Called with the name of what would begin now. */
	asks(what: string): void;
}

export const stepWatch: {
	/** Called in place of `body` when a step begins, with how often it may fail. It returns what `body` returns. */
	around: ((name: string, body: () => unknown, retries: number) => unknown) | undefined;
	/** Called when the outcome of the step is stored. */
	stored: ((name: string) => void) | undefined;
	replay: JournalReplay | undefined;
} = { around: undefined, stored: undefined, replay: undefined };
