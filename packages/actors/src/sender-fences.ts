/**
 * Prevents a message from overtaking an earlier one that has to be sent again, when the next instance starts at the same address meanwhile.
 *
 * F1  after a refusal the thread refuses all messages of that sender for that actor, until the sender asks whether the thread `holds` the
 *     actor. It asks that after its last message in flight, and then sends the refused ones again in order.
 * F2  a thread that replaces another refuses all messages of the senders that had messages or fences there (`CallerTable`). A sender that
 *     has read a response of the new thread has also read all those of the old one, and lifts that fence with `confirm`.
 * F3  the response to `holds` follows all refusals. Those of a mailbox are rejected promises, so they leave only with the microtasks.
 *
 * A fence that the sender does not know of, for example after an aborted call, only makes it send one message twice. A call that a stopping
 * actor waits for passes the fence.
 */
import { afterMicrotasks } from "@skein/kernel";
import type { AddressedSpawns, RunningTask } from "@skein/runtime/seam";
import type { ActorEntry } from "./actor-call.js";
import { ByClock } from "./by-clock.js";

/** A sender that has crashed never lifts its fences, but one that is blocked does so late. So they expire only if there are many. */
const MAX_FENCES_BEFORE_SWEEP = 10_000;
const FENCE_TIMEOUT_MS = 60_000;

interface Fence {
	neededAt: number;
	readonly release: (() => void) | undefined;
}

class Fences {
	/** By the id of the actor, and by the origin of the sending thread. */
	readonly byActor = new Map<string, Map<number, Fence>>();
	hasStaleSenders = false;
	#size = 0;
	#sweptAt = 0;

	add(message: RunningTask, actor: string): void {
		const { callers, clock } = message.host;
		const caller = message.callerOrigin;
		const now = clock.now();
		const senders = this.byActor.get(actor) ?? new Map<number, Fence>();
		const known = senders.get(caller);
		if (known !== undefined) known.neededAt = now;
		else {
			this.byActor.set(actor, senders.set(caller, { neededAt: now, release: callers?.retain(caller) }));
			this.#size += 1;
			if (this.#size > MAX_FENCES_BEFORE_SWEEP && now - this.#sweptAt >= FENCE_TIMEOUT_MS) this.#sweep(now);
		}
	}

	lift(sender: number, actor: string): void {
		const senders = this.byActor.get(actor);
		senders?.get(sender)?.release?.();
		if (senders?.delete(sender) === true) this.#size -= 1;
		if (senders?.size === 0) this.byActor.delete(actor);
	}

	#sweep(now: number): void {
		this.#sweptAt = now;
		for (const [actor, senders] of this.byActor)
			for (const [sender, { neededAt }] of senders) if (now - neededAt >= FENCE_TIMEOUT_MS) this.lift(sender, actor);
	}
}

/** By the clocks of their nodes, because simulated nodes share a thread. */
const fences = new ByClock<Fences>();

const fencesOf = ({ clock }: RunningTask): Fences => fences.get(clock) ?? fences.set(clock, new Fences());

/** @param message the task of the message that is refused */
export const fenceSender = (message: RunningTask, actor: string): void => fencesOf(message).add(message, actor);

export const isFenced = (message: RunningTask, actor: string): boolean => {
	const here = fences.get(message.clock);
	if (here === undefined) return false;
	if (here.hasStaleSenders && message.host.callers?.isStale(message.callerOrigin) === true) return true;
	return here.byActor.size > 0 && here.byActor.get(actor)?.has(message.callerOrigin) === true;
};

/** Called with the task of a session, and so before its actors start (F2). */
export function inheritFences(session: RunningTask): void {
	if (session.host.callers?.predecessor === undefined) return;
	// That caller is the node's main thread, which is the first to know of the end of a thread.
	session.host.callers.confirm(session.callerOrigin);
	fencesOf(session).hasStaleSenders = true;
}

/**
 * Returns the thread whose end the sender has yet to confirm, if there is one.
 * @param canConfirm false for a sender of 0.3.0, for which this lifts both fences
 */
export function liftFence(request: RunningTask, actor: string, canConfirm: boolean): number | undefined {
	const { callers, clock } = request.host;
	const caller = request.callerOrigin;
	fences.get(clock)?.lift(caller, actor);
	if (!canConfirm) callers?.confirm(caller);
	return callers?.isStale(caller) === true ? callers.predecessor : undefined;
}

/** Delays the response to a sender's `holds` (F3). */
export const afterRefusals = <T>(response: T): Promise<T> =>
	new Promise((resolve) => afterMicrotasks(() => resolve(response)));

/** Does nothing if another thread has ended since. */
export function confirmEnd({ host, callerOrigin }: RunningTask, thread: number): void {
	if (host.callers?.predecessor === thread) host.callers.confirm(callerOrigin);
}

/** The sender's part. If a request fails, a fence may stay. The next message is then refused, which leads here again. */
export async function askToLiftFences(thread: AddressedSpawns, entry: ActorEntry, actor: string): Promise<void> {
	const response = await thread.spawnFn(entry, ["holds", actor, false]).outcome();
	if (response.status === "ok" && typeof response.value === "number")
		await thread.spawnFn(entry, ["confirm", response.value]).outcome();
}
