/** Reads how much memory a process uses after a garbage collection. */
import { readFileSync } from "node:fs";

export interface Reading {
	/** The number of calls that have completed before. */
	readonly calls: number;
	/** The bytes in the heap of this thread. */
	readonly heap: number;
	/** The bytes in ArrayBuffers. */
	readonly buffers: number;
	/** The bytes of memory of the whole process, including its threads. */
	readonly resident: number;
	/** The number of open timers, sockets, ports and similar objects. */
	readonly handles: number;
	/** The bytes of memory of the node's process, if there is one. */
	readonly nodeResident?: number;
}

/** @throws if node was started without `--expose-gc` */
export function readProcess(calls: number, nodePid?: number): Reading {
	const collect = globalThis.gc;
	if (collect === undefined) throw new Error("run with node --expose-gc");
	collect();
	const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
	return {
		calls,
		heap: heapUsed,
		buffers: arrayBuffers,
		resident: rss,
		handles: process.getActiveResourcesInfo().length,
		...(nodePid === undefined ? {} : { nodeResident: residentOf(nodePid) }),
	};
}

/**
 * This comes from /proc, so it works only on Linux. On other systems the result is NaN. With `peak`, it returns the
 * highest number so far.
 */
export function residentOf(pid: number, peak = false): number {
	try {
		const line = new RegExp(`${peak ? "VmHWM" : "VmRSS"}:\\s+(\\d+) kB`);
		return Number(line.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) * 1024;
	} catch {
		return Number.NaN;
	}
}
