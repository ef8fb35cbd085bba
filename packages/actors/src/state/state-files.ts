/** The operations on files and directories of which the file store builds its protocol. Other processes may remove any of these. */
import { constants } from "node:fs";
import { mkdir, open, readdir, rm, rmdir, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { retryWhileOpen, SYNC_FLAG, syncDirectory, syncFile } from "@skein/kernel";

export const isCode = (error: unknown, ...codes: string[]): boolean =>
	codes.includes((error as NodeJS.ErrnoException).code ?? "");

/** NFS reports ESTALE for an open file that another machine has removed. */
export const isGone = (error: unknown): boolean => isCode(error, "ENOENT", "ESTALE");

export function ignoreGone(error: unknown): void {
	if (!isGone(error)) throw error;
}

/** Most paths are files, for which `rm` takes more system calls. */
export const remove = (path: string): Promise<void> =>
	unlink(path).catch(() => retryWhileOpen(() => rm(path, { force: true, recursive: true })));

export const removeRevision = (directory: string, revision: number): Promise<void> =>
	remove(join(directory, String(revision)));

export const removeIfEmpty = (directory: string): Promise<void> => rmdir(directory).catch(() => undefined);

/** A later delete may have removed the directory already. */
export const syncUnlessDeleted = (directory: string): Promise<void> => syncDirectory(directory).catch(ignoreGone);

/** Resolves when the file is on the disk. */
export async function writeAndSync(directory: string, path: string, bytes: Uint8Array): Promise<void> {
	const create = () => open(path, constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | SYNC_FLAG);
	const file = await create().catch(async (error: unknown) => {
		if (!isCode(error, "ENOENT")) throw error;
		await createDirectory(directory);
		return create();
	});
	try {
		await file.writeFile(bytes);
		await syncFile(file, "sync");
	} finally {
		await file.close();
	}
}

/** Also creates the store's own directory and its parents, and syncs their names. */
export async function createDirectory(directory: string): Promise<void> {
	const first = (await mkdir(dirname(directory), { recursive: true })) ?? directory;
	// With `recursive`, Node.js reports a read-only file system as ENOENT.
	await mkdir(directory).catch((error: unknown) => {
		if (!isCode(error, "EEXIST")) throw error;
	});
	for (let created = dirname(directory); created.length >= first.length; created = dirname(created))
		await syncDirectory(dirname(created));
}

/** Resolves with the revisions in the directory, from the first to the last. */
export const revisionsIn = async (directory: string): Promise<number[]> => revisionsOf(await namesIn(directory));

export const namesIn = async (directory: string): Promise<string[]> =>
	(await readdir(directory).catch(ignoreGone)) ?? [];

export const revisionsOf = (names: readonly string[]): number[] =>
	names.flatMap((name) => (/^\d+$/.test(name) ? [Number(name)] : [])).sort((a, b) => a - b);
