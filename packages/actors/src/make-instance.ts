/** Creates the instances of actors in this thread, at the request of their home. */
import { type ActorClass, requireActor } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import { actorGone, type HeadOf } from "./actor-call.js";
import { ActorCell, ActorTurn } from "./actor-cell.js";
import { cellsOn } from "./describe-cells.js";
import { activateInstance } from "./identity/activate-instance.js";
import { identityOf } from "./identity/identity.js";
import { holdMessages } from "./identity/sent-tells.js";
import { BatchedStarts } from "./make-batches.js";
import { construct, runStartHooks } from "./start-hooks.js";
import { MisreadState } from "./state/loaded-record.js";
import type { ThreadSession } from "./thread-session.js";

export function make(
	of: ActorClass,
	task: RunningTask,
	session: ThreadSession | undefined,
	head: HeadOf<"make">,
	args: unknown[],
	isRetry = false,
): Promise<void> | undefined {
	const { 1: id, 3: generation, 4: mayRestart = false, 5: predecessors, 6: epoch } = head;
	if (session === undefined) throw actorGone(id);
	const isKeyed = identityOf(id) !== undefined;
	const awaited = cellsOn(task).get(id);
	const isReplaceable = isKeyed || mayRestart;
	const options = { id, name: requireActor(of).id, node: task.node, generation, of, stay: session, isReplaceable };
	const cell = awaited?.isStarting === true ? awaited : new ActorCell(options);
	new ActorTurn(cell, task);
	cell.generation = generation;
	if (epoch !== undefined) session.epochs.set(cell, epoch);
	if (predecessors !== undefined) holdMessages(cell, predecessors);
	try {
		const hooks = construct(cell, () => (isKeyed ? activateInstance(of, cell, args as never) : new of(...args)));
		session.add(cell);
		if (hooks.length > 0) return runStartHooks(cell, task, hooks);
	} catch (error) {
		// This also ends the timers of the constructor. Messages that wait for the instance look for the actor again.
		cell.isStarting = true;
		const mayRetry = error instanceof MisreadState && !isRetry;
		cell.end(mayRetry ? { reason: "stopped" } : { reason: "crashed", error });
		if (mayRetry) return make(of, task, session, head, args, true);
		throw error;
	}
	if (cell === awaited) cell.started(generation);
	return undefined;
}

export function makeAll(
	of: ActorClass,
	task: RunningTask,
	session: ThreadSession | undefined,
	[, name, actors]: HeadOf<"makeAll">,
): unknown {
	// Without the session, each actor fails as it would alone.
	const starts = session?.starts ?? new BatchedStarts();
	return starts.makeAll(task, actors, (own, actor) =>
		make(of, own, session, ["make", actor[0], name, 1, actor[1]], actor.slice(2)),
	);
}
