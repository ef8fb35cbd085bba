/**
 * Threads that run Skein's own code concurrently with the main thread, such as a store or the heartbeat. They never run
 * tasks.
 */
import { type MessagePort, Worker } from "node:worker_threads";
import { allowThreadOutput } from "./listeners.js";
import { realClock } from "./real-world.js";
import { warnOnce } from "./warn-once.js";

/**
 * Starts a thread without the program's loaders, flags and environment variables, except those that silence warnings.
 * Debuggers show its `name`.
 */
export function startServiceThread(
	module: URL,
	name: string,
	workerData: unknown,
	transferList: MessagePort[] = [],
): Worker {
	const worker = new Worker(module, { workerData, transferList, execArgv: warningFlags(), env: {}, name });
	return worker.once("exit", allowThreadOutput());
}

/** Says why `new Worker` has thrown, if the system has refused the thread. Throws any other error. */
export function describeThreadRefusal(error: unknown): string {
	const { code, message } = error as NodeJS.ErrnoException;
	if (code !== "ERR_WORKER_INIT_FAILED") throw error;
	return `the system allows no more threads (${message}); check its limits of processes and memory`;
}

/**
 * Starts a heartbeat thread, and responds to its probes of the main loop. It never keeps the process alive, and the node works without it.
 * @returns a function that ends the thread
 */
export function startHeartbeatThread(
	module: URL,
	workerData: unknown,
	onListening?: (port: number) => void,
): () => void {
	try {
		const worker = startServiceThread(module, "skein-beat", workerData);
		worker.on("message", (port?: number) => (port === undefined ? worker.postMessage(undefined) : onListening?.(port)));
		worker.on("error", () => undefined).unref();
		return () => void worker.terminate();
	} catch (error) {
		warnOnce(
			`this node has no heartbeat thread, so it may count as lost while it is busy: ${describeThreadRefusal(error)}`,
		);
		return () => undefined;
	}
}

const WARNING_FLAG = /(?<=^| )--(?:no[-_]warnings|no[-_]deprecation|disable[-_]warning[= ]\w+)\b/g;

function warningFlags(): string[] {
	const { NODE_NO_WARNINGS, NODE_OPTIONS } = process.env;
	if (NODE_NO_WARNINGS === "1") return ["--no-warnings"];
	const flags = [NODE_OPTIONS, ...process.execArgv].join(" ").replaceAll('"', "").match(WARNING_FLAG) ?? [];
	return flags.map((flag) => flag.replace(" ", "="));
}

/** The milliseconds within which a main loop responds if it is not busy. */
const LOOP_TIMEOUT_MS = 250;

type OnLoopState = (loop: "busy" | "turns") => void;

/**
 * For a service thread: returns a function that finds out whether the main thread's event loop is blocked. Concurrent
 * probes share one message, `undefined`, which the main thread must respond to with any message.
 */
export function createLoopProbe(main: MessagePort): (respond: OnLoopState) => void {
	const waiting = new Set<OnLoopState>();
	main.on("message", () => {
		for (const settle of waiting) settle("turns");
	});
	return (respond) => {
		const timeout = realClock.schedule(LOOP_TIMEOUT_MS, () => settle("busy"));
		const settle: OnLoopState = (loop) => {
			waiting.delete(settle);
			timeout.cancel();
			respond(loop);
		};
		waiting.add(settle);
		if (waiting.size === 1) main.postMessage(undefined);
	};
}
