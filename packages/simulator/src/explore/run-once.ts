/** One explored run: a new cluster, the user's program on it, and the faults of its seed. */
import { stepWatch } from "@skein/durable/service";
import { errorMessage } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { createSeededRandom } from "@skein/testkit";
import { type Checks, RunChecks } from "../checks/run-checks.js";
import { findStuckRun, problemsOf } from "../checks/stuck-runs.js";
import { releaseAtTimeout } from "../release-at-timeout.js";
import { PROGRAM, SimulatedCluster } from "../simulated-cluster.js";
import type { TestCluster } from "../test-cluster.js";
import { FakeServices, type NestedServiceClient, type ServiceClient, type ServiceMethods } from "./fake-services.js";
import { Faults } from "./faults.js";
import { RunLog } from "./run-log.js";
import type { InjectedFaults, NodeFault, RunSeed } from "./run-seed.js";
import { skipTime } from "./skip-time.js";
import { type WorkflowExploreOptions, type WorkflowFault, WorkflowFaults } from "./workflow-faults.js";

/** Simulated milliseconds after which a program counts as one that never ends. */
const RUN_TIMEOUT_MS = 3_600_000;

/** The simulated environment of one run of `explore`. */
export interface World {
	/** The runtime in which the function runs. It makes calls, and the nodes run them. */
	readonly program: Runtime;
	/** The simulated cluster of this run. */
	readonly cluster: TestCluster;
	/**
	 * Creates a fake external service, such as a bank or a database, and returns its client for your program. Responses
	 * may be delayed.
	 *
	 * @typeParam S the methods of the service
	 */
	service<S extends ServiceMethods>(name: string, methods: S): ServiceClient<S>;
	/**
	 * The same for a class instance, or for methods in nested objects.
	 *
	 * @typeParam S the fake
	 */
	service<S extends object>(name: string, methods: S): NestedServiceClient<S>;
	/**
	 * Returns the arguments of each call of a service's method, in order.
	 * @example expect(world.calls("bank.charge")).toHaveLength(1);
	 */
	calls(method: string): readonly (readonly unknown[])[];
	/**
	 * Returns the faults of single nodes that `explore` has injected in this run so far.
	 * @example if (world.faults().length === 0) expect(outcome.status).toBe("ok");
	 */
	faults(): readonly Pick<NodeFault, "kind" | "node">[];
	/** Returns the deploys, downtimes and cancels that `explore` has injected in this run so far. */
	workflowFaults(): readonly WorkflowFault[];
	/**
	 * Calls `change` in each injected deploy, while no node runs. Use it to switch to changed code.
	 * @example world.onDeploy(() => { release += 1; });
	 */
	onDeploy(change: () => void): void;
}

export type Explored = (world: World) => unknown;

export interface RunResult extends InjectedFaults {
	/** Undefined if the program succeeded. */
	readonly failure: { readonly error: unknown } | undefined;
	/** The numbers of the faults that have happened. */
	readonly faults: readonly number[];
	readonly events: readonly string[];
}

/** The error message without its numbers, which may differ between runs that show the same bug. Undefined if the program succeeded. */
export const failureSignature = (result: RunResult): string | undefined =>
	failureMessage(result)?.replaceAll(/\d+/g, "0");

/** The message of the program's error. Undefined if it succeeded. */
export function failureMessage({ failure }: RunResult): string | undefined {
	if (failure === undefined) return undefined;
	return errorMessage(failure.error);
}

export interface RunOptions {
	readonly nodes: number;
	readonly checks: Checks;
	readonly hasNodeFaults: boolean;
	readonly workflows: WorkflowExploreOptions;
	/** Whether simulated time must wait for something that happens in real time. */
	readonly hasPendingIo: () => boolean;
}

