/** Makes the manifest of a file or a folder as text that can be stored. */
import { realClock } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { filesBelow } from "../list-folder.js";
import { knowSources, openSource } from "../open-source.js";
import { type OpenOptions, readSettings } from "../read/read-settings.js";
import { withinLimit } from "../within-limit.js";
import { type FolderManifest, type ListOptions, listBlocks, type Manifest } from "./manifest.js";
import { readPrivateKey, writeManifest } from "./stored-manifest.js";

export interface ManifestOptions extends Pick<OpenOptions, "block" | "timeout"> {
	/** A PEM file with the private key that signs the manifest. */
	readonly key?: string;
}

/** How many files are hashed at the same time. */
const TOGETHER = 8;

/** The errors are those of `openFile`. */
export async function makeManifest(address: string, { key, ...options }: ManifestOptions = {}): Promise<string> {
	const signer = key === undefined ? undefined : await readPrivateKey(key);
	const { block, timeout, cache } = await readSettings(options);
	await knowSources([address]);
	const source = openSource(address, { most: cache.limit });
	const limit = { clock: realClock, timeout, address };
	try {
		const state = await withinLimit(limit, (patience) => source.stat("", patience));
		if (state.kind === "other") throw fileError("EINVAL", `${address} is a device, not a regular file`);
		const list = state.kind === "folder" ? listFolder : listBlocks;
		return writeManifest(await list({ source, state, block, limit }), signer);
	} finally {
		await source.close();
	}
}

async function listFolder({ source, block, limit }: ListOptions): Promise<FolderManifest> {
	const left = (await filesBelow(source, limit)).values();
	const files: [path: string, Manifest][] = [];
	const listSome = async (): Promise<void> => {
		for (const { path, state } of left) files.push([path, await listBlocks({ source, path, state, block, limit })]);
	};
	await Promise.all(Array.from({ length: TOGETHER }, listSome));
	return { block, files: new Map(files.sort(([a], [b]) => (a < b ? -1 : 1))) };
}
