/** The functions by which actors use the store that their node has open. */

import type { StateStore, StoredState } from "@skein/kernel";
import { distributed } from "@skein/registry";
import { currentCaller, currentService, type NodeService } from "@skein/runtime/seam";
import { markAsFull } from "./error-marks.js";

interface HasStore extends NodeService {
	store(): Promise<StateStore>;
	countSave(save: Promise<number | undefined>): Promise<number | undefined>;
}

const service = { module: import.meta.url, service: "actors" };
/** Nodes do not ask each other for this: a name does not reveal the class of the actor. */
const store = (): Promise<StateStore> => {
	currentCaller().checkCall("skein/actors/save-state");
	return currentService<HasStore>().store();
};

/** Resolves with undefined if nothing is saved. */
export const loadState = distributed(
	{ id: "skein/actors/load-state", ...service },
	async (name: string): Promise<StoredState | undefined> => (await store()).load(name),
);

/** Resolves with the new revision, or with undefined if the store has another revision than `revision`. */
export const saveState = distributed(
	{ id: "skein/actors/save-state", ...service },
	async (name: string, bytes: Uint8Array, revision: number): Promise<number | undefined> =>
		currentService<HasStore>()
			.countSave(store().then((opened) => opened.save(name, bytes, revision)))
			.catch(markFullDisk),
);

/** Resolves like `saveState`. */
export const deleteState = distributed(
	{ id: "skein/actors/delete-state", ...service },
	async (name: string, revision: number): Promise<number | undefined> =>
		(await store()
			.then((opened) => opened.delete(name, revision))
			.catch(markFullDisk))
			? 0
			: undefined,
);

/** The codes of the operating system, and that of PostgreSQL. The SQLite store reports a full disk as unreachable. */
const FULL_DISK: ReadonlySet<unknown> = new Set(["ENOSPC", "EDQUOT", "53100"]);

function markFullDisk(error: unknown): never {
	throw FULL_DISK.has(Object(error).code) ? markAsFull(error) : error;
}
