/**
 * Finds aborts that the thread's event loop has not read yet, for a task that blocks the loop. It reads ahead in the
 * ring and changes nothing there, so the loop reads the same frames later.
 */
import { AbortMode, FrameKind, frameCall, frameKind, frameTarget } from "@skein/kernel";
import { around, WORD } from "../ring/ring-memory.js";
import type { RingReader } from "../ring/ring-reader.js";
import type { DirectTasks } from "./direct-tasks.js";
import { currentTaskStore } from "./running-task.js";
import type { Tasks } from "./tasks.js";

/**
 * An atomic read takes ten times as long as a plain one, which the engine could in theory take out of a loop. So one
 * read of this many is atomic. A power of two.
 */
const POLLS_PER_ATOMIC_READ = 64;

const isAbort = (view: DataView, at: number): boolean =>
	frameKind(view, at) === FrameKind.abort && frameTarget(view, at) !== AbortMode.keep;

export function createAbortWatch(ring: RingReader, tasks: Tasks, direct: DirectTasks | undefined): () => void {
	/** The position up to which the ring was read ahead. */
	let checked = 0;
	/** The aborted calls between the loop's position and `checked`. */
	const aborted = new Set<number>();

	const readAhead = (tail: number): void => {
		// The loop has read past this position in the meantime, and has notified the tasks.
		if (around(tail - ring.seen) <= around(tail - checked)) {
			aborted.clear();
			checked = ring.seen;
		}
		while (checked !== tail) {
			const at = ring.at(checked);
			if (at >= 0 && isAbort(ring.memory.view, at)) aborted.add(frameCall(ring.memory.view, at));
			checked = ring.after(checked);
		}
	};

	const { words } = ring.memory;
	let polls = 0;
	return () => {
		polls = (polls + 1) & (POLLS_PER_ATOMIC_READ - 1);
		const tail = polls === 0 ? ring.tail() : words[WORD.tail];
		if (tail === checked && aborted.size === 0 && tasks.aborting.size === 0 && !direct?.size) return;
		readAhead(ring.tail());
		const task = currentTaskStore.getStore();
		if (task === undefined) return;
		if (aborted.size > 0 && aborted.has(task.root)) task.abort();
		// The timer for the deadline of a direct call is in this thread.
		if (task.direct !== undefined && task.deadline !== undefined && task.left(task.clock.now()) <= 0) task.abort();
		for (let origin = task.direct; origin !== undefined; origin = origin.parent?.direct)
			if (origin.isStopped?.()) task.abort();
		if (task.aborted) throw task.signal.reason;
	};
}
