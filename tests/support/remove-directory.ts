/** Removes the directory of a test, after killing the processes that work in it. */
import { readdirSync, readlinkSync, rmSync } from "node:fs";

const EXIT_TIMEOUT_MS = 30_000;

/**
 * `using` ends before `onTestFinished`, so a node may still be running. If it created a file during the removal, that
 * would fail with ENOTEMPTY. Only Linux shows such processes.
 */
export function removeDirectory(directory: string): void {
	const deadline = Date.now() + EXIT_TIMEOUT_MS;
	for (let pids = processesIn(directory); pids.length > 0; pids = processesIn(directory)) {
		if (Date.now() > deadline) throw new Error(`the processes ${pids.join(", ")} in ${directory} have not exited`);
		for (const pid of pids) ifVisible(() => process.kill(pid, "SIGKILL"));
	}
	rmSync(directory, { recursive: true, force: true });
}

function processesIn(directory: string): number[] {
	const numbersIn = (path: string): number[] => (ifVisible(() => readdirSync(path)) ?? []).map(Number).filter(Boolean);
	const isInside = (link: string): boolean => `${ifVisible(() => readlinkSync(link))}/`.startsWith(`${directory}/`);
	// The first thread of a killed process may exit while another one is still in a system call.
	const worksThere = (pid: number): boolean =>
		numbersIn(`/proc/${pid}/task`).some((thread) => isInside(`/proc/${pid}/task/${thread}/cwd`));
	return numbersIn("/proc").filter((pid) => pid !== process.pid && worksThere(pid));
}

/** A process may have exited, or belong to another user. */
function ifVisible<T>(ask: () => T): T | undefined {
	try {
		return ask();
	} catch {
		return undefined;
	}
}
