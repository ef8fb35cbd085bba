/** Installs what the node needs to stop the tasks of a worker thread, and the thread itself. Tasks in the main thread get none of this. */
import {
	bareFrame,
	type Clock,
	checkpointWatch,
	FrameKind,
	NO_CALL,
	setFrameRemaining,
	TaskEvent,
	waitWatch,
} from "@skein/kernel";
import type { FrameSender } from "../frame-sender.js";
import { guardRequire } from "../require-guard.js";
import { WORD } from "../ring/ring-memory.js";
import type { RingReader } from "../ring/ring-reader.js";
import { createAbortWatch } from "./abort-watch.js";
import { exposeBlockingTask } from "./blocking-task.js";
import type { DirectTasks } from "./direct-tasks.js";
import { watchEnteredStores } from "./entered-stores.js";
import { currentTaskStore } from "./running-task.js";
import { systemThread, watchPrograms } from "./task-programs.js";
import type { Tasks } from "./tasks.js";

interface WorkerParts {
	readonly ring: RingReader;
	readonly sender: FrameSender;
	readonly tasks: Tasks;
	readonly direct: DirectTasks | undefined;
	readonly clock: Clock;
}

export function prepareWorker({ ring, sender, tasks, direct, clock }: WorkerParts): void {
	checkpointWatch.look = createAbortWatch(ring, tasks, direct);
	waitWatch.replaceThread = () => sender.send(bareFrame(FrameKind.started, NO_CALL, TaskEvent.stale));
	waitWatch.openTasks = () => [...tasks.open(), ...(direct?.tasks.open() ?? [])];
	exposeBlockingTask(clock);
	watchEnteredStores();
	guardRequire(ring.memory.words);
	Atomics.store(ring.memory.words, WORD.own, systemThread());
	watchPrograms(
		() => currentTaskStore.getStore(),
		(event, call, program) => {
			const frame = bareFrame(FrameKind.started, call, event);
			setFrameRemaining(frame.view, frame.start, program);
			sender.send(frame);
			// The task may block the thread from now on.
			sender.flush();
		},
	);
}
