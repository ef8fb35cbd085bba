/**
 * Kills child processes together with their descendants. Finding descendants needs `/proc`, so it works only on Linux.
 *
 * Processes that started their own session are skipped, because they are meant to keep running: those with `detached: true`, and daemons.
 */
import { readdirSync } from "node:fs";
import {
	type Frame,
	frameCall,
	frameRemaining,
	frameTarget,
	NO_CALL,
	platform,
	readProc,
	readProcessStat,
	TaskEvent,
} from "@skein/kernel";

export interface Program {
	readonly pid: number;
	/** The start time that the operating system reports. It detects a reused pid. */
	readonly born: string | undefined;
}

/** Finds these processes and their descendants. */
export function programTree(pids: readonly number[]): Program[] {
	return pids.flatMap((pid) => {
		const threads = platform.isLinux ? (attempt(() => readdirSync(`/proc/${pid}/task`)) ?? []) : [];
		return [{ pid, born: stateOf(pid)?.born }, ...programTree(threads.flatMap((thread) => startedBy(pid, thread)))];
	});
}

/** The child processes of one thread of a process. */
const startedBy = (pid: number, thread: number | string): number[] =>
	(readProc(`${pid}/task/${thread}/children`) ?? "")
		.split(" ")
		.map(Number)
		.filter((child) => child > 0 && stateOf(child)?.session !== child);

export function signalPrograms(programs: readonly Program[], signal: NodeJS.Signals): void {
	for (const { pid, born } of programs) if (stateOf(pid)?.born === born) attempt(() => process.kill(pid, signal));
}

function stateOf(pid: number): { readonly session: number; readonly born: string | undefined } | undefined {
	const fields = readProcessStat(pid);
	return fields && { session: Number(fields[3]), born: fields[19] };
}

/** The process may have exited already. */
function attempt<T>(action: () => T): T | undefined {
	try {
		return action();
	} catch {
		return undefined;
	}
}

/** Used in place of a call id for a process that a `threadLocal` has started. */
export const OF_THREAD = NO_CALL - 1;

/** The running child processes of the tasks of one thread. They are killed with the thread, unless their task has returned. */
export class ChannelPrograms {
	/** The calls whose tasks have started them, or NO_CALL, or OF_THREAD. */
	readonly #running = new Map<number, number>();

	/** Handles a status frame of the thread. Returns false if it is not about a child process. */
	onUpdate({ view, start }: Frame): boolean {
		const event = frameTarget(view, start);
		if (event === TaskEvent.starts) this.#running.set(frameRemaining(view, start), frameCall(view, start));
		else if (event === TaskEvent.ended) this.#running.delete(frameRemaining(view, start));
		return event === TaskEvent.starts || event === TaskEvent.ended;
	}

	/**
	 * Kills the child processes of running tasks, and those that the thread waits for. Returns false if there are none.
	 * @param thread the thread's id in the operating system, or 0
	 */
	end(thread: number, isActive: (call: number) => boolean): boolean {
		const awaited = thread === 0 ? [] : startedBy(process.pid, thread).filter((program) => !this.#running.has(program));
		const own = [...this.#running].filter(([, call]) => call < OF_THREAD && isActive(call)).map(([program]) => program);
		signalPrograms(programTree([...awaited, ...own]), "SIGKILL");
		return awaited.length + own.length > 0;
	}

	/** Called when the thread has exited. Asks the child processes of its `threadLocal` values to exit, too. */
	close(): void {
		const helpers = [...this.#running].flatMap(([program, call]) => (call === OF_THREAD ? [program] : []));
		signalPrograms(programTree(helpers), "SIGTERM");
		for (const program of helpers) this.#running.delete(program);
	}
}
