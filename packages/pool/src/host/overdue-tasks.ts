/**
 * Reclaims threads from tasks that do not stop. A task that was asked to stop has a grace period, and its call is
 * completed at the end of it.
 *
 * O1  if the event loop of the thread is responsive, the thread completes the call, and abandons the function.
 * O2  if it is blocked, the thread is ended. This happens only if the task that blocks it was asked to stop, and its
 *     grace period is over. So a long calculation that nobody has stopped is safe in the same thread.
 * O3  nothing here costs a call that ends in time.
 * O4  if another task blocks the thread, or native code does and nobody can say for which task, the call completes
 *     without its thread.
 * O5  with `replaceBlocked`, the thread is ended in the second case, too, once native code has held it for a whole grace
 *     period, so that its other calls settle. That is not the default, because the native call may belong to a healthy task.
 *     Without it, a warning says why those calls wait.
 * O6  only the thread knows the deadlines of its direct calls. It is asked once it has been blocked for the shortest of their timeouts.
 *     If native code keeps it from responding for long, a warning says so, because nobody can tell whether a call is overdue.
 * O7  an abandoned task may enter native code after its call has completed. If no other task runs in that thread, and
 *     calls wait there, the thread is ended after the same time as for a loop.
 */

import {
	AbortMode,
	bareFrame,
	type Clock,
	FrameKind,
	type PoolCall,
	type PoolCallChannel,
	type Timer,
} from "@skein/kernel";
import type { AskThreads } from "./ask-threads.js";

/** The interval between two checks of a thread. If it has read nothing in between, its event loop is blocked. */
const CHECK_INTERVAL_MS = 100;
/** While nothing changes, the interval backs off up to this. */
const MAX_DELAY_MS = 2_000;
/** A task whose call has settled before its function had ended may block its thread for this many milliseconds. */
const ABANDONED_GRACE_MS = 10_000;
/** Native code may block a thread with direct calls for this many milliseconds without a warning. It is their default timeout. */
const DIRECT_STALL_MS = 30_000;

/** O5 applies after this many consecutive queries without a response. On a loaded machine, a single one may time out. */
const MIN_MISSED_PROBES = 2;

/** A call that was asked to stop. */
interface Stopping {
	readonly grace: number;
	/** When its grace period ends, by the pool's clock. */
	readonly due: number;
}

/** What is known of a thread as long as its heartbeat stays the same. */
interface Stall {
	readonly heartbeat: number;
	readonly since: number;
	missedProbes: number;
	isReported?: boolean;
}

export interface OverdueChannel extends PoolCallChannel {
	/** Undefined if the tasks run in this thread. */
	readonly worker: { readonly threadId: number } | undefined;
	readonly closed: boolean;
	readonly ring: {
		/** Changes when the event loop of the thread has run after `nudge`. */
		readonly heartbeat: number;
		/** The number of abandoned tasks in the thread: their calls have settled, but their functions still run. */
		readonly left: number;
		/** In milliseconds (O6). 0 or absent if the thread has no direct calls. */
		readonly watchAfter?: number;
		/** When the direct task that has not reached its first await is overdue. */
		readonly overdueAt?: number;
	};
	/** The id of the call whose nested task the thread is starting. -1 or absent if there is none. */
	readonly nestedRoot?: number;
	nudge(): void;
	/** Reads what the thread has sent. */
	poll(): void;
	hasStarted(call: PoolCall): boolean;
}

export interface OverdueOwner<L extends OverdueChannel> {
	channels(): readonly L[];
	calls(): readonly PoolCall[];
	/** Ends the thread. `call` is the one whose task blocks it, if that is known. */
	end(channel: L, call: PoolCall | undefined): void;
	/** Completes a call that its thread still has (O4). */
	release(call: PoolCall): void;
	/** Whether O5 applies. */
	readonly replaceBlocked?: boolean | undefined;
}

