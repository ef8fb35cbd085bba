/** Notices that a file has changed since it was listed. After a rotation, for example, its rows are in another file. */
import { lastingVersion, type Match, type OpenedFile, openListedFile } from "@skein/files";
import { SkeinError } from "@skein/kernel";
import { isInBucket, isOnDisk, isOnWeb } from "./addresses.js";
import type { FileRange, FileVersion } from "./format.js";

export function versionOf(address: string, { size, modified, version }: Match | OpenedFile): FileVersion {
	// The version on a disk begins with the device and the inode, which may differ between nodes.
	if (isOnDisk(address)) return { address, size, modified, version: "", inode: version.split("-")[1] };
	// Some stores list ETags without their quotes, or not at all. No listing adds the time to a weak one.
	const lasting = isInBucket(address) ? version.replace(/"|^undefined .*| @\d+$/g, "") : version;
	return { address, size, modified, version: lastingVersion(lasting) };
}

/** @throws SKEIN_FILES_CHANGED, unless a file that is read whole is a growing log, or has no version on a web server */
export async function openUnchanged(
	listed: FileVersion & Pick<FileRange, "split">,
	signal: AbortSignal,
): Promise<OpenedFile> {
	const { address, split } = listed;
	const file = await openListedFile(address, signal);
	const current = versionOf(address, file);
	if (isSame(listed, current)) return file;
	const message = `${file.name} changed after the dataset had listed it`;
	const hasGrown = isOnDisk(address) && current.inode === listed.inode && current.size > listed.size;
	if (split === undefined && (hasGrown || (isOnWeb(address) && listed.version === ""))) {
		process.emitWarning(`${message}, and is read as it is now`, "SkeinWarning");
		return file;
	}
	await file.close();
	throw new SkeinError("SKEIN_FILES_CHANGED", `ESTALE: ${message}`, { details: { errno: "ESTALE" } });
}

function isSame({ address, size, modified, version }: FileVersion, current: FileVersion): boolean {
	if (version !== "" && current.version !== "") return version === current.version;
	if (!isInBucket(address)) return size === current.size && modified === current.modified;
	if (current.version !== "" && size !== current.size) return false;
	// A store may list the compressed size, and round the times in listings and headers differently.
	return modified === 0 || current.modified === 0 || Math.abs(current.modified - modified) <= 1_000;
}
