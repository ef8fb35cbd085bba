/** Keeps open files valid across a rename or chmod, which can give the same content a new version at the source. */
import type { FileState } from "@skein/kernel";
import { errnoOf } from "../file-error.js";
import { forEachConcurrently } from "../for-each-concurrently.js";
import { type Inode, type Inodes, isWithin } from "./inodes.js";
import type { MountedTree } from "./mounted-tree.js";
import { WorkingCopy } from "./working-copy.js";

const CONCURRENCY = 8;

interface MountState {
	readonly tree: MountedTree;
	readonly inodes: Inodes;
	readonly warn: (message: string) => void;
}

/**
 * Only handles that were current before the change follow it. Others would overwrite what was written elsewhere.
 * @param locked the inodes that the change concerns; the caller holds their locks
 */
export async function keepHandles(
	mount: MountState,
	locked: readonly Inode[],
	change: () => Promise<void>,
): Promise<void> {
	const { tree, inodes, warn } = mount;
	const files = locked.filter(({ seen }) => seen?.kind === "file");
	const before = new Map<Inode, FileState>();
	await forEachConcurrently(files, CONCURRENCY, async (inode) => {
		const state = inodes.handlesOf(inode).length > 0 ? await findState(tree, inode.path) : inode.seen;
		// The source does not have a new file before its first `close`.
		if (state !== undefined) before.set(inode, state);
	});
	await change();
	await forEachConcurrently([...before], CONCURRENCY, async ([inode, previous]) => {
		// The change has succeeded, even if the source does not respond now. The handles then keep their version.
		const state = await tree.stat(inode.path).catch(({ message }: Error) => {
			if (inodes.handlesOf(inode).length > 0)
				warn(`${inode.path} was changed, but programs that have it open may have to open it again: ${message}`);
			return undefined;
		});
		// The kernel has cached the size, and would append there. Without the new version, it must look the file up again.
		if (state?.size === previous.size) followVersion(mount, inode, { previousVersion: previous.version, state });
	});
}

/** Moves the handles of one version to another that has the same content. */
export function followVersion(
	{ tree, inodes }: MountState,
	inode: Inode,
	{ previousVersion, state }: { readonly previousVersion: string; readonly state: FileState },
): void {
	for (const open of inodes.handlesOf(inode)) {
		const { content } = open;
		if (content instanceof WorkingCopy) {
			if (content.base?.version === previousVersion) content.base = state;
		} else if (content.state.version === previousVersion) open.content = { state, file: tree.open(inode.path, state) };
	}
	if (inode.seen?.version === previousVersion) inodes.observe(inode, state);
}

/** Points the readers at or below a path, which has just been renamed, at their new paths. */
export function reopenReaders({ tree, inodes }: MountState, top: string): void {
	for (const open of inodes.files.values()) {
		const { inode, content } = open;
		if (!(content instanceof WorkingCopy) && inodes.isAtPath(inode) && isWithin(inode.path, top))
			open.content = { state: content.state, file: tree.open(inode.path, content.state) };
	}
}

export const findState = (tree: MountedTree, path: string): Promise<FileState | undefined> =>
	tree.stat(path).catch((error) => {
		if (errnoOf(error) !== "ENOENT") throw error;
		return undefined;
	});
