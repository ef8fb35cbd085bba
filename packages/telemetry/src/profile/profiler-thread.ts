/**
 * A thread that profiles all other threads of its process. It uses the inspector within the process, and opens no port.
 * V8 interrupts JavaScript for the inspector, so a thread in a long loop is profiled, too.
 *
 * The main thread must not do this itself: Node calls its listeners while it iterates over the threads, and crashes if one
 * starts or ends then.
 */
import { type Profiler, type Runtime, Session } from "node:inspector";
import type { SourceMapPayload } from "node:module";
import { parentPort, threadId, workerData } from "node:worker_threads";
import { createInspectorGate, realClock, wait } from "@skein/kernel";

export interface ProfilerOptions {
	readonly durationMs: number;
	/** Whether the process collects code coverage, which the profiler must leave alone. */
	readonly hasCoverage: boolean;
	/** One word: 1 while the session is open. */
	readonly isConnected: Int32Array;
	readonly exits: Int32Array;
}

/** The profile is JSON, so that the node's main thread only passes it on. `null` follows the last report. */
export type ThreadReport = { readonly thread: number } & ({ readonly profile: string } | { readonly problem: string });

/** Sends a command of the inspector protocol to one thread. */
type Send = <T>(method: string, params?: object) => Promise<T>;

interface Reply {
	readonly id?: number;
	readonly result?: unknown;
	readonly error?: { readonly message: string };
}

/** How long the threads have for their reports. One that is in a native call responds only after it. */
const REPORT_TIMEOUT_MS = 10_000;
/** How much longer than the main thread another thread is sampled at most, if its profiler was slower to start. */
const MAX_OVERTIME_MS = 3_000;

const { durationMs, hasCoverage, isConnected, exits } = workerData as ProfilerOptions;
const gate = createInspectorGate(exits, realClock);
const session = new Session();
const reports: Promise<ThreadReport>[] = [];
let endSampling = (): void => undefined;
const over = new Promise<void>((resolve) => {
	endSampling = resolve;
	realClock.schedule(durationMs + REPORT_TIMEOUT_MS, resolve);
});
const overtimeEnded = over.then(() => wait(realClock, MAX_OVERTIME_MS));
const late = over.then(() => wait(realClock, REPORT_TIMEOUT_MS));
const replyListeners = new Map<number, (reply: Reply) => void>();
const endListeners = new Map<string, () => void>();
let lastId = 0;
/** True once all threads that existed at the beginning were announced. */
let areThreadsListed = false;

parentPort!.on("message", () => betweenExits(finish));
Atomics.store(isConnected, 0, 1);
session.connectToMainThread();
reports.push(profileThread(0, sendToMain, new Promise(() => undefined)));
session.on("NodeWorker.attachedToWorker", ({ params: { sessionId, workerInfo } }) => {
	const thread = Number(/^\[worker (\d+)\]/.exec(workerInfo.title)?.[1] ?? workerInfo.workerId);
	if (thread === threadId) return;
	const ended = new Promise<void>((resolve) => endListeners.set(sessionId, resolve));
	reports.push(profileThread(thread, senderTo(sessionId), ended));
});
session.on("NodeWorker.detachedFromWorker", ({ params }) => endListeners.get(params.sessionId)?.());
session.on("NodeWorker.receivedMessageFromWorker", ({ params }) => {
	const reply = JSON.parse(params.message) as Reply;
	replyListeners.get(reply.id ?? 0)?.(reply);
});
betweenExits(() =>
	session.post("NodeWorker.enable", { waitForDebuggerOnStart: false }, () => {
		areThreadsListed = true;
	}),
);

void over.then(async () => {
	for (const report of [...reports]) parentPort!.postMessage(await report);
	// The session must not end while it delivers a reply.
	await wait(realClock, 0);
	parentPort!.postMessage(null);
});

function betweenExits(post: () => void): void {
	gate(() => {
		if (Atomics.load(isConnected, 0) === 1) post();
	});
}

/**
 * The end of the session stops all profilers that still run. The main thread terminates this one afterwards, because
 * it sends a message here when it closes its side of the session (see `thread-exits.ts`).
 */
function finish(): void {
	session.disconnect();
	Atomics.store(isConnected, 0, 0);
	Atomics.notify(isConnected, 0);
	parentPort!.postMessage("disconnected");
}

function profileThread(thread: number, send: Send, ended: Promise<void>): Promise<ThreadReport> {
	return Promise.race([
		takeProfile(send).then(
			(profile) => ({ thread, profile: JSON.stringify(profile) }),
			(error: Error) => ({ thread, problem: error.message }),
		),
		ended.then(() => ({ thread, problem: "it ended during the profile" })),
		late.then(() => ({ thread, problem: "it did not respond; it may be in a long native call" })),
	]);
}

async function takeProfile(send: Send): Promise<Profiler.Profile> {
	const latestEnd = areThreadsListed ? over : overtimeEnded;
	await start(send);
	// The start takes a while in a large process or on a busy machine, so each thread's duration begins after it.
	await Promise.race([wait(realClock, durationMs), latestEnd]);
	if (send === sendToMain) endSampling();
	const { profile } = await send<Profiler.StopReturnType>("Profiler.stop");
	const urls = [...new Set(profile.nodes.map(({ callFrame }) => callFrame.url))].filter((url) => /^file:/.test(url));
	// Only the thread knows the maps of the code that it has loaded. The files may have changed since.
	const expression = `${JSON.stringify(urls)}.map((url) => process.getBuiltinModule("node:module").findSourceMap(url)?.payload)`;
	const { result } = await send<Runtime.EvaluateReturnType>("Runtime.evaluate", { expression, returnByValue: true });
	const maps = result.value as (SourceMapPayload | null)[] | undefined;
	// With a static import, the bundler would put that module into this file, which only this thread may run.
	const { applySourceMaps } = await import("./cpu-profile.js");
	applySourceMaps(profile, (url) => maps?.[urls.indexOf(url)] ?? undefined);
	return profile;
}

/**
 * V8 does not know the code of a loop that it has optimized before the profile, and would charge its time to the caller. Switching
 * precise coverage on and off makes it optimize all code again.
 */
async function start(send: Send): Promise<void> {
	await Promise.all([
		send("Profiler.enable"),
		hasCoverage || send("Profiler.startPreciseCoverage", { callCount: true }),
		send("Profiler.start"),
		hasCoverage || send("Profiler.stopPreciseCoverage"),
	]);
}

function sendToMain<T>(method: string, params: object = {}): Promise<T> {
	return new Promise((resolve, reject) =>
		session.post(method, params, (error, result) => (error === null ? resolve(result as T) : reject(error))),
	);
}

function senderTo(sessionId: string): Send {
	return <T>(method: string, params: object = {}) =>
		new Promise<T>((resolve, reject) => {
			lastId += 1;
			replyListeners.set(lastId, ({ result, error }) =>
				error === undefined ? resolve(result as T) : reject(new Error(error.message)),
			);
			const message = JSON.stringify({ id: lastId, method, params });
			betweenExits(() => session.post("NodeWorker.sendMessageToWorker", { sessionId, message }));
		});
}
