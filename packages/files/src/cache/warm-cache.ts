/** Prefetches a file or a whole directory into a cache, so that later reads do not wait. */
import { realClock } from "@skein/kernel";
import { fileError, nameBelow } from "../file-error.js";
import { filesBelow } from "../list-directory.js";
import { type DirectoryOptions, openDirectory } from "../open-file.js";
import { OpenedFile } from "../read/opened-file.js";
import { readSettings } from "../read/read-settings.js";
import { withRetries } from "../with-retries.js";
import { BlockCache } from "./block-cache.js";

export interface WarmOptions extends DirectoryOptions {
	readonly cache: string;
	/** Called after each chunk. */
	readonly onProgress?: (progress: WarmProgress) => void;
}

export interface WarmProgress {
	readonly files: number;
	/** How many bytes are in the cache. */
	readonly done: number;
	/** The total size of the files in bytes. */
	readonly total: number;
}

/** How many files are fetched at the same time. */
const CONCURRENCY = 4;

/** @throws SKEIN_FILES_LIMIT if the files do not fit into the cache or it lacks a block afterwards, and the errors of `openFile` */
export async function warmCache(
	from: string | readonly string[],
	{ onProgress, ...options }: WarmOptions,
): Promise<WarmProgress> {
	const { disk, directory, ...settings } = await readSettings(options, from);
	const { source, address, block = settings.block } = await openDirectory(from, options);
	const limit = { clock: realClock, timeout: settings.timeout, address };
	try {
		const state = await withRetries(limit, (idleTimer) => source.stat("", idleTimer));
		const found = state.kind === "folder" ? await filesBelow(source, limit) : [{ path: "", state }];
		const total = found.reduce((sum, file) => sum + file.state.size, 0);
		const capacity = disk?.limit ?? 0;
		if (total > capacity)
			throw fileError(
				"EFBIG",
				`${address} has ${total} bytes, but the cache holds at most ${capacity}; raise its limit`,
			);
		const fileOptions = {
			...settings,
			block,
			isChecked: options.manifest !== undefined,
			source,
			address,
			clock: realClock,
		};
		const checkDisk = (): void => {
			if (directory?.failure !== undefined)
				throw fileError("ENOSPC", `${address} is not fully cached, because ${directory.failure}`);
		};
		let done = 0;
		const queue = found.values();
		const worker = async (): Promise<void> => {
			for (const { path, state } of queue) {
				const file = new OpenedFile({ ...fileOptions, path, state });
				for await (const { length } of file.stream()) {
					checkDisk();
					done += length;
					onProgress?.({ files: found.length, done, total });
				}
			}
		};
		await Promise.all(Array.from({ length: CONCURRENCY }, worker));
		await settings.cache.written();
		checkDisk();
		// A write can be skipped, and a block evicted, without a failure. This view of the cache has no memory in front.
		const onDisk = { ...fileOptions, cache: new BlockCache(0, disk) };
		const missing = found.find((file) => !new OpenedFile({ ...onDisk, ...file }).has(0, file.state.size));
		if (missing !== undefined && !source.isHere)
			throw fileError(
				"ENOSPC",
				`${nameBelow(address, missing.path)} is not fully cached, because blocks were skipped or evicted; try again, with a higher limit for the cache or for open files`,
			);
		return { files: found.length, done, total };
	} finally {
		await source.close();
	}
}
