/** Notifies the node when the `runTimeout` of a task is running. The node has the timer (`RunTimeouts`). */
import { bareFrame, type Clock, type Frame, FrameKind, setFrameRemaining, TaskEvent } from "@skein/kernel";

interface TimedTask {
	readonly call: number;
	readonly isOver: boolean;
	readonly clock: Clock;
}

export class RunTimer {
	readonly #task: TimedTask;
	readonly #send: (frame: Frame) => void;
	/** In milliseconds, as of the last `start`. */
	#left: number;
	/** Undefined while the time does not count. */
	#since: number | undefined;

	/** @param send must deliver the frame at once, because the task may block the thread afterwards */
	constructor(task: TimedTask, milliseconds: number, send: (frame: Frame) => void) {
		this.#task = task;
		this.#left = milliseconds;
		this.#send = send;
	}

	/** Starts or resumes counting. */
	start(): void {
		if (this.#since !== undefined) return;
		this.#since = this.#task.clock.now();
		this.#notify(Math.max(1, Math.ceil(this.#left)));
	}

	pause(): void {
		if (this.#since === undefined) return;
		this.#left -= this.#task.clock.now() - this.#since;
		this.#since = undefined;
		this.#notify(0);
	}

	#notify(milliseconds: number): void {
		// The id of a task that has ended may have been reused.
		if (this.#task.isOver) return;
		const frame = bareFrame(FrameKind.started, this.#task.call, TaskEvent.runs);
		setFrameRemaining(frame.view, frame.start, milliseconds);
		this.#send(frame);
	}
}
