/**
 * A store for the states of actors that keeps every earlier state: a directory for each actor, with a file for each
 * change.
 */
import { randomUUID } from "node:crypto";
import { link, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { defineStateStore, type StateStore, type StoredState } from "skein/extend";

export function openHistory(root: string): StateStore {
	/** The number of the last change, and the state after it. A deleted state is an empty file. */
	async function last(name: string): Promise<{ change: number; state: StoredState | undefined }> {
		const files = await readdir(join(root, name)).catch((error: NodeJS.ErrnoException) => {
			if (error.code === "ENOENT") return [];
			throw error;
		});
		const change = files.reduce((highest, file) => Math.max(highest, Number(file) || 0), 0);
		const bytes = change === 0 ? [] : await readFile(join(root, name, String(change)));
		return { change, state: bytes.length === 0 ? undefined : { bytes: bytes as Uint8Array, revision: change } };
	}

	async function add(name: string, bytes: Uint8Array, revision: number): Promise<number | undefined> {
		const { change, state } = await last(name);
		if ((state?.revision ?? 0) !== revision) return undefined;
		const draft = join(root, name, `draft-${randomUUID()}`);
		await mkdir(join(root, name), { recursive: true });
		try {
			await writeFile(draft, bytes, { flush: true });
			// This fails if another process has made the same change meanwhile.
			await link(draft, join(root, name, String(change + 1)));
			return change + 1;
		} catch (error) {
			if ((error as NodeJS.ErrnoException).code === "EEXIST") return undefined;
			throw error;
		} finally {
			await rm(draft, { force: true });
		}
	}

	return {
		load: async (name) => (await last(name)).state,
		save: add,
		delete: async (name, revision) => (await add(name, new Uint8Array(), revision)) !== undefined,
		close: async () => undefined,
	};
}

defineStateStore({ scheme: "history", open: (address) => openHistory(resolve(address.slice("history:".length))) });
