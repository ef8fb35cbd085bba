/** A stored run. Every program that knows its id can ask for it as long as it is kept. */
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "./durable-calls.js";
import { OwnWork } from "./journal/own-work.js";
import { type JournalLine, journalLines } from "./journal/stored-journal.js";
import { cancelledRun, TaskJournal } from "./journal/task-journal.js";
import type { RunStatus } from "./run-records.js";
import { valueBytes } from "./stored-record.js";

/** A handle to a run: one stored execution of a workflow. Any program can get one with `durableRun(id)`. */
export interface DurableRun<T = unknown> {
	/** The id of the run. Calls of one function with the same key have the same id. */
	readonly id: string;
	/**
	 * Resolves with the result when the run has ended, however long that takes. Rejects with the function's own error.
	 * @throws SKEIN_DURABLE_CANCELLED, SKEIN_DURABLE_UNKNOWN
	 */
	result(): Promise<T>;
	/**
	 * What the function reports with `currentTask().report()`: the latest report, then later ones until the run ends.
	 * Reports in quick succession may be skipped.
	 *
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	readonly progress: AsyncIterableIterator<unknown>;
	/**
	 * Returns the history of the run: its steps, timers, signals and child runs, oldest first. Empty for a cancelled run.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	journal(): Promise<readonly JournalLine[]>;
	/**
	 * Returns the current status of the run.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	status(): Promise<RunStatus>;
	/**
	 * Cancels the run: it does not start, or its `currentTask().signal` fires if it is running. Returns false if it had
	 * already ended.
	 *
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	cancel(): Promise<boolean>;
	/**
	 * Sends a signal to the run's `waitFor` of that name. The signal is buffered until the run waits for it. Returns
	 * false if the run had already ended.
	 *
	 * @throws SKEIN_DURABLE_UNKNOWN, SKEIN_CODEC_UNSENDABLE
	 */
	signal(name: string, value?: unknown): Promise<boolean>;
}

/**
 * Returns the handle of an existing run by its id. Nothing is sent until one of its methods is called, so an unknown id
 * fails only then, with SKEIN_DURABLE_UNKNOWN.
 */
export const durableRun = <T = unknown>(id: string): DurableRun<T> => runOf(id, false);

/** The same for a run that this program has stored, so that nobody needs to look whether there is one. */
export const storedRun = <T>(id: string): DurableRun<T> => runOf(id, true);

const runOf = <T>(id: string, isKnown: boolean): DurableRun<T> => ({
	id,
	result: () =>
		OwnWork.apart(async () => {
			const journal = TaskJournal.find();
			if (journal !== undefined) return (await journal.resultOf(id)) as T;
			const end = await spawnBlocking(durableCalls.end, id, isKnown);
			if (end.status === "completed") return valueBytes.toValue(end.bytes) as T;
			if (end.status === "failed") throw valueBytes.toValue(end.bytes);
			throw cancelledRun(id, end.function);
		}, true),
	progress: reportsOf(id),
	journal: async () => journalLines(await spawnBlocking(durableCalls.journal, id)),
	status: async () => spawnBlocking(durableCalls.status, id),
	signal: async (name, value) => spawnBlocking(durableCalls.signal, id, name, valueBytes.ofResult(value)),
	cancel: async () => spawnBlocking(durableCalls.cancel, id),
});

async function* reportsOf(id: string): AsyncGenerator<unknown, void> {
	for (let last = 0; ; ) {
		const report = await spawnBlocking(durableCalls.progress, id, last);
		if (report === undefined) return;
		last = report.number;
		yield valueBytes.toValue(report.bytes);
	}
}
