/**
 * Runs the callbacks of `currentActor().onStart()` between the constructor and the first message.
 *
 * O1  the callbacks run in the order of their registration. Messages, streams and timers wait for all of them.
 * O2  a callback that fails or exceeds the limits of the class fails the start, as a constructor does. Waiting calls get its error.
 * O3  the home learns that a spawned actor has started only afterwards, so a supervisor starts its next child then.
 * O4  a keyed actor counts as active at once, because nodes do not hand over their directory during an activation.
 * O5  an uncaught error or a stop by the keyed actor itself also fails its start. After any other end, its callers would activate it again.
 */
import { SkeinError, untilAborted, wait } from "@skein/kernel";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { actorGone } from "./actor-call.js";
import { type ActorCell, ActorTurn } from "./actor-cell.js";
import { describeActor } from "./cell-errors.js";
import { cellsOn } from "./describe-cells.js";
import { runHook } from "./hook-limits.js";
import { identityOf } from "./identity/identity.js";
import { classLimits } from "./message-limits.js";

type StartHook = () => unknown;

/** How often, and how many times, a keyed actor that failed to start looks for a caller to give the error to. */
const CALLER_POLL_MS = 100;
const MAX_CALLER_POLLS = 20;

/** The actor whose constructor is running. */
let constructing: { readonly cell: ActorCell; readonly hooks: StartHook[] } | undefined;

/** @throws SKEIN_CONFIG_INVALID */
export function onStart(cell: ActorCell, hook: StartHook): void {
	const invalid = (why: string) => new SkeinError("SKEIN_CONFIG_INVALID", `${cell.name}: onStart() ${why}`);
	if (typeof hook !== "function") throw invalid("expects a function");
	if (constructing === undefined) throw invalid("can only be called while the actor's constructor runs");
	// Another cell holds an unused instance, which only reveals the names of the state fields.
	if (constructing.cell === cell) constructing.hooks.push(hook);
}

/** Creates the instance of the cell, and returns the callbacks that its constructor registered. */
export function construct(cell: ActorCell, create: () => object): readonly StartHook[] {
	const hooks: StartHook[] = [];
	constructing = { cell, hooks };
	try {
		cell.instance = create();
	} finally {
		constructing = undefined;
	}
	return hooks;
}

/**
 * Settles when the home may give callers the address of the actor.
 * @param task the call by which the home creates the actor, or a successor of it
 */
export async function runStartHooks(cell: ActorCell, task: RunningTask, hooks: readonly StartHook[]): Promise<void> {
	const own = task.successor();
	const isCall = !task.isOver;
	const { hookTimeout: timeout, stopGrace } = classLimits(cell.of);
	const isKeyed = identityOf(cell.id) !== undefined;
	cell.isStarting = !isKeyed;
	cell.hold(new ActorTurn(cell, own));
	const interrupted = new Promise<never>((_, fail) => {
		if (isKeyed) cell.birth = { isUnwanted: false, fail };
	});
	const finished = runHook(own, { what: "onStart", timeout, stopGrace }, async () => {
		for (const hook of hooks) if (cell.outcome === undefined && cell.birth?.isUnwanted !== true) await hook();
	});
	if (isKeyed) {
		Promise.race([interrupted, finished]).then(
			() => cell.started(cell.generation),
			(error: unknown) => failActivation(cell, own, error),
		);
		return;
	}
	await Promise.race([finished.catch((error: unknown) => cell.failStart(error)), untilAborted(cell.signal)]);
	// An uncaught error from the constructor has failed the call, so the home has given up on this instance.
	if (isCall && task.isOver) cell.end({ reason: "lost" });
	if (cell.outcome === undefined) return cell.started(cell.generation);
	throw cell.outcome.error ?? new SkeinError("SKEIN_ACTOR_GONE", `the actor ${cell.name} ended while it was starting`);
}

/** Waits for `onStart` as a reentrant method does, and runs nothing. */
export function whenStarted(task: RunningTask, id: string): unknown {
	const cell = cellsOn(task).get(id);
	if (cell === undefined) throw actorGone(id);
	return cell.beside(new ActorTurn(cell, task), () => undefined, []);
}

/** Returns true if a keyed actor ends itself while it starts. Its activation then fails. */
export function refuseActivation(id: string): boolean {
	const turn = findCurrentTask()?.heir;
	if (!(turn instanceof ActorTurn) || turn.cell.id !== id || turn.cell.birth === undefined) return false;
	const { birth } = turn.cell;
	birth.isUnwanted = true;
	birth.fail?.(new SkeinError("SKEIN_ACTOR_GONE", `${describeActor(turn.cell)} stopped itself in onStart`));
	return true;
}

/** The first messages may still be in flight. If they found no actor, their callers would activate it again and never see the error. */
async function failActivation(cell: ActorCell, { clock }: RunningTask, error: unknown): Promise<void> {
	for (let poll = 0; poll < MAX_CALLER_POLLS && cell.isOpen; poll += 1) {
		await wait(clock, CALLER_POLL_MS);
		if (cell.hasCallers) break;
	}
	cell.failStart(error);
}
