/**
 * Times for the directories of sources that have none, such as buckets. With a fixed time, `find -mtime` would take new
 * directories for old ones, and git and Python would miss new files.
 */
import { BoundedMap, type FileState } from "@skein/kernel";

/** A directory that is evicted gets a later time, which is harmless. */
const MAX_DIRECTORIES = 100_000;

export class DirectoryTimes {
	readonly #times = new BoundedMap<string, number>(MAX_DIRECTORIES);
	readonly #now: () => number;

	/** @param now in milliseconds since 1970 */
	constructor(now: () => number) {
		this.#now = now;
	}

	/** A directory has the time at which it was first seen after its last known change. */
	withTime<State extends FileState>(path: string, state: State): State {
		if (state.kind !== "folder" || state.modified !== 0 || state.version !== "") return state;
		const modified = this.#times.get(path) ?? this.#now();
		this.#times.set(path, modified);
		return { ...state, modified };
	}

	/** Records that entries were created, removed or renamed. */
	recordChange(...paths: readonly string[]): void {
		for (const path of paths) {
			this.#times.delete(path);
			this.#times.delete(path.slice(0, Math.max(0, path.lastIndexOf("/"))));
		}
	}
}
