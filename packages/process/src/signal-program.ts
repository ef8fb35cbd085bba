/** Sends signals to a program and its child processes. Windows has neither signals nor process groups, so there they are ended at once. */
import { type ChildProcess, execFile } from "node:child_process";
import { join } from "node:path";
import { platform } from "@skein/kernel";

const ENDING_SIGNALS: readonly NodeJS.Signals[] = ["SIGTERM", "SIGKILL", "SIGINT", "SIGHUP", "SIGQUIT", "SIGBREAK"];
const TASKKILL_TIMEOUT_MS = 10_000;
/** The exit code of a process that `taskkill` has ended. */
const TASKKILL_EXIT_CODE = 1;

const endedBy = new WeakMap<ChildProcess, NodeJS.Signals>();

export function signalProgram(child: ChildProcess, signal: NodeJS.Signals): void {
	if (!platform.isWindows) signalGroup(child.pid!, signal);
	else if (ENDING_SIGNALS.includes(signal)) endTree(child, signal);
	else process.emitWarning(`Windows has no ${signal}, so the program ${child.pid} did not get it`, "SkeinWarning");
}

/** The signal that has ended the program, or null. */
export const signalOf = (child: ChildProcess): NodeJS.Signals | null =>
	child.signalCode !== null || child.exitCode === TASKKILL_EXIT_CODE ? (endedBy.get(child) ?? child.signalCode) : null;

function signalGroup(group: number, signal: NodeJS.Signals): void {
	try {
		process.kill(-group, signal);
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		// No process of the group is left.
		if (code === "ESRCH") return;
		if (code !== "EPERM") throw error;
		process.emitWarning(`this node is not permitted to send ${signal} to the program ${group}`, "SkeinWarning");
	}
}

function endTree(child: ChildProcess, signal: NodeJS.Signals): void {
	// The id of a program that has exited may already belong to another process.
	if (endedBy.has(child) || child.exitCode !== null || child.signalCode !== null) return;
	endedBy.set(child, signal);
	const taskkill = join(process.env.SystemRoot ?? "C:\\Windows", "System32", "taskkill.exe");
	const options = { windowsHide: true, timeout: TASKKILL_TIMEOUT_MS };
	// If that fails, at least the program itself ends.
	execFile(taskkill, ["/f", "/t", "/pid", String(child.pid)], options, () => child.kill("SIGKILL"));
}
