/** Runs a program repeatedly in simulated time, each time with other schedules, delays and faults, until it fails. */
import { lazyImports, SkeinError, unknownOptionCheck, watchPoolJobs } from "@skein/kernel";
import { unawaitedFailures } from "@skein/runtime/environment";
import { createSeededRandom } from "@skein/testkit";
import { LeakCheck } from "../checks/leak-check.js";
import { CHECKS, type Checks, checkFailure } from "../checks/run-checks.js";
import { Machine } from "../machine.js";
import { releaseAtTimeout } from "../release-at-timeout.js";
import { simulateRealm } from "../simulated-realm.js";
import { describeFailure, describeFlakyRun } from "./describe-failure.js";
import { createRealWorkWatch, recordRealWork } from "./real-work.js";
import { type Explored, failureMessage, failureSignature, type RunResult, runOnce } from "./run-once.js";
import { type RunSeed, readSeed, writeSeed } from "./run-seed.js";
import { checkWorkflowOptions, kindsOf, WORKFLOW_OPTIONS, type WorkflowExploreOptions } from "./workflow-faults.js";

/** The options of `explore`. */
export interface ExploreOptions {
	/** How many runs. Default: 100. */
	readonly runs?: number;
	/** Other seeds give other runs. The same one gives the same runs each time. Default: 1. */
	readonly seed?: number;
	/** The number of nodes. Their names are `node-1`, `node-2` and so on. Default: 3. */
	readonly nodes?: number;
	/** With false, no faults are injected but those of `workflows`. Runs still differ in their orderings and delays. Default: true. */
	readonly faults?: boolean;
	/** Adds deploys, downtime, cancels and time skipping: `{ deploy: true, downtime: "30d" }`. Default: none. */
	readonly workflows?: WorkflowExploreOptions;
	/** Turns off built-in checks: `{ memory: false }`. Default: all are on. */
	readonly checks?: Checks;
}

/** The first run has no faults. It also loads the modules that the program loads lazily. */
const NO_FAULTS: RunSeed = { number: 0, faults: [] };
/** Seeds of runs have six hexadecimal digits. */
const SEED_COUNT = 2 ** 24;

/**
 * Deterministic simulation testing: runs `program` many times on a simulated cluster, each time with a different
 * schedule and different faults. Rejects with the error of the first run that fails. Its message has the seed that
 * reproduces the run, and what happened in it.
 *
 * @throws SKEIN_CONFIG_INVALID, and what the program throws
 * @example
 * await explore(async (world) => {
 *   useBank(world.service("bank", { charge: async (order: string) => "paid" }));
 *   const run = await durable({ key: "o-1" }).spawnFn(sell, "o-1");
 *   await run.result();
 *   expect(world.calls("bank.charge")).toHaveLength(1);
 * }, { runs: 2_000 });
 */
