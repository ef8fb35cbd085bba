/** Renames a file within a directory on any machine. */
import { errnoOf } from "../file-error.js";
import { loadSources } from "../open-source.js";
import { type Access, withSource } from "../with-source.js";
import { writingOf } from "./written-file.js";

/** Replaces the file `to` atomically, if there is one. Both names are relative to the directory. */
export async function renameFile(
	directory: string,
	[from, to]: readonly [from: string, to: string],
	access: Access,
): Promise<void> {
	await loadSources([directory]);
	let attempts = 0;
	await withSource(directory, access, async (source, idleTimer) => {
		attempts += 1;
		try {
			await writingOf(source, source.nameOf(from)).rename(from, to, idleTimer);
		} catch (error) {
			// An earlier attempt may have succeeded, although its response was lost.
			if (attempts === 1 || errnoOf(error) !== "ENOENT") throw error;
			await source.stat(to, idleTimer);
		}
	});
}
