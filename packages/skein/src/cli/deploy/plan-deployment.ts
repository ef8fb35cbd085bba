/** Decides which files `skein build --executable` and `--standalone` take along, and where they are in the copy. */
import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { isInside, storePath } from "@skein/kernel";
import { type CollectedProgram, collectProgram, startUpOfNext, warnOfSkippedStartUp } from "@skein/macros/deploy";
import { CONFIG_FILES, loadConfig, type ResolvedConfig } from "@skein/runtime/config";
import { entryFile } from "../offer-entries.js";
import { noFile, UsageError } from "../parse-flags.js";
import { print, printError } from "../terminal.js";
import { databaseParts, findPendingLog, isCode, isDatabase, isInstalled } from "./file-kinds.js";

/** An address without a server. */
const LOCAL_STORE = /^(?!memory:|postgres|redis|nats:)[\w+.-]+:(?!\/\/(?!\/|localhost\/))(.+)/;

/** Paths as the command line has them. */
export interface DeploymentOptions {
	readonly program: string;
	readonly entries: readonly string[];
	readonly included: readonly string[];
	readonly out: string;
}

export interface Deployment extends Omit<CollectedProgram, "directories"> {
	/** The program, and then the other entries of its nodes. */
	readonly entries: readonly string[];
	readonly config: string | undefined;
	/** The program's own files that are not code. */
	readonly data: ReadonlySet<string>;
	/** The outermost included directories that have no code. */
	readonly dataDirectories: readonly string[];
	/** A program may write into these, and some databases do not open without them. */
	readonly emptyDirectories: readonly string[];
	/** The path in the copy, which has the layout of the innermost directory that contains all files. */
	placeOf(path: string): string;
}

/** @throws UsageError, SKEIN_MACRO_PROJECT, and the errors of the configuration */
export async function planDeployment(options: DeploymentOptions): Promise<Deployment> {
	const [config] = CONFIG_FILES.filter((name) => existsSync(name)).map((name) => resolve(name));
	let loading: Promise<ResolvedConfig> | undefined;
	// Only on demand, because a configuration may need variables that the build lacks.
	const loadSettings = (): Promise<ResolvedConfig> => (loading ??= loadConfig({ file: config, withMacro: true }));
	const others = config !== undefined && options.entries.length === 0 ? (await loadSettings()).entry : options.entries;
	const entries = [...new Set([options.program, ...others].map(entryFile))];
	for (const file of entries) if (!statSync(file).isFile()) throw new UsageError(`${file} is not a file`);
	const included = options.included.map((path) => resolve(path));
	for (const path of included) {
		if (!existsSync(path)) throw noFile(path);
		if (isInside(toRealPath(options.out), toRealPath(path)))
			throw new UsageError(
				`--out ${options.out} is inside ${path}, so the next build would include it; choose another`,
			);
	}
	const collected = collectProgram(entries, config === undefined ? included : [config, ...included]);
	const isData = (file: string): boolean => !isCode(file) && !isInstalled(file);
	const databases = [...collected.files].filter((file) => isData(file) && isDatabase(file));
	const stores = included.length + databases.length > 0 ? findStores(await loadSettings(), collected) : [];
	for (const store of stores.filter(existsSync))
		printError(`skein: ${relative("", store)} is a store of this machine, and is left out`);
	const leftOut = [...stores.flatMap(databaseParts), ...databases.flatMap((file) => databaseParts(file).slice(1))];
	const isShipped = (path: string): boolean => !isData(path) || !leftOut.some((one) => isInside(path, one));
	for (const database of databases.filter(isShipped)) checkDatabase(database);
	const files = [...collected.files].filter(isShipped);
	const links = [...collected.links].filter(([, to]) => isShipped(to) || files.some((file) => isInside(file, to)));
	const directories = [...collected.directories].filter((path) => !isInstalled(path) && isShipped(path));
	const root = findRoot(dirname(entries[0]!), [...files, ...links.flat(), ...directories]);
	// What a store writes must not hold back the files around it.
	const code = [...files.filter((file) => !isData(file)), ...stores];
	const dataDirectories = included
		.filter((path) => statSync(path).isDirectory())
		.flatMap((path) => findWithoutCode(realpathSync(path), code));
	const filled = new Set([...files, ...directories].map(dirname));
	return {
		...collected,
		files: new Set(files),
		links: new Map(links),
		data: new Set(files.filter(isData)),
		dataDirectories: dataDirectories.filter(isShipped),
		emptyDirectories: directories.filter((path) => !filled.has(path)),
		entries,
		config,
		placeOf: (path) => relative(root, path),
	};
}