export async function runOnce(
	program: Explored,
	seed: RunSeed,
	{ nodes, hasPendingIo, checks: enabled, hasNodeFaults, workflows: options }: RunOptions,
): Promise<RunResult> {
	const random = createSeededRandom(~seed.number);
	const log = new RunLog();
	const cluster = new SimulatedCluster({
		nodes,
		seed: seed.number,
		isExplored: true,
		isCold: options.cache === undefined ? seed.number % 2 === 0 : options.cache === "cold",
		hasPendingIo,
		maxLatencyMs: 100 ** random.next(),
		onCall: (node) => log.onFaultPoint(node),
	});
	let fail = (_: unknown): void => undefined;
	const failed = new Promise<RunResult["failure"]>((resolve) => {
		fail = (error) => resolve({ error });
	});
	const workflows = new WorkflowFaults(cluster, log, options);
	const faults = new Faults({
		cluster,
		log,
		seed: seed.number + 2 ** 24,
		allowed: seed.faults,
		hasNodeFaults,
		workflows,
		fail,
	});
	const checks = new RunChecks(cluster, enabled);
	const services = new FakeServices({ machine: cluster.outside, random, log, checks, program: cluster.program });
	const world: World = {
		program: cluster.program,
		cluster,
		service: services.service.bind(services) as World["service"],
		calls: (method) => services.calls(method),
		faults: () => faults.nodeFaults.map(({ kind, node }) => ({ kind, node })),
		workflowFaults: () => [...workflows.injected],
		onDeploy: (change) => void workflows.deployCallbacks.push(change),
	};
	stepWatch.around = (name, body, retries) => log.step(name, body, retries);
	stepWatch.stored = (name) => log.recordStored(name);
	const release = releaseAtTimeout(() => {
		stepWatch.around = undefined;
		stepWatch.stored = undefined;
		checks.close();
		cluster.abandon();
	});
	try {
		await cluster.converged();
		faults.start();
		void checks.earlyFailure.then(fail);
		if (options.skipTime === true) cluster.outside.enter(() => skipTime(cluster, checks.calls)).catch(fail);
		if (enabled.replay ?? Object.keys(options).length > 0)
			cluster.outside.enter(() => findStuckRun(cluster)).then(fail, fail);
		const timeout = cluster.outside.schedule(RUN_TIMEOUT_MS, () => {
			cluster.runs
				.openRuns()
				.then(
					(runs) =>
						fail(checks.findDeadlock() ?? timeoutError(world.program, checks.calls.awaitsRun, problemsOf(runs))),
					fail,
				);
		});
		const checked = outcomeOf(program, world, cluster).then(async (failure) => {
			timeout.cancel();
			const error = failure === undefined ? await checks.atEnd() : checks.findDeadlock();
			return error === undefined ? failure : { error };
		});
		const failure = await Promise.race([checked, failed]);
		return {
			failure,
			faults: faults.injected,
			nodeFaults: faults.nodeFaults,
			lostResponses: faults.lostResponses,
			workflowFaults: faults.workflowFaults,
			events: failure === undefined ? [] : log.format(),
		};
	} finally {
		release();
	}
}

function outcomeOf(program: Explored, world: World, cluster: SimulatedCluster): Promise<RunResult["failure"]> {
	return cluster.enter(PROGRAM, () =>
		world.program
			.run(async () => program(world))
			.then(
				() => undefined,
				(error: unknown) => ({ error }),
			),
	);
}

function timeoutError(program: Runtime, awaitsRun: boolean, problems: readonly string[]): Error {
	const names = program
		.tasks()
		.tasks.flatMap(({ function: id }) => (id.startsWith("skein/durable/") ? [] : [id.slice(id.lastIndexOf("/") + 1)]));
	if (awaitsRun) names.push("the result of a durable call");
	const waits = names.length === 0 ? "" : `, and waits for ${[...new Set(names)].join(", ")}`;
	return new Error([`the program has not finished after an hour of simulated time${waits}`, ...problems].join("\n"));
}
