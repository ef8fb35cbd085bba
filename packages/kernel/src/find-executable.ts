/** What a file that `skein build --executable` has written knows about itself. */
import { getEnvironmentData } from "node:worker_threads";

/** The paths of its unpacked files. These never change, and each build has other paths. */
export interface Executable {
	/** The directory of all of them. */
	readonly root: string;
	/** Stands for the directory in which it was built. */
	readonly project: string;
	readonly entries: readonly string[];
	readonly config: string | undefined;
	/** The spelling of its own path by which it runs a script like Node.js, and not the program. */
	readonly execPath: string;
}

/** Undefined in other processes. It is the same in all threads. */
export const findExecutable = (): Executable | undefined =>
	getEnvironmentData("skein.executable") as Executable | undefined;
