/** What the open waits of a function need of its `Execution`. */
import type { RunningTask } from "@skein/runtime/seam";
import type { OwnWork } from "./own-work.js";
import type { RunFacts } from "./run-facts.js";
import type { RunJournal } from "./run-journal.js";

export interface WaitHost {
	readonly run: string;
	readonly journal: RunJournal;
	readonly own: OwnWork | undefined;
	/** The next two are those of the latest call. */
	readonly task: RunningTask;
	readonly facts: RunFacts;
	/** Makes a request as a part of the latest call. */
	request<T>(call: () => T): T;
	/** Wakes the run of a suspended function. */
	awake(): Promise<void>;
	/** Ends the call because of an error of a request. */
	fail(error: unknown): void;
}
