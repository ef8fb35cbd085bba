/** Handles the calls for the actors that live in this thread. */
import { exploreWatch, isThenable, wait } from "@skein/kernel";
import type { ActorClass } from "@skein/registry";
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import {
	type ActorHead,
	actorGone,
	actorGoneWithoutStack,
	describeLastNode,
	type HeadOf,
	type LateHead,
	type MessageHead,
} from "./actor-call.js";
import { type ActorMethod, ActorTurn } from "./actor-cell.js";
import { ByClock } from "./by-clock.js";
import { addRunningTell } from "./cell-messages.js";
import { cellsOn } from "./describe-cells.js";
import { findMethod } from "./find-method.js";
import { findRecentCrash, isOwnMessage, refusalOf } from "./identity/early-crashes.js";
import { evictIdle, findIdle } from "./identity/evict-idle.js";
import { identityOf } from "./identity/identity.js";
import { mayHaveStates, moveOut } from "./identity/move-out.js";
import { releaseOf } from "./identity/outdated-nodes.js";
import { withRevisionCheck } from "./identity/revision-check.js";
import { pinThread, waitForTells } from "./identity/sent-tells.js";
import { awaitMessages, hasNewActor, saveIdle } from "./last-messages.js";
import { make, makeAll } from "./make-instance.js";
import { callLimits } from "./message-limits.js";
import { flushTells, takeUnreportedTells } from "./pending-tells.js";
import { unlessWithdrawn } from "./reminders/withdrawn-reminders.js";
import { afterRefusals, confirmEnd, fenceSender, inheritFences, isFenced, liftFence } from "./sender-fences.js";
import { whenStarted } from "./start-hooks.js";
import { fieldsOf } from "./state/saved-fields.js";
import { reportEarlyFailure, reportLateFailure } from "./tell-failures.js";
import { closedCells, killCell, stopAll, stopCell, ThreadSession, vacate } from "./thread-session.js";

/** By the clocks of their nodes, so that a simulated node that was killed leaves nothing behind. */
const sessions = new ByClock<Map<string, ThreadSession>>();

function sessionsOf({ clock }: RunningTask): Map<string, ThreadSession> {
	return sessions.get(clock) ?? sessions.set(clock, new Map());
}

export function runActor(of: ActorClass, head: ActorHead | LateHead, ...args: unknown[]): unknown {
	const task = findCurrentTask()!;
	switch (head[0]) {
		case "call":
		case "stream":
			return handleMessage(of, task, head, args);
		case "tell":
			return tell(of, task, head, args);
		default:
			return handleRequest(of, task, head, args);
	}
}

/** Handles the runtime's own requests. With these cases, `runActor` would be too large for V8 to inline. */
function handleRequest(
	of: ActorClass,
	task: RunningTask,
	head: Exclude<ActorHead | LateHead, MessageHead>,
	args: unknown[],
): unknown {
	switch (head[0]) {
		case "locate":
			return task.node;
		case "release":
			return releaseOf(of);
		case "limits":
			return callLimits(of) ?? {};
		case "started":
			return whenStarted(task, head[1]);
		case "make":
			return make(of, task, sessionsOf(task).get(head[2]), head, args);
		case "makeAll":
			return makeAll(of, task, sessionsOf(task).get(head[1]), head);
		case "made":
			return sessionsOf(task).get(head[1])?.starts.take(head[2]) ?? Promise.reject(actorGone(head[2]));
		case "holds":
			return holds(task, head);
		case "confirm":
			return confirmEnd(task, head[1]);
		case "stop":
			return stopCell(cellsOn(task).get(head[1]), task, head[2], head[3]);
		case "stopAll":
			return stopAll(head[1], task);
		case "kill":
			return killCell(cellsOn(task).get(head[1]), head[2]);
		case "move":
			return moveOut(cellsOn(task).get(head[1]), task);
		case "vacate":
			return vacate(head[1], head[2], task);
		case "dismiss":
			return sessionsOf(task).get(head[1])?.dismiss(task, head[2]);
		case "idle":
			return findIdle(task, head[1]);
		case "evict":
			return evictIdle(task, head[1], head[2]);
		case "flush":
			return flushTells(task);
		case "undelivered":
			return takeUnreportedTells(task).then((tells) => ({ states: 0, tells }));
		case "arrived":
			return waitForTells(task, head[1]);
		case "pin":
			return pinThread(task, head[1]);
		case "doubt":
			return sessionsOf(task)
				.get(head[1])
				?.revalidate(task.clock.now() + head[2], head[3]);
		case "unsaved":
			return sessionsOf(task).get(head[1])?.unsaved;
		case "stay":
			return runSession(task, head);
		case "rests":
			return sessionsOf(task).get(head[1])?.findIdleMark(head[2]);
		case "record":
			return sessionsOf(task).get(head[1])?.recordIdleSpans(head[2]);
		case "spans":
			return sessionsOf(task).get(head[1])?.takeIdleSpans();
		case "handled":
			return awaitMessages(sessionsOf(task).get(head[1]), task);
		case "save":
			return saveIdle(sessionsOf(task).get(head[1]), task, head[2]);
		case "leave":
			return leave(task, head);
		case "late":
			return runLate(of, task, head);
	}
}

