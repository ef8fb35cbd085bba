/** What the last node asks of a thread before its actors leave. See last-calls.ts. */
import type { RunningTask } from "@skein/runtime/seam";
import { type ActorCell, ActorTurn } from "./actor-cell.js";
import { identityOf } from "./identity/identity.js";
import { hasUnsavedState } from "./identity/move-out.js";
import { fieldsOf } from "./state/saved-fields.js";
import { waitForStore } from "./store-waits.js";
import type { ThreadSession } from "./thread-session.js";

/** Resolves when the messages that run or wait now have ended. */
export async function awaitMessages(session: ThreadSession | undefined, task: RunningTask): Promise<void> {
	const busy = [...(session?.untilLeaving() ?? [])].filter(({ isOpen, messages }) => isOpen && messages > 0);
	await Promise.allSettled(busy.map((cell) => sendOwn(cell, task, () => undefined)));
}

export const hasNewActor = (session: ThreadSession | undefined): boolean =>
	session?.untilLeaving().some(({ id, hasHandledMessage }) => !hasHandledMessage && !identityOf(id)) === true;

/** Saves changed states until the actors leave. Saves that fail here are then retried, and reported. */
export async function saveIdle(
	session: ThreadSession | undefined,
	task: RunningTask,
	concurrency: number,
): Promise<void> {
	const queue = session?.untilLeaving() ?? [];
	const save = (turn: ActorTurn) => waitForStore(turn, fieldsOf(turn.cell)?.saveChanges());
	const work = async (): Promise<void> => {
		for (const cell of queue)
			if (cell.isOpen && cell.messages === 0 && hasUnsavedState(cell))
				await sendOwn(cell, task, save).catch(() => undefined);
	};
	await Promise.all(Array.from({ length: concurrency }, work));
}

/** Runs `action` as a message of the actor, after those in its mailbox. */
async function sendOwn(cell: ActorCell, task: RunningTask, action: (turn: ActorTurn) => unknown): Promise<void> {
	const turn = new ActorTurn(cell, task.successor());
	await turn.task.enter(() => cell.send(turn, () => action(turn), []));
}
