/**
 * Stops the threads that use SQLite when the process exits. Node.js terminates them wherever they are, which drops the requests that they
 * have not handled yet.
 *
 * At the exit, each thread first handles the requests that were sent to it. Then it waits to be terminated.
 */
import { getEnvironmentData, isMainThread, parentPort, setEnvironmentData, type Worker } from "node:worker_threads";
import { realClock } from "./real-world.js";
import { describeThreadRefusal, startServiceThread } from "./service-thread.js";
import { SkeinError } from "./skein-error.js";
import { nextTurn } from "./turns.js";
import { warnOnce } from "./warn-once.js";

/** For the requests of all threads together. */
const DRAIN_TIMEOUT_MS = 2_000;
/** A stopped thread continues if it has not been terminated by then. Later `exit` listeners can take some seconds. */
const STOP_TIMEOUT_MS = 60_000;

/** The key of the shared word in the environment data, and the message that follows the last request. */
const EXIT = "skein.sqliteExit";
/** The values of the word that a thread shares with its parent. A thread is starting until it opens a database. */
const [STARTING, RUNNING, DRAINING, STOPPED] = [0, 1, 2, 3];

type StorePlace = string | { readonly directory: string };

const threads = new Map<Worker, { readonly state: Int32Array; readonly flush: (() => void) | undefined }>();

/**
 * Starts a service thread that uses `openSqlite`. It must get its messages with `receiveRequests`.
 * @param store is the thread's `workerData`: the database file, or options with its directory
 * @param flush is called at the exit, to send the last requests
 * @throws SKEIN_TRANSPORT_UNREACHABLE
 */
export function startSqliteThread(module: URL, name: string, store: StorePlace, flush?: () => void): Worker {
	warnIfForbidden(store);
	const state = new Int32Array(new SharedArrayBuffer(4));
	setEnvironmentData(EXIT, state);
	let worker: Worker;
	try {
		worker = startServiceThread(module, name, store);
	} catch (cause) {
		const message = `the thread of an SQLite store cannot start: ${describeThreadRefusal(cause)}`;
		throw new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", message, { cause });
	} finally {
		setEnvironmentData(EXIT, undefined as never);
	}
	if (threads.size === 0) process.on("exit", stopThreads);
	threads.set(worker, { state, flush });
	return worker.once("exit", () => {
		threads.delete(worker);
		if (threads.size === 0) process.off("exit", stopThreads);
	});
}

/** Node's permission model does not apply to service threads. */
function warnIfForbidden(store: StorePlace): void {
	const path = typeof store === "string" ? store : store.directory;
	const missing = ["read", "write"].filter((access) => process.permission?.has(`fs.${access}`, path) === false);
	if (missing.length === 0) return;
	const flags = missing.map((access) => `--allow-fs-${access}`).join(" and ");
	warnOnce(
		`the store in ${path} is outside the paths that --permission allows. Skein still uses it, but a later release will refuse to. Add its directory to ${flags}, or move the store`,
	);
}

function stopThreads(): void {
	for (const [worker, { state, flush }] of threads) {
		Atomics.compareExchange(state, 0, STARTING, STOPPED);
		if (Atomics.compareExchange(state, 0, RUNNING, DRAINING) !== RUNNING) continue;
		flush?.();
		worker.postMessage(EXIT);
	}
	const drainDeadline = realClock.now() + DRAIN_TIMEOUT_MS;
	for (const { state } of threads.values()) waitWhile(state, DRAINING, drainDeadline);
	for (const { state } of threads.values()) write(state, STOPPED);
	// The process continues if a later listener throws, or if the program has emitted the event itself.
	nextTurn(() => {
		for (const { state } of threads.values()) write(state, RUNNING);
	});
}

/** Undefined unless `startSqliteThread` has started this thread. */
const own = isMainThread ? undefined : (getEnvironmentData(EXIT) as Int32Array | undefined);
// The parent is blocked while it waits, so it would not see the end of this thread.
if (own !== undefined) process.once("exit", () => write(own, STOPPED));

/** For the thread: calls `handle` with each message of its parent. `handle` may put off its work until the next turn. */
export function receiveRequests<T>(handle: (request: T) => void): void {
	parentPort!.on("message", (message: T | typeof EXIT) => {
		if (message !== EXIT) return handle(message as T);
		nextTurn(() => {
			Atomics.compareExchange(own!, 0, DRAINING, STOPPED);
			Atomics.notify(own!, 0);
			awaitTermination(own!);
		});
	});
}

/** For the thread: makes the exit of the process wait for its requests. If the exit has begun, the thread waits to be terminated. */
export function markRunning(): void {
	if (own !== undefined && Atomics.compareExchange(own, 0, STARTING, RUNNING) === STOPPED) awaitTermination(own);
}

function awaitTermination(state: Int32Array): void {
	if (!waitWhile(state, STOPPED, realClock.now() + STOP_TIMEOUT_MS)) Atomics.store(state, 0, RUNNING);
}

/** Returns false if it times out. */
function waitWhile(state: Int32Array, value: number, deadline: number): boolean {
	for (;;) {
		const outcome = Atomics.wait(state, 0, value, deadline - realClock.now());
		if (outcome !== "ok") return outcome === "not-equal";
	}
}

function write(state: Int32Array, value: number): void {
	Atomics.store(state, 0, value);
	Atomics.notify(state, 0);
}