function leave(task: RunningTask, [, name, mode, concurrency, isLastNode, delay = 0]: HeadOf<"leave">): unknown {
	if (isLastNode === true) task.unschedulable = describeLastNode(task.node);
	const session = sessionsOf(task).get(name);
	const begin = () => session?.leave(task, mode, concurrency);
	return delay > 0 && hasNewActor(session) ? wait(task.clock, delay).then(begin) : begin();
}

function holds(task: RunningTask, [, id, isFromHost]: HeadOf<"holds">): boolean | Promise<boolean | number> {
	const cell = cellsOn(task).get(id);
	if (isFromHost !== true) return afterRefusals(liftFence(task, id, isFromHost === false) ?? cell?.isOpen === true);
	// The host asks for a lookup, which then waits for the end of the actor.
	if (cell?.isStopping === true) cell.onMissed();
	return cell?.isOpen === true;
}

/** A message waits for its arguments when its turn has come. Later ones wait for it. */
function runLate(of: ActorClass, task: RunningTask, [, head, whole]: LateHead): unknown {
	// If the message never starts, nothing else handles a rejection of this promise.
	whole.catch(ignore);
	switch (head[0]) {
		case "call":
		case "stream":
			return handleMessage(of, task, head, whole);
		case "tell":
			tell(of, task, head, whole);
			// The sender retains its shared values until the call has ended, and recomputes any that are lost.
			return whole.then(ignore, ignore);
		default:
			return whole.then(([, ...args]) => (task.aborted ? undefined : task.enter(() => runActor(of, head, ...args))));
	}
}

const ignore = (): void => undefined;

const withLateArguments = (method: ActorMethod, task: RunningTask, whole: Promise<readonly unknown[]>): ActorMethod =>
	async function (this: unknown) {
		const [, ...args] = await whole;
		return task.aborted ? undefined : method.apply(this, args);
	};

/** The arguments, or a promise of them with the head. */
type MessageArguments = unknown[] | Promise<readonly unknown[]>;

function handleMessage(of: ActorClass, task: RunningTask, head: MessageHead, given: MessageArguments): unknown {
	// An array pattern would create an iterator.
	const { 0: kind, 1: id, 2: name, 3: chain, 4: client } = head;
	const cell = cellsOn(task).get(id);
	if (cell === undefined || (isFenced(task, id) && !cell.waitsFor(chain))) {
		fenceSender(task, id);
		throw refusalOf(id, cell === undefined ? findRecentCrash(id, task.clock) : undefined) ?? actorGoneWithoutStack(id);
	}
	if (cell.isStopping && closedCells.has(cell)) throw cell.gone(task);
	const { method: found, isConcurrent, tellLimit } = findMethod(of, name);
	const isWhole = Array.isArray(given);
	let method = isWhole ? found : withLateArguments(found, task, given);
	const args = isWhole ? given : [];
	if (exploreWatch.arrives !== undefined) {
		const actor = { cell, key: identityOf(id)?.key, hasState: (fieldsOf(cell)?.all.length ?? 0) > 0 };
		const message = { method: name, args: isWhole ? args : undefined, kind, isReentrant: isConcurrent };
		method = exploreWatch.arrives({ ...actor, ...message }, method);
	}
	const turn = new ActorTurn(cell, task, chain);
	turn.method = name;
	turn.client = client;
	if (chain !== undefined) method = unlessWithdrawn(turn, method);
	turn.isTell = kind === "tell";
	turn.isStream = kind === "stream";
	turn.isOwn = !cell.hasHandledMessage && isOwnMessage(cell, turn);
	if (turn.isTell) turn.limit = tellLimit;
	method = withRevisionCheck(turn, method);
	cell.idle?.called();
	if (cell.lastUsed !== undefined) cell.lastUsed = task.clock.now();
	if (isConcurrent || turn.isStream) return cell.beside(turn, method, args);
	return cell.send(turn, method, args);
}

/** No caller waits for the response, so an error is logged on the actor's node. */
function tell(of: ActorClass, task: RunningTask, head: MessageHead, given: MessageArguments): void {
	try {
		const result = handleMessage(of, task, head, given);
		if (!isThenable(result)) return;
		const { cell } = task.heir as ActorTurn;
		if (findMethod(of, head[2]).isConcurrent && mayHaveStates(cell)) addRunningTell(cell, result);
		result.then(undefined, (error: unknown) => reportLateFailure(of, task, head, error));
	} catch (error) {
		reportEarlyFailure(of, task, head, error);
	}
}

async function* runSession(
	task: RunningTask,
	[, name, home, key, queuedTells]: HeadOf<"stay">,
): ReturnType<ThreadSession["exits"]> {
	inheritFences(task);
	const session = new ThreadSession(home, key, task, queuedTells);
	sessionsOf(task).set(name, session);
	try {
		yield* session.exits(task);
	} finally {
		sessionsOf(task).delete(name);
	}
}
