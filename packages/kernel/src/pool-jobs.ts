/**
 * Counts the jobs of libuv's thread pool that `process.getActiveResourcesInfo()` leaves out: those of zlib and crypto, and `readFile`,
 * `writeFile`, `appendFile` and `cp`. It also counts the reads of `openAsBlob`, which Node goes on listing after their end.
 */
import { platform } from "./platform.js";
import { realNow } from "./real-world.js";

/** A job that the permission model refuses never calls back. The rest of a large file takes requests that Node lists. */
const MAX_JOB_MS = 10_000;

export interface PoolJobs {
	/** Whether one that has started since `watchPoolJobs` is in flight. */
	readonly isBusy: boolean;
	stop(): void;
}

export function watchPoolJobs(): PoolJobs {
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
			else onComputation(type, resource, () => jobs.set(id, realNow()));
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

/** Takes the arguments of an `init` hook. Calls back whenever this resource of zlib or crypto starts an asynchronous job. */
export function onComputation(type: string, resource: object, onStart: () => void): void {
	if (type !== "ZLIB" && !(type.endsWith("REQUEST") && "run" in resource)) return;
	const name = type === "ZLIB" ? "write" : "run";
	const start = Reflect.get(resource, name) as (...args: unknown[]) => unknown;
	Reflect.set(resource, name, (...args: unknown[]) => {
		const result = start.apply(resource, args);
		// A synchronous job of crypto returns its error and its value.
		if (!Array.isArray(result)) onStart();
		return result;
	});
}
