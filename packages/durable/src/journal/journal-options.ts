/** What a `RunJournal` needs of the execution to which it belongs. */
import type { WriterOptions } from "./journal-writer.js";
import type { OwnWork } from "./own-work.js";
import type { WaitOptions } from "./run-wait.js";
import type { JournalReplay } from "./step-watch.js";
import type { JournalEntry, Named } from "./stored-journal.js";

export interface JournalOptions extends WaitOptions, Pick<WriterOptions, "add"> {
	readonly open: () => Promise<readonly JournalEntry[]>;
	/** Ends the call although the function continues. */
	readonly park: () => void;
	/** Whether an outcome is about to be stored. A run that parked then would be woken at once, and might never get it. */
	readonly isOutcomeInFlight?: () => Promise<boolean>;
	/** Called if a later attempt has begun. */
	readonly lose: () => void;
	readonly fail: (error: unknown) => void;
	/** Called when a suspended function asks for something. */
	readonly wake?: () => void;
	/** Called with each entry that this attempt has stored. */
	readonly stored?: (entry: JournalEntry) => void;
	readonly describe?: (id: string) => string;
	/** Undefined if the function is not followed. Then it counts as working after each outcome. */
	readonly own?: OwnWork | undefined;
	/** The attempt of the step to which the calling code belongs. */
	readonly findStep?: () => RequestingStep | undefined;
	/** Called in place of `start`, for a request from outside of steps. */
	readonly guard?: ((named: Named, start: () => void) => void) | undefined;
	/** Set for a read-only replay. */
	readonly replay?: JournalReplay | undefined;
}

export interface RequestingStep {
	usesJournal: true | undefined;
	abandon(): void;
}
