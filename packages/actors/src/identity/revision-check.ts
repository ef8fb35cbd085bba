/**
 * Keeps an activation from answering from an outdated state when another one may have existed beside it, as after a network partition.
 * While it is in doubt, a message starts only after the store has confirmed the revision. Otherwise this costs no request.
 */
import { findCurrentTask } from "@skein/runtime/seam";
import type { ActorCell, ActorMethod, ActorTurn } from "../actor-cell.js";
import { fieldsOf } from "../state/saved-fields.js";

interface Doubt {
	/** The first check that starts after this time ends the doubt. */
	until: number;
	/** How many messages have arrived in doubt, and how many of them had arrived when the last successful check started. */
	arrived: number;
	checked: number;
}

const doubts = new WeakMap<ActorCell, Doubt>();

export function doubt(cell: ActorCell, until: number): void {
	const before = doubts.get(cell)?.until ?? 0;
	// A new object, so that a check which is in flight does not end this doubt.
	doubts.set(cell, { until: Math.max(before, until), arrived: 0, checked: 0 });
}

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
		throw cell.gone();
	}
	// Without an answer from the store the actor goes on, and the next message asks again.
	if (isCurrent === undefined) return;
	known.checked = Math.max(known.checked, arrived);
	if (isLast && doubts.get(cell) === known) doubts.delete(cell);
}
