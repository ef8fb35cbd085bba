/** Detects when a task waits for a Skein operation. The node then starts another task, and the timeout of a durable run is paused. */
import {
	bareFrame,
	type Clock,
	type Duration,
	type Fence,
	type Frame,
	FrameKind,
	parseDuration,
	SkeinError,
	TaskEvent,
	type Timer,
	waitWatch,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import type { RunTimer } from "./run-timer.js";

export class TaskWaits {
	/** The number of pending waits. */
	#count = 0;
	#listener: ((isWaiting: boolean) => void) | undefined;

	get isWaiting(): boolean {
		return this.#count > 0;
	}

	/** Registers a listener that is called when the task starts to wait, and when it resumes. */
	tellTo(listener: (isWaiting: boolean) => void): void {
		this.#listener = listener;
		if (this.#count > 0) listener(true);
	}

	/** Returns a function to call when this wait is over. */
	begin(): () => void {
		this.change(1);
		let isOver = false;
		return () => {
			if (!isOver) this.change(-1);
			isOver = true;
		};
	}

	/** @internal Counts a wait that begins, or one that is over. Unlike `begin`, it needs no closure for each. */
	change(by: 1 | -1): void {
		this.#count += by;
		if (this.#count === (by === 1 ? 1 : 0)) this.#listener?.(by === 1);
	}
}

interface WaitingTask {
	readonly isOver: boolean;
	waits: TaskWaits | undefined;
}

/** Notifies the node whenever the task starts to wait, and when it resumes. */
export function reportWaits(
	task: WaitingTask & { readonly call: number },
	sender: { send(frame: Frame): unknown },
): void {
	task.waits ??= new TaskWaits();
	task.waits.tellTo((isWaiting) => {
		const event = isWaiting ? TaskEvent.waits : TaskEvent.resumes;
		if (!task.isOver) sender.send(bareFrame(FrameKind.started, task.call, event));
	});
}

/** Returns undefined if the task has ended. */
export function waitsOf(task: WaitingTask | undefined): TaskWaits | undefined {
	if (task === undefined || task.isOver) return undefined;
	task.waits ??= new TaskWaits();
	return task.waits;
}

/** @param current returns the task that runs the code which calls it */
export function watchWaits(current: () => WaitingTask | undefined): void {
	waitWatch.begin = () => waitsOf(current())?.begin();
}

/** The members of `RunningTask` that this file uses. */
interface Attempt {
	readonly fence: Fence | undefined;
	readonly clock: Clock;
	readonly ending: ((hasFailed: boolean, error: unknown) => Promise<void>) | undefined;
	workTime: WorkTime | undefined;
	result: PromiseLike<unknown> | undefined;
	readonly runTimer: RunTimer | undefined;
	readonly isSignalTaken: true | undefined;
	readonly ownSignal: AbortSignal;
	fail(error: unknown): void;
}

/** Few attempts have one, so the facts of the others are not parsed. */
const configuredTimeout = (facts = ""): Duration | undefined =>
	facts.includes('"configuredTimeout"') ? JSON.parse(facts).configuredTimeout : undefined;

/** The outcome of an attempt at a durable run, which may have to store something before it ends. */
export async function endOf(
	task: Attempt,
	{ id, options }: RegisteredFunction,
	result: PromiseLike<unknown>,
): Promise<unknown> {
	const timeout = configuredTimeout(task.fence?.facts) ?? options.timeout ?? 0;
	const limit = parseDuration(timeout, `${id}: timeout`);
	const late = (): SkeinError =>
		new SkeinError("SKEIN_TASK_DEADLINE", `${id} did not finish within its timeout of ${timeout}`);
	if (limit > 0 || task.runTimer !== undefined) task.workTime = new WorkTime(task, limit, () => task.fail(late()));
	task.result = result;
	let value: unknown;
	try {
		value = await result;
	} catch (error) {
		await task.ending?.(true, error);
		throw error;
	} finally {
		task.workTime?.close();
	}
	await task.ending?.(false, undefined);
	// A function that watches its signal may have returned only a part of its work, so it runs again.
	if (task.isSignalTaken === true) task.ownSignal.throwIfAborted();
	return value;
}

/** The `timeout` and `runTimeout` of an attempt at a durable run. They do not count the time in which the run only waits. */
export class WorkTime {
	/** For how many milliseconds the attempt has waited so far. */
	waited = 0;
	readonly #clock: Clock;
	readonly #runTimer: RunTimer | undefined;
	/** Undefined if there is only a `runTimeout`. */
	readonly #end: number | undefined;
	readonly #over: () => void;
	#timer: Timer | undefined;
	#isClosed = false;

	/** @param onTimeout called when the attempt has worked for `limit` milliseconds, unless that is 0 */
	constructor({ clock, runTimer }: Attempt, limit: number, onTimeout: () => void) {
		this.#clock = clock;
		this.#runTimer = runTimer;
		this.#end = limit > 0 ? clock.now() + limit : undefined;
		this.#over = onTimeout;
		if (limit > 0) this.#timer = clock.schedule(limit, onTimeout);
	}

	/** Returns a function to call when the attempt resumes. */
	pause(): () => void {
		const since = this.#clock.now();
		this.#timer?.cancel();
		this.#runTimer?.pause();
		return () => {
			if (this.#isClosed) return;
			const now = this.#clock.now();
			this.waited += now - since;
			this.#runTimer?.start();
			if (this.#end !== undefined)
				this.#timer = this.#clock.schedule(Math.max(0, this.#end + this.waited - now), this.#over);
		};
	}

	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
		this.#runTimer?.pause();
	}
}
