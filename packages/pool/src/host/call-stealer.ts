/**
 * Decides whether nested calls may stay in the threads that make them, and takes them out of their `CallSlots` for idle threads and nodes.
 * A call that is taken continues as if its thread had sent it.
 *
 * S1  calls stay in a thread only while no other one is idle. So a task shares a thread with its parent only where the pool might put it.
 * S2  the oldest calls are taken first, because in a recursion they have the most work.
 * S3  calls stay only while the pool has some in flight, because otherwise nothing checks for blocked threads.
 * S4  a thread that has calls to give keeps the others. Each call that leaves starts a recursion of its own, and those would multiply.
 */
import { type Clock, type Frame, type PoolOwner, setFrameRemaining } from "@skein/kernel";
import { CallSlots, remainingUntil, SLOT_WORD } from "../ring/call-slots.js";
import { NO_QUOTA } from "./recycler.js";
import type { WorkerChannel } from "./worker-channel.js";

/** The part of a queue that each idle thread gets. */
const STEAL_SHARE = 1 / 8;

export interface CallStealerOptions {
	readonly owner: Pick<PoolOwner, "onUpcall" | "mayKeepCalls">;
	/** The clock of deadlines. */
	readonly clock: Clock;
	readonly queued: { readonly channels: readonly WorkerChannel[]; readonly hasBacklog: boolean };
	/** Whether calls are in flight. */
	isBusy(): boolean;
}

export class CallStealer {
	/** The threads whose tasks have made calls. */
	readonly queues: Map<WorkerChannel, CallSlots> = new Map();
	readonly #options: CallStealerOptions;

	constructor(options: CallStealerOptions) {
		this.#options = options;
	}

	/** Passes on a frame that a task has sent. */
	onUpcall(channel: WorkerChannel, frame: Frame): void {
		if (!this.queues.has(channel)) this.queues.set(channel, new CallSlots(channel.ends.slots!));
		this.#options.owner.onUpcall(channel, frame);
	}

	/** Called whenever a thread has reported something, and regularly while calls are in flight. */
	check(): void {
		if (!this.#readLoads()) return;
		const { owner, isBusy, queued } = this.#options;
		const { channels } = queued;
		const mayKeep = isBusy() && owner.mayKeepCalls?.() === true;
		const giving = new Set<WorkerChannel>();
		let idle = countIdle(queued);
		for (const [channel, slots] of this.queues) {
			if (!channel.hasNestedWork || idle === 0 || !mayKeep) continue;
			if (this.#take(channel, slots, idle * STEAL_SHARE, idle)) giving.add(channel);
			idle = countIdle(queued);
		}
		for (const [channel, slots] of this.queues) {
			const isUnneeded = idle <= Number(channel.isIdle) || giving.has(channel);
			const isOpen = mayKeep && isUnneeded && channel.quota === NO_QUOTA && channels.includes(channel);
			Atomics.store(slots.words, SLOT_WORD.open, Number(isOpen));
			// The thread sends them itself, unless it is blocked.
			if (isOpen || !channel.hasNestedWork) continue;
			Atomics.add(slots.words, SLOT_WORD.recalls, 1);
			this.#take(channel, slots, 1, 0);
		}
	}

	/** Returns false if no thread wants to keep calls. */
	#readLoads(): boolean {
		const hasOthers = this.#options.queued.channels.length > 1;
		let isWanted = false;
		for (const [channel, { words }] of this.queues) {
			if (channel.closed) this.queues.delete(channel);
			else if (Atomics.load(words, SLOT_WORD.wanted) === 1) {
				isWanted = true;
				// The second read sees the end of the work if the thread has missed the request to be woken.
				if (hasOthers) Atomics.store(words, SLOT_WORD.wake, Atomics.load(words, SLOT_WORD.busy));
				channel.setNestedWork(Atomics.load(words, SLOT_WORD.busy) === 1);
			}
		}
		return isWanted;
	}

	/** Returns true if the thread has more calls than `atLeast`. */
	#take(channel: WorkerChannel, slots: CallSlots, share: number, atLeast: number): boolean {
		const { owner, clock } = this.#options;
		const queued = slots.list();
		// A call must not overtake what its thread has sent before, such as the definition of its function, or a message.
		if (Atomics.load(slots.words, SLOT_WORD.sending) === 1 || channel.hasUnreadFrames) return queued.length > atLeast;
		for (const one of queued.slice(0, Math.max(atLeast, Math.ceil(share * queued.length)))) {
			const { frame, deadline = 0 } = slots.take(one) ?? {};
			// The thread may have begun to send them itself.
			if (frame === undefined && atLeast === 0) break;
			if (frame === undefined) continue;
			if (deadline !== 0) setFrameRemaining(frame.view, 0, remainingUntil(deadline, clock.now()));
			owner.onUpcall(channel, frame);
		}
		return queued.length > atLeast;
	}
}

/** The number of threads that could start a new call now. */
const countIdle = ({ channels, hasBacklog }: CallStealerOptions["queued"]): number =>
	hasBacklog ? 0 : channels.reduce((count, { isIdle }) => count + Number(isIdle), 0);