export class OverdueTasks<L extends OverdueChannel> {
	readonly #owner: OverdueOwner<L>;
	readonly #clock: Clock;
	readonly #queryThreads: AskThreads;
	readonly #stopping = new Map<PoolCall, Stopping>();
	readonly #stalls = new WeakMap<L, Stall>();
	/** Calls whose threads were instructed to abandon them. */
	readonly #givenUp = new WeakSet<PoolCall>();
	/** The heartbeat of each channel when it was nudged last. */
	#heartbeats = new Map<L, number>();
	#delayMs = CHECK_INTERVAL_MS;
	#timer: Timer | undefined;
	#armedFor = Number.POSITIVE_INFINITY;

	constructor(owner: OverdueOwner<L>, clock: Clock, queryThreads: AskThreads) {
		this.#owner = owner;
		this.#clock = clock;
		this.#queryThreads = queryThreads;
	}

	/** Called when a call that has started was asked to stop. It has `grace` milliseconds. */
	onAbortRequested(call: PoolCall, grace: number): void {
		if (grace === Number.POSITIVE_INFINITY) return;
		const due = this.#clock.now() + grace;
		this.#stopping.set(call, { grace, due });
		// The abort that was just sent changes the heartbeat of a thread that is not blocked.
		if (call.channel !== undefined) this.#stallOf(call.channel as L);
		this.#arm(due);
	}

	/** Called when a call that was asked to stop completes. */
	onResponse(call: PoolCall): void {
		this.#stopping.delete(call);
	}

