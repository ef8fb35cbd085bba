/**
 * Tells users where the docs of the installed package explain an error. Commands print this below the message. An
 * error that ends the program gets it as the field `see`, which Node prints with the other fields.
 */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";
import { errorCodes, isSkeinError } from "@skein/kernel";

/** The file and the section that explain an error. Returns undefined for errors that are not Skein's. */
function findEntry(error: unknown): string | undefined {
	if (!isSkeinError(error) || !Object.hasOwn(errorCodes, error.code)) return undefined;
	const entry = error.code.startsWith("SKEIN_MACRO_") ? "DIAGNOSTICS.md" : `ERRORS.md#${error.code.toLowerCase()}`;
	// In the installed package, this module is in dist/internal.
	return join(fileURLToPath(import.meta.url), "../../../docs", entry);
}

/** What a command prints when it ends because of an error that needs no stack. */
export function describeError(error: Error): string {
	const entry = findEntry(error);
	return `skein: ${error.message}${entry === undefined ? "" : `\n  see ${entry}`}`;
}

// Unlike a listener for "uncaughtException", a monitor does not keep the process from ending.
if (isMainThread)
	process.on("uncaughtExceptionMonitor", (error) => {
		const entry = findEntry(error);
		if (entry !== undefined) Reflect.set(error, "see", entry);
	});
