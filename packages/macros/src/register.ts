/** `node --import skein/register app.ts` adds TypeScript and the macro to this thread and to the threads that it starts. */
import { workerData } from "node:worker_threads";
import { useCompileCache } from "@skein/kernel";
import { installHooks, takeOrders } from "./install-hooks.js";

/** Here the runtime sees that this thread has the macro, and what further threads must `--import`. */
const MARK = Symbol.for("skein.register");
/**
 * The pool sets this in a worker thread: the URLs of the program's own entry files, whose statements the thread must
 * not run.
 */
const SLICED_ENTRY = Symbol.for("skein.slicedEntry");
const realm = globalThis as unknown as Record<symbol, string | undefined>;

if (realm[MARK] === undefined) {
	realm[MARK] = import.meta.url;
	useCompileCache();
	takeOrders();
	process.setSourceMapsEnabled(true);
	await installHooks({ slicedEntries: slicedEntries() });
}

function slicedEntries(): string[] {
	// `--import` adds the macro to a thread before the pool can pass on anything except this.
	const given = (workerData as { readonly slicedEntry?: unknown } | null)?.slicedEntry;
	const urls = realm[SLICED_ENTRY] ?? given ?? process.env.SKEIN_SLICED_ENTRY;
	return typeof urls === "string" && urls !== "" ? urls.split(" ") : [];
}
