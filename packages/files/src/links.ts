/**
 * Symbolic links in mounts. The reader's kernel resolves them, so their targets must never point outside the mount.
 *
 * N1  a link to something in the mount is shown as a link, with a target that stays in the mount.
 * N2  any other link is shown as a link that cannot be read or followed. If it were shown as its target, a program that
 *     walks the mount would change files outside it.
 */
import { lstat, readlink, realpath } from "node:fs/promises";
import { join, relative } from "node:path";
import { type FileState, isInside, withSlashes } from "@skein/kernel";
import { locate, namesOf, type Stats, stateOf, statOf } from "./source/local-paths.js";

/**
 * Whether a link's target stays in the mount. After a name, which may itself be a link, `..` could lead anywhere.
 * @param depth how many directories are between the root of the mount and the link
 */
export function staysInMount(linkText: string, depth: number): boolean {
	const names = namesOf(linkText);
	const parentSteps = names.lastIndexOf("..") + 1;
	return (
		/^[^/\0][^\0]*$/.test(linkText) &&
		parentSteps <= depth &&
		names.slice(0, parentSteps).every((name) => name === "..")
	);
}

/** A path in a served directory, for a client that has mounted `top`. */
export interface MountedPath {
	readonly folder: string;
	/** A prefix of `path`. */
	readonly top: string;
	readonly path: string;
	/** Names the path in errors. */
	readonly where: string;
}

/** What a mount shows at a path. */
export async function shownState(at: MountedPath): Promise<FileState> {
	const names = namesOf(at.path);
	if (names.length <= namesOf(at.top).length) return withMode(await statOf(await locate(at.folder, at.path, at.where)));
	return (await shownEntries({ ...at, path: names.slice(0, -1).join("/") }))(names.at(-1)!);
}

/** Returns a function that gives the state that a mount shows for each name in the directory at this path. */
export async function shownEntries({
	folder,
	top,
	path,
	where,
}: MountedPath): Promise<(name: string) => Promise<FileState>> {
	const [mounted, real] = await Promise.all([locate(folder, top, where), locate(folder, path, where)]);
	const between = namesOf(path).slice(namesOf(top).length);
	const shown = join(mounted, ...between);
	const relativeLink = (target: string): string => withSlashes(relative(shown, target)) || ".";
	return async (name) => {
		const entryPath = join(real, name);
		const found = await lstat(entryPath, { bigint: true });
		if (!found.isSymbolicLink()) return withMode(found);
		const linkText = withSlashes(await readlink(entryPath));
		if (staysInMount(linkText, real === shown ? between.length : 0)) return asLink(found, linkText);
		const target = await realpath(entryPath).catch(() => undefined);
		return asLink(found, target !== undefined && isInside(target, mounted) ? relativeLink(target) : "");
	};
}

const asLink = (found: Stats, link: string): FileState => ({ ...stateOf(found), kind: "other", size: 0, link });

const withMode = (found: Stats): FileState => ({ ...stateOf(found), mode: Number(found.mode) & 0o777 });
