/**
 * What `currentTask()` returns to an item of a chunk. Items that read only what is the same for all of them still share a call.
 * An item that uses more becomes the chunk's last one, and so has the task to itself.
 */
import type { RunningTask } from "./running-task.js";
import type { CurrentTask, OutputType } from "./task-roles.js";

export class ItemTask implements CurrentTask {
	readonly #task: RunningTask;
	#isUsed = false;
	/** The item's position in its chunk, once it has returned and the next one has the task. */
	#endedAs: number | undefined;
	#successor: RunningTask | undefined;

	constructor(task: RunningTask) {
		this.#task = task;
	}

	/** Whether the item needs the task for itself. This and `end` are static, so that the item cannot reach them. */
	static isUsed(item: ItemTask): boolean {
		return item.#isUsed;
	}

	/** From now on, this object stands for a task that has ended. */
	static end(item: ItemTask, position: number): void {
		item.#endedAs = position;
	}

	get node(): string {
		return this.#task.node;
	}

	get attempt(): number {
		return this.#task.attempt;
	}

	get fencingToken(): number | undefined {
		return this.#task.fencingToken;
	}

	get gpus(): readonly number[] {
		return this.#task.gpus;
	}

	get id(): string {
		const { id } = this.#use();
		return this.#endedAs === undefined ? id : `${id}.${this.#endedAs}`;
	}

	get signal(): AbortSignal {
		return this.#use().signal;
	}

	get deadline(): number | undefined {
		return this.#use().deadline;
	}

	report(progress: unknown): void {
		if (this.#endedAs === undefined) this.#use().report(progress);
	}

	log(...data: unknown[]): void {
		this.#use().log(...data);
	}

	output<T extends ArrayBufferView>(Type: OutputType<T>, length: number, options?: { readonly zeroed?: boolean }): T {
		return this.#use().output(Type, length, options);
	}

	#use(): RunningTask {
		this.#isUsed = true;
		if (this.#endedAs === undefined) return this.#task;
		this.#successor ??= this.#task.successor();
		return this.#successor;
	}
}
