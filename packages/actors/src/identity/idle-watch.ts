/** Deactivates a keyed actor that has had no call for its `idleTimeout`. The actors of a class in a thread share one timer. */
import { LinkedQueue, type QueueNode } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import { isReadingTopic } from "../topics/actor-readers.js";

/** An actor is checked this many times per timeout, so a call only has to set a flag. It ends at most one interval late. */
const CHECKS_PER_TIMEOUT = 8;
/** The call that has activated an actor is sent only afterwards. With a shorter timeout alone, a slow caller would miss every activation. */
const FIRST_MESSAGE_TIMEOUT_MS = 5_000;

export interface WatchedActor {
	/** Its class, and its owner in the thread. */
	readonly of: object;
	readonly stay: object;
	/** True if the actor accepts messages. */
	readonly isOpen: boolean;
	readonly isIdle: boolean;
	readonly hasHandledMessage: boolean;
	stop(drain: boolean, task: RunningTask): Promise<void>;
}

/** By session, and then by class. */
const queues = new WeakMap<object, Map<object, CheckQueue>>();

export class IdleWatch {
	/** The time of the next check. */
	due = 0;
	/** @internal True once the timeout has stopped the actor. */
	hasExpired = false;
	readonly #cell: WatchedActor;
	readonly #queue: CheckQueue;
	/** The context of the activation, in which the disposer runs. */
	readonly #context: RunningTask["context"];
	readonly #activatedAt: number;
	#node: QueueNode<IdleWatch> | undefined;
	#wasCalled = true;
	#idleChecks = 0;

	/** @param timeout in milliseconds */
	constructor(cell: WatchedActor, timeout: number, task: RunningTask) {
		const byClass = queues.get(cell.stay) ?? new Map<object, CheckQueue>();
		this.#queue = byClass.get(cell.of) ?? new CheckQueue(timeout / CHECKS_PER_TIMEOUT, task.successor());
		queues.set(cell.stay, byClass.set(cell.of, this.#queue));
		this.#cell = cell;
		this.#context = task.context;
		this.#activatedAt = task.clock.now();
		this.#node = this.#queue.add(this, this.#activatedAt);
	}

	called(): void {
		this.#wasCalled = true;
	}

	/** Called when the actor has ended, so that its memory is freed before the next check. */
	cancel(): void {
		if (this.#node !== undefined) this.#queue.watches.remove(this.#node);
		// A removed node still refers to its neighbours.
		this.#node = undefined;
	}

	check(now: number): void {
		this.#node = undefined;
		if (!this.#cell.isOpen) return;
		const wasIdle = !this.#wasCalled && this.#cell.isIdle;
		this.#wasCalled = false;
		this.#idleChecks = wasIdle ? this.#idleChecks + 1 : 0;
		const expectsMessage = !this.#cell.hasHandledMessage && now < this.#activatedAt + FIRST_MESSAGE_TIMEOUT_MS;
		// The check that found the last flag came up to one interval after the call.
		if (this.#idleChecks < CHECKS_PER_TIMEOUT || expectsMessage || isReadingTopic(this.#cell))
			this.#node = this.#queue.add(this, now);
		else {
			const task = this.#queue.task.successor();
			task.context = this.#context;
			this.hasExpired = true;
			void this.#cell.stop(false, task);
		}
	}
}

/** All its watches have the same interval, so they are due in the order in which they were added. */
class CheckQueue {
	readonly watches = new LinkedQueue<IdleWatch>();
	/** Disposers run in successors of it. */
	readonly task: RunningTask;
	readonly #interval: number;
	#isScheduled = false;

	constructor(interval: number, task: RunningTask) {
		this.#interval = interval;
		this.task = task;
	}

	add(watch: IdleWatch, now: number): QueueNode<IdleWatch> {
		watch.due = now + this.#interval;
		const node = this.watches.push(watch);
		if (!this.#isScheduled) this.#schedule();
		return node;
	}

	#schedule(): void {
		const { clock } = this.task;
		const due = this.watches.first?.due;
		this.#isScheduled = due !== undefined;
		// A timer may fire a fraction of a millisecond early.
		if (due !== undefined)
			clock.schedule(Math.max(0, due - clock.now()), () => this.#check(Math.max(due, clock.now())));
	}

	#check(now: number): void {
		const { watches } = this;
		// Each is checked at most once, even if the interval is too small to change `now`.
		for (let left = watches.size; left > 0 && watches.size > 0 && watches.first!.due <= now; left -= 1)
			watches.shift()!.check(now);
		this.#schedule();
	}
}
