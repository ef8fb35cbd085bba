/**
 * Asks worker threads which task each is running. A blocked thread can respond too, because V8 interrupts its code: an endless loop, a
 * regular expression, `Atomics.wait`. Only a native call such as `execSync` must return first.
 *
 * This costs nothing until the first query, which starts a dedicated thread.
 */
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import { endThreads, realClock, startServiceThread, type Timer, threadExits, waitForZero } from "@skein/kernel";
import { BLOCKING_TASK_QUERY, type BlockingTask } from "../thread/blocking-task.js";

/** How long threads have to respond. */
const RESPONSE_TIMEOUT_MS = 500;
/** The querying thread exits after this long without a query. Starting it takes much longer than a query. */
const IDLE_TIMEOUT_MS = 10_000;

export interface AskOpening {
	/** The expression that a thread evaluates. */
	readonly expression: string;
	readonly timeoutMs: number;
	/** One word: the number of open inspector sessions. */
	readonly sessions: Int32Array;
	/** One word: 1 if the process is exiting, so no session may start. */
	readonly isEnding: Int32Array;
	readonly exits: Int32Array;
}

export interface AskRequest {
	readonly threadIds: readonly number[];
	/** Receives the list of responses. */
	readonly port: MessagePort;
}

/** Resolves with the responses. Threads that could not respond are left out. */
export type AskThreads = (threadIds: readonly number[]) => Promise<ReadonlyMap<number, BlockingTask>>;

let inspectorThread: Worker | undefined;
let idle: Timer | undefined;

export const askThreads: AskThreads = async (threadIds) => {
	const responses = new Map<number, BlockingTask>();
	try {
		inspectorThread ??= startInspectorThread();
	} catch {
		// The operating system cannot create a thread. `OverdueTasks` can decide without responses.
		return responses;
	}
	const { port1: here, port2: port } = new MessageChannel();
	inspectorThread.postMessage({ threadIds, port } satisfies AskRequest, [port]);
	idle?.cancel();
	idle = realClock.schedule(IDLE_TIMEOUT_MS, () => {
		void endThreads(async () => inspectorThread?.terminate());
		inspectorThread = undefined;
	});
	here.on("message", (tasks: readonly BlockingTask[]) => {
		for (const task of tasks) responses.set(task.thread, task);
	});
	here.unref();
	// The port also closes if the thread ends.
	await new Promise((resolve) => here.once("close", resolve));
	return responses;
};

function startInspectorThread(): Worker {
	const word = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));
	const [sessions, isEnding] = [word(), word()];
	const workerData: AskOpening = {
		expression: BLOCKING_TASK_QUERY,
		timeoutMs: RESPONSE_TIMEOUT_MS,
		sessions,
		isEnding,
		exits: threadExits(),
	};
	const worker = startServiceThread(new URL("./asking-thread.js", import.meta.url), "skein-ask", workerData);
	// With an open session, Node would print "Waiting for the debugger to disconnect...".
	const awaitSessions = (): void => {
		Atomics.store(isEnding, 0, 1);
		waitForZero(sessions, 0, 3 * RESPONSE_TIMEOUT_MS);
	};
	process.on("exit", awaitSessions);
	// Node.js may be built without the inspector. Then no thread responds.
	worker.on("error", () => undefined);
	worker.once("exit", () => {
		process.off("exit", awaitSessions);
		if (inspectorThread === worker) inspectorThread = undefined;
	});
	worker.unref();
	return worker;
}
