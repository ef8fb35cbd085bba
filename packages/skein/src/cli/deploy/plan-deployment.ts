/** Decides which files `skein build --executable` and `--standalone` take along, and where they are in the copy. */
import { existsSync, statSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { isInside } from "@skein/kernel";
import { type CollectedProgram, collectProgram } from "@skein/macros/deploy";
import { CONFIG_FILES, loadConfig } from "@skein/runtime/config";
import { entryFile } from "../offer-entries.js";
import { noFile, UsageError } from "../parse-flags.js";

/** Paths as the command line has them. */
export interface DeploymentOptions {
	readonly program: string;
	readonly entries: readonly string[];
	readonly included: readonly string[];
	readonly out: string;
}

export interface Deployment extends CollectedProgram {
	/** The program, and then the other entries of its nodes. */
	readonly entries: readonly string[];
	readonly config: string | undefined;
	/** The path in the copy, which has the layout of the innermost directory that contains all files. */
	placeOf(path: string): string;
}

/** @throws UsageError, SKEIN_MACRO_PROJECT, and the errors of the configuration */
export async function planDeployment(options: DeploymentOptions): Promise<Deployment> {
	const [config] = CONFIG_FILES.filter((name) => existsSync(name)).map((name) => resolve(name));
	const isConfigured = options.entries.length === 0 && config !== undefined;
	const others = isConfigured ? (await loadConfig({ file: config, withMacro: true })).entry : options.entries;
	const entries = [...new Set([options.program, ...others].map(entryFile))];
	for (const file of entries) if (!statSync(file).isFile()) throw new UsageError(`${file} is not a file`);
	const included = options.included.map((path) => resolve(path));
	for (const path of included) {
		if (!existsSync(path)) throw noFile(path);
		if (isInside(resolve(options.out), path))
			throw new UsageError(
				`--out ${options.out} is inside ${path}, so the next build would include it; choose another`,
			);
	}
	const collected = collectProgram(entries, config === undefined ? included : [config, ...included]);
	let root = dirname(entries[0]!);
	for (const path of [...collected.files, ...[...collected.links].flat()]) {
		while (!isInside(path, root)) {
			if (root === dirname(root)) throw new UsageError(`${path} must be on the same drive as the program`);
			root = dirname(root);
		}
	}
	return { ...collected, entries, config, placeOf: (path) => relative(root, path) };
}
