/**
 * Prevents an activation from responding from an outdated state when another one may have existed concurrently, as after a network partition.
 * While it is in doubt, a message starts only after the store has confirmed the revision. Otherwise this costs no request.
 */
import { findCurrentTask } from "@skein/runtime/seam";
import type { ActorCell, ActorMethod, ActorTurn } from "../actor-cell.js";
import { fieldsOf } from "../state/saved-fields.js";
import { type Doubt, doubts } from "./doubts.js";

/** Returns the method for a message that arrives now. If the state is outdated, the activation ends and the caller finds the next one. */
export function withRevisionCheck(turn: ActorTurn, method: ActorMethod): ActorMethod {
	const known = doubts.get(turn.cell);
	if (known === undefined) return method;
	known.arrived += 1;
	const number = known.arrived;
	return async function (this: unknown, ...args: unknown[]) {
		if (number > known.checked) await check(turn.cell, known);
		return turn.task.aborted ? undefined : method.apply(this, args);
	};
}

async function check(cell: ActorCell, known: Doubt): Promise<void> {
	const task = findCurrentTask()!;
	const [{ arrived }, isLast] = [known, task.clock.now() >= known.until];
	const isCurrent = await fieldsOf(cell)?.isCurrent();
	if (isCurrent === false) {
		void cell.stop(false, task);
		throw cell.gone(task);
	}
	// Without a response from the store the actor continues, and the next message asks again.
	if (isCurrent === undefined) return;
	known.checked = Math.max(known.checked, arrived);
	if (isLast && doubts.get(cell) === known) doubts.delete(cell);
}
