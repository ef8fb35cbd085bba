/**
 * Finds out whether anything would keep this worker thread alive, apart from its ports and its own worker threads.
 *
 * `process.getActiveResourcesInfo()` leaves out most jobs of libuv's thread pool: whole files, zlib, crypto and native addons. Only a
 * diagnostic report says whether the event loop is alive. That takes some milliseconds, so it is asked last.
 */
import { isMainThread, MessagePort, type Worker } from "node:worker_threads";
import { globalSlot, platform } from "@skein/kernel";

/**
 * `busy`: a request is in flight, or there is a server, a timer or the like. `held`: only a handle of native code keeps the loop alive,
 * which may be waiting for a result, or just be open.
 */
export type LoopActivity = "busy" | "held" | "idle";

interface ReportedHandle {
	readonly type: string;
	readonly is_active?: boolean;
	readonly is_referenced?: boolean;
}

const workers: Set<Worker> = globalSlot("skein.nested-workers", () => new Set());

/** Called in a worker thread before it loads the program's modules. */
export function trackWorkers(): void {
	process.on("worker", (worker: Worker) => {
		workers.add(worker);
		worker.once("exit", () => workers.delete(worker));
	});
}

/** Node lists the request of a blob's read for ever, because it keeps that for the next read. */
const isPassive = (kind: string): boolean => kind === "MessagePort" || kind === "FileHandleReadWrap";

/** Must not be called from `setImmediate`, which keeps the loop alive until it has returned. */
export function findLoopActivity(): LoopActivity {
	if (!process.getActiveResourcesInfo().every(isPassive)) return "busy";
	if (isMainThread || platform.isBun || platform.isDeno) return "idle";
	const handles = reportHandles();
	if (handles.some(({ is_active, is_referenced }) => is_active && is_referenced)) return "held";
	return handles.some(({ type, is_active }) => type === "loop" && is_active) ? "busy" : "idle";
}

function reportHandles(): readonly ReportedHandle[] {
	// They stay unreferenced. That changes nothing else, because a thread of the pool lives until it is terminated.
	for (const worker of workers) worker.unref();
	const active = (process as unknown as { _getActiveHandles(): unknown[] })._getActiveHandles();
	const ports = active.filter((handle) => handle instanceof MessagePort);
	const report = process.report as NodeJS.ProcessReport & { excludeNetwork: boolean };
	const { excludeNetwork } = report;
	// Otherwise the report looks up the host name of each socket.
	report.excludeNetwork = true;
	for (const port of ports) port.unref();
	try {
		return (report.getReport() as { libuv: ReportedHandle[] }).libuv;
	} finally {
		for (const port of ports) port.ref();
		report.excludeNetwork = excludeNetwork;
	}
}
