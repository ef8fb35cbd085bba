/**
 * `skein run --watch` restarts a program after an edit. It polls files by their paths, because change events get lost when an
 * editor saves by renaming, when Git replaces a directory, and on the shared volumes of containers.
 */
import { type Dirent, readdirSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { isSkeinError, KeepAlive, realClock, wait } from "@skein/kernel";
import { findFileVersion } from "@skein/macros";
import { describeError } from "../internal/error-entry.js";
import { UsageError } from "./parse-flags.js";
import { RunLog } from "./run-log.js";
import { printError } from "./terminal.js";

export interface WatchOptions {
	/** Files and directories to watch besides the modules that the program loads. They need not exist. */
	readonly paths: readonly string[];
	/** After a failure, every source file in these directories counts, because the cause may be one that was not loaded. */
	readonly roots: readonly string[];
	/** Runs the program once, stops it when `restart` fires, and returns its exit code. */
	run(log: RunLog, restart: AbortSignal): Promise<number>;
	isStopping(): boolean;
}

const POLL_MS = 200;
/** The maximum number of directory entries that one poll reads below each root. */
const MAX_ENTRIES = 5_000;
const SOURCE = /\.(?:[cm]?[jt]sx?|json)$/;

/** Returns the exit code of the last run when the command is stopped. */
export async function watchRun(options: WatchOptions): Promise<number> {
	const alive = new KeepAlive();
	alive.hold();
	try {
		for (;;) {
			const code = await runUntilEdit(options);
			if (options.isStopping()) return code;
		}
	} finally {
		alive.close();
	}
}

async function runUntilEdit({ paths, roots, run, isStopping }: WatchOptions): Promise<number> {
	const log = new RunLog();
	const restart = new AbortController();
	const listed = new Snapshot(() =>
		paths.flatMap((path) => (statSync(path, { throwIfNoEntry: false })?.isDirectory() ? filesBelow(path) : [path])),
	);
	let sources: Snapshot | undefined;
	const ended = run(log, restart.signal)
		.catch((error: unknown) => {
			if (!(error instanceof UsageError || isSkeinError(error))) throw error;
			printError(describeError(error));
			return 2;
		})
		.then((code) => {
			if (restart.signal.aborted || isStopping()) return code;
			// It is taken only now, or a program that writes a report and fails would restart without end.
			if (code !== 0) sources = new Snapshot(() => roots.flatMap(filesBelow).filter((file) => SOURCE.test(file)));
			printError(`skein: the program exited with code ${code}; waiting for changes`);
			return code;
		});
	const loaded = new Map<string, string | undefined>();
	const findEdit = (): string | undefined => {
		for (const one of log.read()) if ("version" in one && !loaded.has(one.file)) loaded.set(one.file, one.version);
		const edits = [findChange(loaded, loaded.keys()), listed.findChange(), sources?.findChange()];
		return edits.find((file) => file !== undefined);
	};
	try {
		const edited = await Promise.race([waitForEdit(findEdit, isStopping), ended.then(never)]);
		if (edited !== undefined) {
			printError(`skein: ${relative("", edited)} changed; restarting`);
			restart.abort();
		}
		return await ended;
	} finally {
		log.close();
	}
}

const never = (): Promise<never> => new Promise(() => undefined);

/** Waits for an edit, and then until the files are stable, so that saving several files restarts the program once. */
async function waitForEdit(find: () => string | undefined, isStopping: () => boolean): Promise<string | undefined> {
	let first: string | undefined;
	for (;;) {
		await wait(realClock, first === undefined ? POLL_MS : POLL_MS / 4);
		if (isStopping()) return undefined;
		const edited = find();
		if (edited === undefined && first !== undefined) return first;
		first ??= edited;
	}
}

/** The versions of a set of files to which new ones may be added. */
class Snapshot {
	readonly #list: () => readonly string[];
	readonly #versions = new Map<string, string | undefined>();

	constructor(list: () => readonly string[]) {
		this.#list = list;
		this.findChange();
	}

	findChange(): string | undefined {
		return findChange(this.#versions, this.#list());
	}
}

/**
 * Updates `versions`, and returns a file that has changed. A missing file is not a change: an editor is about to replace it, or
 * it was a temporary module.
 */
function findChange(versions: Map<string, string | undefined>, files: Iterable<string>): string | undefined {
	let changed: string | undefined;
	for (const file of files) {
		const version = findFileVersion(file);
		if (version === undefined || version === versions.get(file)) continue;
		versions.set(file, version);
		changed ??= file;
	}
	return changed;
}

/** The nearest files come first. Installed packages and hidden entries are left out. */
function filesBelow(root: string): string[] {
	const files: string[] = [];
	const directories = [root];
	for (const directory of directories) {
		if (files.length + directories.length > MAX_ENTRIES) break;
		for (const entry of entriesOf(directory)) {
			if (entry.name.startsWith(".") || entry.name === "node_modules") continue;
			(entry.isDirectory() ? directories : files).push(join(directory, entry.name));
		}
	}
	return files;
}

/** It is empty for a directory that is gone or cannot be read. */
function entriesOf(directory: string): Dirent[] {
	try {
		return readdirSync(directory, { withFileTypes: true });
	} catch {
		return [];
	}
}
