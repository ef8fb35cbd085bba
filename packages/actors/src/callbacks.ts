/** Decides whether a call that a stopping actor waits for may enter its mailbox. */
import type { RunningTask } from "@skein/runtime/seam";
import { type CallChain, hasLink } from "./actor-call.js";
import { isFenced } from "./sender-fences.js";

interface Stopping {
	readonly id: string;
	waitsFor(chain: CallChain | undefined): boolean;
}

interface Call {
	readonly cell: Stopping;
	readonly task: RunningTask;
	readonly chain: CallChain | undefined;
}

/** By the cell of an actor, the number of the message that has stopped it. The later calls of that message are meant for the next instance. */
export const stoppedBy: WeakMap<object, number> = new WeakMap();

/**
 * A call must not overtake a message of its thread that was refused.
 * @param running the number of the message that blocks the mailbox. If that waits for the call, the mailbox reports the deadlock
 */
export function mayEnterMailbox({ cell, task, chain }: Call, running: number | undefined): boolean {
	const isFrom = (message: number | undefined): boolean => hasLink(chain, cell.id, (number) => number === message);
	return cell.waitsFor(chain) && !isFrom(stoppedBy.get(cell)) && (isFrom(running) || !isFenced(task, cell.id));
}
