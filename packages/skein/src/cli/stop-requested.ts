/** Detects when a long-running command must stop. */
import { readFileSync } from "node:fs";
import { realClock, wait } from "@skein/kernel";

/** How long the running calls of a local node have when the command that has started it stops it. */
export const LOCAL_GRACE_MS = 3_000;

/** Resolves when the process is asked to stop: by a signal, or by the end of the process that started it. */
export const stopRequested = (): Promise<string> =>
	new Promise((stop) => {
		for (const told of ["SIGINT", "SIGTERM", "disconnect"]) process.once(told, () => stop(told));
		void npmEnds().then(() => stop("SIGTERM"));
	});

/** With a terminal, SIGHUP says that it was closed, and ends the command. */
export const hasTerminal = (): boolean => [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);

/** In milliseconds. */
const POLL_MS = 1_000;

/**
 * Resolves when `npx` or `npm run` has ended, and never if npm has not started this process. npm starts it through a
 * shell, so when npm is stopped or killed, only the shell notices, or nobody. This needs `/proc`, which exists on
 * Linux.
 */
export async function npmEnds(): Promise<void> {
	const { ppid } = process;
	const above = parentOf(ppid);
	const isNpm = (pid: number): boolean => read(pid, "cmdline").startsWith("npm ");
	if (!isNpm(ppid) && !isNpm(above)) return new Promise(() => undefined);
	while (process.ppid === ppid && (isNpm(ppid) || parentOf(ppid) === above)) await wait(realClock, POLL_MS);
}

/** The name of the program, before the parent, may have any characters. */
const parentOf = (pid: number): number => Number(/^.*\) \S+ (\d+)/s.exec(read(pid, "stat"))?.[1] ?? 0);

function read(pid: number, file: string): string {
	try {
		return readFileSync(`/proc/${pid}/${file}`, "latin1");
	} catch {
		return "";
	}
}
