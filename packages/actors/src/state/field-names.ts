/** Finds the names of the fields under which an actor's states are saved. */
import { warnOnce } from "@skein/kernel";
import type { ActorClass } from "@skein/registry";
import { findCurrentTask } from "@skein/runtime/seam";
import { ActorCell, ActorTurn } from "../actor-cell.js";
import { identityOf } from "../identity/identity.js";
import type { SavedParts } from "./state-record.js";
import type { VersionedValue } from "./state-version.js";

/** The names of the fields that the actors of a class save, in their order. */
export const knownNames: WeakMap<ActorClass, readonly string[]> = new WeakMap();

/** Returns the value with this name, or the only value of a record without names. */
export function findValue({ only, named, versions }: SavedParts, name: string | undefined): VersionedValue | undefined {
	if (only !== undefined) return { bytes: only, version: versions?.[0] ?? 1 };
	const bytes = named.get(name!);
	return bytes && { bytes, version: versions?.[[...named.keys()].indexOf(name!)] ?? 1 };
}

/** The store has a value for a field that is gone, and none for others. That may also be one removed field and one new field. */
export function warnOfRename({ name, of }: ActorCell, gone: string, empty: readonly string[]): void {
	warnOnce(
		`${name} has no field ${gone}, but the store has a state of that name, and none for ${empty.join(", ")}. If you have renamed the field, declare ${gone} again and move its value in onStart. It stays in the store`,
		"SKEIN_ACTOR_STATE",
		`rename ${of.name}`,
	);
}

/**
 * The only value of a record goes to the first field, because its own is gone. That is right after a rename, and wrong after a removal.
 * @param successor undefined if the state has no name
 */
export function warnOfReassignedState({ name, of }: ActorCell, gone: string, successor: string | undefined): void {
	warnOnce(
		`${name} has no field ${gone}, so ${successor === undefined ? "its unnamed state" : `the field ${successor}`} gets the only saved state, which has that name. If you have renamed the field, this is right, and the next save of each actor drops the old name. If you have removed it, declare ${gone} again, and clear it in onStart`,
		"SKEIN_ACTOR_STATE",
		`heir ${of.name}`,
	);
}

/** Releases up to 0.3.0 stored a single state without its name. */
export function warnOfUnnamed({ name, of }: ActorCell, first: string): void {
	warnOnce(
		`${name} has a saved state without a name, so its first field, ${first}, gets it. If it belongs to another field, declare that one first. The next save of each actor stores the names`,
		"SKEIN_ACTOR_STATE",
		`unnamed ${of.name}`,
	);
}

export const nameIn = (instance: object, field: object): string | undefined =>
	Object.entries(Object.getOwnPropertyDescriptors(instance)).find(([, { value }]) => value === field)?.[0];

/**
 * Only an instance reveals the names of its fields. If the constructor needs them before the first instance of this thread exists, this creates an unused one.
 */
export function withTrialCell(
	{ id, name, node, generation, of, stay }: ActorCell,
	use: (trial: ActorCell, create: () => object) => void,
): void {
	const { home, key } = stay;
	const trial = new ActorCell({ id, name, node, generation, of, stay: { home, key, ended: () => undefined } });
	trial.birth = { isUnwanted: false, isTrial: true };
	const task = findCurrentTask()!.successor();
	new ActorTurn(trial, task);
	try {
		task.enter(() => use(trial, () => new of(identityOf(id)!.key)));
	} finally {
		trial.end({ reason: "stopped" });
	}
}
