/** Opens files and directories on any machine. Only the parts that are read are transferred. */

import { AsyncResource } from "node:async_hooks";
import { type FileSource, realClock, SkeinError } from "@skein/kernel";
import { joinSources, manifestFromFirst } from "./copies/join-sources.js";
import { pathOf } from "./file-address.js";
import { fileError } from "./file-error.js";
import { type DirectoryManifest, isDirectoryManifest, type Manifest } from "./manifest/manifest.js";
import { ManifestDirectory } from "./manifest/manifest-directory.js";
import { fetchManifest } from "./manifest/stored-manifest.js";
import { loadSources, openSource, sourceOptions, stateOfFile } from "./open-source.js";
import { OpenedFile } from "./read/opened-file.js";
import { type OpenOptions, readSettings } from "./read/read-settings.js";
import { warnOfUnknownOptions } from "./unknown-options.js";
import { type Access, request } from "./with-source.js";
import { openForWriting, type WriteOptions } from "./write/write-file.js";
import type { WrittenFile } from "./write/written-file.js";

/** The options of `openFile` for reading. */
export interface OpenFileOptions extends OpenOptions {
	/**
	 * The address of a manifest from `skein manifest`, for the file or its directory. All reads are verified against it,
	 * and use its block size.
	 */
	readonly manifest?: string;
	/** A PEM file with the public key or certificate that must have signed the manifest. */
	readonly signer?: string;
}

export const READ_OPTIONS: readonly (keyof OpenFileOptions)[] = [
	"at",
	"bandwidth",
	"block",
	"cache",
	"cacheKey",
	"limit",
	"manifest",
	"restore",
	"share",
	"signer",
	"timeout",
];

/**
 * Opens a file for reading: `skein://node/folder/path` on a node, `s3://bucket/key`, `https://…`, `http://…` or
 * `file:path`. If several sources have the file, pass all addresses, and it is read from those that respond.
 *
 * @throws SKEIN_FILES_MISSING, SKEIN_FILES_DENIED, SKEIN_FILES_KIND, SKEIN_FILES_SOURCE, SKEIN_FILES_TIMEOUT, SKEIN_FILES_INVALID
 * @example
 * ```ts
 * import { openFile, writeFile } from "skein/files";
 *
 * await writeFile("file:notes.txt", "one line\n");
 * const file = await openFile("file:notes.txt");
 * for await (const line of file.lines()) console.log(line); // prints one line
 * await file.close();
 * ```
 */
export function openFile(address: string | readonly string[], options?: OpenFileOptions): Promise<OpenedFile>;
/**
 * Opens a file for writing. Nothing is visible to readers until `close()` stores the whole file atomically. With
 * `"wx"`, the file must not exist.
 *
 * @example
 * await using file = await openFile("skein://node-a/data/out.csv", "w");
 * await file.write("a,b\n");
 * await file.close();
 */
export function openFile(address: string, flag: "w" | "wx", options?: WriteOptions): Promise<WrittenFile>;
export function openFile(
	address: string | readonly string[],
	flagOrOptions: OpenFileOptions | string = {},
	options: WriteOptions = {},
): Promise<OpenedFile | WrittenFile> {
	if (typeof flagOrOptions !== "string") return openForReading(address, flagOrOptions);
	return flagOrOptions === "r"
		? openForReading(address, options)
		: openForWriting(address as string, flagOrOptions, options);
}

/** Opens a file that a listing has found. Its address is known to be right, so an unreachable source is retried. */
export const openListedFile = (address: string, signal?: AbortSignal): Promise<OpenedFile> =>
	openForReading(address, {}, { isKnown: true, ...(signal && { signal }) });

