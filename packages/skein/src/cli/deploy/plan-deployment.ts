/** Decides which files `skein build --executable` and `--standalone` take along, and where they are in the copy. */
import { existsSync, statSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { isInside, withSlashes } from "@skein/kernel";
import { type CollectedProgram, collectProgram } from "@skein/macros/deploy";
import { CONFIG_FILES, loadConfig } from "@skein/runtime/config";
import { entryFile } from "../offer-entries.js";
import { noFile, UsageError } from "../parse-flags.js";
import { print, printError } from "../terminal.js";

const CODE = /\/node_modules\/|\.(?:[cm]?[jt]sx?|map|node)$|\/(?:package|tsconfig[^/]*|skein\.manifest)\.json$/;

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
	/** The program's own files that are not code. */
	readonly data: ReadonlySet<string>;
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
	const data = new Set([...collected.files].filter((file) => !CODE.test(withSlashes(file))));
	return { ...collected, data, entries, config, placeOf: (path) => relative(root, path) };
}

/** Prints what the user may not expect to be left out or included. */
export function reportContents(plan: Deployment, options: DeploymentOptions): void {
	for (const file of options.included.length === 0 ? plan.computing : [])
		printError(`skein: ${relative("", file)} loads a module by a computed name; add such files with --include`);
	for (const [directory, file] of plan.omitted) {
		const name = relative("", directory);
		printError(
			`skein: ${relative("", file)} names the directory ${name}; if it reads files there, add --include ${name}`,
		);
	}
	// The program's code may name a key or a database, which nobody should hand out unawares.
	const data = [...plan.data].map(
		(file) => options.included.find((one) => isInside(file, resolve(one))) ?? relative("", file),
	);
	if (data.length > 0) print(`data files: ${[...new Set(data)].join(", ")}`);
}
