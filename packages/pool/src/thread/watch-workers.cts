/**
 * Records the workers that preloaded modules start in a thread, because the end of a program does not wait for them
 * (`loop-activity.ts`). Node.js cannot list them later, so this module is preloaded ahead of all others.
 */
const workers = new Set<import("node:worker_threads").Worker>();
Reflect.set(globalThis, Symbol.for("skein.nested-workers"), workers);
process.on("worker", (worker) => {
	workers.add(worker.once("exit", () => workers.delete(worker)));
});

// Child processes must not inherit this module, or `guard-preloads.cts`.
const given = /^(?: ?--require "[^"]*(?:watch-workers|guard-preloads)\.cjs")+(?: (.*))?$/s.exec(
	process.env.NODE_OPTIONS ?? "",
);
if (given?.[1] !== undefined) process.env.NODE_OPTIONS = given[1];
else if (given !== null) delete process.env.NODE_OPTIONS;
const at = process.execArgv.findIndex((flag) => flag.endsWith("watch-workers.cjs"));
if (at > 0) process.execArgv.splice(at - 1, 2);
