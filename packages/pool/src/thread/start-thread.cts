/**
 * The CommonJS module that piscina loads into a thread. It imports the real module of the thread.
 *
 * Piscina tries `require` first. An ES module must not be loaded that way: if a thread is terminated meanwhile,
 * Node.js may abort the whole process (`require-guard.ts`).
 */

const { workerData } = require("node:worker_threads") as typeof import("node:worker_threads");

/** These two concern only the thread that calls them. Bun 1.3 and Deno 2.9 lack one or both, and get no `compileCache`. */
const { enableCompileCache, flushCompileCache } = require("node:module") as typeof import("node:module");

if (workerData.compileCache !== undefined) enableCompileCache(workerData.compileCache);

/** The import begins at once, because piscina asks for the channel only after the host's event loop has turned. */
const entry: Promise<{ openWorkerChannel(opening: unknown): number }> = import(workerData.entry);
entry.then(
	// Otherwise Node stores the code only when the thread ends, and threads that start until then could not use it.
	() => flushCompileCache?.(),
	// The error is reported when the channel is opened.
	() => undefined,
);

/** A thread that cannot open its channel ends, whatever the reason, because another one takes its place. */
exports.openWorkerChannel = async (opening: { readonly isOpen: Int32Array }): Promise<number> => {
	try {
		const threadId = (await entry).openWorkerChannel(opening);
		Atomics.store(opening.isOpen, 0, 1);
		return threadId;
	} catch (error) {
		queueMicrotask(() => {
			throw error;
		});
		throw error;
	}
};
