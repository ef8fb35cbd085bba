/** Finds workflow runs that cannot continue until different code is deployed, such as those that stopped with SKEIN_DURABLE_CHANGED. */
import type { FoundRun } from "@skein/durable/service";
import { wait } from "@skein/kernel";
import type { SimulatedCluster } from "../simulated-cluster.js";
import { shortName } from "./program-calls.js";
import { checkFailure } from "./run-checks.js";

const POLL_MS = 30_000;
/** A slow replay can be mistaken for changed code. Its second replay starts after a minute, and may take another. */
const GRACE_MS = 150_000;

export const problemsOf = (runs: readonly FoundRun[]): readonly string[] => [
	...new Set(runs.filter(hasProblem).map(describe)),
];

/** Stays pending if there is none. */
export async function findStuckRun({ outside, runs }: SimulatedCluster): Promise<Error> {
	for (let since = new Map<string, number>(); ;) {
		await wait(outside, POLL_MS);
		const stopped = (await runs.openRuns()).filter(hasProblem);
		const now = outside.now();
		since = new Map(stopped.map(({ id }) => [id, since.get(id) ?? now]));
		const stuck = stopped.find(({ id, status }) => status !== "running" && now - since.get(id)! >= GRACE_MS);
		if (stuck !== undefined) return checkFailure("replay", describe(stuck));
	}
}

const hasProblem = ({ problem }: FoundRun): boolean => problem !== undefined;
const describe = (run: FoundRun): string => `a run of ${shortName(run.function)} cannot continue: ${run.problem}`;
