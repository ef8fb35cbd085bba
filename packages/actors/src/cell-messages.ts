/** Keeps the messages of an actor: those that wait, and those that run beside the others. */
import { isThenable, LinkedQueue } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";

interface Waiting<M> {
	readonly message: M;
	readonly resolve: (value: unknown) => void;
	readonly reject: (error: unknown) => void;
}

/** The messages that wait, in their order. */
export class MessageQueue<M> {
	readonly #messages = new LinkedQueue<Waiting<M>>();
	readonly #onEmpty: (() => void)[] = [];

	get size(): number {
		return this.#messages.size;
	}

	/** Resolves with the answer to the message. */
	push(message: M): Promise<unknown> {
		return new Promise((resolve, reject) => this.#messages.push({ message, resolve, reject }));
	}

	/** Returns the messages that wait, in their order. */
	messages(): M[] {
		return Array.from(this.#messages, ({ message }) => message);
	}

	/** Returns undefined if no message waits. */
	take(): Waiting<M> | undefined {
		const next = this.#messages.shift();
		if (next === undefined) this.release();
		return next;
	}

	/** Resolves when somebody takes a message and none is left. */
	emptied(): Promise<void> {
		return new Promise((resolve) => this.#onEmpty.push(resolve));
	}

	/** Nobody takes messages any longer. */
	release(): void {
		for (const resolve of this.#onEmpty.splice(0)) resolve();
	}

	refuse(why: () => unknown): void {
		for (let next = this.#messages.shift(); next !== undefined; next = this.#messages.shift()) next.reject(why());
	}
}

/** Keeps the tasks that run beside the messages of an actor: reentrant methods, and streams, which last as long as their readers want. */
export class BesideTasks {
	/** The tasks with what their methods returned. Nobody tells when a stream is over, so some of these may be. */
	readonly #tasks = new Map<RunningTask, unknown>();
	/** When there are so many, those that are over are removed. */
	#limit = 16;
	#onFail = (): void => undefined;

	add(task: RunningTask, result: unknown): void {
		if (this.#tasks.size >= this.#limit) this.#limit = 16 + 2 * this.#running;
		this.#tasks.set(task, result);
		if (!isThenable(result)) return;
		const over = (): void => void this.#tasks.delete(task);
		result.then(over, over);
	}

	get isEmpty(): boolean {
		return this.#running === 0;
	}

	/** Resolves when the methods that run now are done, or have failed. It does not wait for streams. */
	async settled(): Promise<void> {
		const failed = new Promise<void>((resolve) => {
			this.#onFail = resolve;
		});
		await Promise.race([Promise.allSettled(this.#tasks.values()), failed]);
	}

	/** All callers get the error at once. */
	fail(error: Error): void {
		for (const task of this.#tasks.keys()) task.fail(error);
		this.#tasks.clear();
		this.#onFail();
	}

	get #running(): number {
		for (const task of this.#tasks.keys()) if (task.isOver) this.#tasks.delete(task);
		return this.#tasks.size;
	}
}
