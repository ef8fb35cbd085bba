/** Finds where a field that is being created is saved. */
import { exploreWatch } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";
import { ActorTurn } from "../actor-cell.js";
import { fieldsOf, type SavedField, type SavedFields } from "./saved-fields.js";

export type Fields = Pick<SavedFields, "add" | "find" | "save" | "update" | "clear">;

const models = new WeakMap<object, Fields>();

/** Returns undefined outside of a keyed actor. */
export function findFields(): Fields | undefined {
	const { model } = exploreWatch;
	if (model !== undefined) {
		if (!models.has(model)) models.set(model, inMemory());
		return models.get(model);
	}
	const turn = findCurrentTask()?.heir;
	return turn instanceof ActorTurn ? fieldsOf(turn.cell) : undefined;
}

/** For an instance with which `explore` compares the responses of an actor. */
function inMemory(): Fields {
	const fields: SavedField[] = [];
	let stored: (Uint8Array | undefined)[] = [];
	const save = async (): Promise<void> => {
		stored = fields.map((field) => field.encode());
	};
	return {
		add: (field) => fields.push(field) - 1,
		find: (at) => stored[at],
		save,
		update: (change) =>
			change().then(save, (error: unknown) => {
				for (const field of fields) field.restore();
				throw error;
			}),
		async clear(at, reset) {
			reset();
			stored[at] = undefined;
		},
	};
}
