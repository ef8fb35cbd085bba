/**
 * Tracks the child processes that a task starts with `node:child_process`, so that they are killed when the task is stopped.
 *
 * G1  the processes of a task that returns or fails by itself keep running.
 * G2  those of an aborted task get SIGTERM when its signal fires, and SIGKILL when it has ended.
 * G3  the node is notified of each process at once. It kills those of a thread that it terminates, however busy that thread is.
 * G4  the processes that a `threadLocal` starts belong to the thread, and get SIGTERM when it exits.
 * G5  a library may start a helper at its first use and reuse it later, as esbuild does. A process whose stdin is open belongs to no task
 *     as soon as it is `unref`ed, or another task writes to it.
 * G6  if an abort kills a process that may have been such a helper, the thread is replaced, so that the library starts a new helper. This
 *     applies to a process that is `unref`ed, or whose stdin was written to and is still open.
 * G7  an abort may come before the library's first write. The thread is then replaced at the first write to the killed process.
 *     The compiler of sass-embedded, which is recognised by its flag, is spared instead.
 * G8  another task that writes to a killed process gets a warning. It may wait for a response forever, so it fails if
 *     it has neither ended nor started another process soon afterwards.
 */
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { readlinkSync } from "node:fs";
import { parentPort } from "node:worker_threads";
import { NO_CALL, platform, realClock, TaskEvent } from "@skein/kernel";
import { LEAVES } from "../channel-messages.js";
import { warnAtOnce } from "../disposal.js";
import { OF_THREAD, type Program, programTree, signalPrograms } from "../program-tree.js";
import { findCallingPlace } from "./calling-place.js";
import { findOwningValues } from "./local-values.js";

/** How long a library has to notice that its helper is gone (G8). */
const RECOVERY_MS = 1_000;

interface OwnedProgram {
	/** Called before an abort ends the process. It may hand the process over to the thread instead (G7). */
	beforeEnd(): void;
	/** G6 */
	mayBeShared(): boolean;
}

interface RunningProgram extends OwnedProgram {
	/** Notifies the node that the process belongs to none of its calls. */
	disown(): void;
}

/** The running child processes of one task. */
export class TaskPrograms {
	/** How many the task has started in all. */
	started = 0;
	readonly #running = new Map<number, RunningProgram>();
	/** The processes that were sent SIGTERM, with their descendants at that time. */
	#stopped: readonly Program[] = [];
	/** The processes that the abort has ended. */
	readonly #ended = new Set<number>();

	add(pid: number, program: RunningProgram): void {
		this.started += 1;
		this.#running.set(pid, program);
	}

	/** Returns false if the task did not have it. */
	delete(pid: number): boolean {
		return this.#running.delete(pid);
	}

