/**
 * Counts the calls of `readFile`, `writeFile`, `appendFile` and `cp` in flight in this thread. Node does each in one job, which
 * `process.getActiveResourcesInfo()` leaves out.
 */
import { platform } from "./platform.js";
import { realClock } from "./real-world.js";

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
	const hook = process.getBuiltinModule("node:async_hooks").createHook({
		trackPromises: false,
		init(id, type, _trigger, resource) {
			if (type === "FSREQCALLBACK" && resource.constructor.name.endsWith("Job")) jobs.set(id, realClock.now());
		},
		before: (id) => void jobs.delete(id),
	});
	hook.enable();
	return {
		get isBusy() {
			for (const [id, since] of jobs) if (realClock.now() - since > MAX_JOB_MS) jobs.delete(id);
			return jobs.size > 0;
		},
		stop: () => void hook.disable(),
	};
}
