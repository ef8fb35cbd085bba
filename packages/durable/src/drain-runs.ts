/** Stops nodes from taking runs, and waits until no node works on one, for `skein durable drain`. */
import { type Clock, wait } from "@skein/kernel";
import { runsWith } from "./run-lists.js";
import type { RunStore } from "./run-store.js";

const POLL_MS = 500;

interface DrainLimits {
	/** For how many milliseconds all leases must stay expired. After an outage, nodes need time to renew theirs. */
	readonly grace: number;
	/** The time of the clock at which the wait ends, even if runs are still running. */
	readonly deadline: number;
}

/**
 * The runs of a lost node keep the status `running` until another node recovers them, which may never happen in a drained
 * queue. So the wait also ends once their leases have expired.
 */
export async function drainRuns(
	store: RunStore,
	clock: Clock,
	{ grace, deadline }: DrainLimits,
): Promise<"drained" | "leases-expired" | "timed-out"> {
	await store.setDrained(true);
	let expiredSince: number | undefined;
	while (await areRunning(store)) {
		const checkedAt = clock.now();
		if (await store.transfer.isBusy()) expiredSince = undefined;
		else if (expiredSince === undefined) expiredSince = clock.now();
		else if (checkedAt - expiredSince >= grace) return "leases-expired";
		if (checkedAt >= deadline) return "timed-out";
		await wait(clock, POLL_MS);
	}
	return "drained";
}

async function areRunning(store: RunStore): Promise<boolean> {
	// The count of a server leaves out the runs with a priority or a limit.
	return (await store.count()).running > 0 || (await runsWith(store, ["running"], 1).next()).done !== true;
}
