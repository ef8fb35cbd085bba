/** Visits everything below a directory, sorted by path. In a bucket, that includes keys that are not valid paths. */
import type { FileSource, FileState, FolderEntry } from "@skein/kernel";
import { addressBelow, parseFileAddress } from "../file-address.js";
import { fileError } from "../file-error.js";
import { openSource, sourceOptions } from "../open-source.js";
import { isSameFile } from "../source/local-paths.js";
import { StoreSource } from "../store/store-source.js";
import { type Access, request } from "../with-source.js";

export interface WalkedEntry {
	/** Relative to the directory. */
	readonly path: string;
	readonly address: string;
	readonly state: FileState;
	/** Set for a directory without entries. */
	readonly isEmpty?: boolean;
	/** Why a directory could not be listed. */
	readonly error?: Error;
}

/** How many subdirectories of one directory are listed at the same time. */
const CONCURRENCY = 8;

/**
 * A directory comes before its entries. A link to one of its own parents has the kind `other`.
 * @param enters whether a subdirectory is visited
 */
export async function* walkDirectory(
	directory: string,
	access: Access,
	enters: (path: string) => boolean = () => true,
): AsyncGenerator<WalkedEntry, void, undefined> {
	const { scheme } = parseFileAddress(directory);
	const source = openSource(directory, sourceOptions(access));
	const addressOf = (path: string): string => addressBelow(directory, path);
	const list = (prefix: string): Promise<FolderEntry[]> => sortedEntries(source, prefix, { ...access, directory });
	// On a disk, the version of a directory contains its inode number.
	const hasLinks = scheme === "file" || scheme === "skein";

	async function* visit(prefix: string, entries: FolderEntry[], parents: string[]): AsyncGenerator<WalkedEntry> {
		const wanted = entries
			.filter(({ kind, name }) => kind !== "folder" || enters(prefix + name))
			.map((entry) => (hasLinks && isAmong(entry, parents) ? { ...entry, kind: "other" as const } : entry));
		const unlisted = wanted.filter(({ kind }) => kind === "folder").reverse();
		const listings: Promise<FolderEntry[] | Error>[] = [];
		for (const { name, ...state } of wanted) {
			access.signal?.throwIfAborted();
			const entry = { path: prefix + name, address: addressOf(prefix + name), state };
			if (state.kind !== "folder") {
				yield entry;
				continue;
			}
			while (listings.length < CONCURRENCY && unlisted.length > 0)
				listings.push(list(`${prefix}${unlisted.pop()!.name}/`).catch((error: Error) => error));
			const inner = await listings.shift()!;
			yield Array.isArray(inner) ? { ...entry, isEmpty: inner.length === 0 } : { ...entry, error: inner };
			if (Array.isArray(inner)) yield* visit(`${entry.path}/`, inner, [...parents, state.version]);
		}
	}

	try {
		const top = await request(directory, access, (idleTimer) => source.stat("", idleTimer));
		if (top.kind !== "folder") throw fileError("ENOTDIR", `${directory} is not a directory`);
		yield* visit("", await list(""), [top.version]);
	} finally {
		await source.close();
	}
}

/** On a disk, this means that a link forms a cycle. @param parents the versions of the directories above */
export const isAmong = ({ kind, version }: FileState, parents: readonly string[]): boolean =>
	kind === "folder" && version !== "" && parents.some((parent) => isSameDirectory(parent, version));

/** Its times change with its entries, so they count only on a file system whose inode numbers are all 0. */
const isSameDirectory = (one: string, other: string): boolean =>
	one === other || (isSameFile(one, other) && one.split("-")[1] !== "0");

/** @param prefix empty, or ends with a slash */
async function sortedEntries(
	source: FileSource,
	prefix: string,
	{ directory, ...access }: Access & { readonly directory: string },
): Promise<FolderEntry[]> {
	const entries = await request(addressBelow(directory, prefix), { ...access, isKnown: true }, (idleTimer) =>
		source instanceof StoreSource ? source.listKeys(prefix, idleTimer) : source.list(prefix.slice(0, -1), idleTimer),
	);
	const keyOf = ({ name, kind }: FolderEntry): string => (kind === "folder" ? `${name}/` : name);
	return [...entries].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
}

/** Describes an entry of the kind `other`. */
export const NOT_A_FILE =
	"a special file, a name that is not UTF-8, or a symbolic link that is broken, forms a cycle or points outside the directory";
