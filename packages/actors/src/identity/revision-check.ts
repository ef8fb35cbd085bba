/**
 * Prevents an activation from responding from an outdated state when another one may have existed concurrently, as after a network partition.
 * While it needs revalidation, a message starts only after the store has confirmed the revision. Otherwise this costs no request.
 * For a class with `staleReads: false`, a confirmation also expires.
 * If the store does not respond, the revalidation stays due. The message then starts with a warning, or fails if the class has `staleReads: false`.
 */
import { type Clock, errorMessage, SkeinError, waitAtMost } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import { findCurrentTask } from "@skein/runtime/seam";
import type { ActorOptions } from "../actor.js";
import type { ActorMethod, ActorTurn } from "../actor-cell.js";
import { describeActor } from "../cell-errors.js";
import { runWithin, toPromise } from "../message-limits.js";
import { fieldsOf } from "../state/saved-fields.js";
import { waitForStore } from "../store-waits.js";
import { expireConfirmation, findRevalidation, type Revalidation, revalidations } from "./revalidation.js";

const WARNING_INTERVAL_MS = 60_000;
/** When this thread has last warned of a class. By the clocks of the nodes, because simulated nodes share a thread. */
const warnedAt = new WeakMap<Clock, Map<ActorClass, number>>();

/** Returns the method for a message that arrives now. If the state is outdated, the activation ends and the caller finds the next one. */
export function withRevisionCheck(turn: ActorTurn, method: ActorMethod): ActorMethod {
	const revalidation = findRevalidation(turn.cell, turn.task.clock);
	return revalidation === undefined ? method : withCheck(turn, method, revalidation);
}

function withCheck(turn: ActorTurn, method: ActorMethod, revalidation: Revalidation): ActorMethod {
	revalidation.arrived += 1;
	const number = revalidation.arrived;
	// If the check used up the time limit of a tell, nobody would learn that the method has not run. So each gets the whole limit.
	const { task, limit } = turn;
	turn.limit = 0;
	return async function (this: unknown, ...args: unknown[]) {
		if (number > revalidation.checked) await check(turn, revalidation, limit);
		if (task.aborted) return undefined;
		return limit === 0 ? method.apply(this, args) : runWithin(task, limit, () => toPromise(method.apply(this, args)));
	};
}

/** @param limit in milliseconds. With 0, only the deadline of the message applies */
async function compare({ cell, task }: ActorTurn, limit: number): Promise<boolean | { error: unknown } | undefined> {
	const ask = () => fieldsOf(cell)?.isCurrent();
	if (limit === 0) return ask();
	const response = await waitAtMost(task.clock, limit, Promise.all([task.detached(ask)]));
	return response === false ? { error: `no response within ${limit} ms` } : response[0];
}

async function check(turn: ActorTurn, revalidation: Revalidation, limit: number): Promise<void> {
	const { cell } = turn;
	const task = findCurrentTask()!;
	const [{ arrived }, startedAt] = [revalidation, task.clock.now()];
	const isCurrent = await waitForStore(turn, compare(turn, limit));
	if (isCurrent === false) {
		void cell.stop(false, task);
		throw cell.gone(task);
	}
	if (isCurrent === undefined || (isCurrent !== true && task.aborted)) return;
	if (isCurrent !== true) return onUnconfirmed(turn, isCurrent.error);
	revalidation.checked = Math.max(revalidation.checked, arrived);
	if (startedAt < revalidation.until || revalidations.get(cell) !== revalidation) return;
	if (allowsStaleReads(cell.of)) revalidations.delete(cell);
	else expireConfirmation(cell, startedAt);
}

export const allowsStaleReads = (of: ActorClass): boolean =>
	Boolean((requireActor(of).options as ActorOptions).staleReads ?? true);

function onUnconfirmed({ cell, task: { clock }, isTell }: ActorTurn, error: unknown): void {
	const code = "SKEIN_ACTOR_STATE_UNCONFIRMED";
	const what = `${describeActor(cell)} has a state that may be outdated, and the store did not confirm its revision (${errorMessage(error)})`;
	const staleReads = allowsStaleReads(cell.of);
	// Nobody could retry a tell. It has no response, and the store refuses a save from an outdated state.
	if (!staleReads && !isTell)
		throw new SkeinError(code, `${what}. The method has not run; call it again when the store is back`, {
			cause: error,
		});
	const warned = warnedAt.get(clock) ?? new Map<ActorClass, number>();
	if (clock.now() < (warned.get(cell.of) ?? Number.NEGATIVE_INFINITY) + WARNING_INTERVAL_MS) return;
	warnedAt.set(clock, warned.set(cell.of, clock.now()));
	const remedy = staleReads ? ". To fail its calls instead, set @actor({ staleReads: false })" : "";
	process.emitWarning(
		`${what}. It handles ${staleReads ? "messages" : "tells"} from memory, and checks again before each one${remedy}`,
		{ type: "SkeinWarning", code },
	);
}
