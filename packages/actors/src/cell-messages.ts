/** The messages of an actor: those in its mailbox, and those that run concurrently. */
import { isThenable, LinkedQueue, waitAtMost } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { ActorMethod, Turn } from "./turn.js";

export interface Message<T> {
	readonly turn: T;
	readonly method: ActorMethod;
	readonly args: unknown[];
	/** True if it bypasses the mailbox, and is queued only because there is no instance yet. */
	readonly isConcurrent?: boolean;
	/** @internal True if it does not count toward the limit of the mailbox (store-waits.ts). */
	readonly isExempt?: boolean;
}

interface QueuedMessage<M> {
	readonly message: M;
	readonly resolve: (value: unknown) => void;
	readonly reject: (error: unknown) => void;
}

/** The mailbox: a FIFO queue of messages. */
export class Mailbox<M extends Message<{ readonly isTell: boolean }>> {
	readonly #messages = new LinkedQueue<QueuedMessage<M>>();
	readonly #onEmpty: (() => void)[] = [];
	readonly #tells: Int32Array | undefined;
	/** @internal How many of its messages are exempt from the limit. */
	exempt = 0;

	/** @param tells counts the queued tells of all mailboxes of the session */
	constructor(tells: Int32Array | undefined) {
		this.#tells = tells;
	}

	get size(): number {
		return this.#messages.size;
	}

	/** Resolves with the response to the message. */
	push(message: M): Promise<unknown> {
		this.#count(message, 1);
		return new Promise((resolve, reject) => this.#messages.push({ message, resolve, reject }));
	}

	/** Returns the queued messages in order. */
	messages(): M[] {
		return Array.from(this.#messages, ({ message }) => message);
	}

	/** Returns undefined if the queue is empty. */
	take(): QueuedMessage<M> | undefined {
		const next = this.#messages.shift();
		if (next === undefined) this.release();
		else this.#count(next.message, -1);
		return next;
	}

	/** Removes the messages that have waited only for the instance, and returns them in order. */
	takeConcurrent(): QueuedMessage<M>[] {
		const taken: QueuedMessage<M>[] = [];
		for (let left = this.size; left > 0; left -= 1) {
			const next = this.#messages.shift()!;
			if (next.message.isConcurrent === true) {
				this.#count(next.message, -1);
				taken.push(next);
			} else this.#messages.push(next);
		}
		return taken;
	}

	/** Resolves when `take` finds the queue empty. */
	emptied(): Promise<void> {
		return new Promise((resolve) => this.#onEmpty.push(resolve));
	}

	/** Resolves `emptied`, because no more messages will be taken. */
	release(): void {
		for (const resolve of this.#onEmpty.splice(0)) resolve();
	}

	refuse(why: (message: M) => unknown): void {
		for (let next = this.#messages.shift(); next !== undefined; next = this.#messages.shift()) {
			this.#count(next.message, -1);
			next.reject(why(next.message));
		}
	}

	#count({ turn, isExempt }: M, change: 1 | -1): void {
		if (isExempt === true) this.exempt += change;
		if (turn.isTell && this.#tells !== undefined) this.#tells[0]! += change;
	}
}

/** Runs a message that has left the mailbox in its task, and passes on its result. */
export function startQueued<M extends Message<{ readonly task: RunningTask }>>(
	{ message, resolve, reject }: QueuedMessage<M>,
	run: (message: M) => unknown,
): void {
	const { task } = message.turn;
	try {
		// The caller may have aborted the message while it was queued.
		resolve(task.aborted ? undefined : task.enter(() => run(message)));
	} catch (error) {
		reject(error);
	}
}

/**
 * Tracks the tasks that run concurrently with the messages of an actor: reentrant methods, and streams, which last as long as they are
 * read.
 */
export class ConcurrentTasks {
	/** The tasks with what their methods returned. A stream does not report its end, so some of these may have finished. */
	readonly #tasks = new Map<RunningTask, unknown>();
	/** The numbers of the tells whose methods still run. `isEmpty` removes their tasks. */
	#tells: Set<number> | undefined;
	/** At this size, finished tasks are removed. */
	#pruneAtSize = 16;
	#added = 0;
	#onFail = (): void => undefined;

	/**
	 * Returns `result`.
	 * @param isStream the result may then be a promise of the generator, which settles long before the stream ends
	 */
	add(task: RunningTask, result: unknown, isStream: boolean): unknown {
		if (this.#tasks.size >= this.#pruneAtSize) this.#prune();
		this.#tasks.set(task, result);
		this.#added += 1;
		if (isStream || !isThenable(result)) return result;
		const { isTell, number } = task.heir as Turn<never>;
		if (isTell) this.#tells = (this.#tells ?? new Set<number>()).add(number);
		const onSettled = (): void => {
			this.#tasks.delete(task);
			this.#tells?.delete(number);
		};
		result.then(onSettled, onSettled);
		return result;
	}

	get isEmpty(): boolean {
		// The task of a tell is over at once, and its method may loop until the actor has ended.
		for (const task of this.#tasks.keys()) if (task.isOver) this.#tasks.delete(task);
		return this.#tasks.size === 0;
	}

	/** Whether the message with this number is a method that still runs. */
	has(number: number): boolean {
		for (const [{ heir }, result] of this.#tasks) {
			const turn = heir as Turn<never>;
			if (turn.number === number) return !turn.isStream && isThenable(result);
		}
		return this.#tells?.has(number) === true;
	}

	/** Called when the actor no longer waits for the methods of tells, so that their later calls go to the next instance. */
	forgetTells(): void {
		this.#tells = undefined;
	}

	/** Resolves when the methods are done or have failed, including those that start meanwhile. It does not wait for streams. */
	async settled(): Promise<void> {
		const failed = new Promise<void>((resolve) => {
			this.#onFail = resolve;
		});
		for (let seen = -1; seen !== this.#added;) {
			seen = this.#added;
			await Promise.race([Promise.allSettled(this.#tasks.values()), failed]);
		}
	}

	/** All callers get the error at once. */
	fail(error: Error): void {
		for (const task of this.#tasks.keys()) task.fail(error);
		this.#tasks.clear();
		this.forgetTells();
		this.#onFail();
	}

	/** A tell whose method still runs stays, and removes itself. */
	#prune(): void {
		for (const [task, result] of this.#tasks)
			if (task.isOver && !((task.heir as Turn<never>).isTell && isThenable(result))) this.#tasks.delete(task);
		this.#pruneAtSize = 16 + 2 * this.#tasks.size;
	}
}

/**
 * The reentrant methods that `tell` has started in actors with states, and that still run. Their tasks have ended at once, so
 * nothing else shows that they may still change a state.
 */
const runningTells = new WeakMap<object, Set<PromiseLike<unknown>>>();

export function addRunningTell(actor: object, result: PromiseLike<unknown>): void {
	const results = runningTells.get(actor) ?? new Set();
	runningTells.set(actor, results.add(result));
	const remove = (): void => {
		results.delete(result);
		if (results.size === 0) runningTells.delete(actor);
	};
	result.then(remove, remove);
}

export const hasRunningTells = (actor: object): boolean => runningTells.has(actor);

/** Returns how many still run after the grace period. The wait is limited, because such a method may loop until its actor has ended. */
export async function waitForRunningTells(actor: object, { clock }: RunningTask, grace: number): Promise<number> {
	await waitAtMost(clock, grace, Promise.allSettled(runningTells.get(actor) ?? []));
	return runningTells.get(actor)?.size ?? 0;
}
