/** Renames a file within a directory on any machine. */
import { errnoOf } from "../file-error.js";
import { loadSources } from "../open-source.js";
import { StoreWriting } from "../store/store-writing.js";
import type { UploadAborter } from "../store/upload-aborter.js";
import { type Access, withSource } from "../with-source.js";
import { writingOf } from "./written-file.js";

interface RenameOptions extends Access {
	/** In a bucket: with this, it aborts the open uploads to `to`, and can itself be aborted like one. */
	readonly aborter?: UploadAborter | undefined;
}

/** Replaces the file `to` atomically, if there is one. Both names are relative to the directory. */
export async function renameFile(
	directory: string,
	[from, to]: readonly [from: string, to: string],
	{ aborter, ...access }: RenameOptions,
): Promise<void> {
	await loadSources([directory]);
	let attempts = 0;
	await withSource(directory, access, async (source, idleTimer) => {
		attempts += 1;
		try {
			const writing = writingOf(source, source.nameOf(from));
			if (writing instanceof StoreWriting) await writing.rename(from, to, idleTimer, aborter);
			else await writing.rename(from, to, idleTimer);
		} catch (error) {
			// An earlier attempt may have succeeded, although its response was lost.
			if (attempts === 1 || errnoOf(error) !== "ENOENT") throw error;
			await source.stat(to, idleTimer);
		}
	});
}
