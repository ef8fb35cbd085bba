/** Lets a test run its program on a simulated cluster. */
import { Machine } from "./machine.js";
import { invalid, SimulatedCluster } from "./simulated-cluster.js";
import { simulateRealm } from "./simulated-realm.js";
import type { TestCluster, TestClusterOptions } from "./test-cluster.js";

/**
 * @example
 * await using cluster = createTestCluster({ nodes: 5, seed: 7 });
 * await cluster.program.spawnFn(count, text);
 * @throws SKEIN_CONFIG_INVALID
 */
export function createTestCluster(options: TestClusterOptions = {}): TestCluster {
	const { nodes = 3, seed = 1, loss = 0, repeats = 0 } = options;
	if (!Number.isInteger(nodes) || nodes < 1) throw invalid(`nodes must be a whole number of 1 or more, not ${nodes}`);
	if (!Number.isInteger(seed)) throw invalid(`seed must be a whole number, not ${seed}`);
	for (const [name, share] of Object.entries({ loss, repeats })) {
		if (!(share >= 0 && share < 100))
			throw invalid(`${name} must be a percentage of at least 0 and below 100, not ${share}`);
	}
	let cluster: SimulatedCluster | undefined;
	const restore = simulateRealm(() => cluster?.machineHere() ?? Machine.here());
	cluster = new SimulatedCluster({ ...options, onClosed: restore });
	return cluster;
}
