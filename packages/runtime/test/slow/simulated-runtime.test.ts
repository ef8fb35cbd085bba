// Tests a runtime as programs use it, in an environment that exists only in the test.
import { registerFunction } from "@skein/registry";
import { expect, it } from "vitest";
import { resolveConfig } from "../../src/config/resolve-config.js";
import { Runtime } from "../../src/runtime.js";
import { SimulatedCluster } from "../simulated-cluster.js";
import { SimulatedPool } from "../simulated-pool.js";

const double = registerFunction((number: number): number => 2 * number, { id: "simulated/double" });
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it("a runtime calls nodes over simulated links, and its deadlines go by the simulated clock", async () => {
	const cluster = new SimulatedCluster(["a"], (number) => 2 * number);
	await cluster.join();
	const config = { node: { name: "p" }, pool: { threads: 0 }, discovery: { static: ["memory://a"] } };
	const environment = cluster.environmentOf(new SimulatedPool(() => undefined));
	const runtime = new Runtime(resolveConfig(config, "test"), environment);
	await runtime.ready;
	const [answered, late] = [runtime.spawnFn(double, 21), runtime.place().withTimeout("1h").spawnFn(double, 4)];
	const { pool } = cluster.nodes[0]!;
	await turn();
	for (const link of cluster.links) link.other.deliver(100);
	pool.start();
	pool.end(0);
	await turn();
	for (const link of cluster.links) link.deliver(100);
	expect(await answered).toBe(42);
	expect(late.isFinished()).toBe(false);
	cluster.clock.advance(3_600_010);
	await expect(late).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
	await runtime.shutdown();
	cluster.close();
});
