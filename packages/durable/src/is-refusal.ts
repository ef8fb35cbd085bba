/** Tells a request that a store has refused from a failure of the store. */
import { isSkeinError, type SkeinError } from "@skein/kernel";

const REFUSALS: ReadonlySet<string> = new Set([
	"SKEIN_DURABLE_UNKNOWN",
	"SKEIN_DURABLE_STEP",
	"SKEIN_FUNCTION_OPTIONS",
]);

/** Whether a write was refused because of the state or the options of its run. It has then changed nothing. */
export const isRefusal = (error: unknown): error is SkeinError => isSkeinError(error) && REFUSALS.has(error.code);
