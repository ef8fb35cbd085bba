/** The thread's part of `actors.maxActive`: it finds idle keyed actors, and deactivates them. */
import { errorMessage, isSkeinError } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { IdleActor } from "../actor-call.js";
import type { ActorCell } from "../actor-cell.js";
import { describeActor } from "../cell-errors.js";
import { cellsOn } from "../describe-cells.js";
import { hasSubscriptions, isReadingTopic } from "../topics/actor-readers.js";
import { Evacuation, mayHaveStates } from "./move-out.js";

/** An actor whose state could not be saved is tried again after this time. */
const RETRY_DELAY_MS = 30_000;

/** A value does not activate an actor. So a subscriber whose class has no idle timeout has to stay. */
const isListening = (cell: ActorCell): boolean =>
	cell.idle === undefined ? hasSubscriptions(cell) : isReadingTopic(cell);

/** Returns at most `count` actors, the longest idle first. */
export function findIdle(task: RunningTask, count: number): IdleActor[] {
	const now = task.clock.now();
	const idle: IdleActor[] = [];
	for (const cell of cellsOn(task).values()) {
		const { id, lastUsed, isOpen, isIdle } = cell;
		if (lastUsed !== undefined && lastUsed <= now && isOpen && isIdle && !isListening(cell))
			idle.push({ id, lastUsed });
	}
	return idle.sort((one, other) => one.lastUsed - other.lastUsed).slice(0, count);
}

/** Resolves with true when the actor has saved its changed states and ended. It stays if it was used after `lastUsed`. */
export async function evictIdle(task: RunningTask, id: string, lastUsed: number): Promise<boolean> {
	const cell = cellsOn(task).get(id);
	const isUnused = (now: ActorCell): boolean => now.lastUsed === lastUsed && !isListening(now);
	if (cell === undefined || !isUnused(cell) || !cell.isIdle) return false;
	if (!mayHaveStates(cell)) return cell.stop(false, task).then(() => true);
	try {
		return await new Evacuation(task, false).end(cell, isUnused);
	} catch (error) {
		cell.lastUsed = task.clock.now() + RETRY_DELAY_MS;
		// A conflict has stopped the actor already.
		const isLost = isSkeinError(error, "SKEIN_ACTOR_STATE_CONFLICT");
		const what = isLost ? "has lost its unsaved changes" : "stays active beyond actors.maxActive";
		task.log(`${describeActor(cell)} ${what}, because its state could not be saved: ${errorMessage(error)}`);
		return false;
	}
}
