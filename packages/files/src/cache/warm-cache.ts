/** Copies a file, or a folder with everything in it, into a cache, so that later nobody has to wait for it. */
import { realClock } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { filesBelow } from "../list-folder.js";
import { type FolderOptions, openFolder } from "../open-file.js";
import { OpenedFile } from "../read/opened-file.js";
import { readSettings } from "../read/read-settings.js";
import { withinLimit } from "../within-limit.js";

export interface WarmOptions extends FolderOptions {
	readonly cache: string;
	/** Called after each piece. */
	readonly onProgress?: (progress: WarmProgress) => void;
}

export interface WarmProgress {
	readonly files: number;
	/** How many bytes are in the cache. */
	readonly done: number;
	/** How many bytes all files have. */
	readonly total: number;
}

/** How many files are fetched at the same time. */
const TOGETHER = 4;

/** @throws SKEIN_FILES_LIMIT if the cache has no room for all of it, and the errors of `openFile` */
export async function warmCache(
	from: string | readonly string[],
	{ onProgress, ...options }: WarmOptions,
): Promise<WarmProgress> {
	const { kept, ...settings } = await readSettings(options, from);
	const { source, address, block = settings.block } = await openFolder(from, options);
	const limit = { clock: realClock, timeout: settings.timeout, address };
	try {
		const state = await withinLimit(limit, (patience) => source.stat("", patience));
		const found = state.kind === "folder" ? await filesBelow(source, limit) : [{ path: "", state }];
		const total = found.reduce((sum, file) => sum + file.state.size, 0);
		const most = kept?.limit ?? 0;
		if (total > most)
			throw fileError("EFBIG", `${address} has ${total} bytes, but the cache holds at most ${most}; raise its limit`);
		const reading = {
			...settings,
			block,
			isChecked: options.manifest !== undefined,
			source,
			address,
			clock: realClock,
		};
		let done = 0;
		const left = found.values();
		const fetchSome = async (): Promise<void> => {
			for (const { path, state } of left) {
				const file = new OpenedFile({ ...reading, path, state });
				for await (const { length } of file.stream()) {
					done += length;
					onProgress?.({ files: found.length, done, total });
				}
			}
		};
		await Promise.all(Array.from({ length: TOGETHER }, fetchSome));
		await settings.cache.written();
		return { files: found.length, done, total };
	} finally {
		await source.close();
	}
}
