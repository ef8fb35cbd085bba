/**
 * Finds out which programs a task starts with `node:child_process`, because they end with a task that is stopped.
 *
 * G1  the programs of a task that returns or fails by itself go on.
 * G2  those of a task that is aborted get SIGTERM when its signal has fired, and SIGKILL when it is over.
 * G3  the node hears of each program at once. It ends those of a thread that it ends, however busy that thread is.
 * G4  the programs that a `threadLocal` starts belong to the thread, and get SIGTERM when it ends.
 * G5  a library may start a helper at its first use and keep it for later ones, as esbuild does. A program whose input is open
 *     belongs to no task as soon as it is `unref`ed, or another task writes to it.
 * G6  if an abort ends a program that may still have been such a helper, another thread replaces this one, in which the library
 *     starts a new helper. That is a program which is `unref`ed, or whose input was written to and is still open.
 * G7  an abort may come before the library's first write. The thread is then replaced at the first write to the ended program.
 */
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";
import { readlinkSync } from "node:fs";
import { parentPort } from "node:worker_threads";
import { NO_CALL, TaskNews } from "@skein/kernel";
import { LEAVES } from "../lane-messages.js";
import { OF_THREAD, type Program, programTree, signalPrograms } from "../program-tree.js";
import { findOwningValues } from "./local-values.js";

/** The programs of one task that still run. */
export class TaskPrograms {
	/** Each with a function that says whether it may be a shared helper (G6). */
	readonly #running = new Map<number, () => boolean>();
	/** Those that have got SIGTERM, with all that they had started by then. */
	#stopped: readonly Program[] = [];
	/** Those that the abort has ended without replacing the thread (G7). */
	readonly #ended = new Set<number>();

	add(program: number, mayBeShared: () => boolean): void {
		this.#running.set(program, mayBeShared);
	}

	/** Returns false if the task did not have it. */
	delete(program: number): boolean {
		return this.#running.delete(program);
	}

	stop(): void {
		this.#stopped = this.#findEnding();
		signalPrograms(this.#stopped, "SIGTERM");
	}

	kill(): void {
		signalPrograms([...this.#stopped, ...this.#findEnding()], "SIGKILL");
		this.#stopped = [];
	}

	onWrite(program: number): void {
		if (this.#ended.delete(program)) parentPort?.postMessage(LEAVES);
	}

	#findEnding(): Program[] {
		if ([...this.#running.values()].some((mayBeShared) => mayBeShared())) parentPort?.postMessage(LEAVES);
		else for (const program of this.#running.keys()) this.#ended.add(program);
		return programTree([...this.#running.keys()]);
	}
}

interface StartingTask {
	readonly call: number;
	readonly isOver: boolean;
	readonly aborted: boolean;
	programs: TaskPrograms | undefined;
}

/** Node has no types for it. Each way to start a program that does not wait for its end leads there. */
interface StartingProgram extends ChildProcess {
	spawn(options: { readonly detached?: boolean }): number;
}

type Tell = (news: typeof TaskNews.starts | typeof TaskNews.ended, call: number, program: number) => void;

/**
 * Costs nothing until the thread starts its first program.
 * @param current returns the task that runs the code which calls it
 */
export function watchPrograms(current: () => StartingTask | undefined, tell: Tell): void {
	subscribe("child_process", (message) => {
		const { process: child } = message as { readonly process: StartingProgram };
		const { spawn } = child;
		child.spawn = (options) => {
			const result = spawn.call(child, options);
			const { pid } = child;
			if (pid !== undefined && options.detached !== true) started(child, pid, { current, tell });
			return result;
		};
	});
}

interface Watch {
	readonly current: () => StartingTask | undefined;
	readonly tell: Tell;
}

function started(child: ChildProcess, pid: number, { current, tell }: Watch): void {
	const task = current();
	// What goes on after the end of a task that nobody has stopped belongs to nobody.
	const owner = task?.isOver === true && !task.aborted ? undefined : task;
	const values = task === undefined ? findOwningValues() : undefined;
	values?.programs.add(pid);
	if (owner !== undefined) {
		owner.programs ??= new TaskPrograms();
		const { programs } = owner;
		const release = (): void => {
			if (programs.delete(pid)) tell(TaskNews.starts, NO_CALL, pid);
		};
		const isOtherTask = (): boolean => (current() ?? owner) !== owner;
		programs.add(pid, watchSharing(child, isOtherTask, release));
		beforeWrite(child, () => programs.onWrite(pid));
		// A library calls `unref` right after it has started its helper.
		if (owner.isOver) queueMicrotask(() => programs.kill());
	}
	tell(TaskNews.starts, owner?.call ?? (values === undefined ? NO_CALL : OF_THREAD), pid);
	child.once("exit", () => {
		owner?.programs?.delete(pid);
		values?.programs.delete(pid);
		tell(TaskNews.ended, NO_CALL, pid);
	});
}

/** Calls `onShared` when the program turns out to be a shared helper (G5). Returns the test of G6. */
function watchSharing(child: ChildProcess, isOtherTask: () => boolean, onShared: () => void): () => boolean {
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
	return () => isUnrefed || (isWritten && hasInput());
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

/** The number that the system has given this thread, or 0. The node finds programs by it for which the thread waits, as in `execSync`. */
export function systemThread(): number {
	try {
		return Number(readlinkSync("/proc/thread-self").split("/").at(-1));
	} catch {
		return 0;
	}
}
