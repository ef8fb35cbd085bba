/** Recognises the errors that come from a damaged record or a bug in a store. A retry would only throw them again. */
import { SkeinError } from "@skein/kernel";

/** The clients of NATS and PostgreSQL use none of these for a broken connection. */
const PROGRAMMING_ERRORS = [TypeError, RangeError, ReferenceError, SyntaxError];

/** Undefined for other errors. The code keeps a workflow from storing the error in its journal as the outcome of a request. */
export function findStoreFault(cause: unknown): SkeinError | undefined {
	if (!PROGRAMMING_ERRORS.some((kind) => cause instanceof kind)) return undefined;
	const message = `a request to the workflow store failed with ${String(cause)}; if a stored record is damaged, restore it, and otherwise report this as a bug in Skein`;
	return new SkeinError("SKEIN_DURABLE_FORMAT", message, { cause });
}
