/**
 * Counts the calls of `readFile`, `writeFile`, `appendFile` and `cp` in flight in this thread. Node does each in one job, which
 * `process.getActiveResourcesInfo()` leaves out. It also counts the reads of `openAsBlob`, which Node goes on listing after their end.
 */
import { platform } from "./platform.js";
import { realNow } from "./real-world.js";

/** A job that the permission model refuses never calls back. The rest of a large file takes requests that Node lists. */
const MAX_JOB_MS = 10_000;

export interface FileJobs {
	/** Whether one that has started since `watchFileJobs` is in flight. */
	readonly isBusy: boolean;
	stop(): void;
}

export function watchFileJobs(): FileJobs {
	if (platform.isBun || platform.isDeno) return { isBusy: false, stop: () => undefined };
	/** When each has started, by its async id. */
	const jobs = new Map<number, number>();
	/** The other requests. The read of a blob calls back in its reader, and not under its own id. */
	const others = new Map<number, number>();
	const { createHook, executionAsyncResource } = process.getBuiltinModule("node:async_hooks");
	const hook = createHook({
		trackPromises: false,
		init(id, type, _trigger, resource) {
			if (type === "FSREQCALLBACK") (resource.constructor.name.endsWith("Job") ? jobs : others).set(id, realNow());
		},
		before(id) {
			if (jobs.delete(id) || others.size === 0 || others.delete(id)) return;
			if (executionAsyncResource().constructor?.name === "BlobReader") others.delete(others.keys().next().value!);
		},
	});
	hook.enable();
	return {
		get isBusy() {
			for (const requests of [jobs, others])
				for (const [id, since] of requests) if (realNow() - since > MAX_JOB_MS) requests.delete(id);
			return jobs.size + others.size > 0;
		},
		stop: () => void hook.disable(),
	};
}
