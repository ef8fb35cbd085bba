/**
 * Follows a cancel with `onCancel: "throw"` that the function has not got yet. Its error goes to the open waits only if the function
 * may await one of them. Otherwise its next step gets it.
 */
import type { FollowedPromise } from "./followed-promise.js";
import type { OwnWork } from "./own-work.js";
import { warnOfPendingCancel } from "./run-warnings.js";
import type { WaitHost } from "./wait-host.js";

const CHECK_INTERVAL_MS = 1_000;
const WARN_AFTER_MS = 30_000;

/** See `OpenWaits`. */
interface CancelledWaits {
	readonly isCancelling: boolean;
	scheduleCheck(): void;
}

/** Called when the cancel is received. The journal does not learn when the function begins to await a wait that is already open. */
export function watchCancel(execution: WaitHost, waits: CancelledWaits, elapsedMs = 0): void {
	const { journal, own, task } = execution;
	if (!waits.isCancelling || journal.isOver || journal.writer.isClosed) return;
	if (awaitsWait(own)) waits.scheduleCheck();
	if (elapsedMs === WARN_AFTER_MS) warnOfPendingCancel(task, WARN_AFTER_MS / 1_000, journal.notInFlight);
	task.clock.schedule(CHECK_INTERVAL_MS, () => watchCancel(execution, waits, elapsedMs + CHECK_INTERVAL_MS));
}

/** Whether the function awaits an open wait, or may do so through a promise of its own or a queue. */
export const awaitsWait = (own: OwnWork | undefined): boolean =>
	own !== undefined &&
	[...own.waits].some((wait) => isWrapped(wait) || own.isInLimiter || (own.isFollowed && wait.leadsTo(own.result)));

const isWrapped = (wait: FollowedPromise): boolean =>
	wait.users?.some((user) => user.isWrapped) === true && !wait.findLostBranch();
