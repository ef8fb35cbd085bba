/**
 * `skein run --inspect-brk` preloads this into the program. Tasks then run in the main thread, because Chrome's DevTools and
 * `node inspect` do not attach to worker threads.
 */
import { isMainThread } from "node:worker_threads";

if (isMainThread) (globalThis as unknown as Record<symbol, boolean>)[Symbol.for("skein.ownThread")] = true;
