/**
 * Starts `skein gateway --mcp` again in a process that separates its responses from its other output. Threads and programs
 * print directly to standard output, and a client that reads messages there would take that text for one.
 * Requests get their own descriptor too, because a program that inherits standard input would consume them.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { Socket } from "node:net";
import { constants } from "node:os";
import { mainScript, platform, realClock, wait } from "@skein/kernel";
import { outliveOutput } from "@skein/pool/thread";
import { exitIfUnread, relayOutput, statDescriptor } from "./standard-output.js";

/** A daemon that a task has started may keep the output open. */
const LAST_OUTPUT_MS = 1_000;

type Start = (output: number | "pipe") => ChildProcess;

/** Resolves with the exit code. */
export async function respondOnOwnPipe(args: readonly string[]): Promise<number> {
	const flags = ["--answers-to", "3", ...(isPipe(0) ? ["--requests-from", "4"] : [])];
	const start: Start = (output) =>
		spawn(process.execPath, [...process.execArgv, mainScript()!, ...args, ...flags], {
			// The output of that process goes to our standard error, and its responses go to our standard output.
			// The IPC channel notifies it if this process is killed.
			stdio: isPipe(0) ? ["ignore", output, output, 1, 0, "ipc"] : ["inherit", output, output, 1, "ipc"],
		});
	if (!isPipe(2)) return exitCodeOf(start(2));
	// An agent need not read standard error, so a task must not write to that pipe itself.
	outliveOutput();
	const child = statDescriptor(2).isFIFO() ? await startWithPipe(start) : start("pipe");
	const outputs = [child.stdout, child.stderr] as Socket[];
	const relayed = Promise.all(outputs.map((output) => relayOutput(output, process.stderr)));
	const code = await exitCodeOf(child);
	await Promise.race([relayed, wait(realClock, LAST_OUTPUT_MS)]);
	for (const output of outputs) output.unref();
	exitIfUnread([process.stderr]);
	return code;
}

function isPipe(descriptor: number): boolean {
	const stats = platform.isWindows ? undefined : statDescriptor(descriptor);
	return stats !== undefined && (stats.isFIFO() || stats.isSocket());
}

/** Programs can open a true pipe as `/dev/stderr`, unlike the sockets of Node.js. */
async function startWithPipe(start: Start): Promise<ChildProcess> {
	const pipes = new (await import("@skein/process")).StdioPipes();
	try {
		return await pipes.spawn(false, (stdio) => start(stdio[1] as number | "pipe"));
	} finally {
		await pipes.close();
	}
}

async function exitCodeOf(child: ChildProcess): Promise<number> {
	for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => child.kill(signal));
	const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
	return code ?? 128 + constants.signals[signal!];
}
