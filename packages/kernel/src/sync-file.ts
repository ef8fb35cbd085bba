/** Makes the content of a file survive a loss of power, also under Node's `--permission`, which disables `fsync`. */
import { constants } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { platform } from "./platform.js";

/** Add it to the flags of a file that goes to `syncFile`. Without `fsync`, each write waits for the disk. Windows lacks the flag. */
export const SYNC_FLAG: number = platform.hasPermissionModel ? (constants.O_SYNC ?? 0) : 0;

/** Call `syncDirectory` afterwards, which warns of what the flag does not cover. @param file was opened with `SYNC_FLAG` */
export async function syncFile(file: FileHandle, method: "sync" | "datasync"): Promise<void> {
	if (!platform.hasPermissionModel) await file[method]();
}
