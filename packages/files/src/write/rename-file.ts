/** Renames a file within a directory on any machine. */
import { loadSources } from "../open-source.js";
import { withSource } from "../with-source.js";
import { writingOf } from "./written-file.js";

/** Replaces the file `to` atomically, if there is one. Both names are relative to the directory. */
export async function renameFile(directory: string, from: string, to: string): Promise<void> {
	await loadSources([directory]);
	await withSource(directory, { isKnown: true }, (source, idleTimer) =>
		writingOf(source, source.nameOf(from)).rename(from, to, idleTimer),
	);
}
