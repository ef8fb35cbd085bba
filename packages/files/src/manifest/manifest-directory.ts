/** A directory whose contents a manifest lists. The bytes may come from any of its replicas. */

import {
	BoundedMap,
	type FileSource,
	type FileState,
	type FolderEntry,
	type IdleTimer,
	type ReadOrder,
} from "@skein/kernel";
import { joinSources } from "../copies/join-sources.js";
import type { ReplicaOrigin } from "../copies/replicas.js";
import { addressBelow } from "../file-address.js";
import { fileError, isSourceFailure } from "../file-error.js";
import type { DirectoryManifest } from "./manifest.js";

export interface ManifestDirectoryOptions {
	/** The addresses of all replicas. */
	readonly addresses: readonly string[];
	readonly manifest: DirectoryManifest;
	readonly open: (address: string) => FileSource;
}

const MAX_CACHED_SOURCES = 1_000;
/** The distance between two probed files, as a fraction of the list. Files of one subdirectory often fail together. */
const PROBE_STEP = 0.618;
const DIRECTORY: FileState = { kind: "folder", size: 0, modified: 0, version: "" };

export class ManifestDirectory implements FileSource {
	readonly isHere = false;
	readonly #options: ManifestDirectoryOptions;
	/** The entries of each directory, by name. */
	readonly #directories = new Map<string, Map<string, FileState>>([["", new Map()]]);
	readonly #files = new BoundedMap<string, FileSource>(MAX_CACHED_SOURCES);
	readonly #replicas: readonly { readonly directory: string; readonly origin: ReplicaOrigin }[];
	/** The last file that could not be read, or that is being probed. */
	#failed: string | undefined;

	constructor(options: ManifestDirectoryOptions) {
		this.#options = options;
		this.#replicas = options.addresses.map((directory) => ({
			directory,
			origin: { cooldownUntil: 0, hasWarned: false },
		}));
		for (const [path, { size, modified }] of options.manifest.files)
			this.#add(path, { kind: "file", size, modified, version: "" });
	}

	#add(path: string, state: FileState): void {
		const [directory, name] = splitPath(path);
		let entries = this.#directories.get(directory);
		if (entries === undefined) {
			entries = new Map();
			this.#directories.set(directory, entries);
			this.#add(directory, DIRECTORY);
		}
		entries.set(name, state);
	}

	nameOf(path: string): string {
		return this.#file(path).nameOf("");
	}

	/** For the root, this also probes whether the replicas have recovered from a failure. */
	async stat(path: string, idleTimer: IdleTimer): Promise<FileState> {
		if (path === "") {
			if (this.#failed !== undefined) await this.#probe(this.#failed, idleTimer);
			return DIRECTORY;
		}
		const [directory, name] = splitPath(path);
		const found = this.#directories.get(directory)?.get(name);
		if (found === undefined) throw fileError("ENOENT", `the manifest does not list ${path}`);
		return found;
	}

	async list(path: string): Promise<FolderEntry[]> {
		const entries = this.#directories.get(path);
		if (entries === undefined) throw fileError("ENOTDIR", `the manifest lists no directory ${path}`);
		return [...entries].map(([name, state]) => ({ name, ...state }));
	}

	async read(path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		try {
			const bytes = await this.#file(path).read("", order, idleTimer);
			this.#failed = undefined;
			return bytes;
		} catch (error) {
			this.#failed = path;
			throw error;
		}
	}

	async close(): Promise<void> {
		await Promise.all([...this.#files.values()].map((file) => file.close()));
	}

	/** Each probe tries another file, so that a broken one does not make the directory fail. Nor does one that is missing or has changed. */
	async #probe(failed: string, idleTimer: IdleTimer): Promise<void> {
		const paths = [...this.#options.manifest.files.keys()];
		const path = paths[(paths.indexOf(failed) + Math.floor(PROBE_STEP * paths.length)) % paths.length]!;
		this.#failed = path;
		try {
			await this.#file(path).stat("", idleTimer);
		} catch (error) {
			if (isSourceFailure(error)) throw error;
		}
		this.#failed = undefined;
	}

	#file(path: string): FileSource {
		const known = this.#files.get(path);
		if (known !== undefined) return known;
		const { manifest, open } = this.#options;
		const replicas = this.#replicas.map(({ directory, origin }) => {
			const address = addressBelow(directory, path);
			return { address, source: open(address), origin };
		});
		const file = joinSources(replicas, manifest.files.get(path));
		this.#files.set(path, file);
		return file;
	}
}

function splitPath(path: string): readonly [directory: string, name: string] {
	const end = path.lastIndexOf("/");
	return [path.slice(0, Math.max(0, end)), path.slice(end + 1)];
}
