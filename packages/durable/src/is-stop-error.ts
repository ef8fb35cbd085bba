/** Recognizes the errors that a run can get because its node stops or is drained: actors and kept results end with their nodes, and the last node starts no actor. */
import { type ErrorCode, isCordoned, isSkeinError, type NodeView } from "@skein/kernel";

const CODES: readonly ErrorCode[] = [
	"SKEIN_NODE_DRAINING",
	"SKEIN_UNSCHEDULABLE",
	"SKEIN_ACTOR_GONE",
	"SKEIN_OBJECT_GONE",
];
/** Causes may form a cycle. */
const MAX_CAUSES = 10;
/** A run may throw such an error each time: on a cordoned node that it tolerates, or while other nodes keep stopping. Each cause has this limit. */
export const MAX_REPEATS = 10;

/** Whether the error, or one of its causes, is of that kind. On a node that is leaving, it is no outcome of a step or run. */
export function isStopError(error: unknown): boolean {
	for (let cause = error, depth = 0; cause instanceof Error && depth <= MAX_CAUSES; cause = cause.cause, depth += 1)
		if (isSkeinError(cause) && CODES.includes(cause.code)) return true;
	return false;
}

/** Whether the node is cordoned and keeps running, so that a run which tolerates the cordon can come back to it. */
export const isOnlyCordoned = (node: NodeView | undefined): boolean => node?.draining === false && isCordoned(node);

/** Whether the node is stopping, cordoned or gone. @param cordons how often a cordon has interrupted the run */
export const isLeaving = (node: NodeView | undefined, cordons = 0): boolean =>
	node === undefined || node.draining || (isCordoned(node) && cordons < MAX_REPEATS);