/** The real paths at which Skein stores states, runs and objects among the collected files, now or later. */
function findStores(settings: object, { files, directories }: CollectedProgram): string[] {
	const { actors, durable, objects } = settings as Record<string, Record<string, unknown> | undefined>;
	// An added kind of store may name a path, too.
	const addresses = [actors?.store, durable?.store].flatMap((store) => LOCAL_STORE.exec(String(store))?.[1] ?? []);
	const defaults = [".skein", ...[...directories].filter((path) => basename(path) === ".skein")];
	const paths = [...defaults, ...addresses.map((path) => storePath(`file:${path}`)), objects?.folder];
	const stores = paths.filter((path) => typeof path === "string").map(toRealPath);
	return [...new Set(stores)].filter(
		(store) => files.has(store) || [...directories].some((one) => isInside(store, one)),
	);
}

/** The path need not exist. */
export function toRealPath(given: string): string {
	const path = resolve(given);
	if (existsSync(path)) return realpathSync(path);
	return dirname(path) === path ? path : join(toRealPath(dirname(path)), basename(path));
}

/** A copy with the log would not do: a writer may change one file after the other was read. */
function checkDatabase(file: string): void {
	const [name, log] = [relative("", file), findPendingLog(file)];
	if (log !== undefined)
		throw new UsageError(
			`the database ${name} is incomplete without ${basename(log)}; stop its writers, run sqlite3 "${name}" "PRAGMA wal_checkpoint(TRUNCATE)", and build again`,
		);
}

function findRoot(start: string, paths: readonly string[]): string {
	let root = start;
	for (const path of paths) {
		while (!isInside(path, root)) {
			if (root === dirname(root)) throw new UsageError(`${path} must be on the same drive as the program`);
			root = dirname(root);
		}
	}
	return root;
}

function findWithoutCode(directory: string, code: readonly string[]): string[] {
	if (isInstalled(directory)) return [];
	const inside = code.filter((file) => isInside(file, directory));
	if (inside.length === 0) return [directory];
	const children = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory());
	return children.flatMap(({ name }) => findWithoutCode(join(directory, name), inside));
}

/** Prints what the user may not expect to be left out or included. */
export function reportContents(plan: Deployment, options: DeploymentOptions): void {
	// Next.js accepts no plugin, so only the build into its output can check its start-up code.
	if (basename(resolve(options.out)) === "standalone") warnOfSkippedStartUp(startUpOfNext(resolve(), plan.entries));
	for (const file of options.included.length === 0 ? plan.computing : [])
		printError(`skein: ${relative("", file)} loads a module by a computed name; add such files with --include`);
	for (const [directory, file] of plan.omitted) {
		const name = relative("", directory);
		// The whole project has secrets, and often the output.
		const advice = /^[./\\]*$/.test(name) ? "add each with --include" : `add --include ${name}`;
		printError(`skein: ${relative("", file)} names the directory ${name || "."}; if it reads files there, ${advice}`);
	}
	// The program's code may name a key or a database, which nobody should hand out unawares.
	const data = [...plan.data].map(
		(file) => options.included.find((one) => isInside(file, resolve(one))) ?? relative("", file),
	);
	if (data.length > 0) print(`data files: ${[...new Set(data)].join(", ")}`);
}
