/** Creates the instance of a keyed actor in its thread. */
import { parseDuration, SkeinError, type StoredState } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import { findCurrentTask } from "@skein/runtime/seam";
import type { ActorOptions } from "../actor.js";
import type { Predecessor } from "../actor-call.js";
import type { ActorCell } from "../actor-cell.js";
import { withStored } from "../state/saved-fields.js";
import type { Refusal } from "../state/store-refusals.js";
import { IdleWatch } from "./idle-watch.js";
import { expireConfirmation, revalidations } from "./revalidation.js";
import { allowsStaleReads } from "./revision-check.js";
import { holdMessages } from "./sent-tells.js";

/** The message for which an actor was activated is still in flight, so the actor does not count as idle for this long. */
const FIRST_MESSAGE_MS = 5_000;

/** @throws whatever the constructor throws */
export function activateInstance(
	of: ActorClass,
	cell: ActorCell,
	[key, saved, refusal, hasMaxActive, predecessors]: [
		string,
		StoredState | undefined,
		Refusal?,
		boolean?,
		Predecessor[]?,
	],
): object {
	const { idleTimeout = "15m" } = requireActor(of).options as ActorOptions;
	const timeout = parseDuration(idleTimeout, `${cell.name}: idleTimeout`);
	if (predecessors !== undefined) holdMessages(cell, predecessors);
	const activation = { isUnwanted: false };
	cell.birth = activation;
	const instance = withStored(cell, saved, () => new of(key), refusal);
	cell.birth = undefined;
	if (activation.isUnwanted)
		throw new SkeinError("SKEIN_ACTOR_GONE", `${cell.name} "${key}" stopped itself in its constructor`);
	const task = findCurrentTask()!;
	if (hasMaxActive === true) cell.lastUsed = task.clock.now() + FIRST_MESSAGE_MS;
	if (!allowsStaleReads(of) && !revalidations.has(cell)) expireConfirmation(cell, task.clock.now());
	if (timeout > 0) cell.idle = new IdleWatch(cell, timeout, task);
	return instance;
}
