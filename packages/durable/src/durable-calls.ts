/**
 * The calls that a program and its tasks make to their own node, which has the connection to the server. These are
 * ordinary calls, so one without an answer keeps the process alive, and ends with its caller.
 */
import { currentCaller, currentService, currentTask, distributed } from "@skein/runtime/seam";
import type { DurableService, StoreOptions } from "./durable-service.js";
import type { JournalEntry, NewEntry } from "./journal/stored-journal.js";
import type { RunStatus } from "./run-control.js";
import type { Report, Signal } from "./run-messages.js";
import type { RunHead } from "./run-records.js";

const origin = { module: import.meta.url, service: "durable" };

export const durableCalls = {
	/** Resolves with the id of the run when it was stored. */
	store: distributed(
		{ id: "skein/durable/store", ...origin },
		(id: string, head: RunHead, args: Uint8Array, more: StoreOptions): Promise<string> => {
			currentCaller().checkCall(head.function);
			return currentService<DurableService>().store(id, head, args, more);
		},
	),
	/** The record of how the run ended. */
	end: distributed(
		{ id: "skein/durable/end", ...origin },
		(id: string, isKnown: boolean): Promise<Uint8Array> =>
			currentService<DurableService>().end(id, isKnown, currentTask().signal),
	),
	hasAnyEnded: distributed(
		{ id: "skein/durable/has-any-ended", ...origin },
		(ids: readonly string[]): Promise<boolean> => currentService<DurableService>().hasAnyEnded(ids),
	),
	/** The latest report if it is later than `after`. Undefined when the run has ended and there is none. */
	progress: distributed(
		{ id: "skein/durable/progress", ...origin },
		(id: string, after: number): Promise<Report | undefined> =>
			currentService<DurableService>().progress(id, after, currentTask().signal),
	),
	journal: distributed(
		{ id: "skein/durable/journal", ...origin },
		(id: string): Promise<readonly JournalEntry[]> => currentService<DurableService>().journal(id),
	),
	/** What the run has waited for in earlier attempts, which can store nothing any more. */
	openJournal: distributed(
		{ id: "skein/durable/open-journal", ...origin },
		(id: string, token: number, isFirst: boolean): Promise<readonly JournalEntry[]> =>
			currentService<DurableService>().openJournal(id, token, isFirst),
	),
	/** Returns the number of the entry. Undefined if a later attempt has begun. */
	addEntry: distributed(
		{ id: "skein/durable/add-entry", ...origin },
		(id: string, entry: NewEntry & { readonly token: number }, last: number): Promise<number | undefined> =>
			currentService<DurableService>().addEntry(id, entry, last),
	),
	/** Says whether the run only waits now, so that its node can take another one. */
	rest: distributed({ id: "skein/durable/rest", ...origin }, (id: string, rests: boolean): void =>
		currentService<DurableService>().rest(id, rests),
	),
	/** The signals that are later than `after`. Empty if there are none for a while. */
	signals: distributed(
		{ id: "skein/durable/signals", ...origin },
		(id: string, after: number): Promise<readonly Signal[]> => currentService<DurableService>().signals(id, after),
	),
	/** Returns false if the run had ended before. */
	signal: distributed(
		{ id: "skein/durable/signal", ...origin },
		(id: string, name: string, value: Uint8Array): Promise<boolean> =>
			currentService<DurableService>().signal(id, name, value),
	),
	status: distributed(
		{ id: "skein/durable/status", ...origin },
		(id: string): Promise<RunStatus> => currentService<DurableService>().status(id),
	),
	cancel: distributed(
		{ id: "skein/durable/cancel", ...origin },
		(id: string): Promise<boolean> => currentService<DurableService>().cancel(id),
	),
};
