/**
 * Stores states as files. Each name has a directory with one file, whose name is the revision.
 *
 * F1  a state is written to a temporary file, and then linked under its revision, which fails if another process has taken that revision. So a
 *     file is always complete, and one of two writers learns that it has lost.
 * F2  the previous revision is removed afterwards. If a killed process has left several, the last one counts.
 * F3  a save or delete resolves only when the file and its name are on the disk.
 * F4  a revision is never reused, or a writer that knew the deleted state would overwrite the new one. So a new state starts above the highest
 *     revision that was deleted in the store, which is the name of an empty file in the directory `.deleted`.
 */
import { randomUUID } from "node:crypto";
import { link, mkdir, open, readdir, readFile, rm, rmdir, unlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { retryWhileOpen, type StateStore, type StoredState, syncDirectory } from "@skein/kernel";

const DELETED = ".deleted";

const isCode = (error: unknown, ...codes: string[]): boolean =>
	codes.includes((error as NodeJS.ErrnoException).code ?? "");

export function openFileStore(root: string): StateStore {
	return {
		load: (name) => load(join(root, name)),
		save: (name, bytes, revision) => save(join(root, name), bytes, revision),
		async delete(name, revision) {
			const directory = join(root, name);
			if (revision > 0) await noteDeleted(join(root, DELETED), revision);
			const revisions = await revisionsIn(directory);
			if ((revisions.at(-1) ?? 0) !== revision) return false;
			if (revision === 0) return true;
			// The oldest goes first, so that it never becomes the current state again.
			for (const one of revisions) await removeRevision(directory, one);
			// Another process may have saved the next revision while this one was still there.
			if ((await revisionsIn(directory)).length > 0) return false;
			await syncDirectory(directory);
			// This fails if another process writes into the directory just now.
			await rmdir(directory).catch(() => undefined);
			return true;
		},
		async *names() {
			const entries = await readdir(root, { withFileTypes: true }).catch((error: unknown) => {
				if (isCode(error, "ENOENT")) return [];
				throw error;
			});
			for (const entry of entries) if (entry.isDirectory() && entry.name !== DELETED) yield entry.name;
		},
		close: async () => undefined,
	};
}

async function load(directory: string): Promise<StoredState | undefined> {
	for (;;) {
		const revision = (await revisionsIn(directory)).at(-1);
		if (revision === undefined) return undefined;
		try {
			return { bytes: await retryWhileOpen(() => readFile(join(directory, String(revision)))), revision };
		} catch (error) {
			// A newer file has replaced it.
			if (!isCode(error, "ENOENT")) throw error;
		}
	}
}

async function save(directory: string, bytes: Uint8Array, revision: number): Promise<number | undefined> {
	const next = revision === 0 ? await firstRevision(directory) : revision + 1;
	if (next === undefined) return undefined;
	const [temporary, target] = [join(directory, `new-${randomUUID()}`), join(directory, String(next))];
	try {
		await writeWhole(directory, temporary, bytes);
		await link(temporary, target);
	} catch (error) {
		if (isCode(error, "EEXIST") && (error as NodeJS.ErrnoException).syscall === "link") return undefined;
		throw error;
	} finally {
		// Also after a failed write: on a full disk, the part that was written would keep the remaining space.
		await retryWhileOpen(() => unlink(temporary)).catch((error: unknown) => {
			if (!isCode(error, "ENOENT")) throw error;
		});
	}
	const there = await revisionsIn(directory);
	// A writer that knew an older revision than the last one must not overwrite it.
	if (there.at(-1) !== next || (revision === 0 ? there.length > 1 : !there.includes(revision))) {
		await retryWhileOpen(() => unlink(target)).catch(() => undefined);
		return undefined;
	}
	await Promise.all([syncDirectory(directory), revision === 0 && syncDirectory(dirname(directory))]);
	for (const older of there) if (older < next) await removeRevision(directory, older);
	return next;
}

/** Resolves with undefined if the state exists, because a higher revision would hide it from readers until the conflict is found. */
async function firstRevision(directory: string): Promise<number | undefined> {
	const deleted = (await revisionsIn(join(dirname(directory), DELETED))).at(-1);
	if (deleted === undefined) return 1;
	return (await revisionsIn(directory)).length === 0 ? deleted + 1 : undefined;
}

async function noteDeleted(directory: string, revision: number): Promise<void> {
	const earlier = await revisionsIn(directory);
	if (revision <= (earlier.at(-1) ?? 0)) return;
	await createDirectory(directory);
	await writeFile(join(directory, String(revision)), "");
	await Promise.all([syncDirectory(directory), earlier.length === 0 && syncDirectory(dirname(directory))]);
	for (const one of earlier) await removeRevision(directory, one);
}

const removeRevision = (directory: string, revision: number): Promise<void> =>
	retryWhileOpen(() => rm(join(directory, String(revision)), { force: true }));

/** Resolves when the file is on the disk. */
async function writeWhole(directory: string, path: string, bytes: Uint8Array): Promise<void> {
	const create = () => open(path, "wx");
	const file = await create().catch(async (error: unknown) => {
		if (!isCode(error, "ENOENT")) throw error;
		await createDirectory(directory);
		return create();
	});
	try {
		await file.writeFile(bytes);
		await file.sync();
	} finally {
		await file.close();
	}
}

/** Also creates the store's own directory and its parents, and syncs their names. */
async function createDirectory(directory: string): Promise<void> {
	const first = (await mkdir(directory, { recursive: true })) ?? directory;
	for (let created = dirname(directory); created.length >= first.length; created = dirname(created))
		await syncDirectory(dirname(created));
}

/** Resolves with the revisions in the directory, from the first to the last. */
async function revisionsIn(directory: string): Promise<number[]> {
	try {
		const names = await readdir(directory);
		return names.flatMap((name) => (/^\d+$/.test(name) ? [Number(name)] : [])).sort((a, b) => a - b);
	} catch (error) {
		if (isCode(error, "ENOENT")) return [];
		throw error;
	}
}
