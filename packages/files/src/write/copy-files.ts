/**
 * Copies files and directories between any addresses, as `cp` does.
 *
 * C1  a copy succeeds only if it is complete. Otherwise its error names everything that is missing.
 * C2  a file that cannot be copied does not keep the others from being copied.
 */
import { isSkeinError, SkeinError } from "@skein/kernel";
import { errnoOf, fileError } from "../file-error.js";
import { forEachConcurrently } from "../for-each-concurrently.js";
import { loadSources, type StoreOptions } from "../open-source.js";
import { refuseUnknownOptions } from "../unknown-options.js";
import type { RequestOptions } from "../with-source.js";
import { copyDirectory, copyFile, setMode } from "./copy-entry.js";
import { type CopyPlan, type CopySettings, type Failure, inStages, planCopy, withoutPassword } from "./plan-copy.js";
import { SimilarNames } from "./similar-names.js";

/** The options of `copyFiles`. `at` and `restore` apply to the files that are read. */
export interface CopyFilesOptions extends RequestOptions, StoreOptions {
	/** Whether directories are copied with their contents. If not, a directory is an error. Default: true. */
	readonly recursive?: boolean;
	/** Called once the files are listed, and after each chunk and each file. */
	readonly onProgress?: (progress: CopyProgress) => void;
}

/** How far a copy is. */
export interface CopyProgress {
	/** How many files are stored. */
	readonly files: number;
	/** How many files are to be copied. */
	readonly totalFiles: number;
	/** How many bytes are written. */
	readonly bytes: number;
	/** The size of all files. It is corrected when a file on a web server, or a compressed object, is opened. */
	readonly totalBytes: number;
}

/** How many files are copied at the same time. */
const CONCURRENCY = 8;
/** After this many failures of a source or destination in a row, the other files would only wait for their timeouts. */
const MAX_OUTAGES = 8;
const OUTAGE = /^(?:EIO|ENOSPC|EROFS|ETIMEDOUT)$/;
/** How many missing files the message of an error names. */
export const MAX_NAMED_FAILURES = 20;

/**
 * Copies files, directories or the matches of globs, like `cp -r`. Each file is written atomically. New files get the
 * mode of the original, and objects keep their content type, encoding and metadata between buckets.
 *
 * @param to the new name, or the destination directory: one that exists, or one with a trailing `/`. Matches of a glob
 * keep their paths from its first wildcard on, below `to`
 * @throws the errors of `openFile` and `writeFile`. If only some files fail, the others are copied, the error has the
 * code of the first failure, and `details.missing` lists `{ address, reason }` for each
 * @example await copyFiles("skein://node-a/data/results", "s3://bucket/backup/");
 */
export async function copyFiles(
	from: string | readonly string[],
	to: string,
	options: CopyFilesOptions = {},
): Promise<void> {
	refuseUnknownOptions("copyFiles", options, ["at", "onProgress", "recursive", "restore", "signal", "timeout"]);
	const sources = [from].flat();
	if (![...sources, to].every((address) => typeof address === "string"))
		throw fileError("EINVAL", "copyFiles takes an address or an array of addresses, and a destination, as strings");
	const { recursive = true, onProgress, ...reading } = options;
	const { timeout = "30s", signal } = options;
	const settings = { recursive, reading, writing: { timeout, ...(signal && { signal }) } };
	await loadSources([...sources, to]);
	const plan = await planCopy(sources, to, settings);
	const isOneFile = plan.files.size === 1 && plan.directories.length + plan.failures.length === 0;
	await runPlan(plan, settings, onProgress);
	if (plan.failures.length > 0) throw incomplete(plan.failures, isOneFile);
}

/** Adds what fails to the plan's failures. */
async function runPlan(
	plan: CopyPlan,
	settings: CopySettings,
	onProgress: CopyFilesOptions["onProgress"],
): Promise<void> {
	const attempt = recordingFailures(plan.failures, settings.reading.signal);
	const files = [...plan.files.values()];
	const progress = {
		files: 0,
		totalFiles: files.length,
		bytes: 0,
		totalBytes: files.reduce((sum, { size }) => sum + size, 0),
	};
	onProgress?.({ ...progress });
	const finalModes: (() => Promise<void>)[] = [];
	for (const directory of plan.directories)
		await attempt(directory.from, async () => {
			const mode = await copyDirectory(directory, settings);
			if (mode !== undefined)
				finalModes.push(() => attempt(directory.from, () => setMode(directory.to, mode, settings.writing)));
		});
	const names = new SimilarNames(settings.writing);
	const copy = (file: (typeof files)[number], isSimilar: boolean): Promise<void> =>
		attempt(file.from, async () => {
			if (isSimilar) await names.check(file);
			let expected = file.size;
			// Once a file has arrived, a destination that is unreachable is restarting, and not misspelled.
			const writing = { ...settings.writing, isKnown: progress.files > 0 };
			await copyFile(file, { ...settings, writing }, (length, size) => {
				progress.bytes += length;
				progress.totalBytes += size - expected;
				expected = size;
				onProgress?.({ ...progress });
			});
			progress.files += 1;
			onProgress?.({ ...progress });
		});
	for (const stage of inStages(files)) {
		const { first, similar } = names.split(stage);
		await forEachConcurrently(first, CONCURRENCY, (file) => copy(file, false));
		for (const file of similar) await copy(file, true);
	}
	for (const setFinalMode of finalModes.reverse()) await setFinalMode();
}

/** Returns a function that runs one step of a copy. It throws only after an abort, or for an error that is not Skein's. */
function recordingFailures(failures: Failure[], signal: AbortSignal | undefined) {
	const skipped = fileError("EIO", `not attempted after ${MAX_OUTAGES} failures in a row`);
	let outages = 0;
	return async (address: string, work: () => Promise<void>): Promise<void> => {
		try {
			signal?.throwIfAborted();
			if (outages >= MAX_OUTAGES) throw skipped;
			await work();
			outages = 0;
		} catch (error) {
			signal?.throwIfAborted();
			if (!isSkeinError(error)) throw error;
			if (OUTAGE.test(errnoOf(error) ?? "")) outages += 1;
			failures.push({ address: withoutPassword(address), error });
		}
	};
}

function incomplete(failures: readonly Failure[], isOneFile: boolean): Error {
	const { error: cause } = failures[0]!;
	if (!isSkeinError(cause)) return cause;
	const missing = failures.map(({ address, error: { message } }) => ({
		address,
		reason: message.includes(address) ? message : `${address}: ${message}`,
	}));
	const lines = missing.slice(0, MAX_NAMED_FAILURES).map(({ reason }) => reason);
	if (missing.length > lines.length) lines.push(`and ${missing.length - lines.length} more`);
	const summary = `the copy is incomplete; ${missing.length === 1 ? "1 entry is" : `${missing.length} entries are`} missing:`;
	const message = isOneFile ? cause.message : [summary, ...lines].join("\n  ");
	return new SkeinError(cause.code, message, { details: { ...cause.details, missing }, cause });
}
