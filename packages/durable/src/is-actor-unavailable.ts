/** Recognizes the errors that a run gets because its node stops: the node's actors end first, and the last node starts no new ones. */
import { isSkeinError } from "@skein/kernel";

/** Causes may form a cycle. */
const MAX_CAUSES = 10;

/** Whether the error, or one of its causes, says that an actor has ended or could not start. On a stopping node, that is no outcome of a step or run. */
export function isActorUnavailable(error: unknown): boolean {
	for (let cause = error, depth = 0; cause instanceof Error && depth <= MAX_CAUSES; cause = cause.cause, depth += 1)
		if (isSkeinError(cause, "SKEIN_NODE_DRAINING") || isSkeinError(cause, "SKEIN_ACTOR_GONE")) return true;
	return false;
}
