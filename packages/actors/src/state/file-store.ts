/**
 * Keeps states as files. Each name has a directory with one file, whose name is the revision.
 *
 * F1  a state is written to a temporary file, and then linked under its revision, which fails if another process has taken that revision. So a
 *     file is always complete, and one of two writers learns that it has lost.
 * F2  the previous revision is removed afterwards. If a killed process has left several, the last one counts.
 * F3  a save or delete resolves only when the file and its name are on the disk.
 */
import { randomUUID } from "node:crypto";
import { link, mkdir, open, readdir, readFile, rm, rmdir, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type StateStore, type StoredState, syncDirectory } from "@skein/kernel";

const isCode = (error: unknown, ...codes: string[]): boolean =>
	codes.includes((error as NodeJS.ErrnoException).code ?? "");

export function openFileStore(root: string): StateStore {
	return {
		load: (name) => load(join(root, name)),
		save: (name, bytes, revision) => save(join(root, name), bytes, revision),
		async delete(name, revision) {
			const folder = join(root, name);
			const revisions = await revisionsIn(folder);
			if (revisions.at(-1) !== revision) return revision === 0;
			// The oldest goes first, so that it never becomes the current state again.
			for (const one of revisions) await rm(join(folder, String(one)), { force: true });
			await syncDirectory(folder);
			// This fails if another process writes into the directory just now.
			await rmdir(folder).catch(() => undefined);
			return true;
		},
		async *names() {
			const entries = await readdir(root, { withFileTypes: true }).catch((error: unknown) => {
				if (isCode(error, "ENOENT")) return [];
				throw error;
			});
			for (const entry of entries) if (entry.isDirectory()) yield entry.name;
		},
		close: async () => undefined,
	};
}

async function load(folder: string): Promise<StoredState | undefined> {
	for (;;) {
		const revision = (await revisionsIn(folder)).at(-1);
		if (revision === undefined) return undefined;
		try {
			return { bytes: await readFile(join(folder, String(revision))), revision };
		} catch (error) {
			// A newer file has taken its place.
			if (!isCode(error, "ENOENT")) throw error;
		}
	}
}

async function save(folder: string, bytes: Uint8Array, revision: number): Promise<number | undefined> {
	const next = revision + 1;
	const [temporary, target] = [join(folder, `new-${randomUUID()}`), join(folder, String(next))];
	await writeWhole(folder, temporary, bytes);
	try {
		await link(temporary, target);
	} catch (error) {
		if (isCode(error, "EEXIST")) return undefined;
		throw error;
	} finally {
		await unlink(temporary);
	}
	const there = await revisionsIn(folder);
	// A writer that knew an older revision than the last one must not overwrite it.
	if (there.at(-1) !== next || (revision > 0 && !there.includes(revision))) {
		await unlink(target).catch(() => undefined);
		return undefined;
	}
	await Promise.all([syncDirectory(folder), revision === 0 && syncDirectory(dirname(folder))]);
	for (const older of there) if (older < next) await rm(join(folder, String(older)), { force: true });
	return next;
}

/** Resolves when the file is on the disk. */
async function writeWhole(folder: string, path: string, bytes: Uint8Array): Promise<void> {
	const create = () => open(path, "wx");
	const file = await create().catch(async (error: unknown) => {
		if (!isCode(error, "ENOENT")) throw error;
		await createDirectory(folder);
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
async function createDirectory(folder: string): Promise<void> {
	const first = (await mkdir(folder, { recursive: true })) ?? folder;
	for (let created = dirname(folder); created.length >= first.length; created = dirname(created))
		await syncDirectory(dirname(created));
}

/** Resolves with the revisions in the folder, from the first to the last. */
async function revisionsIn(folder: string): Promise<number[]> {
	try {
		const names = await readdir(folder);
		return names.flatMap((name) => (/^\d+$/.test(name) ? [Number(name)] : [])).sort((a, b) => a - b);
	} catch (error) {
		if (isCode(error, "ENOENT")) return [];
		throw error;
	}
}
