/** Makes `new Worker` throw what Node does at the system's limit of processes. A real limit would not apply to root. */
import { createRequire, syncBuiltinESMExports } from "node:module";

export interface ThreadLimit extends Disposable {
	/** How many more threads can start. */
	allowed: number;
	refusals: number;
}

export function limitThreads(allowed: number): ThreadLimit {
	const threads = createRequire(import.meta.url)("node:worker_threads") as typeof import("node:worker_threads");
	const { Worker } = threads;
	const use = (replacement: typeof Worker): void => {
		threads.Worker = replacement;
		syncBuiltinESMExports();
	};
	const limit = { allowed, refusals: 0, [Symbol.dispose]: () => use(Worker) };
	const construct = (target: typeof Worker, args: unknown[]): object => {
		if (limit.allowed-- > 0) return Reflect.construct(target, args);
		limit.refusals += 1;
		throw Object.assign(new Error("EAGAIN"), { code: "ERR_WORKER_INIT_FAILED" });
	};
	use(new Proxy(Worker, { construct }));
	return limit;
}
