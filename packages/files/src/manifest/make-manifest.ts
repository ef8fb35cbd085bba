/** Creates the manifest of a file or a directory, as a string that can be stored. */
import { realClock } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { filesBelow } from "../list-directory.js";
import { loadSources, openSource } from "../open-source.js";
import { type OpenOptions, readSettings } from "../read/read-settings.js";
import { withRetries } from "../with-retries.js";
import { type DirectoryManifest, type HashOptions, hashBlocks, type Manifest } from "./manifest.js";
import { readPrivateKey, writeManifest } from "./stored-manifest.js";

export interface ManifestOptions extends Pick<OpenOptions, "block" | "timeout"> {
	/** A PEM file with the private key that signs the manifest. */
	readonly key?: string;
}

/** How many files are hashed at the same time. */
const CONCURRENCY = 8;

/** The errors are those of `openFile`. */
export async function makeManifest(address: string, { key, ...options }: ManifestOptions = {}): Promise<string> {
	const signer = key === undefined ? undefined : await readPrivateKey(key);
	const { block, timeout, maxDownload } = await readSettings(options);
	await loadSources([address]);
	const source = openSource(address, { maxBytes: maxDownload });
	const limit = { clock: realClock, timeout, address };
	try {
		const state = await withRetries(limit, (idleTimer) => source.stat("", idleTimer));
		if (state.kind === "other") throw fileError("EINVAL", `${address} is a device, not a regular file`);
		const list = state.kind === "folder" ? hashDirectory : hashBlocks;
		return writeManifest(await list({ source, state, block, limit }), signer);
	} finally {
		await source.close();
	}
}

async function hashDirectory({ source, block, limit }: HashOptions): Promise<DirectoryManifest> {
	const queue = (await filesBelow(source, limit)).values();
	const files: [path: string, Manifest][] = [];
	const worker = async (): Promise<void> => {
		for (const { path, state } of queue) files.push([path, await hashBlocks({ source, path, state, block, limit })]);
	};
	await Promise.all(Array.from({ length: CONCURRENCY }, worker));
	return { block, files: new Map(files.sort(([a], [b]) => (a < b ? -1 : 1))) };
}