export async function explore(program: Explored, options: ExploreOptions = {}): Promise<void> {
	const { runs = 100, seed = 1, nodes = 3, faults = true, checks = {}, workflows = {} } = options;
	for (const [name, value] of Object.entries({ runs, nodes }))
		if (!Number.isInteger(value) || value < 1)
			throw invalid(`${name} must be a whole number of 1 or more, not ${value}`);
	if (!Number.isInteger(seed)) throw invalid(`seed must be a whole number, not ${seed}`);
	const unknown = Object.keys(checks).find((name) => !CHECKS.includes(name));
	if (unknown !== undefined) throw invalid(`unknown check "${unknown}"; the checks are ${CHECKS.join(", ")}`);
	checkWorkflowOptions(workflows);
	const misplaced = WORKFLOW_OPTIONS.find((name) => name in options);
	if (misplaced !== undefined) throw invalid(`${misplaced} belongs in the option workflows: { ${misplaced}: … }`);
	const warnOfOptions = unknownOptionCheck<ExploreOptions>({
		runs: true,
		seed: true,
		nodes: true,
		faults: true,
		checks: true,
		workflows: true,
	});
	warnOfOptions(options, "explore");
	const hasFaults = faults || kindsOf(workflows).length > 0;
	const restore = simulateRealm(() => Machine.here());
	const unmuteWarnings = muteWarnings();
	const poolJobs = watchPoolJobs();
	let hasTimedOut = false;
	const release = releaseAtTimeout(() => {
		hasTimedOut = true;
		poolJobs.stop();
		unmuteWarnings();
		restore();
	});
	const flakyWarnings: string[] = [];
	try {
		const random = createSeededRandom(seed);
		const given = process.env.SKEIN_TEST_SEED;
		const draw = (): RunSeed => ({ number: random.integer(SEED_COUNT), faults: hasFaults ? undefined : [] });
		const seeds = given ? [givenSeed(given)] : Array.from({ length: runs - 1 }, draw);
		const runOptions = { nodes, checks, workflows, hasNodeFaults: faults, hasPendingIo: createRealWorkWatch(poolJobs) };
		const leakCheck = checks.memory === false ? undefined : new LeakCheck();
		const run = (next: RunSeed): Promise<RunResult> =>
			hasTimedOut ? Promise.reject(new Error("explore: the test has timed out")) : runOnce(program, next, runOptions);
		for (const [index, next] of [NO_FAULTS, ...seeds].entries()) {
			const { started } = lazyImports;
			let result = await run(next);
			const first = result;
			// An import takes real time, so this was not the run that the seed gives from now on.
			if (lazyImports.started > started && (next !== NO_FAULTS || result.failure !== undefined))
				result = await run(next);
			if (result.failure === undefined) {
				if (first.failure !== undefined) flakyWarnings.push(describeFlakyRun(index + 1, first.failure.error));
				const leak = await leakCheck?.afterRun(index + 1, () => run(next));
				if (leak === undefined) continue;
				throw checkFailure("memory", leak);
			}
			const realWork = recordRealWork();
			const reruns = [await run(next), await run(next)];
			realWork.stop();
			// Modules that are loaded in the first run take real time.
			if (next === NO_FAULTS && reruns.every(({ failure }) => failure === undefined)) {
				flakyWarnings.push(describeFlakyRun(1, result.failure.error));
				continue;
			}
			const isReproducible = reruns.every((other) => failureMessage(other) === failureMessage(result));
			const failed = { seed: next, result };
			const shrunk = isReproducible ? await shrinkRun(failed, run) : failed;
			throw describeFailure(result.failure.error, {
				run: index + 1,
				runs: given ? undefined : runs,
				seed: next === NO_FAULTS ? undefined : writeSeed(shrunk.seed, shrunk.result),
				hasFaults: shrunk.result.nodeFaults.length > 0,
				events: shrunk.result.events,
				isReproducible,
				realWork: [...realWork.found],
			});
		}
	} finally {
		release();
		// A run may have replaced `emitWarning`, which is restored now.
		for (const message of flakyWarnings) process.emitWarning(message, { type: "SkeinWarning" });
	}
}

/** Mutes the warnings of simulated machines, because most runs lose nodes and calls on purpose. Returns a function that undoes this. */
function muteWarnings(): () => void {
	const { note } = unawaitedFailures;
	const { emitWarning } = process;
	const unlessSimulated =
		<A extends unknown[]>(emit: (...args: A) => void) =>
		(...args: A): void => {
			if (Machine.here() === undefined) emit(...args);
		};
	unawaitedFailures.note = unlessSimulated(note);
	process.emitWarning = unlessSimulated(emitWarning as (...args: unknown[]) => void);
	return () => {
		unawaitedFailures.note = note;
		process.emitWarning = emitWarning;
	};
}

const invalid = (why: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `explore: ${why}`);

function givenSeed(text: string): RunSeed {
	const seed = readSeed(text);
	if (seed !== undefined) return seed;
	throw invalid(`SKEIN_TEST_SEED must be a seed from the message of a failed run, such as 9f3a1c, not ${text}`);
}

export interface FailedRun {
	readonly seed: RunSeed;
	readonly result: RunResult;
}

/**
 * Shrinks a failed run to the fewest faults with which it still fails in the same way. Removes one fault at a time, as long as the outcome
 * stays the same.
 */
async function shrinkRun(failed: FailedRun, run: (seed: RunSeed) => Promise<RunResult>): Promise<FailedRun> {
	for (const fault of failed.result.faults) {
		const seed = { ...failed.seed, faults: failed.result.faults.filter((other) => other !== fault) };
		const result = await run(seed);
		// Removing a fault may change the faults after it, so only those that actually occurred count.
		if (
			failureSignature(result) !== failureSignature(failed.result) ||
			result.faults.length >= failed.result.faults.length
		)
			continue;
		return shrinkRun({ seed: { ...seed, faults: result.faults }, result }, run);
	}
	return { ...failed, seed: { ...failed.seed, faults: failed.result.faults } };
}
