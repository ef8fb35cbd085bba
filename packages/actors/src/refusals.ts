/** Distinguishes a node's refusal of a request from the loss of that node, and from the loss of one of its threads. */
import { isSkeinError, JoinError, type SkeinError, warnOnce } from "@skein/kernel";

/** True for an error that a retry would only repeat. All others mean that the node has gone or is stopping. */
export const isRefusal = (error: unknown): error is SkeinError =>
	isSkeinError(error) && /^SKEIN_(ACCESS_DENIED|NODE_OVERLOADED|CODEC_\w+)$/.test(error.code);

/** True for the errors of calls that did not reach their thread, or that waited there when it ended. */
export const isUnreached = (error: unknown): boolean =>
	isSkeinError(error) && /^SKEIN_(UNSCHEDULABLE|TASK_LOST|TASK_EVICTED)$/.test(error.code);

/** True if a call was lost with a thread, but not with its node. Later calls with its key then reach the thread that replaces it. */
export function isThreadLoss(error: unknown): boolean {
	const cause = error instanceof JoinError ? error.cause : error;
	return isSkeinError(cause) && (cause.code === "SKEIN_TASK_LOST" || cause.details.isThreadTerminated === true);
}

/** For a request whose caller does not learn its outcome. */
export function warnOfRefusal(what: string, error: unknown): void {
	if (isRefusal(error)) warnOnce(`${what} was refused: ${error.message}`, error.code, what);
}
