/**
 * Registers the functions of entry files with the node in this process. It runs no module: the node's threads import a
 * module when one of its functions is called.
 */
import { realpathSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { resolveModulePath } from "@skein/kernel";
import {
	createProgramReadsCheck,
	type KnownFunction,
	knownFunctions,
	rememberFiles,
	runCheck,
	warnOfSkippedStatements,
} from "@skein/macros";
import { addClassModule, findFunctionById, registerElsewhere } from "@skein/registry";
import { distributed, type NodeService } from "@skein/runtime/seam";
import { DATASET_TASK } from "../internal/dataset-task.js";
import { noFile, UsageError } from "./parse-flags.js";
import { printError } from "./terminal.js";

export interface OfferedEntries {
	/** Real paths, because imports lead to those. */
	readonly files: readonly string[];
	readonly functions: readonly KnownFunction[];
	/** The URLs of the modules that threads import without the loader. */
	readonly built: readonly string[];
}

/**
 * With `onlyUnknown`, functions that this process has registered stay as they are.
 * @throws UsageError, and the errors of the macro
 */
export function offerEntries(entries: readonly string[], { onlyUnknown = false } = {}): OfferedEntries {
	const files = entries.map(entryFile);
	const { functions, classModules, problems, built, reached, dataEntry } = knownFunctions(files);
	if (dataEntry !== undefined) rememberFiles(reached);
	for (const module of classModules) addClassModule(module);
	for (const one of functions)
		if (!onlyUnknown || findFunctionById(one.id) === undefined) registerElsewhere(one, { bySyntax: true });
	if (dataEntry !== undefined && findFunctionById(DATASET_TASK.id) === undefined)
		registerElsewhere({ ...DATASET_TASK, module: dataEntry });
	for (const { message } of problems) printError(`skein: could not serve the functions of a module: ${message}`);
	return { files, functions, built };
}

/** Warns of functions that read what only a program has or sets up, on a node that no program has started. */
export function warnOfProgramReads(node: string, { files, functions }: Omit<OfferedEntries, "built">): void {
	const modules = [...new Set(functions.map(({ module }) => module))];
	const check = createProgramReadsCheck(files);
	for (const module of modules) runCheck(module, () => check.arguments(node, module));
	runCheck(files.join(", "), () => check.environment(node, modules));
	for (const file of files) warnOfSkippedStatements(file);
}

/** The real path of a module that the user has named. @throws UsageError */
export function entryFile(entry: string): string {
	try {
		return realpathSync(resolveModulePath(entry));
	} catch (cause) {
		throw noFile(resolve(entry), cause);
	}
}

/**
 * Lets the nodes of the local cluster run the functions of a file that they were not started with. Only these nodes have this
 * service, and only their own user reaches them.
 */
export class JobFiles implements NodeService {
	readonly name = "job-files";
	readonly functions = ["skein/job-files/offer"];
	readonly runsOn = "main";
	readonly module = import.meta.url;
	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

/** The modification time of each file that this node offers. */
const offered = new Map<string, number>();

/** @throws UsageError if the file has changed since, because threads keep what they have imported */
export const offerFile = distributed(
	{ id: "skein/job-files/offer", module: import.meta.url, service: "job-files" },
	(file: string): void => {
		const { mtimeMs } = statSync(file);
		const known = offered.get(file);
		if (known === undefined) offerEntries([file]);
		else if (known !== mtimeMs)
			throw new UsageError(
				`${file} has changed since the cluster loaded it; restart the cluster: skein cluster stop, then start`,
			);
		offered.set(file, mtimeMs);
	},
);
