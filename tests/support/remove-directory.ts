/** Removes the directory of a test, after killing the processes that work in it. */
import { readdirSync, readlinkSync, rmSync } from "node:fs";
import { isAlive, platform } from "@skein/kernel";

const EXIT_TIMEOUT_MS = 30_000;

/**
 * `using` ends before `onTestFinished`, so a node may still be running. If it created a file during the removal, that
 * would fail with ENOTEMPTY.
 */
export function removeDirectory(directory: string): void {
	const deadline = Date.now() + EXIT_TIMEOUT_MS;
	for (let pids = processesIn(directory); pids.length > 0; pids = processesIn(directory)) {
		for (const pid of pids) unlessGone(() => process.kill(pid, "SIGKILL"));
		do if (Date.now() > deadline) throw new Error(`the processes ${pids.join(", ")} in ${directory} have not exited`);
		while (pids.some(isAlive));
	}
	rmSync(directory, { recursive: true, force: true });
}

function processesIn(directory: string): number[] {
	const pids = platform.isLinux ? readdirSync("/proc").map(Number).filter(Number.isInteger) : [];
	const isInside = (pid: number): boolean =>
		`${unlessGone(() => readlinkSync(`/proc/${pid}/cwd`))}/`.startsWith(`${directory}/`);
	return pids.filter((pid) => pid !== process.pid && isInside(pid));
}

/** The process may have exited, or belong to another user. */
function unlessGone<T>(ask: () => T): T | undefined {
	try {
		return ask();
	} catch {
		return undefined;
	}
}
