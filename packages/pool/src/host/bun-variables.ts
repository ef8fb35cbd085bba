/**
 * In a worker thread, Bun replaces `process.env.NAME` with the value from the launch of the process, and caches large modules with these
 * values. `skein/register` prevents both where it can. These are the warnings about the rest.
 */
import { findGlobalFlag, platform } from "@skein/kernel";
import { warnAtOnce } from "../disposal.js";

let isDone = !platform.isBun;

/** Call this when a thread starts. Does nothing under Node.js. */
export function warnOfBunVariables(): void {
	if (isDone) return;
	isDone = true;
	const { variables = process.env, isCacheOff = false } = findGlobalFlag("skein.bunLaunch") ?? {};
	const cache = variables.BUN_RUNTIME_TRANSPILER_CACHE_PATH;
	if (!isCacheOff && cache !== "0" && cache !== "") {
		const message =
			"tasks may see the environment variables of an earlier run, because Bun caches the modules of worker threads with their values; start Bun with BUN_RUNTIME_TRANSPILER_CACHE_PATH=0";
		warnAtOnce("SKEIN_NODE_SURROUNDINGS", message);
	}
	// Bun has a default for NODE_ENV.
	const inlined = { ...(process.env.NODE_ENV === undefined ? {} : { NODE_ENV: "development" }), ...variables };
	const changed = Object.entries(inlined).flatMap(([name, value]) =>
		value === process.env[name] || name.startsWith("SKEIN_") ? [] : name,
	);
	if (changed.length === 0) return;
	const message = `the program has changed ${changed.sort().join(", ")}, but in worker threads Bun gives packages and CommonJS files the values from its launch; set these variables before Bun starts`;
	warnAtOnce("SKEIN_NODE_SURROUNDINGS", message);
}
