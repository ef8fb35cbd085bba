/** Time skipping: the wall clocks jump over the time in which all workflows sleep, so its heartbeats and polls are not simulated. */
import { wait } from "@skein/kernel";
import type { ProgramCalls } from "../checks/program-calls.js";
import type { SimulatedCluster } from "../simulated-cluster.js";

const POLL_MS = 500;
/** Shorter sleeps pass in simulated time. */
const MIN_SKIP_MS = 60_000;

/** Runs until the cluster's time stops. */
export async function skipTime(cluster: SimulatedCluster, calls: ProgramCalls): Promise<never> {
	const { outside, runs } = cluster;
	for (let before: string | undefined; ;) {
		await wait(outside, POLL_MS);
		const open = calls.awaitsRun && calls.unsettled().length === 0 ? await runs.openRuns() : [];
		// A result or a signal may be in flight, so two polls must see the same.
		const seen = JSON.stringify(open);
		const isIdle = seen === before && open.every(({ status }) => status === "sleeping");
		before = seen;
		const next = open.reduce((first, { due = first }) => Math.min(first, due), Number.POSITIVE_INFINITY);
		const left = next - outside.date();
		if (!isIdle || !Number.isFinite(left) || left < MIN_SKIP_MS) continue;
		cluster.setClocksForward(left);
		await runs.notifyNodes();
	}
}
