/** `removeFile` deletes one file on any machine. */

import { addressWithSlashes } from "@skein/kernel";
import { parseFileAddress } from "../file-address.js";
import { fileError } from "../file-error.js";
import { loadSources } from "../open-source.js";
import { refuseUnknownOptions } from "../unknown-options.js";
import { absentOn, type RequestOptions, statAt, withSource } from "../with-source.js";
import { writingOf } from "./written-file.js";

/** The options of `removeFile`. */
export interface RemoveFileOptions extends RequestOptions {
	/** Whether a missing file is ignored. Default: false. */
	readonly force?: boolean;
}

/**
 * Removes one file, or a symbolic link. The address is never a glob.
 *
 * @throws SKEIN_FILES_MISSING, SKEIN_FILES_KIND for a directory, SKEIN_FILES_DENIED, SKEIN_FILES_INVALID,
 * SKEIN_FILES_SOURCE, SKEIN_FILES_TIMEOUT
 * @example for await (const { address } of listFiles("s3://bucket/out/*.tmp")) await removeFile(address);
 */
export async function removeFile(address: string, options: RemoveFileOptions = {}): Promise<void> {
	refuseUnknownOptions("removeFile", options, ["force", "signal", "timeout"]);
	if (typeof address !== "string") throw fileError("EINVAL", "removeFile takes one address, as a string");
	await loadSources([address]);
	await remove(address, options).catch(options.force === true ? absentOn("ENOENT") : undefined);
}

async function remove(address: string, options: RequestOptions): Promise<void> {
	const { scheme } = parseFileAddress(address);
	// A store confirms the deletion of any key, even of a missing one or a prefix.
	const isDirectory =
		scheme === "s3"
			? (await statAt(address, options)).kind === "folder"
			: scheme !== "web" && addressWithSlashes(address).endsWith("/");
	if (isDirectory) throw fileError("EISDIR", `${address} is a directory; remove the files that listFiles finds in it`);
	await withSource(address, options, (source, idleTimer) =>
		writingOf(source, source.nameOf("")).remove("", "file", idleTimer),
	);
}
