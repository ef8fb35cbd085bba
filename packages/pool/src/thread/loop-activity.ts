/**
 * Finds out whether anything would keep this worker thread alive, apart from its ports and its own worker threads.
 *
 * `process.getActiveResourcesInfo()` leaves out most jobs of libuv's thread pool: whole files, zlib, crypto and native addons. So the
 * thread unreferences its ports, and sees whether Node emits `beforeExit`. If not, a diagnostic report says why.
 */
import { MessagePort, type Worker } from "node:worker_threads";
import { globalSlot, nextTurn, platform, realClock, wait } from "@skein/kernel";

/**
 * `busy`: a request is in flight, or there is a server, a timer or the like. `held`: the loop is alive, but perhaps only because of a
 * handle of native code, which may be waiting for a result, or just be open. `calling`: the thread has calls or tells in flight.
 */
export type LoopActivity = "busy" | "calling" | "held" | "idle";

interface ReportedHandle {
	readonly type: string;
	readonly is_active?: boolean;
	readonly is_referenced?: boolean;
}

/** The calls that a thread has made and waits for, which its event loop does not show. Calls in the background do not count. */
export interface ThreadCalls {
	/** Whether a finished program waits for one of them. */
	holdsProgram(): boolean;
	hasAny(withTells: boolean): boolean;
}

/** A loop with nothing to do ends in its current turn. */
const PROBE_MS = 5;
/** The tick of a keyed actor makes the thread busy for a moment, so a busy thread is checked this often, once a millisecond. */
const MAX_CHECKS = 10;

/** `guard-preloads.cts` adds the workers that preloaded modules start. */
const workers: Set<Worker> = globalSlot("skein.nested-workers", () => new Set());
/** Sessions share these. A second listener for `beforeExit` would hide the one that keeps the thread from ending. */
const probe: {
	calls?: ThreadCalls;
	result?: Promise<LoopActivity>;
	readonly onEmpty: Set<() => void>;
	restore?: () => void;
} = globalSlot("skein.loop-probe", () => ({ onEmpty: new Set() }));

/** Called in a thread of the pool before it loads the program's modules. */
export function watchLoop(calls: ThreadCalls): void {
	probe.calls = calls;
	process.on("worker", (worker: Worker) => {
		workers.add(worker);
		worker.once("exit", () => workers.delete(worker));
	});
}

/** Node lists the request of a blob's read for ever, because it keeps that for the next read. */
const isPassive = (kind: string): boolean => kind === "MessagePort" || kind === "FileHandleReadWrap";

/** Undefined if only a probe can tell. */
function findKnownActivity(): LoopActivity | undefined {
	if (!process.getActiveResourcesInfo().every(isPassive)) return "busy";
	return probe.calls!.holdsProgram() ? "calling" : undefined;
}

/** Must not be called from `setImmediate`, which keeps the loop alive until it has returned. */
export async function findLoopActivity(): Promise<LoopActivity> {
	// Any other thread is the program's own, which asks only after `beforeExit`, and is kept alive while it asks.
	if (probe.calls === undefined) return "idle";
	for (let checks = 1; ; checks += 1) {
		const known = findKnownActivity();
		if (known === undefined) break;
		if (checks === MAX_CHECKS) return known;
		await wait(realClock, 1);
	}
	if (platform.isBun || platform.isDeno) return "idle";
	probe.result ??= probeLoop();
	return probe.result;
}

export interface IdleCondition {
	/** Whether the thread has work that its event loop does not show, apart from calls. */
	hasWork(): boolean;
	/** Whether a tell that has not arrived counts as a call in flight. */
	readonly withTells: boolean;
}

