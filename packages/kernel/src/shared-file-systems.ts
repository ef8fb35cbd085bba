/**
 * Finds file systems that several machines can use at once. SQLite's write-ahead log needs memory that all its users share,
 * so a second machine would corrupt a database there.
 */
import { realpathSync, statfsSync } from "node:fs";
import { platform, readProc } from "./platform.js";

/** Network file systems, by the numbers that Linux gives them. Their locks and shared memory do not hold between machines. */
const REMOTE = new Map([
	[0x6969, "NFS"],
	[0x517b, "SMB"],
	[0xff534d42, "CIFS"],
	[0xfe534d42, "SMB"],
	[0x5346414f, "AFS"],
	[0x00c36400, "Ceph"],
	[0x0bd00bd0, "Lustre"],
]);

/** These are safe while only one machine uses the file. */
const MAYBE_SHARED =
	/^(?:9p|virtiofs|vboxsf|prl_fs|fakeowner|gfs2|ocfs2|gpfs|beegfs|nfs4?|cifs|smb3|ceph|lustre|smbfs|afpfs|webdav|macfuse|fuse|fuse\.(?!fuse-overlayfs).+)$/;

/** Returns the name of the network file system on which the directory is, or undefined. */
export const networkOf = (directory: string): string | undefined =>
	platform.isLinux ? REMOTE.get(statfsSync(directory).type >>> 0) : undefined;

/** Warns if another machine, or the host of this virtual machine, may have the file too. */
export function warnIfShared(file: string): void {
	const type = findSharedType(file);
	if (type === undefined) return;
	process.emitWarning(
		`${file} is on a shared file system (${type}). It can be corrupted if another machine, or the host of a virtual machine, opens it at the same time; move the store to a local disk or a server`,
		{ type: "SkeinWarning" },
	);
}

/** Returns the type of the file system if other machines may use it too. */
export function findSharedType(
	file: string,
	resolve: (file: string) => string = realpathSync.native,
): string | undefined {
	try {
		const path = resolve(file);
		if (platform.isWindows) return path.startsWith("\\\\") ? "a network drive" : undefined;
		if (platform.isLinux) return sharedTypeIn(readProc("self/mounts") ?? "", path);
		const { execFileSync } = process.getBuiltinModule("node:child_process");
		return sharedTypeIn(execFileSync("/sbin/mount", { encoding: "utf8", timeout: 2_000 }), path);
	} catch {
		// A sandbox may hide the mounts, which is no reason to refuse the file.
		return undefined;
	}
}

/** @param table the mounts in their order, as Linux lists them in /proc, or as `mount` prints them on macOS */
export function sharedTypeIn(table: string, path: string): string | undefined {
	let found = "";
	for (const line of table.split("\n")) {
		const [, escaped, type = ""] = / on (\/.*) \((\w+)/.exec(line) ?? /^\S+ (\S+) (\S+)/.exec(line) ?? [];
		const directory = escaped?.replaceAll("\\040", " ");
		// This skips the root, which belongs to one machine whatever its type.
		if (directory !== undefined && path.startsWith(`${directory}/`)) found = type;
	}
	return MAYBE_SHARED.test(found) ? found : undefined;
}
