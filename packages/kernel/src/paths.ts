/**
 * Converts between the paths of this machine and addresses, and compares paths. Addresses, globs and import specifiers
 * separate names with slashes on every system. On Windows a path may have either separator, and elsewhere a backslash is
 * part of a name.
 */
import { parse, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { platform } from "./platform.js";

export const withSlashes = (path: string): string => (platform.isWindows ? path.replaceAll("\\", "/") : path);

/** Gives a `file:` address slashes, so that it can be split. Other addresses stay as they are. */
export const addressWithSlashes = (address: string): string =>
	/^file:/i.test(address) ? withSlashes(address) : address;

/** The address of an absolute path, without escapes. `file://localhost/share` would name a local directory, and not a share. */
export const toFileAddress = (path: string): string =>
	`file:${withSlashes(path).replace(/^(?=\/\/localhost\/)/i, "//")}`;

/** An absolute path as it follows `scheme://`, without escapes: `/C:/a` for `C:\a`. */
export const toUrlPath = (path: string): string => withSlashes(path).replace(/^(?!\/)/, "/");

/** The reverse of `toUrlPath`. Relative paths stay as they are. */
export const fromUrlPath = (path: string): string =>
	platform.isWindows ? path.replace(/^\/+(?=[a-z]:(?:[\\/]|$))/i, "") : path;

/** The absolute path of a store. @param address a file URL, or `file:` and a path without escapes */
export const storePath = (address: string): string =>
	address.startsWith("file://") ? fileURLToPath(address) : resolve(fromUrlPath(address.slice("file:".length)));

/** Undefined unless the URL names a file on this system. One from another node may not, such as `file:///srv/a` on Windows. */
export function findPathOfUrl(url: string): string | undefined {
	try {
		return fileURLToPath(url, { windows: platform.isWindows });
	} catch {
		return undefined;
	}
}

/** Whether a path is the directory or is below it. Both must be normalized. Letter case counts, so it can confine real paths. */
export function isInside(path: string, directory: string): boolean {
	const [inner, outer] = [withSlashes(path), withSlashes(directory)];
	return inner === outer || inner.startsWith(outer.endsWith("/") ? outer : `${outer}/`);
}

/** The same string for names that differ only in letter case or Unicode normalization. */
export const foldCase = (name: string): string => name.normalize().toLowerCase();

/** The same string for paths that can be one file, because file systems may ignore letter case and Unicode normalization. */
export const pathKey = (path: string): string => (platform.ignoresCase ? foldCase(withSlashes(path)) : path);

const DEVICE_NAME = /^(?:con|prn|aux|nul|(?:com|lpt)[1-9¹²³]) *(?:\.|$)/i;

/**
 * Says why no file on this system should get this name. Node.js would create most of these on Windows, but other programs could
 * neither open nor remove them. After a colon it would write a hidden stream of another file.
 */
export function findFileNameProblem(name: string): string | undefined {
	if (!platform.isWindows) return undefined;
	const [character] = /[<>:"\\|?*]|[^ -\uffff]/.exec(name) ?? [];
	if (character !== undefined) return `a name on Windows cannot contain ${JSON.stringify(character)}`;
	if (/[. ]$/.test(name)) return "a name on Windows cannot end with a dot or a space";
	return DEVICE_NAME.test(name) ? `Windows reserves the name "${name}" for a device` : undefined;
}

/** Like `findFileNameProblem`, for all names in a normalized path. */
export const findPathProblem = (path: string): string | undefined =>
	withSlashes(path.slice(parse(path).root.length))
		.split("/")
		.map(findFileNameProblem)
		.find(Boolean);

/**
 * Resolves the path of a user's module. On Windows, the directories that it shares with Skein get the letter case in which Skein
 * was loaded. Node.js would otherwise load Skein twice, for example from `c:\app` and from `C:\app`.
 */
export function resolveModulePath(path: string): string {
	if (!platform.isWindows) return resolve(path);
	const [names, own] = [resolve(path).split("\\"), fileURLToPath(import.meta.url).split("\\")];
	for (let at = 0; at < names.length && names[at]!.toLowerCase() === own[at]?.toLowerCase(); at += 1)
		names[at] = own[at]!;
	return names.join("\\");
}

/**
 * What `node:net` takes for the path of a local socket. On Windows that is a named pipe, and no file exists. Its name is a hash,
 * because all users can list pipes, and could otherwise guess and take the name of the next one in a private directory.
 */
export function socketEndpoint(path: string): string {
	if (!platform.isWindows) return path;
	const { createHash } = process.getBuiltinModule("node:crypto");
	return `\\\\.\\pipe\\skein-${createHash("sha256")
		.update(pathKey(toUrlPath(path)))
		.digest("hex")}`;
}