/** Calls `onIdle` once, as soon as the loop is empty, no call is in flight, and there is no other work. Returns a function that cancels it. */
export function whenLoopIsIdle({ hasWork, withTells }: IdleCondition, onIdle: () => void): () => void {
	const { calls } = probe;
	if (calls === undefined) return whenProgramIsIdle(hasWork, onIdle);
	const isIdle = (): boolean => !calls.hasAny(withTells) && !hasWork();
	let cancel: () => void;
	const poll = (): void => {
		const timer = realClock.schedule(1, () => (findKnownActivity() !== "busy" && isIdle() ? onIdle() : poll()));
		cancel = () => timer.cancel();
	};
	const listen = (): void => {
		cancel = onceLoopIsEmpty(() => {
			if (isIdle()) return onIdle();
			// An unreferenced immediate lets the thread sleep, and runs after the next event.
			const retry = (nextTurn(listen) as NodeJS.Immediate).unref();
			cancel = () => retry[Symbol.dispose]();
		});
	};
	if (platform.isBun || platform.isDeno) poll();
	else listen();
	return () => cancel();
}

/** For the main thread, which its calls keep alive. The listener runs before the one that ends the program. */
function whenProgramIsIdle(hasWork: () => boolean, onIdle: () => void): () => void {
	const cancel = (): void => void process.off("beforeExit", listener);
	const listener = (): void => {
		if (hasWork()) return;
		cancel();
		onIdle();
	};
	process.prependListener("beforeExit", listener);
	return cancel;
}

function probeLoop(): Promise<LoopActivity> {
	return new Promise((resolve) => {
		const end = (find: () => LoopActivity): void => {
			timer.cancel();
			delete probe.result;
			// An error rejects the promise, and the ports are restored all the same.
			resolve(new Promise((found) => found(findKnownActivity() ?? find())));
			stopListening();
		};
		const timer = realClock.schedule(PROBE_MS, () => end(explainLiveLoop));
		const stopListening = onceLoopIsEmpty(() => end(() => "idle"));
	});
}

/** Returns a function that removes the listener. */
function onceLoopIsEmpty(listener: () => void): () => void {
	const { onEmpty } = probe;
	if (onEmpty.size === 0) probe.restore = letLoopRunEmpty();
	onEmpty.add(listener);
	return () => {
		if (onEmpty.delete(listener) && onEmpty.size === 0) probe.restore!();
	};
}

function onBeforeExit(): void {
	const listeners = [...probe.onEmpty];
	probe.onEmpty.clear();
	probe.restore!();
	for (const listener of listeners) listener();
}

/** Returns a function that restores the ports, and the other listeners for `beforeExit`. */
function letLoopRunEmpty(): () => void {
	// They stay unreferenced. That changes nothing else, because a thread of the pool lives until it is terminated.
	for (const worker of workers) worker.unref();
	const active = (process as unknown as { _getActiveHandles(): unknown[] })._getActiveHandles();
	const ports = active.filter((handle) => handle instanceof MessagePort);
	const listeners = process.rawListeners("beforeExit") as NodeJS.BeforeExitListener[];
	process.removeAllListeners("beforeExit").on("beforeExit", onBeforeExit);
	for (const port of ports) port.unref();
	return () => {
		for (const port of ports) port.ref();
		process.off("beforeExit", onBeforeExit);
		for (const listener of listeners) process.on("beforeExit", listener);
	};
}

function explainLiveLoop(): LoopActivity {
	// A report blocks this thread until each of its workers has added a part, which one in a system call may never do.
	if (workers.size > 0) return "held";
	return reportHandles().some(({ is_active, is_referenced }) => is_active && is_referenced) ? "held" : "busy";
}

function reportHandles(): readonly ReportedHandle[] {
	const report = process.report as NodeJS.ProcessReport & { excludeNetwork: boolean };
	const { excludeNetwork } = report;
	// Otherwise the report looks up the host name of each socket.
	report.excludeNetwork = true;
	try {
		return (report.getReport() as { libuv: ReportedHandle[] }).libuv;
	} finally {
		report.excludeNetwork = excludeNetwork;
	}
}
