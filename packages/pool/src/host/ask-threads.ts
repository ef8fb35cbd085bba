/**
 * Asks threads which task each of them runs at this moment. A thread whose event loop does not turn can answer, too,
 * because V8 interrupts its code for the question: an endless loop, a regular expression, `Atomics.wait`. Only a call
 * into the system, such as `execSync`, has to end first.
 *
 * Nothing is prepared for it, so it costs nothing until somebody asks. Then a thread of its own does the asking.
 */
import { MessageChannel, type MessagePort, type Worker } from "node:worker_threads";
import { realClock, startServiceThread, type Timer } from "@skein/kernel";
import { type BlockingTask, QUESTION } from "../thread/tell-blocking-task.js";

/** The milliseconds that threads have for their answers. */
const PATIENCE = 500;
/** The thread that asks ends after so many milliseconds without a question. Its start takes much longer than a question. */
const IDLE = 10_000;

export interface AskOpening {
	/** The expression that a thread evaluates. */
	readonly question: string;
	readonly patience: number;
	/** One word: the number of open sessions of the inspector. */
	readonly sessions: Int32Array;
	/** One word: 1 if the process ends, so that no session may begin. */
	readonly isEnding: Int32Array;
}

export interface AskRequest {
	readonly threadIds: readonly number[];
	/** Gets the list of the answers. */
	readonly port: MessagePort;
}

/** Resolves with what the threads have answered. It has nothing for a thread that could not. */
export type AskThreads = (threadIds: readonly number[]) => Promise<ReadonlyMap<number, BlockingTask>>;

let asker: Worker | undefined;
let idle: Timer | undefined;

export const askThreads: AskThreads = async (threadIds) => {
	const answers = new Map<number, BlockingTask>();
	try {
		asker ??= startAsker();
	} catch {
		// The system has no room for a thread. `OverdueTasks` decides without answers, too.
		return answers;
	}
	const { port1: here, port2: port } = new MessageChannel();
	asker.postMessage({ threadIds, port } satisfies AskRequest, [port]);
	idle?.cancel();
	idle = realClock.schedule(IDLE, () => {
		void asker?.terminate();
		asker = undefined;
	});
	here.on("message", (tasks: readonly BlockingTask[]) => {
		for (const task of tasks) answers.set(task.thread, task);
	});
	here.unref();
	// The port also closes if the thread ends.
	await new Promise((resolve) => here.once("close", resolve));
	return answers;
};

function startAsker(): Worker {
	const word = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));
	const [sessions, isEnding] = [word(), word()];
	const workerData: AskOpening = { question: QUESTION, patience: PATIENCE, sessions, isEnding };
	const worker = startServiceThread(new URL("./asking-thread.js", import.meta.url), "skein-ask", workerData);
	// With an open session, Node would print "Waiting for the debugger to disconnect...".
	const awaitSessions = (): void => {
		Atomics.store(isEnding, 0, 1);
		for (let open = Atomics.load(sessions, 0); open > 0; open = Atomics.load(sessions, 0))
			if (Atomics.wait(sessions, 0, open, 2 * PATIENCE) === "timed-out") return;
	};
	process.on("exit", awaitSessions);
	// A build of Node may have no inspector. Then no thread has answered.
	worker.on("error", () => undefined);
	worker.once("exit", () => {
		process.off("exit", awaitSessions);
		if (asker === worker) asker = undefined;
	});
	worker.unref();
	return worker;
}
