/** Answers the calls for the actors that live in this thread. */
import { type Clock, errorMessage, exploreWatch, isSkeinError, isThenable } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import { callHere, findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { type ActorHead, actorGone, type LateHead, type MessageHead } from "./actor-call.js";
import { ActorCell, type ActorMethod, ActorTurn } from "./actor-cell.js";
import { ActorStay, vacate } from "./actor-stay.js";
import { cellsOn } from "./describe-cells.js";
import { findMethod } from "./find-method.js";
import { countDeadLetter } from "./home-calls.js";
import { beginIdentity } from "./identity/begin-identity.js";
import { identityOf } from "./identity/identity.js";
import { moveOut } from "./identity/move-out.js";
import { withRevisionCheck } from "./identity/revision-check.js";
import { classLimits } from "./message-limits.js";
import { flushTells } from "./pending-tells.js";
import { construct, runStartHooks } from "./start-hooks.js";
import { fieldsOf } from "./state/saved-fields.js";

type HeadOf<K> = Extract<ActorHead, readonly [K, ...unknown[]]>;

/** By the clocks of their nodes, so that a simulated node that was killed leaves nothing behind. */
const stays = new WeakMap<Clock, Map<string, ActorStay>>();

function staysOf({ clock }: RunningTask): Map<string, ActorStay> {
	const here = stays.get(clock) ?? new Map<string, ActorStay>();
	stays.set(clock, here);
	return here;
}

export function runActor(of: ActorClass, head: ActorHead | LateHead, ...args: unknown[]): unknown {
	const task = findCurrentTask()!;
	switch (head[0]) {
		case "call":
		case "stream":
			return answer(of, task, head, args);
		case "tell":
			return tell(of, task, head, args);
		case "locate":
			return task.node;
		case "make":
			return make(of, task, head, args);
		case "holds":
			return cellsOn(task).get(head[1])?.isOpen === true;
		case "stop":
			return cellsOn(task).get(head[1])?.stop(head[2], task);
		case "kill":
			return cellsOn(task).get(head[1])?.end({ reason: "killed" });
		case "move":
			return moveOut(cellsOn(task).get(head[1]), task);
		case "vacate":
			return vacate(head[1], head[2], task);
		case "flush":
			return flushTells(task);
		case "doubt":
			return staysOf(task)
				.get(head[1])
				?.doubt(task.clock.now() + head[2], head[3]);
		case "unsaved":
			return staysOf(task).get(head[1])?.unsaved;
		case "stay":
			return stay(task, head);
		case "rests":
			return staysOf(task).get(head[1])?.rests;
		case "leave":
			return staysOf(task).get(head[1])?.leave(task, head[2], head[3]);
		case "late":
			return runLate(of, task, head);
	}
}

/** A message waits for its arguments when its turn has come. Later ones wait behind it. */
function runLate(of: ActorClass, task: RunningTask, [, head, whole]: LateHead): unknown {
	// If the message never begins, nobody else looks at this promise.
	whole.catch(ignore);
	switch (head[0]) {
		case "call":
		case "stream":
			return answer(of, task, head, whole);
		case "tell":
			tell(of, task, head, whole);
			// The sender keeps its shared values until the call has ended, and has lost ones computed again.
			return whole.then(ignore, ignore);
		default:
			return whole.then(([, ...args]) => (task.aborted ? undefined : task.enter(() => runActor(of, head, ...args))));
	}
}

const ignore = (): void => undefined;

const withWhole = (method: ActorMethod, task: RunningTask, whole: Promise<readonly unknown[]>): ActorMethod =>
	async function (this: unknown) {
		const [, ...args] = await whole;
		return task.aborted ? undefined : method.apply(this, args);
	};

/** The arguments, or a promise of them with the head. */
type Given = unknown[] | Promise<readonly unknown[]>;

function answer(of: ActorClass, task: RunningTask, [kind, id, name, chain]: MessageHead, given: Given): unknown {
	const cell = cellsOn(task).get(id);
	if (cell === undefined) throw actorGone(id);
	const { method: found, isBeside } = findMethod(of, name);
	const isWhole = Array.isArray(given);
	let method = isWhole ? found : withWhole(found, task, given);
	const args = isWhole ? given : [];
	if (exploreWatch.arrives !== undefined) {
		const actor = { cell, key: identityOf(id)?.key, hasState: (fieldsOf(cell)?.all.length ?? 0) > 0 };
		const message = { method: name, args: isWhole ? args : undefined, kind, isReentrant: isBeside };
		method = exploreWatch.arrives({ ...actor, ...message }, method);
	}
	const turn = new ActorTurn(cell, task, chain);
	turn.method = name;
	method = withRevisionCheck(turn, method);
	turn.isTell = kind === "tell";
	if (turn.isTell) turn.limit = classLimits(of).timeout;
	cell.idle?.called();
	if (isBeside || kind === "stream") return cell.beside(turn, method, args);
	return cell.send(turn, method, args);
}

/** Nobody waits for the answer, so an error is told where the actor lives. */
function tell(of: ActorClass, task: RunningTask, head: MessageHead, given: Given): void {
	try {
		const result = answer(of, task, head, given);
		if (!isThenable(result)) return;
		result.then(undefined, (error: unknown) => {
			// The actor may have ended while the message waited.
			if (isGone(error, head[1])) void callHere().spawnFn(countDeadLetter).outcome();
			else sayFailed(of, task, head, error);
		});
	} catch (error) {
		// The caller looks for the actor elsewhere.
		if (isGone(error, head[1])) throw error;
		if (isSkeinError(error, "SKEIN_ACTOR_MAILBOX_FULL")) void callHere().spawnFn(countDeadLetter).outcome();
		sayFailed(of, task, head, error);
	}
}

function sayFailed(of: ActorClass, task: RunningTask, [, , method]: MessageHead, error: unknown): void {
	task.log(`${requireActor(of).id}: ${method}: ${errorMessage(error)} (no caller is waiting for the reply)`);
}

function make(
	of: ActorClass,
	task: RunningTask,
	[, id, name, generation, mayRestart = false]: HeadOf<"make">,
	args: unknown[],
): Promise<void> | undefined {
	const stay = staysOf(task).get(name);
	if (stay === undefined) throw actorGone(id);
	const isIdentity = identityOf(id) !== undefined;
	const awaited = cellsOn(task).get(id);
	const options = { id, name: requireActor(of).id, node: task.node, generation, of, stay };
	const cell =
		awaited?.isStarting === true ? awaited : new ActorCell({ ...options, isReplaceable: isIdentity || mayRestart });
	new ActorTurn(cell, task);
	cell.generation = generation;
	try {
		const hooks = construct(cell, () => (isIdentity ? beginIdentity(of, cell, args as never) : new of(...args)));
		stay.add(cell);
		if (hooks.length > 0) return runStartHooks(cell, task, hooks);
	} catch (error) {
		// This also ends the timers of the constructor. Messages that wait for the instance look for the actor again.
		cell.isStarting = true;
		cell.end({ reason: "crashed", error });
		throw error;
	}
	if (cell === awaited) cell.started(generation);
	return undefined;
}

async function* stay(task: RunningTask, [, name, home, key]: HeadOf<"stay">): ReturnType<ActorStay["news"]> {
	const made = new ActorStay(home, key, task);
	staysOf(task).set(name, made);
	try {
		yield* made.news(task);
	} finally {
		staysOf(task).delete(name);
	}
}

const isGone = (error: unknown, actor: string): boolean =>
	isSkeinError(error, "SKEIN_ACTOR_GONE") && error.details.actor === actor;
