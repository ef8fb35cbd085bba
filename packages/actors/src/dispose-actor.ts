/**
 * The last phase of an actor that stops: its reentrant methods finish, and then its disposer runs.
 *
 * `runTimeout` limits both from their start. `timeout` is the limit of calls, and programs rely on clean-ups that take longer. So it counts
 * only from when a message waits for the next activation of the key. A slow disposer otherwise causes a warning.
 */
import { isThenable, untilAborted } from "@skein/kernel";
import type { ActorClass } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorEnd } from "./actor-call.js";
import { describeActor, warnOfDelay } from "./cell-errors.js";
import { type ConcurrentTasks, hasRunningTells, waitForRunningTells } from "./cell-messages.js";
import { outboxes } from "./events/open-outboxes.js";
import { runHook, waitWithin } from "./hook-limits.js";
import { identityOf } from "./identity/identity.js";
import { reportSentTells } from "./identity/sent-tells.js";
import { classLimits, toPromise } from "./message-limits.js";
import { endSubscriptions, hasSubscriptions } from "./topics/actor-readers.js";

interface StoppingActor {
	readonly id: string;
	readonly name: string;
	readonly of: ActorClass;
	readonly stay: { readonly key: number };
	readonly instance: Partial<AsyncDisposable & Disposable>;
	readonly outcome: ActorEnd | undefined;
	readonly writes: Promise<void> | undefined;
	/** Set here to reject later saves of code that is still running. */
	isReplaced: boolean;
}

interface PendingWork {
	readonly concurrent: ConcurrentTasks | undefined;
	/** Runs after the reentrant methods, also if they have timed out. It has no time limit. */
	readonly beforeDispose: (() => Promise<void>) | undefined;
}

const ABANDONED_ADVICE =
	". It is abandoned, and changes that it has not saved yet are lost. To give it more time, raise `stopGrace` of the class";

/** For each keyed actor that stops, fires when a message waits for its next activation. */
const activationWaits = new WeakMap<object, AbortController>();

function activationWaitOf(actor: object): AbortController {
	const controller = activationWaits.get(actor) ?? new AbortController();
	activationWaits.set(actor, controller);
	return controller;
}

/** Starts the `timeout` of the clean-up, because it blocks the key. */
export const awaitNextActivation = (actor: object): void => activationWaitOf(actor).abort();

/** Returns how the actor has ended. */
export function dispose(actor: StoppingActor, task: RunningTask, work: PendingWork): ActorEnd | Promise<ActorEnd> {
	const { instance } = actor;
	const mayHaveDisposer = Symbol.asyncDispose in instance || Symbol.dispose in instance;
	const hasWork = work.concurrent !== undefined || work.beforeDispose !== undefined || actor.writes !== undefined;
	// Only keyed actors have events, and tells to report.
	const isKeyed = identityOf(actor.id) !== undefined;
	if (mayHaveDisposer || hasWork || isKeyed || hasSubscriptions(actor)) return cleanUp(actor, task, work);
	return { reason: "stopped" };
}

async function cleanUp(
	actor: StoppingActor,
	task: RunningTask,
	{ concurrent, beforeDispose }: PendingWork,
): Promise<ActorEnd> {
	const { hookTimeout, stopGrace } = classLimits(actor.of);
	try {
		try {
			await (concurrent && waitForMethods(actor, task, concurrent));
			if (hasRunningTells(actor)) warnOfTells(actor, task, await waitForRunningTells(actor, task, stopGrace));
			concurrent?.forgetTells();
			// The tells may have called back meanwhile.
			if (concurrent !== undefined) await waitForMethods(actor, task, concurrent);
		} finally {
			if (beforeDispose !== undefined) await task.successor().enter(beforeDispose);
		}
		let end: ActorEnd = { reason: "stopped" };
		try {
			if (actor.outcome === undefined) await runDisposer(actor, task);
		} catch (error) {
			// After a timeout nothing may delay the end. After any other error, the pending saves must still finish.
			if (task.aborted) throw error;
			end = { reason: "crashed", error };
		}
		if (hasSubscriptions(actor)) await endSubscriptions(actor);
		// The next activation must load what was saved without `await`, too. Errors go to the code that requested the write.
		const writes = actor.outcome === undefined ? actor.writes?.catch(() => undefined) : undefined;
		if (writes !== undefined) await waitWithin(task, { what: "a save", timeout: hookTimeout, stopGrace }, writes);
		const events = outboxes.get(actor)?.flush();
		if (events !== undefined) await waitWithin(task, { what: "a broadcast", timeout: hookTimeout, stopGrace }, events);
		if (end.reason === "crashed") actor.isReplaced = true;
		const reported = reportSentTells(actor, task);
		if (reported !== undefined) await reported;
		return end;
	} catch (error) {
		actor.isReplaced = true;
		return { reason: "crashed", error };
	}
}

function waitForMethods(actor: StoppingActor, task: RunningTask, concurrent: ConcurrentTasks): Promise<unknown> {
	const { timeout, stopGrace } = classLimits(actor.of);
	const limits = { what: "a reentrant method", timeout, stopGrace };
	const methods = concurrent.settled();
	return Promise.race([methods, untilLimited(actor).then(() => waitWithin(task, limits, methods))]);
}

export const disposerOf = ({ instance }: StoppingActor): (() => unknown) | undefined =>
	instance[Symbol.asyncDispose] ?? instance[Symbol.dispose];

async function runDisposer(actor: StoppingActor, task: RunningTask): Promise<void> {
	const { instance } = actor;
	const disposer = disposerOf(actor);
	if (disposer === undefined) return;
	const { hookTimeout, stopGrace, hasRunTimeout } = classLimits(actor.of);
	const limits = { what: "the disposer", timeout: hookTimeout, stopGrace, advice: ABANDONED_ADVICE };
	if (hasRunTimeout) return runHook(task, limits, () => disposer.call(instance));
	const result = task.enter(() => toPromise(disposer.call(instance)));
	if (!isThenable(result)) return;
	const warning = hookTimeout === 0 ? undefined : task.clock.schedule(hookTimeout, () => warnOfDisposer(actor, task));
	try {
		await Promise.race([result, untilLimited(actor).then(() => runHook(task, limits, () => result))]);
	} finally {
		warning?.cancel();
	}
}

/** Resolves when the limits of the class start to count, which may be never. */
async function untilLimited(actor: StoppingActor): Promise<void> {
	if (!classLimits(actor.of).hasRunTimeout) await untilAborted(activationWaitOf(actor).signal);
}

function warnOfTells(actor: StoppingActor, task: RunningTask, count: number): void {
	if (count === 0 || actor.outcome !== undefined) return;
	const what =
		count === 1
			? "a reentrant method that `tell` has started is"
			: `${count} reentrant methods that \`tell\` has started are`;
	const message = `${describeActor(actor)} ends while ${what} still running. Later changes of its state are lost. To wait longer, raise \`stopGrace\` of the class`;
	warnOfDelay(task, message);
}

function warnOfDisposer(actor: StoppingActor, task: RunningTask): void {
	if (actor.outcome !== undefined) return;
	const after = classLimits(actor.of).hookTimeout;
	const message = `${describeActor(actor)}: the disposer is still running after ${after} ms. Set \`runTimeout\` on the class to limit it`;
	warnOfDelay(task, message);
}
