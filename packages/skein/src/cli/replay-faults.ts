/**
 * `skein cluster chaos --replay` gives the local cluster the faults of a run in which `explore` has found a bug.
 *
 * R1  the faults come in their order, as far apart as they were, and last as long.
 * R2  real calls take other times and go to other nodes. So a fault that has struck a busy node waits for one that runs a call.
 * R3  the command says at its end which parts of the run it has not replayed.
 */
import type { Runtime } from "@skein/runtime";
import { type InjectedFaults, type NodeFault, readSeed, STOP_GRACE_MS } from "@skein/simulator";
import { inspectCluster } from "@skein/telemetry/introspection";
import { type FaultPlan, refuseMissingFaults, type Striker, withFaults } from "./cause-faults.js";
import { requireCluster } from "./cluster-file.js";
import { UsageError } from "./parse-flags.js";
import { print } from "./terminal.js";

/** The interval at which to poll for a busy node. */
const POLL_MS = 5;
const WORKFLOW_FAULTS = "deploys, downtime of all nodes or cancels";

/** Returns the faults in their order. @throws UsageError */
export function faultsOf(text: string): InjectedFaults {
	const seed = readSeed(text);
	if (seed === undefined)
		throw new UsageError(`--replay takes the seed that explore() printed, such as 9f3a1c.135k3w12f500, not "${text}"`);
	if (seed.nodeFaults.length > 0)
		return { ...seed, nodeFaults: seed.nodeFaults.toSorted((one, other) => one.at - other.at) };
	if (seed.workflowFaults.length > 0)
		throw new UsageError(`the run ${text} has only ${WORKFLOW_FAULTS}, which are not replayed on real nodes`);
	throw new UsageError(
		seed.faults === undefined
			? `${text} contains no faults; give the whole seed that explore() printed, including the parts after the dots`
			: `the run ${text} has no node faults: its failure comes from ${seed.lostResponses.length > 0 ? "a lost response from a service" : "the order of events"}, which cannot be reproduced on real nodes`,
	);
}

/** `plan.time` is how long a fault waits for a busy node. */
export async function replayFaults(
	runtime: Runtime,
	{ nodeFaults: faults, lostResponses, workflowFaults }: InjectedFaults,
	plan: Pick<FaultPlan, "time" | "clock" | "stopped">,
): Promise<void> {
	refuseMissingFaults(faults.map(({ kind }) => kind));
	const { clock, time } = plan;
	const names = requireCluster().nodes.map(({ name }) => name);
	/** The real nodes by the simulated ones. */
	const struck = new Map<string, string>();
	const missed: string[] = [];
	const choose = async ({ node, isAtWork }: NodeFault, { isOver, sleep }: Striker): Promise<string> => {
		const others = [...struck].flatMap(([simulated, real]) => (simulated === node ? [] : [real]));
		const liked = [struck.get(node) ?? node, ...names].filter((name) => names.includes(name) && !others.includes(name));
		for (const until = clock.now() + time; isAtWork && !isOver(); await sleep(POLL_MS)) {
			const working = await nodesAtWork(runtime);
			const found = [...liked, ...others].find((name) => working.has(name));
			if (found !== undefined) return found;
			if (clock.now() < until) continue;
			print("no node is running a call");
			break;
		}
		return liked[0] ?? names[0]!;
	};
	await withFaults(plan, async (striker) => {
		const lasting: Promise<void>[] = [];
		if (faults[0]!.isAtWork) print("waiting for a node to run a call; start the program now");
		for (const [index, fault] of faults.entries()) {
			await striker.sleep(fault.at - (faults[index - 1] ?? fault).at);
			const name = await choose(fault, striker);
			struck.set(fault.node, name);
			const { kind, lasts } = fault;
			if (kind === "kill" || kind === "stop")
				missed.push(`the ${lasts} ms for which ${name} was down: it restarts immediately`);
			lasting.push(kind === "stop" ? striker.stop(name, STOP_GRACE_MS) : striker.strike(kind, name, lasts));
		}
		await Promise.all(lasting);
	});
	if (lostResponses.length > 0)
		missed.push(
			`${lostResponses.length === 1 ? "a response" : `${lostResponses.length} responses`} that a world.service lost`,
		);
	if (workflowFaults.length > 0) missed.push(WORKFLOW_FAULTS);
	missed.push("the delays of the network and of services");
	for (const what of missed) print(`not replayed: ${what}`);
}

async function nodesAtWork(runtime: Runtime): Promise<ReadonlySet<string | undefined>> {
	const { snapshots } = await inspectCluster(runtime, { status: "running" });
	return new Set(snapshots.flatMap(({ tasks }) => tasks.map(({ node }) => node)));
}
