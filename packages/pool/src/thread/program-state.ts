/**
 * Connects `process.exitCode` and `process.stdin` of a worker thread to its program. A node that also runs the calls of others
 * has no such program, and warns once in each thread.
 */
import { appendFileSync, fstatSync, readSync } from "node:fs";
import { Readable } from "node:stream";
import { isMainThread, type MessagePort } from "node:worker_threads";
import type { ProgramEnd } from "../channel-messages.js";
import { warnAtOnce } from "../disposal.js";

const CODE = "SKEIN_NODE_SURROUNDINGS";

let program: ProgramEnd | undefined;
/** The last exit code that this thread has reported. */
export let reportedExitCode = 0;
/** The program's count of resets at that report, or the size of its file. */
let reportedAt = 0;

/**
 * Called before a task's reply is sent if `process.exitCode` is set, because the program may end right afterwards.
 * Node.js allows no setter for this property.
 */
export function reportExitCode(id: string): void {
	const exitCode = Number(process.exitCode);
	if (isMainThread || exitCode === reportedExitCode) return;
	reportedExitCode = exitCode;
	const target = program?.exitCode;
	if (target !== undefined) reportedAt = versionOf(target);
	if (typeof target === "number") appendFileSync(target, `${JSON.stringify({ exitCode })}\n`);
	else if (target !== undefined) Atomics.store(new Int32Array(target), 0, exitCode);
	else if (exitCode !== 0) {
		const what = `process.exitCode was set to ${exitCode} in the worker thread of ${id}`;
		warnAtOnce(CODE, `${what}, which has no effect on a node of a cluster. Return the code, or throw an error`);
	}
}

/** Called before a task starts. If the program has reset its code, so does this thread, or the same code could not be set again. */
export function followExitCodeReset(): void {
	const target = program?.exitCode;
	if (target === undefined) return;
	const since = reportedAt;
	reportedAt = versionOf(target);
	if (reportedAt === since) return;
	if (typeof target === "number") {
		const records = Buffer.alloc(reportedAt - since);
		readSync(target, records, 0, records.length, since);
		if (!/^\{"exitCodeReset":/m.test(records.toString())) return;
	}
	// A running task may have set another code, which it has yet to report.
	if (Number(process.exitCode) === reportedExitCode) process.exitCode = undefined;
	reportedExitCode = 0;
}

const versionOf = (target: ProgramEnd["exitCode"]): number =>
	typeof target === "number" ? fstatSync(target).size : Atomics.load(new Int32Array(target), 1);

/** @param isInTask whether the running code belongs to a task */
export function connectProgram(end: ProgramEnd | undefined, isInTask: () => boolean): void {
	program = end;
	let stdin: Readable | undefined;
	Object.defineProperty(process, "stdin", { get: () => (stdin ??= openInput(end?.input, isInTask)) });
}

/** Code asks `isTTY` to find out whether anything is piped in, and would otherwise wait for the keyboard. */
function terminalMembers(port: MessagePort): object | undefined {
	if (!process.getBuiltinModule("node:tty").isatty(0)) return undefined;
	return {
		isTTY: true,
		isRaw: false,
		setRawMode(this: { isRaw: boolean }, isRaw: boolean) {
			this.isRaw = Boolean(isRaw);
			port.postMessage({ isRaw: this.isRaw });
			return this;
		},
	};
}

function openInput(port: MessagePort | undefined, isInTask: () => boolean): Readable {
	let isWaiting = false;
	let hasStarted = false;
	const stream = new Readable({
		// What is read ahead would be missing in the program and in other threads.
		highWaterMark: 0,
		read() {
			// The top level of a module runs in the program, too, and the input is meant for that run.
			hasStarted ||= isInTask();
			if (port !== undefined && hasStarted) {
				isWaiting = true;
				port.postMessage(true);
				return;
			}
			const where = port === undefined ? "on a node of a cluster" : "outside of a task";
			const advice = "Read it in the program, and pass the data to the function";
			warnAtOnce(CODE, `process.stdin is empty in a worker thread ${where}. ${advice}`);
			stream.push(null);
		},
	});
	port?.on("message", (message: Uint8Array | Error | null) => {
		isWaiting = false;
		if (message instanceof Error) stream.destroy(message);
		else stream.push(message);
	});
	if (port !== undefined) Object.assign(stream, { fd: 0 }, terminalMembers(port));
	const stop = (): void => port?.postMessage(false);
	return stream
		.on("pause", stop)
		.on("close", stop)
		.on("resume", () => {
			if (isWaiting && !stream.isPaused()) port?.postMessage(true);
		});
}
