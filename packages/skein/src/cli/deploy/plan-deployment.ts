/** Decides which files `skein build --executable` and `--standalone` take along, and where they are in the copy. */
import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { isInside, withSlashes } from "@skein/kernel";
import { type CollectedProgram, collectProgram } from "@skein/macros/deploy";
import { CONFIG_FILES, loadConfig, type ResolvedConfig } from "@skein/runtime/config";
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
	/** The outermost included directories that have no code. */
	readonly dataDirectories: readonly string[];
	/** The path in the copy, which has the layout of the innermost directory that contains all files. */
	placeOf(path: string): string;
}

/** @throws UsageError, SKEIN_MACRO_PROJECT, and the errors of the configuration */
export async function planDeployment(options: DeploymentOptions): Promise<Deployment> {
	const [config] = CONFIG_FILES.filter((name) => existsSync(name)).map((name) => resolve(name));
	const needsConfig = config !== undefined && (options.entries.length === 0 || options.included.length > 0);
	const settings = needsConfig ? await loadConfig({ file: config, withMacro: true }) : undefined;
	const others = options.entries.length === 0 ? (settings?.entry ?? []) : options.entries;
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
	const stores = storesOf(settings).filter((store) => included.some((path) => isInside(store, path)));
	for (const store of stores.filter(existsSync))
		printError(`skein: ${relative("", store)} is a store of this machine, and is left out`);
	const isCode = (file: string): boolean => CODE.test(withSlashes(file));
	const files = [...collected.files].filter((file) => isCode(file) || !stores.some((store) => isInside(file, store)));
	const data = new Set(files.filter((file) => !isCode(file)));
	// What a store writes must not hold back the files around it.
	const code = [...files.filter(isCode), ...stores];
	const dataDirectories = included
		.filter((path) => statSync(path).isDirectory())
		.flatMap((path) => findWithoutCode(realpathSync(path), code));
	return {
		...collected,
		files: new Set(files),
		data,
		dataDirectories,
		entries,
		config,
		placeOf: (path) => relative(root, path),
	};
}

/** The directories in which Skein stores states, runs and objects. */
function storesOf(settings: ResolvedConfig | undefined): string[] {
	const { actors, durable, objects } = (settings ?? {}) as Record<string, Record<string, unknown> | undefined>;
	const addresses = [actors?.store, durable?.store].map(String).filter((store) => store.startsWith("file:"));
	const paths = addresses.map((store) =>
		store.startsWith("file://") ? fileURLToPath(store) : store.slice("file:".length),
	);
	return [".skein", ...paths, objects?.folder].filter((path) => typeof path === "string").map((path) => resolve(path));
}

function findWithoutCode(directory: string, code: readonly string[]): string[] {
	if (/\/node_modules(?:\/|$)/.test(withSlashes(directory))) return [];
	const inside = code.filter((file) => isInside(file, directory));
	if (inside.length === 0) return [directory];
	const children = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory());
	return children.flatMap(({ name }) => findWithoutCode(join(directory, name), inside));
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
	for (const log of [...plan.data].flatMap((file) => [`${file}-wal`, `${file}-journal`]))
		if (!plan.files.has(log) && existsSync(log) && statSync(log).size > 0)
			printError(
				`skein: the copy of a database lacks the changes in ${relative("", log)}; stop its writers, query it once with sqlite3, and build again`,
			);
	// The program's code may name a key or a database, which nobody should hand out unawares.
	const data = [...plan.data].map(
		(file) => options.included.find((one) => isInside(file, resolve(one))) ?? relative("", file),
	);
	if (data.length > 0) print(`data files: ${[...new Set(data)].join(", ")}`);
}
