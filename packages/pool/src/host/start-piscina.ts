/**
 * Starts worker threads, each in a piscina of its own. A shared one would start threads in its event listeners, where a refusal
 * of the system is an uncaught exception.
 */
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { findCompileCache } from "@skein/kernel";
import type { Piscina } from "piscina";
import { deliverToHostPort } from "../bun-port.js";
import type { ThreadHostOptions } from "./thread-host.js";
import { type WorkerOptions, withWorkerOptions } from "./worker-options.js";

/** Returns a function that starts a thread. */
export function createThreadStarter(options: ThreadHostOptions, args: readonly string[]): () => Piscina {
	// Loading piscina takes nearly as long as loading all the rest of the runtime, and many programs start no threads.
	const { Piscina } = createRequire(import.meta.url)("piscina") as typeof import("piscina");
	// A thread may load the loader before its channel opens, and the loader needs these values, too.
	const workerData = {
		entry: options.entry.href,
		slicedEntry: options.opening.slicedEntry,
		compileCache: findCompileCache(),
	};
	/** Later threads get the options that Node has accepted for the first. */
	let accepted: WorkerOptions | undefined;
	const start = (worker: WorkerOptions): Piscina => {
		const piscina = new Piscina({
			filename: fileURLToPath(new URL("../thread/start-thread.cjs", import.meta.url)),
			workerData,
			name: "openWorkerChannel",
			minThreads: 1,
			maxThreads: 1,
			idleTimeout: Number.POSITIVE_INFINITY,
			atomics: "disabled",
			recordTiming: false,
			...worker,
		});
		accepted = worker;
		// Now it does not replace its thread.
		piscina.options.minThreads = 0;
		return piscina.on("message", deliverToHostPort);
	};
	return () => (accepted === undefined ? withWorkerOptions(args, options.resourceLimits, start) : start(accepted));
}
