/** `skein durable drain` stops nodes from taking runs, and waits for those that are running. */
import { drainRuns } from "@skein/durable/service";
import { type Duration, parseDuration, realClock } from "@skein/kernel";
import { askStore } from "./stored-runs.js";
import { print, printError } from "./terminal.js";

/** Returns the exit code, which is 1 if runs are still running after the timeout. */
export async function drainQueue(
	durable: Parameters<typeof askStore>[0],
	timeout: string | undefined,
): Promise<number> {
	const limit = timeout === undefined ? Number.POSITIVE_INFINITY : parseDuration(timeout as Duration, "--timeout");
	// The query is repeated after a lost connection, and the deadline holds for all tries together.
	const limits = { grace: durable.lease, deadline: realClock.now() + limit };
	const outcome = await askStore(durable, (store) => drainRuns(store, realClock, limits));
	if (outcome === "timed-out") {
		printError(
			`skein: runs are still running after ${timeout}; \`skein durable list --status running\` names them. Nodes take no others until \`skein durable resume\``,
		);
		return 1;
	}
	if (outcome === "leases-expired")
		printError(
			"skein: some runs are still listed as running, but their node is lost or blocked and their leases have expired; they continue after `skein durable resume`",
		);
	print("no durable run is running, and nodes take none until `skein durable resume`");
	return 0;
}
