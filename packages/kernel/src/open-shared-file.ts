/** Opens a file without a name through a descriptor of the process that holds it. This needs Linux, and the same user. */
import { closeSync, openSync, readlinkSync } from "node:fs";

/** The numbers come from another process, so they are coerced: a string must not lead to another path. */
export const descriptorPath = (pid: number, descriptor: number): string =>
	`/proc/${Number(pid)}/fd/${Number(descriptor)}`;

interface Expected {
	readonly flags: number;
	/** How the target of the link must begin. It is checked before the file is opened. */
	readonly name?: string;
	/** The same numbers may mean another file by now, or in another container. */
	readonly accepts: (file: number) => boolean;
}

/** Returns a new descriptor, or undefined if the file is out of reach or not the expected one. The caller then uses a socket. */
export function openSharedFile(path: string, { flags, name, accepts }: Expected): number | undefined {
	let file: number | undefined;
	try {
		if (name !== undefined && !readlinkSync(path).startsWith(name)) return undefined;
		file = openSync(path, flags);
		if (accepts(file)) return file;
	} catch {
		// The process has ended, or belongs to another user or container.
	}
	if (file !== undefined) closeSync(file);
	return undefined;
}
