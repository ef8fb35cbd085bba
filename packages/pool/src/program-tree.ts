/**
 * Ends programs together with all that they have started. The latter needs `/proc`, which exists on Linux.
 *
 * What began a session of its own is left out, because it is meant to go on: programs with `detached: true`, and services.
 */
import { readdirSync, readFileSync } from "node:fs";
import { type Frame, frameCall, frameRemaining, frameTarget, NO_CALL, TaskNews } from "@skein/kernel";

export interface Program {
	readonly pid: number;
	/** When it began, as the system says it. Another program may get the same number later. */
	readonly born: string | undefined;
}

/** Finds these programs and all that they have started. */
export function programTree(pids: readonly number[]): Program[] {
	return pids.flatMap((pid) => {
		const threads = attempt(() => readdirSync(`/proc/${pid}/task`)) ?? [];
		return [{ pid, born: stateOf(pid)?.born }, ...programTree(threads.flatMap((thread) => startedBy(pid, thread)))];
	});
}

/** The programs that a thread of a process has started. */
const startedBy = (pid: number, thread: number | string): number[] =>
	(attempt(() => readFileSync(`/proc/${pid}/task/${thread}/children`, "latin1")) ?? "")
		.split(" ")
		.map(Number)
		.filter((child) => child > 0 && stateOf(child)?.session !== child);

export function signalPrograms(programs: readonly Program[], signal: NodeJS.Signals): void {
	for (const { pid, born } of programs) if (stateOf(pid)?.born === born) attempt(() => process.kill(pid, signal));
}

/** The fields of `proc_pid_stat(5)`, from the third on. The name before them may have any characters. */
function stateOf(pid: number): { readonly session: number; readonly born: string | undefined } | undefined {
	const fields = attempt(() => readFileSync(`/proc/${pid}/stat`, "latin1").replace(/^.*\) /s, ""))?.split(" ");
	return fields && { session: Number(fields[3]), born: fields[19] };
}

/** What is asked for may have ended already. */
function attempt<T>(ask: () => T): T | undefined {
	try {
		return ask();
	} catch {
		return undefined;
	}
}

/** Stands in place of a call's number for a program that a `threadLocal` has started. */
export const OF_THREAD = NO_CALL - 1;

/** The programs that the tasks of one thread have started and that still run. They end with the thread, unless their task has returned. */
export class LanePrograms {
	/** The calls whose tasks have started them, or NO_CALL, or OF_THREAD. */
	readonly #running = new Map<number, number>();

	/** Called with news of the thread. Returns false if they are not about a program. */
	hear({ view, start }: Frame): boolean {
		const news = frameTarget(view, start);
		if (news === TaskNews.starts) this.#running.set(frameRemaining(view, start), frameCall(view, start));
		else if (news === TaskNews.ended) this.#running.delete(frameRemaining(view, start));
		return news === TaskNews.starts || news === TaskNews.ended;
	}

	/**
	 * Kills the programs of tasks that are under way, and those for which the thread waits. Returns false if there are none.
	 * @param thread the number that the system has given the thread, or 0
	 */
	end(thread: number, isUnderWay: (call: number) => boolean): boolean {
		const awaited = thread === 0 ? [] : startedBy(process.pid, thread).filter((program) => !this.#running.has(program));
		const own = [...this.#running]
			.filter(([, call]) => call < OF_THREAD && isUnderWay(call))
			.map(([program]) => program);
		signalPrograms(programTree([...awaited, ...own]), "SIGKILL");
		return awaited.length + own.length > 0;
	}

	/** Called when the thread has ended. Asks the programs of its `threadLocal` values to end, too. */
	close(): void {
		const helpers = [...this.#running].flatMap(([program, call]) => (call === OF_THREAD ? [program] : []));
		signalPrograms(programTree(helpers), "SIGTERM");
		for (const program of helpers) this.#running.delete(program);
	}
}