	/** G1 and G2. The node knows the processes of a direct task under the id of another call, which may continue. */
	onTaskEnd(isAborted: boolean, isDirect: boolean): void {
		if (isAborted) this.kill();
		else if (isDirect) for (const program of this.#running.values()) program.disown();
	}

	stop(): void {
		this.#stopped = this.#findEnding();
		signalPrograms(this.#stopped, "SIGTERM");
	}

	kill(): void {
		signalPrograms([...this.#stopped, ...this.#findEnding()], "SIGKILL");
		this.#stopped = [];
	}

	hasEnded(pid: number): boolean {
		return this.#ended.has(pid);
	}

	#findEnding(): Program[] {
		for (const program of this.#running.values()) program.beforeEnd();
		if ([...this.#running.values()].some((program) => program.mayBeShared())) leave();
		for (const pid of this.#running.keys()) this.#ended.add(pid);
		return programTree([...this.#running.keys()]);
	}
}

const leave = (): void => parentPort?.postMessage(LEAVES);

interface StartingTask {
	readonly root: number;
	readonly isOver: boolean;
	readonly aborted: boolean;
	programs: TaskPrograms | undefined;
	fail(error: unknown): boolean;
}

/** Node.js has no types for this. Every asynchronous way to start a process goes through it. */
interface StartingProgram extends ChildProcess {
	spawn(options: { readonly detached?: boolean }): number;
}

type Notify = (event: typeof TaskEvent.starts | typeof TaskEvent.ended, call: number, program: number) => void;

/**
 * Costs nothing until the thread starts its first child process.
 * @param current returns the task that runs the code which calls it
 */
export function watchPrograms(current: () => StartingTask | undefined, notify: Notify): void {
	subscribe("child_process", (message) => {
		const { process: child } = message as { readonly process: StartingProgram };
		const { spawn } = child;
		child.spawn = (options) => {
			const result = spawn.call(child, options);
			const { pid } = child;
			if (pid !== undefined && options.detached !== true) started(child, pid, { current, notify });
			return result;
		};
	});
}

interface Watch {
	readonly current: () => StartingTask | undefined;
	readonly notify: Notify;
}

function started(child: ChildProcess, pid: number, { current, notify }: Watch): void {
	const task = current();
	// A process that is started after its task has ended normally has no owner.
	const owner = task?.isOver === true && !task.aborted ? undefined : task;
	const values = task === undefined ? findOwningValues() : undefined;
	values?.programs.add(pid);
	if (owner !== undefined) {
		owner.programs ??= new TaskPrograms();
		const { programs } = owner;
		const disown = (): void => notify(TaskEvent.starts, NO_CALL, pid);
		const release = (): void => {
			if (programs.delete(pid)) disown();
		};
		const isOtherTask = (): boolean => (current() ?? owner) !== owner;
		programs.add(pid, { ...watchSharing(child, isOtherTask, release), disown });
		watchLateWrites(child, () => programs.hasEnded(pid), current);
		// A library calls `unref` right after it has started its helper.
		if (owner.isOver) queueMicrotask(() => programs.kill());
	}
	notify(TaskEvent.starts, owner?.root ?? (values === undefined ? NO_CALL : OF_THREAD), pid);
	child.once("exit", () => {
		owner?.programs?.delete(pid);
		values?.programs.delete(pid);
		notify(TaskEvent.ended, NO_CALL, pid);
	});
}

/** Calls `onShared` when the process turns out to be a shared helper (G5). */
function watchSharing(child: ChildProcess, isOtherTask: () => boolean, onShared: () => void): OwnedProgram {
	const hasInput = (): boolean => child.connected || child.stdin?.writable === true;
	let isUnrefed = false;
	let isWritten = false;
	const onWrite = (): void => {
		isWritten = true;
		if (isOtherTask()) onShared();
	};
	beforeWrite(child, onWrite);
	callBefore(child, "unref", () => {
		isUnrefed = true;
		if (hasInput()) onShared();
	});
	return {
		beforeEnd() {
			if (!isWritten && hasInput() && child.spawnargs.at(-1) === "--embedded") onShared();
		},
		mayBeShared: () => isUnrefed || (isWritten && hasInput()),
	};
}

/** G7, G8 */
function watchLateWrites(child: ChildProcess, hasEnded: () => boolean, current: Watch["current"]): void {
	const writers = new WeakSet<StartingTask>();
	let isFirst = true;
	beforeWrite(child, () => {
		if (!hasEnded()) return;
		if (isFirst) leave();
		isFirst = false;
		const task = current();
		if (task === undefined || task.aborted || writers.has(task)) return;
		writers.add(task);
		const what = `${findCallingPlace()} writes to the process ${child.spawnfile}, which ended when the task that had started it was aborted`;
		const message = `${what}. Start a process that tasks share in a threadLocal`;
		warnAtOnce("SKEIN_NODE_SURROUNDINGS", message);
		const started = task.programs?.started;
		realClock.schedule(RECOVERY_MS, () => {
			if (task.programs?.started === started) task.fail(Object.assign(new Error(message), { code: "EPIPE" }));
		});
	});
}

function beforeWrite(child: ChildProcess, listener: () => void): void {
	callBefore(child.stdin, "write", listener);
	callBefore(child, "send", listener);
}

function callBefore<T extends object>(owner: T | null, name: keyof T, listener: () => void): void {
	const method = owner?.[name];
	if (typeof method !== "function") return;
	function value(this: T, ...args: unknown[]): unknown {
		listener();
		return Reflect.apply(method as () => unknown, this, args);
	}
	Object.defineProperty(owner, name, { value, writable: true, configurable: true });
}

/** This thread's id in the operating system, or 0. The node uses it to find processes that the thread waits for, as in `execSync`. */
export function systemThread(): number {
	if (!platform.isLinux) return 0;
	try {
		return Number(readlinkSync("/proc/thread-self").split("/").at(-1));
	} catch {
		return 0;
	}
}
