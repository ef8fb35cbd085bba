/** Lists a directory, or all files below it. */
import {
	addressWithSlashes,
	type Duration,
	type FileSource,
	type FileState,
	type FolderEntry,
	parseDuration,
	realClock,
} from "@skein/kernel";
import { addressBelow } from "./file-address.js";
import { nameBelow } from "./file-error.js";
import { isAmong } from "./list/walk-directory.js";
import { loadSources, openSource, type StoreOptions, sourceOptions } from "./open-source.js";
import { type WaitLimit, withRetries } from "./with-retries.js";

export interface ListedEntry extends Omit<FolderEntry, "version"> {
	readonly address: string;
}

/** The entries are sorted by name. For a file, the result is the file itself. The errors are those of `openFile`. */
export async function listDirectory(
	address: string,
	{ timeout = "30s", ...options }: { readonly timeout?: Duration } & StoreOptions = {},
): Promise<ListedEntry[]> {
	await loadSources([address]);
	const source = openSource(address, sourceOptions(options));
	const limit = { clock: realClock, timeout: parseDuration(timeout, "timeout"), address };
	const trimmed = addressWithSlashes(address).replace(/\/+$/, "");
	try {
		const { version: _, ...state } = await withRetries(limit, (idleTimer) => source.stat("", idleTimer));
		if (state.kind !== "folder") return [{ name: trimmed.slice(trimmed.lastIndexOf("/") + 1), address, ...state }];
		const entries = await withRetries(limit, (idleTimer) => source.list("", idleTimer));
		return entries
			.sort((a, b) => (a.name < b.name ? -1 : 1))
			.map(({ version: _, name, ...rest }) => ({ name, address: addressBelow(address, name), ...rest }));
	} finally {
		await source.close();
	}
}

export interface FoundFile {
	readonly path: string;
	readonly state: FileState;
}

/** Lists all files in a directory, recursively. */
export async function filesBelow(source: FileSource, limit: WaitLimit): Promise<FoundFile[]> {
	const files: FoundFile[] = [];
	const known = { ...limit, isKnown: true };
	const hasLinks = /^(?:file|skein):/i.test(limit.address);
	const top = await withRetries(known, (idleTimer) => source.stat("", idleTimer));
	const directories = [{ directory: "", parents: [top.version] }];
	for (const { directory, parents } of directories) {
		for (const { name, ...state } of await withRetries(known, (idleTimer) => source.list(directory, idleTimer))) {
			const path = directory === "" ? name : `${directory}/${name}`;
			if (hasLinks && isAmong(state, parents))
				process.emitWarning(
					`${nameBelow(limit.address, path)} is skipped, because it is a link that forms a cycle`,
					"SkeinWarning",
				);
			else if (state.kind === "folder") directories.push({ directory: path, parents: [...parents, state.version] });
			if (state.kind === "file") files.push({ path, state });
			if (state.kind === "other")
				process.emitWarning(
					`${nameBelow(limit.address, path)} is skipped, because it cannot be read as a file`,
					"SkeinWarning",
				);
		}
	}
	return files;
}