async function openForReading(
	address: string | readonly string[],
	options: OpenFileOptions,
	access?: Access,
): Promise<OpenedFile> {
	warnOfUnknownOptions("openFile", options, READ_OPTIONS);
	const settings = await readSettings(options, address);
	const addresses = [...new Set([address].flat())];
	await loadSources(addresses);
	const files = addresses.map((address) => ({
		address,
		source: openSource(address, sourceOptions(options, settings.maxDownload)),
	}));
	try {
		const stored = fileIn(await storedManifest(options), addresses);
		const manifest = stored ?? (files.length > 1 ? await manifestFromFirst(files, settings) : undefined);
		const file = { source: joinSources(files, manifest), address: addresses.join(", ") };
		const state = await request(file.address, { ...access, timeout: settings.timeout }, (idleTimer) =>
			stateOfFile(file, idleTimer),
		);
		const block = manifest?.block ?? settings.block;
		return new OpenedFile({
			...settings,
			...file,
			block,
			isChecked: manifest !== undefined,
			path: "",
			state,
			clock: realClock,
		});
	} catch (error) {
		await Promise.all(files.map(({ source }) => source.close()));
		throw error;
	}
}

/** In a directory's manifest, selects the file whose path is the longest suffix of an address. */
function fileIn(listed: Manifest | DirectoryManifest | undefined, addresses: readonly string[]): Manifest | undefined {
	if (listed === undefined || !isDirectoryManifest(listed)) return listed;
	const paths = addresses.map((address) => `/${pathOf(address)}`);
	const isSuffix = (path: string): boolean => paths.some((fullPath) => fullPath.endsWith(`/${path}`));
	const [longest] = [...listed.files.keys()].filter(isSuffix).sort((a, b) => b.length - a.length);
	if (longest !== undefined) return listed.files.get(longest);
	throw fileError("ENOENT", `the manifest lists no file ${addresses.join(", ")}`);
}

async function storedManifest(options: OpenFileOptions): Promise<Manifest | DirectoryManifest | undefined> {
	const { manifest: address, signer, timeout = "30s" } = options;
	if (address !== undefined) {
		await using file = await openFile(address, { timeout });
		return await fetchManifest(file, { address, signer });
	}
	if (signer === undefined) return undefined;
	throw new SkeinError("SKEIN_CONFIG_INVALID", "signer: only a manifest can be signed; set `manifest`, too");
}

export interface DirectoryOptions extends OpenOptions {
	/**
	 * The address of the directory's manifest, from `skein manifest`. The directory then contains what the manifest
	 * lists, and all reads are verified against it.
	 */
	readonly manifest?: string;
	/** A PEM file with the public key or certificate that must have signed the manifest. */
	readonly signer?: string;
}

export interface OpenedDirectory {
	/** Without a manifest, this can also be a file. */
	readonly source: FileSource;
	/** Names the source in errors. */
	readonly address: string;
	/** The manifest's block size. */
	readonly block?: number;
}

/**
 * Opens a directory for mounts and caches: as one source has it, or as a manifest lists it.
 * @param from the addresses of all replicas of the directory. Without a manifest, there can be only one.
 */
export async function openDirectory(
	from: string | readonly string[],
	options: DirectoryOptions,
): Promise<OpenedDirectory> {
	const addresses = [...new Set([from].flat())];
	const [first, ...others] = addresses;
	if (first === undefined) throw fileError("EINVAL", "no address was given");
	await loadSources(addresses);
	// Later reads come from the kernel, so bind calls to nodes to the runtime that is current now.
	const open = AsyncResource.bind((address: string): FileSource => openSource(address, sourceOptions(options)));
	const manifest = await storedManifest(options);
	if (manifest === undefined) {
		if (others.length === 0) return { source: open(first), address: first };
		throw fileError("EINVAL", "a directory with several sources needs a manifest; create one with `skein manifest`");
	}
	if (!isDirectoryManifest(manifest))
		throw fileError("ENOTDIR", `${options.manifest} is the manifest of a file, not of a directory`);
	const source = new ManifestDirectory({ addresses, manifest, open });
	return { source, address: addresses.join(", "), block: manifest.block };
}