	/** Called when a thread has tasks that were abandoned, or direct calls. */
	watch(): void {
		if (this.#timer === undefined) this.#arm(this.#clock.now() + this.#delayMs);
	}

	stop(): void {
		this.#timer?.cancel();
		this.#stopping.clear();
	}

	#arm(at: number): void {
		if (at >= this.#armedFor) return;
		this.#timer?.cancel();
		this.#armedFor = at;
		this.#timer = this.#clock.schedule(Math.max(0, Math.ceil(at - this.#clock.now())), () => void this.#poll());
	}

	async #poll(): Promise<void> {
		const now = this.#clock.now();
		const overdue = [...this.#stopping].filter(([, { due }]) => due <= now).map(([call]) => call);
		const hasOverdue = (channel: L): boolean =>
			channel.ring.left > 0 || overdue.some((call) => call.channel === channel);
		const suspects = this.#owner
			.channels()
			.filter((channel) => !channel.closed && (hasOverdue(channel) || Boolean(channel.ring.watchAfter)));
		const blocked = suspects.filter(
			(channel) =>
				channel.worker !== undefined &&
				(hasOverdue(channel) || now - this.#stallOf(channel).since >= channel.ring.watchAfter!) &&
				this.#heartbeats.get(channel) === channel.ring.heartbeat,
		);
		for (const call of overdue) this.#giveUp(call);
		const seen = this.#heartbeats;
		this.#heartbeats = new Map(suspects.map((channel) => [channel, channel.ring.heartbeat]));
		for (const channel of suspects) channel.nudge();
		const isNew = suspects.some((channel) => !seen.has(channel));
		this.#delayMs = isNew ? CHECK_INTERVAL_MS : Math.min(2 * this.#delayMs, MAX_DELAY_MS);
		if (blocked.length > 0) await this.#diagnose(blocked);
		this.#timer = undefined;
		this.#armedFor = Number.POSITIVE_INFINITY;
		const later = [...this.#stopping.values()].map(({ due }) => due).filter((due) => due > now);
		if (suspects.length > 0) later.push(this.#clock.now() + this.#delayMs);
		if (later.length > 0) this.#arm(later.reduce((first, due) => Math.min(first, due)));
	}

	/** Instructs the thread to complete the call now, whatever its task does. */
	#giveUp(call: PoolCall): void {
		if (this.#givenUp.has(call)) return;
		this.#givenUp.add(call);
		call.channel?.send(bareFrame(FrameKind.abort, call.id, AbortMode.kill));
	}

	async #diagnose(channels: readonly L[]): Promise<void> {
		const tasks = await this.#queryThreads(channels.map(({ worker }) => worker!.threadId));
		const now = this.#clock.now();
		for (const channel of channels) {
			if (channel.closed || channel.ring.heartbeat !== this.#heartbeats.get(channel)) continue;
			channel.poll();
			const task = tasks.get(channel.worker!.threadId);
			const sent = this.#owner.calls().filter((call) => call.channel === channel);
			const begun = sent.filter((call) => channel.hasStarted(call));
			const isOver = (call: PoolCall): boolean => (this.#stopping.get(call)?.due ?? Number.POSITIVE_INFINITY) <= now;
			// A thread in native code cannot reply. A task that has not reached its first await is the one that runs, though.
			const blocks = begun.find(({ id, phase }) =>
				task === undefined ? phase === "sent" || id === channel.nestedRoot : id === task.call,
			);
			// If the thread cannot report what blocks it, or if that is not a call, it must be idle otherwise.
			const isEnough =
				blocks === undefined
					? (task?.left ?? 0) >= ABANDONED_GRACE_MS || (begun.length > 0 && begun.every(isOver))
					: isOver(blocks);
			const stall = this.#stallOf(channel);
			stall.missedProbes = task === undefined && blocks === undefined ? stall.missedProbes + 1 : 0;
			const overdue = begun.filter(isOver);
			const isHeld = this.#isHeldByNativeCode(channel, overdue);
			const isAbandoned = begun.length === 0 && sent.length > 0 && this.#isHeldByAbandonedTask(channel);
			const { overdueAt = Number.POSITIVE_INFINITY } = channel.ring;
			if (isAbandoned || (task?.isOverdue ?? overdueAt <= now)) this.#owner.end(channel, undefined);
			else if (isEnough || (isHeld && this.#owner.replaceBlocked === true)) this.#owner.end(channel, blocks);
			else {
				if (isHeld) warnOfStall(stall, describeHeld(begun.length - overdue.length));
				else if (channel.ring.watchAfter && this.#isUnresponsive(channel, DIRECT_STALL_MS))
					warnOfStall(stall, DIRECT_STALL);
				for (const call of overdue) this.#owner.release(call);
			}
		}
	}

	/** O5. */
	#isHeldByNativeCode(channel: L, overdue: readonly PoolCall[]): boolean {
		return overdue.some((call) => this.#isUnresponsive(channel, this.#stopping.get(call)!.grace));
	}

	/** O7. */
	#isHeldByAbandonedTask(channel: L): boolean {
		const { left, watchAfter = 0 } = channel.ring;
		return this.#isUnresponsive(channel, ABANDONED_GRACE_MS) && left > 0 && watchAfter === 0;
	}

	/** Whether the thread has been blocked for so many milliseconds, and cannot say by what. */
	#isUnresponsive(channel: L, milliseconds: number): boolean {
		const { since, missedProbes } = this.#stallOf(channel);
		return missedProbes >= MIN_MISSED_PROBES && this.#clock.now() - since >= milliseconds;
	}

	#stallOf(channel: L): Stall {
		const { heartbeat } = channel.ring;
		const known = this.#stalls.get(channel);
		if (known?.heartbeat === heartbeat) return known;
		const stall = { heartbeat, since: this.#clock.now(), missedProbes: 0 };
		this.#stalls.set(channel, stall);
		return stall;
	}
}

const describeHeld = (waiting: number): string =>
	`native code has blocked a worker thread for the whole grace period of an aborted task, and ${waiting} other ${waiting === 1 ? "call waits" : "calls wait"} there until it returns. The code may belong to any of these tasks. Set pool.replaceBlocked to replace such a thread, so that its calls settle`;

const DIRECT_STALL = `native code has blocked a worker thread for ${DIRECT_STALL_MS / 1_000} s, and the actors and calls of that thread wait until it returns. Use an asynchronous API, or move the native call into a distributed function`;

function warnOfStall(stall: Stall, message: string): void {
	if (stall.isReported === true) return;
	stall.isReported = true;
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_TASK_STARVED" });
}
