/**
 * Stops the threads that use SQLite when the process exits. Node.js terminates them wherever they are, which drops the requests that they
 * have not handled yet, and makes `libsql` panic if it is in a call.
 *
 * At the exit, each thread first handles the requests that were sent to it. Then it starts no further call, and waits to be terminated.
 */
import { getEnvironmentData, isMainThread, parentPort, setEnvironmentData, type Worker } from "node:worker_threads";
import { realClock } from "./real-world.js";
import { describeThreadRefusal, startServiceThread } from "./service-thread.js";
import { SkeinError } from "./skein-error.js";
import { nextTurn } from "./turns.js";

/** How long a statement waits for another process that writes. */
export const BUSY_TIMEOUT_MS = 10_000;
/** For the requests of all threads together. */
const DRAIN_TIMEOUT_MS = 2_000;
/** For calls that are in flight after that. Node.js would wait for them too, because it cannot interrupt native code. */
const CALL_TIMEOUT_MS = BUSY_TIMEOUT_MS + 2_000;
/** A stopped thread continues if it has not been terminated by then. Later `exit` listeners can take some seconds. */
const STOP_TIMEOUT_MS = 60_000;

/** The key of the shared words in the environment data, and the message that follows the last request. */
const EXIT = "skein.sqliteExit";
/** The indexes of the words that a thread shares with its parent. */
const [STATE, IN_CALL] = [0, 1];
/** The values of STATE. A thread is starting until its first call. */
const [STARTING, RUNNING, DRAINING, STOPPED] = [0, 1, 2, 3];

const threads = new Map<Worker, { readonly words: Int32Array; readonly flush: (() => void) | undefined }>();

/**
 * Starts a service thread that uses `openSqlite`. It must get its messages with `receiveRequests`.
 * @param flush is called at the exit, to send the last requests
 * @throws SKEIN_TRANSPORT_UNREACHABLE
 */
export function startSqliteThread(module: URL, name: string, workerData: unknown, flush?: () => void): Worker {
	const words = new Int32Array(new SharedArrayBuffer(8));
	setEnvironmentData(EXIT, words);
	let worker: Worker;
	try {
		worker = startServiceThread(module, name, workerData);
	} catch (cause) {
		const message = `the thread of an SQLite store cannot start: ${describeThreadRefusal(cause)}`;
		throw new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", message, { cause });
	} finally {
		setEnvironmentData(EXIT, undefined as never);
	}
	if (threads.size === 0) process.on("exit", stopThreads);
	threads.set(worker, { words, flush });
	return worker.once("exit", () => {
		threads.delete(worker);
		if (threads.size === 0) process.off("exit", stopThreads);
	});
}

function stopThreads(): void {
	for (const [worker, { words, flush }] of threads) {
		Atomics.compareExchange(words, STATE, STARTING, STOPPED);
		if (Atomics.compareExchange(words, STATE, RUNNING, DRAINING) !== RUNNING) continue;
		flush?.();
		worker.postMessage(EXIT);
	}
	const drainDeadline = realClock.now() + DRAIN_TIMEOUT_MS;
	for (const { words } of threads.values()) waitWhile(words, STATE, DRAINING, drainDeadline);
	for (const { words } of threads.values()) write(words, STATE, STOPPED);
	const callDeadline = realClock.now() + CALL_TIMEOUT_MS;
	for (const { words } of threads.values()) waitWhile(words, IN_CALL, 1, callDeadline);
	// The process continues if a later listener throws, or if the program has emitted the event itself.
	nextTurn(() => {
		for (const { words } of threads.values()) write(words, STATE, RUNNING);
	});
}

/** Undefined unless `startSqliteThread` has started this thread. */
const own = isMainThread ? undefined : (getEnvironmentData(EXIT) as Int32Array | undefined);
// The parent is blocked while it waits, so it would not see the end of this thread.
if (own !== undefined) process.once("exit", () => write(own, STATE, STOPPED));

/** For the thread: calls `handle` with each message of its parent. `handle` may put off its work until the next turn. */
export function receiveRequests<T>(handle: (request: T) => void): void {
	parentPort!.on("message", (message: T | typeof EXIT) => {
		if (message !== EXIT) return handle(message as T);
		nextTurn(() => {
			Atomics.compareExchange(own!, STATE, DRAINING, STOPPED);
			Atomics.notify(own!, STATE);
			awaitTermination(own!);
		});
	});
}

/** Makes a native call in which the exit of the process does not terminate the thread. */
export function guardCall<T>(call: () => T): T {
	if (own === undefined) return call();
	// IN_CALL is set before STATE is read, and the parent does the reverse, so one of them sees the other.
	Atomics.store(own, IN_CALL, 1);
	while (Atomics.compareExchange(own, STATE, STARTING, RUNNING) === STOPPED) {
		write(own, IN_CALL, 0);
		awaitTermination(own);
		Atomics.store(own, IN_CALL, 1);
	}
	try {
		return call();
	} finally {
		Atomics.store(own, IN_CALL, 0);
		if (Atomics.load(own, STATE) === STOPPED) Atomics.notify(own, IN_CALL);
	}
}

function awaitTermination(words: Int32Array): void {
	if (!waitWhile(words, STATE, STOPPED, realClock.now() + STOP_TIMEOUT_MS)) Atomics.store(words, STATE, RUNNING);
}

/** Returns false if it times out. */
function waitWhile(words: Int32Array, index: number, value: number, deadline: number): boolean {
	for (;;) {
		const outcome = Atomics.wait(words, index, value, deadline - realClock.now());
		if (outcome !== "ok") return outcome === "not-equal";
	}
}

function write(words: Int32Array, index: number, value: number): void {
	Atomics.store(words, index, value);
	Atomics.notify(words, index);
}
