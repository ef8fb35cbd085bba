/** Sets the permissions and times of files on this machine. */
import { chmod, lstat, lutimes, stat } from "node:fs/promises";
import { type FileWriting, realDate } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { stateOf, versionOf } from "./local-paths.js";

export type TimeChange = Awaited<ReturnType<NonNullable<FileWriting["setModified"]>>>;

/** A directory keeps the bits that a mount does not show, such as setgid. */
export async function changeMode(path: string, mode: number): Promise<void> {
	const found = await stat(path);
	await chmod(path, (mode & 0o777) | (found.isDirectory() ? found.mode & 0o7000 : 0));
}

/** Does not follow a link. @param modified in milliseconds since 1970 */
export async function changeModified(path: string, modified = realDate()): Promise<TimeChange> {
	if (!Number.isFinite(modified)) throw fileError("EINVAL", "a time must be a number of milliseconds");
	const before = await lstat(path, { bigint: true });
	// Half a microsecond keeps the fraction from being rounded down. Node accepts a negative time only as a string.
	await lutimes(path, before.atime, String(modified / 1000 + (modified % 1000 === 0 ? 0 : 5e-7)));
	const after = await lstat(path, { bigint: true });
	return { previousVersion: versionOf(before), state: { ...stateOf(after), mode: Number(after.mode) & 0o777 } };
}
