/** `node --import skein/register app.ts` adds TypeScript and the macro to this thread and to the threads that it starts. */
import { workerData } from "node:worker_threads";
import { findGlobalFlag, setGlobalFlag, useCompileCache } from "@skein/kernel";
import { installHooks, takeRunSettings } from "./install-hooks.js";

if (findGlobalFlag("skein.register") === undefined) {
	// This informs the runtime that the thread has the macro, and what further threads must `--import`.
	setGlobalFlag("skein.register", import.meta.url);
	useCompileCache();
	takeRunSettings();
	process.setSourceMapsEnabled(true);
	await installHooks({ slicedEntries: slicedEntries() });
}

function slicedEntries(): string[] {
	// `--import` adds the macro to a thread before the pool can pass on anything except this.
	const given = (workerData as { readonly slicedEntry?: unknown } | null)?.slicedEntry;
	const urls = findGlobalFlag("skein.slicedEntry") ?? given ?? process.env.SKEIN_SLICED_ENTRY;
	return typeof urls === "string" && urls !== "" ? urls.split(" ") : [];
}
