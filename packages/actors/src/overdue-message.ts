/** What happens to an actor whose running message has outlasted its grace period while others wait for it (A5 in actor-cell.ts). */
import { SkeinError } from "@skein/kernel";
import type { ActorClass } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import { describeActor, warnOfDelay } from "./cell-errors.js";
import { classLimits } from "./message-limits.js";

export interface Replacement<Cell> {
	/** The messages wait there until the home has created the instance. */
	readonly cell: Cell;
	/** Why the actor is restarted, as a human-readable message. */
	readonly why: string;
}

interface BlockedActor<Cell> {
	readonly id: string;
	readonly name: string;
	readonly of: ActorClass;
	readonly isReplaceable: boolean;
	readonly isOpen: boolean;
	isReplaced: boolean;
	end(end: ActorEnd, next?: Replacement<Cell>): void;
}

interface OverdueMessage {
	readonly task: RunningTask;
	/** Undefined for a timer callback. */
	readonly method: string | undefined;
}

/** @param createNext returns the cell of the next instance, which takes over the mailbox */
export function replaceOrWarn<Cell>(
	actor: BlockedActor<Cell>,
	{ task, method }: OverdueMessage,
	createNext: (task: RunningTask) => Cell,
): void {
	const who = describeActor(actor);
	const what = method === undefined ? "a timer callback" : `the method ${method}`;
	const why = `${what} is still running ${classLimits(actor.of).stopGrace} ms after it was asked to stop`;
	if (actor.isReplaceable) {
		actor.isReplaced = true;
		// An actor that is being stopped is not replaced. If it is keyed, the next call activates it again.
		const next = actor.isOpen ? { cell: createNext(task), why: `${who} is restarted: ${why}` } : undefined;
		actor.end({ reason: "crashed", error: new SkeinError("SKEIN_TASK_DEADLINE", `${who}: ${why}`) }, next);
	} else {
		const advice = "Set `restart` to have the actor restarted in this case";
		warnOfDelay(task, `${who}: ${why}, and its mailbox is blocked. ${advice}`);
	}
}
