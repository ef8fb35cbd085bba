/** Makes new and removed file names survive a loss of power. Syncing a file covers only its content. */
import { open } from "node:fs/promises";
import { platform } from "./platform.js";

const ignoring =
	(...codes: string[]) =>
	(error: NodeJS.ErrnoException): undefined => {
		if (!codes.includes(error.code ?? "")) throw error;
	};

/** Does nothing where a directory cannot be opened or synced, as on Windows and some network file systems. */
export async function syncDirectory(directory: string): Promise<void> {
	if (platform.isWindows) return;
	const opened = await open(directory, "r").catch(ignoring("EISDIR", "EACCES", "EPERM"));
	await opened
		?.sync()
		.catch(ignoring("EINVAL", "EPERM", "ENOTSUP"))
		.finally(() => opened.close());
}
