/** Makes the instance of an actor by identity in its thread. */
import { parseDuration, SkeinError, type StoredState } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import { findCurrentTask } from "@skein/runtime/seam";
import type { ActorOptions } from "../actor.js";
import type { ActorCell } from "../actor-cell.js";
import { withStored } from "../state/saved-fields.js";
import type { Refusal } from "../state/store-refusals.js";
import { IdleWatch } from "./idle-watch.js";

/** @throws whatever the constructor throws */
export function beginIdentity(
	of: ActorClass,
	cell: ActorCell,
	[key, saved, refusal]: [string, StoredState | undefined, Refusal?],
): object {
	const { idleTimeout = "15m" } = requireActor(of).options as ActorOptions;
	const timeout = parseDuration(idleTimeout, `${cell.name}: idleTimeout`);
	const birth = { isUnwanted: false };
	cell.birth = birth;
	const instance = withStored(cell, saved, () => new of(key), refusal);
	cell.birth = undefined;
	if (birth.isUnwanted)
		throw new SkeinError("SKEIN_ACTOR_GONE", `${cell.name} "${key}" stopped itself in its constructor`);
	if (timeout > 0) cell.idle = new IdleWatch(cell, timeout, findCurrentTask()!);
	return instance;
}
