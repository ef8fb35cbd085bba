/** `listFiles` finds the files that an address or a glob names. */
import { addressBelow, parseFileAddress } from "../file-address.js";
import { fileError } from "../file-error.js";
import { loadSources, openSource, type StoreOptions, sourceOptions } from "../open-source.js";
import { readSettings } from "../read/read-settings.js";
import { refuseUnknownOptions } from "../unknown-options.js";
import { absentOn, existsAt, type RequestOptions, request, statAt } from "../with-source.js";
import { findGlob, type Glob } from "./glob.js";
import { NOT_A_FILE, walkDirectory } from "./walk-directory.js";

/** A file that `listFiles` has found. */
export interface ListedFile {
	/** Its address, as `openFile`, `copyFiles` and `removeFile` take it. */
	readonly address: string;
	/** The size in bytes. For an object in a bucket, this is the stored size, even if it has a `Content-Encoding`. */
	readonly size: number;
	/** The modification time, in milliseconds since 1970. 0 if the source does not report it. */
	readonly modified: number;
}

/** The options of `listFiles`. */
export interface ListFilesOptions extends RequestOptions, Pick<StoreOptions, "at"> {}

/**
 * Yields one file, all files below a directory, or the files that match a glob, sorted by path. A glob can have `*`,
 * `**`, `?`, `[a-z]` and `{a,b}`. Wildcards do not match a leading dot. An HTTP URL is always one file.
 *
 * @throws SKEIN_FILES_MISSING if the directory does not exist, or if an address without `*` matches nothing;
 * SKEIN_FILES_INVALID for an unknown option; and the errors of `openFile`
 * @example for await (const { address, size } of listFiles("s3://logs/2026/*.csv")) console.log(address, size);
 */
export async function* listFiles(
	addressOrGlob: string,
	options: ListFilesOptions = {},
): AsyncGenerator<ListedFile, void, undefined> {
	for await (const { address, size, modified } of listMatches(addressOrGlob, options))
		yield { address, size, modified };
}

/** A listed file with its version. On a disk, links to one file have the same. */
export interface Match extends ListedFile {
	readonly version: string;
}

/** What a glob may have been meant to include. */
interface Omissions {
	/** Whether to include a path in a directory that the glob matches. It begins with the name of that directory. */
	includes(path: string): boolean;
	/** Gets the address of each file or directory that the search passes over. */
	onUnmatched(address: string): void;
	/** Gets each path that its braces spell out, but that has no match. */
	onMissing(path: string): void;
}

/** Like `listFiles`, with what a caller needs to notice files that are left out or listed twice. */
export async function* listMatches(
	addressOrGlob: string,
	options: ListFilesOptions,
	omissions?: Omissions,
): AsyncGenerator<Match, void, undefined> {
	refuseUnknownOptions("listFiles", options, ["at", "signal", "timeout"]);
	if (typeof addressOrGlob !== "string") throw fileError("EINVAL", "listFiles takes one address or glob, as a string");
	await loadSources([addressOrGlob]);
	const glob = await findGlob(addressOrGlob, (address) => existsAt(address, options));
	if (glob === undefined) return yield* filesAt(addressOrGlob, options);
	let isMissing = !addressOrGlob.includes("*");
	const isInMatch = (path: string): boolean =>
		omissions !== undefined &&
		[...path.matchAll(/[^/]+(?=\/)/g)].some(
			({ 0: name, index }) => glob.matches(path.slice(0, index) + name) && omissions.includes(path.slice(index)),
		);
	const skip = (path: string): false => {
		omissions?.onUnmatched(addressBelow(glob.directory, path));
		return false;
	};
	const enters = (path: string): boolean => glob.enters(path) || isInMatch(`${path}/`) || skip(path);
	const namedPaths = (): Iterable<string> => (omissions && glob.namedPaths?.()) ?? [];
	const [firstNamed] = namedPaths();
	const matched = new Set<string>();
	const matches = (path: string): boolean => {
		if (!glob.matches(path) && !isInMatch(path)) return skip(path);
		if (firstNamed === undefined) return true;
		let prefix = "";
		for (const [name] of path.matchAll(firstNamed.endsWith("/") ? /[^/]+\//g : /[^/]+\/?/g)) {
			prefix += name;
			matched.add(prefix);
		}
		return true;
	};
	for await (const file of filesMatching({ ...glob, matches, enters }, options)) {
		isMissing = false;
		yield file;
	}
	if (isMissing) throw fileError("ENOENT", `${addressOrGlob}: no file has this name or matches it`);
	for (const path of namedPaths()) if (!matched.has(path) && !matched.has(`${path}/`)) omissions?.onMissing(path);
}

async function* filesAt(address: string, options: ListFilesOptions): AsyncGenerator<Match, void, undefined> {
	if (parseFileAddress(address).scheme === "web") return yield await webFile(address, options);
	const { kind, size, modified, version } = await statAt(address, options);
	if (kind === "other") throw fileError("EINVAL", `${address} is a device, not a regular file`);
	if (kind === "file") yield { address, size, modified, version };
	else yield* filesMatching({ directory: address, matches: () => true, enters: () => true }, options);
}

/** If the server does not support ranges, only a download reveals the size. */
async function webFile(address: string, options: ListFilesOptions): Promise<Match> {
	const source = openSource(address, sourceOptions(options, (await readSettings(options)).maxDownload));
	const stat = request(source.nameOf(""), options, (idleTimer) => source.stat("", idleTimer));
	const { size, modified, version } = await stat.finally(() => source.close());
	return { address, size, modified, version };
}

async function* filesMatching({ directory, matches, enters }: Glob, options: ListFilesOptions): AsyncGenerator<Match> {
	for await (const { path, address, state, error } of walkDirectory(directory, options, enters)) {
		if (error !== undefined) throw error;
		if (state.kind === "folder") continue;
		// On this machine, a link to a file outside the directory can be opened by its own address.
		const found =
			state.kind === "file" ? state : await statAt(address, options).catch(absentOn("ENOENT", "ENOTDIR", "EACCES"));
		if (!(found?.kind === "folder" ? enters(path) : matches(path))) continue;
		if (found?.kind === "file") yield { address, size: found.size, modified: found.modified, version: found.version };
		else process.emitWarning(`listFiles skips ${address}, which is ${NOT_A_FILE}`, "SkeinWarning");
	}
}
