/** Makes the content and the names of files survive a loss of power, as far as Node's `--permission`, which disables `fsync`, allows. */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { platform } from "./platform.js";
import { warnOnce } from "./warn-once.js";

const NO_FSYNC =
	"Node's --permission disables fsync, so a power failure or a crash of the operating system can lose the local files and actor states that were written shortly before. Run without that flag if they must survive one, or store them on a server";

const ignoring =
	(...codes: string[]) =>
	(error: NodeJS.ErrnoException): undefined => {
		if (!codes.includes(error.code ?? "")) throw error;
	};

/** Add it to the flags of a file that goes to `syncFile`. Without `fsync`, each write waits for the disk. Windows lacks the flag. */
export const SYNC_FLAG: number = platform.hasPermissionModel ? (constants.O_SYNC ?? 0) : 0;

/** Call `syncDirectory` afterwards, which warns of what the flag does not cover. @param file was opened with `SYNC_FLAG` */
export async function syncFile(file: FileHandle, method: "sync" | "datasync"): Promise<void> {
	if (!platform.hasPermissionModel) await file[method]();
}

/**
 * Syncs new and removed names, which syncing a file does not cover. Does nothing where a directory cannot be opened or synced, as on
 * Windows and some network file systems. Under `--permission` it only warns.
 */
export async function syncDirectory(directory: string): Promise<void> {
	if (platform.hasPermissionModel) return warnOnce(NO_FSYNC);
	if (platform.isWindows) return;
	const opened = await open(directory, "r").catch(ignoring("EISDIR", "EACCES", "EPERM"));
	await opened
		?.sync()
		.catch(ignoring("EINVAL", "EPERM", "ENOTSUP"))
		.finally(() => opened.close());
}
