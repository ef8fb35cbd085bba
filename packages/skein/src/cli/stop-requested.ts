/** Detects when a long-running command must stop. */
import { spawnSync } from "node:child_process";
import { isAlive, platform, readProc, readProcessStat, realClock, wait } from "@skein/kernel";

/** How long the running calls of a local node have when the command that has started it stops it. */
export const LOCAL_GRACE_MS = 3_000;
/** Signals within this time count as one, because npm passes on those that this process has got itself, such as Ctrl-C. */
export const REPEAT_MS = 1_000;

/** Resolves when the process is asked to stop: by a signal, or by the end of the process that started it. A later signal kills it. */
export const stopRequested = ({ ignoresConsole = false, clock = realClock } = {}): Promise<string> =>
	new Promise((stop) => {
		if (ignoresConsole) process.on("SIGINT", () => undefined);
		else onStopSignal("SIGINT", stop, clock);
		onStopSignal("SIGTERM", stop, clock);
		process.once("disconnect", () => stop("disconnect"));
		void npmEnds().then(() => stop("SIGTERM"));
	});

/** Handles the signal and its immediate copies. A later one kills the process. */
export function onStopSignal(signal: NodeJS.Signals, stop: (signal: NodeJS.Signals) => void, clock = realClock): void {
	const listener = (): void => {
		stop(signal);
		clock.schedule(REPEAT_MS, () => process.off(signal, listener));
	};
	process.on(signal, listener);
}

/** With a terminal, SIGHUP says that it was closed, and ends the command. */
export const hasTerminal = (): boolean => [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);

const POLL_MS = 1_000;

/**
 * Resolves when `npx` or `npm run` has ended, and never if npm has not started this process. npm starts it through a
 * shell, so when npm is stopped or killed, only the shell notices, or nobody. Windows cannot name the parent of
 * that shell, so there it never resolves.
 */
export async function npmEnds(): Promise<void> {
	const { ppid } = process;
	const parent = describeProcess(ppid);
	const npm = parent.isNpm ? ppid : parent.ppid;
	if (!parent.isNpm && !describeProcess(npm).isNpm) return new Promise(() => undefined);
	// `ps` is too slow to poll.
	const hasNpm = (): boolean => (platform.isLinux ? describeProcess(ppid).ppid === npm : isAlive(npm));
	while (process.ppid === ppid && (parent.isNpm || hasNpm())) await wait(realClock, POLL_MS);
}

const PS_TIMEOUT_MS = 30_000;

/** The parent is 0 if it cannot be found. */
function describeProcess(pid: number): { readonly ppid: number; readonly isNpm: boolean } {
	const line = platform.isLinux ? `${readProcessStat(pid)?.[1]} ${readProc(`${pid}/cmdline`)}` : runPs(pid);
	const [, ppid = 0, npm] = /^\s*(\d+) +(npm )?/.exec(line) ?? [];
	return { ppid: Number(ppid), isNpm: npm !== undefined };
}

function runPs(pid: number): string {
	if (platform.isWindows || process.env.npm_execpath === undefined) return "";
	const args = ["-o", "ppid=", "-o", "args=", "-p", String(pid)];
	return spawnSync("/bin/ps", args, { encoding: "utf8", timeout: PS_TIMEOUT_MS }).stdout ?? "";
}
