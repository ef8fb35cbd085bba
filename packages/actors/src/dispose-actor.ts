/** The last phase of an actor that stops: its reentrant methods finish, and then its disposer runs. Both have the limits of the class. */
import type { ActorClass } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import { describeActor } from "./cell-errors.js";
import type { BesideTasks } from "./cell-messages.js";
import { runHook, waitWithin } from "./hook-limits.js";
import { identityOf } from "./identity/identity.js";
import { classLimits } from "./message-limits.js";

interface StoppingActor {
	readonly id: string;
	readonly name: string;
	readonly of: ActorClass;
	readonly instance: Partial<AsyncDisposable & Disposable>;
	readonly outcome: ActorEnd | undefined;
	/** Set here to reject later saves of code that is still running. */
	isReplaced: boolean;
}

interface LastWork {
	readonly beside: BesideTasks | undefined;
	/** Runs after the reentrant methods, also if they have timed out. It has no time limit. */
	readonly beforeDispose: (() => Promise<void>) | undefined;
}

/** Resolves with how the actor has ended. */
export async function dispose(
	actor: StoppingActor,
	task: RunningTask,
	{ beside, beforeDispose }: LastWork,
): Promise<ActorEnd> {
	const { timeout, stopGrace } = classLimits(actor.of);
	try {
		try {
			await (beside && waitWithin(task, { what: "a reentrant method", timeout, stopGrace }, beside.settled()));
		} finally {
			if (beforeDispose !== undefined) await task.successor().enter(beforeDispose);
		}
		if (actor.outcome === undefined) await runDisposer(actor, task);
		return { reason: "stopped" };
	} catch (error) {
		actor.isReplaced = true;
		return { reason: "crashed", error };
	}
}

async function runDisposer(actor: StoppingActor, task: RunningTask): Promise<void> {
	const { instance } = actor;
	const disposer = instance[Symbol.asyncDispose] ?? instance[Symbol.dispose];
	if (disposer === undefined) return;
	const { timeout, hookTimeout, stopGrace } = classLimits(actor.of);
	// A spawned actor blocks no key, and its supervisor or the shutdown may allow it more time. So the default limit only warns.
	const isEnforced = timeout > 0 || hookTimeout === 0 || identityOf(actor.id) !== undefined;
	const warning = isEnforced ? undefined : task.clock.schedule(hookTimeout, () => warnOfDisposer(actor, task));
	try {
		const limits = { what: "the disposer", timeout: isEnforced ? hookTimeout : 0, stopGrace };
		await runHook(task, limits, () => disposer.call(instance));
	} finally {
		warning?.cancel();
	}
}

function warnOfDisposer(actor: StoppingActor, task: RunningTask): void {
	if (actor.outcome !== undefined) return;
	const after = classLimits(actor.of).hookTimeout;
	const message = `${describeActor(actor)}: the disposer is still running after ${after} ms. Set \`timeout\` on the class to limit it`;
	task.enter(() => process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_TASK_DEADLINE" }));
}
