/** Recognizes and describes the errors with which an attempt at a run can end. */
import { inspect } from "node:util";
import { errorMessage, isSkeinError } from "@skein/kernel";
import { hasErrors } from "./journal/run-facts.js";

export const isUnknownSection = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_LINK_FRAME") && error.message.includes("is mandatory");

/** A node that stops or frees capacity has ended the attempt. */
export const wasEvicted = (failure: unknown): boolean =>
	isSkeinError(failure, "SKEIN_TASK_LOST") && isSkeinError(failure.cause, "SKEIN_TASK_EVICTED");

/** An error with `write` and `read` is only its class name and its data in the main thread of a node. */
export const describeThrown = (thrown: unknown): string =>
	typeof thrown === "object" && !(thrown instanceof Error)
		? inspect(thrown, { breakLength: Number.POSITIVE_INFINITY })
		: hasErrors(thrown) && thrown.message === ""
			? thrown.errors.map(errorMessage).join("; ")
			: errorMessage(thrown);
