/** The direct tasks that await something. Their ids come from a `SlotTable`, so an array can replace a `Map`, which rehashes all the time. */
import { SLOT_MASK } from "@skein/kernel";
import type { RunningTask } from "./running-task.js";

export class TasksBySlot {
	size = 0;
	readonly #tasks: (RunningTask | undefined)[] = [];

	get(id: number): RunningTask | undefined {
		const task = this.#tasks[id & SLOT_MASK];
		return task?.call === id ? task : undefined;
	}

	set(id: number, task: RunningTask): void {
		this.#tasks[id & SLOT_MASK] = task;
		this.size += 1;
	}

	delete(id: number): void {
		if (this.get(id) === undefined) return;
		this.#tasks[id & SLOT_MASK] = undefined;
		this.size -= 1;
	}

	values(): RunningTask[] {
		return this.#tasks.filter((task) => task !== undefined);
	}
}
