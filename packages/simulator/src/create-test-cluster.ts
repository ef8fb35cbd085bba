/** Lets a test run its program on a simulated cluster. */
import { unknownOptionCheck } from "@skein/kernel";
import { Machine } from "./machine.js";
import { releaseAtTimeout } from "./release-at-timeout.js";
import { invalid, SimulatedCluster } from "./simulated-cluster.js";
import { simulateRealm } from "./simulated-realm.js";
import type { TestCluster, TestClusterOptions } from "./test-cluster.js";

/**
 * Creates a simulated cluster in this process, with a virtual clock and a network that the test controls. The
 * simulation is deterministic: the same seed gives the same order of events.
 *
 * @throws SKEIN_CONFIG_INVALID
 * @example
 * ```ts
 * import { distributed } from "skein";
 * import { createTestCluster } from "skein/testing";
 *
 * export const double = distributed((n: number) => n * 2);
 *
 * await using cluster = createTestCluster({ nodes: 3, seed: 7 });
 * cluster.kill("node-1");
 * await cluster.advance("1m");
 * console.log(await cluster.program.spawnFn(double, 21)); // prints 42
 * ```
 */
export function createTestCluster(options: TestClusterOptions = {}): TestCluster {
	const { nodes = 3, seed = 1, loss = 0, repeats = 0 } = options;
	if (!Number.isInteger(nodes) || nodes < 1) throw invalid(`nodes must be a whole number of 1 or more, not ${nodes}`);
	if (!Number.isInteger(seed)) throw invalid(`seed must be a whole number, not ${seed}`);
	for (const [name, percentage] of Object.entries({ loss, repeats })) {
		if (!(percentage >= 0 && percentage < 100))
			throw invalid(`${name} must be a percentage of at least 0 and below 100, not ${percentage}`);
	}
	const warnOfOptions = unknownOptionCheck<TestClusterOptions>({
		nodes: true,
		seed: true,
		loss: true,
		repeats: true,
		split: true,
	});
	warnOfOptions(options, "createTestCluster");
	let cluster: SimulatedCluster | undefined;
	const restore = simulateRealm(() => cluster?.machineHere() ?? Machine.here());
	const onClosed = releaseAtTimeout((hasTimedOut) => {
		if (hasTimedOut) cluster?.abandon();
		restore();
	});
	try {
		cluster = new SimulatedCluster({ ...options, onClosed });
	} catch (error) {
		onClosed();
		throw error;
	}
	return cluster;
}
