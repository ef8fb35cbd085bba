/** The metrics of a runtime. */
import type { Durations, FunctionFigures } from "./call/call-statistics.js";

/** A snapshot of a runtime's counters and gauges. `Runtime.metrics()` returns it. */
export interface RuntimeMetrics {
	/** Calls of this runtime that have no outcome yet. An idle actor is not one. */
	readonly pending: number;
	/** The pending calls that no node has accepted yet. */
	readonly waiting: number;
	/** Calls of any node that run here. */
	readonly running: number;
	/** Calls that this node's threads have completed. */
	readonly completed: number;
	/** The number of this node's worker threads. */
	readonly threads: number;
	/** Worker threads that were lost. */
	readonly threadsLost: number;
	/** Messages posted to threads. One message has the calls of a whole turn. */
	readonly messages: number;
	/** Always 0, because every call goes through the main thread of its node. It exists for programs that read it. */
	readonly lines: 0;
	/** Replies that were dropped because they belong to an earlier attempt. */
	readonly lateReplies: number;
	/** The number of other nodes and programs that are connected. */
	readonly links: number;
	/** Bytes transferred over links to other processes, including protocol messages. */
	readonly traffic: {
		/** Bytes written. */
		readonly sent: number;
		/** Bytes read. */
		readonly received: number;
	};
	/** Lost calls that were retried. */
	readonly retried: number;
	/** The `tell`s and topic values that were dropped, for example because their actor had ended or its mailbox was full. */
	readonly deadLetters: number;
	/** Calls that wait here for a thread. */
	readonly queued: number;
	/** Statistics of the calls of this runtime and of its node's tasks, by function, the busiest first. Skein's internal calls are left out. */
	readonly functions: readonly FunctionFigures[];
	/** When this node's certificate expires, in milliseconds since 1970. Absent if it has none. */
	readonly certificateEnds?: number;
	/** A histogram of how long finished calls waited for a node. */
	readonly waited: Durations;
	/** A histogram of how long finished calls were on their nodes. */
	readonly ran: Durations;
	/** The directories that this thread has mounted. */
	readonly mounts: readonly MountMetrics[];
	/** What the services of this node count, by the names of the services. */
	readonly services: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

export interface MountMetrics {
	/** The path of the mount. */
	readonly folder: string;
	/** Reads that the kernel could not serve from its own pages, and their bytes. */
	readonly reads: number;
	readonly readBytes: number;
	/** Reads that the cache served, without waiting for the source. */
	readonly hits: number;
	/** How long each block took that came from the source, and the bytes of all. */
	readonly fetched: Durations;
	readonly fetchedBytes: number;
	/** Files that were written and stored, and their bytes. */
	readonly stored: number;
	readonly storedBytes: number;
	/** Requests to the source that failed or got no response, also if a later attempt succeeded. */
	readonly sourceErrors: number;
	/** Calls of programs that failed because of the source, and files that were not stored. */
	readonly errors: number;
	/** What is wrong with the source now. Undefined while it responds. */
	readonly trouble: string | undefined;
}

/** Each mount is in here as long as it lasts. */
export const openMounts = new Set<{ metrics(): MountMetrics }>();
