/**
 * Notices that the write-ahead log of an open SQLite file is gone. A process loses its locks on a file when it closes any descriptor
 * of it, for example after a copy. The next process that closes the database then takes itself for the last one, and deletes the log.
 */
import { realpathSync, statSync } from "node:fs";
import type { Worker } from "node:worker_threads";

const EXIT_LOG_GONE = 75;

/**
 * For the thread that has the file open. Call the result before and after each transaction. It ends the thread if the log is gone,
 * because commits would be lost.
 */
export function guardLog(file: string): () => void {
	const log = `${realpathSync(file)}-wal`;
	const identity = (): number | undefined => statSync(log, { throwIfNoEntry: false })?.ino;
	const known = identity();
	return () => {
		if (identity() !== known) process.exit(EXIT_LOG_GONE);
	};
}

/** For the parent of that thread. */
export function warnOfLostLog(worker: Worker, path: string): void {
	worker.once("exit", (code) => {
		if (code !== EXIT_LOG_GONE) return;
		process.emitWarning(
			`the write-ahead log of ${path} was deleted while this process had it open, so it is opened again. This happens after a process has read or copied the files of its own store, which can corrupt them: leave them out, or back them up from another process`,
			{ type: "SkeinWarning" },
		);
	});
}
