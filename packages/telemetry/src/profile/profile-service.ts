/** Lets a command take a CPU profile of all threads of this node's process. Nothing is prepared before it asks. */
import { on } from "node:events";
import { endThreads, onProcessEvent, SkeinError, startServiceThread, threadExits } from "@skein/kernel";
import { currentTask, distributed, type NodeService, serviceFunctions } from "@skein/runtime/seam";
import type { ProfilerOptions, ThreadReport } from "./profiler-thread.js";

/** Samples stay in the node's memory until the end. */
export const MAX_PROFILE_SECONDS = 300;
/** How long an exiting process waits for the profiler to disconnect. */
const EXIT_TIMEOUT_MS = 1_000;

export class ProfileService implements NodeService {
	readonly name = "profile";
	readonly functions = serviceFunctions.profile;
	readonly runsOn = "main";
	readonly module = import.meta.url;
	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}
}

/** The request for which this process takes a profile now. */
let activeRequest: string | undefined;

/**
 * Yields a report for each thread.
 * @param request the same for all nodes of one profile. Of several nodes in one process, only the first one reports
 * @throws SKEIN_CONFIG_INVALID
 */
export const profileProcess = distributed(
	{ id: "$skein/profile", module: import.meta.url, service: "profile" },
	async function* (request: string, seconds: number): AsyncGenerator<ThreadReport, void> {
		if (!(seconds > 0 && seconds <= MAX_PROFILE_SECONDS))
			throw new SkeinError("SKEIN_CONFIG_INVALID", `a profile takes at most ${MAX_PROFILE_SECONDS} seconds`);
		if (activeRequest === request) return;
		if (activeRequest !== undefined)
			throw new SkeinError("SKEIN_CONFIG_INVALID", "another profile is in progress; try again when it has ended");
		activeRequest = request;
		try {
			yield* runProfiler(seconds * 1_000, currentTask().signal);
		} finally {
			activeRequest = undefined;
		}
	},
);

async function* runProfiler(durationMs: number, signal: AbortSignal): AsyncGenerator<ThreadReport, void> {
	const isConnected = new Int32Array(new SharedArrayBuffer(4));
	const hasCoverage = Boolean(process.env.NODE_V8_COVERAGE);
	const workerData: ProfilerOptions = { durationMs, isConnected, hasCoverage, exits: threadExits() };
	const worker = startServiceThread(new URL("./profiler-thread.js", import.meta.url), "skein-profiler", workerData);
	// With an open session, Node would print "Waiting for the debugger to disconnect...".
	const disconnect = (): void => {
		worker.postMessage("cancel");
		Atomics.wait(isConnected, 0, 1, EXIT_TIMEOUT_MS);
	};
	worker.once("exit", onProcessEvent("exit", disconnect));
	try {
		for await (const [report] of on(worker, "message", { signal })) {
			if (report === null) return;
			yield report as ThreadReport;
		}
	} finally {
		worker.on("message", (message: unknown) => {
			if (message === "disconnected") void endThreads(() => worker.terminate());
		});
		worker.postMessage("cancel");
		worker.unref();
	}
}
