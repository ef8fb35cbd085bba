/** Makes new and removed file names survive a loss of power. Syncing a file covers only its content. */
import { open } from "node:fs/promises";
import { platform } from "./platform.js";
import { warnOnce } from "./warn-once.js";

const NO_FSYNC =
	"Node's --permission disables fsync, so a power failure or a crash of the operating system can lose the local files and actor states that were written shortly before. Run without that flag if they must survive one, or store them on a server";

const ignoring =
	(...codes: string[]) =>
	(error: NodeJS.ErrnoException): undefined => {
		if (!codes.includes(error.code ?? "")) throw error;
	};

/** Does nothing where a directory cannot be opened or synced, as on Windows and some network file systems. Under `--permission` it only warns. */
export async function syncDirectory(directory: string): Promise<void> {
	if (platform.hasPermissionModel) return warnOnce(NO_FSYNC);
	if (platform.isWindows) return;
	const opened = await open(directory, "r").catch(ignoring("EISDIR", "EACCES", "EPERM"));
	await opened
		?.sync()
		.catch(ignoring("EINVAL", "EPERM", "ENOTSUP"))
		.finally(() => opened.close());
}
