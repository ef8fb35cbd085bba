/**
 * Keeps clients from pointing a symbolic link out of a served directory, by creating it or by moving it. Skein would
 * refuse to follow such a link, but other programs on the node would not. All paths have their parents resolved.
 */
import { lstat, readdir, readlink, realpath, symlink } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { platform, withSlashes } from "@skein/kernel";
import { fileError } from "../file-error.js";
import { staysInMount } from "../links.js";
import { isDraft, namesOf } from "./local-paths.js";

export interface Boundary {
	readonly directory: string;
	/** Names the entry in errors. */
	readonly where: string;
}

/** @throws EPERM */
export async function createLink(entry: string, target: string, { directory, where }: Boundary): Promise<void> {
	const isPlain = typeof target === "string" && (!platform.isWindows || !/[\\:]/.test(target));
	if (!isPlain || namesOf(target).some(isDraft) || !staysInMount(target, depthOf(entry, await realpath(directory))))
		throw fileError("EPERM", `${where}: a link needs a relative target inside the served directory`);
	await symlink(target, entry);
}

/** Only a move towards the root can make a link point outside, so only that searches a directory. @throws EPERM */
export async function checkMovedLinks(from: string, to: string, { directory, where }: Boundary): Promise<void> {
	const root = await realpath(directory);
	const levels = depthOf(from, root) - depthOf(to, root);
	if (levels <= 0) return;
	for await (const link of linksAt(from, await lstat(from))) {
		const [target, depth] = [withSlashes(await readlink(link)), depthOf(link, root)];
		if (staysInMount(target, depth) && !staysInMount(target, depth - levels))
			throw fileError(
				"EPERM",
				`${where} was not moved, because the link ${relative(root, link)} would point outside the served directory`,
			);
	}
}

const depthOf = (entry: string, root: string): number => relative(root, entry).split(sep).length - 1;

async function* linksAt(
	path: string,
	kind: { isSymbolicLink(): boolean; isDirectory(): boolean },
): AsyncGenerator<string> {
	if (kind.isSymbolicLink()) yield path;
	else if (kind.isDirectory())
		for (const entry of await readdir(path, { withFileTypes: true })) yield* linksAt(join(path, entry.name), entry);
}
