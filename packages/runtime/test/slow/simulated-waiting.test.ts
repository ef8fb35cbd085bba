// Tests what an update of a node costs while many calls wait for capacity. The dispatcher, the membership and the nodes' inboxes
// are the real ones.
import { registerFunction } from "@skein/registry";
import { createScheduler } from "@skein/scheduler";
import { expect, it, vi } from "vitest";
import type { PlanOverrides } from "../../src/call/merge-options.js";
import { SimulatedCluster } from "../simulated-cluster.js";

const ID = "simulated/waits";
registerFunction((number: number) => number, { id: ID });
/** How many calls wait for each node, besides the one that runs there. */
const WAITING = 20;

vi.mock("@skein/scheduler", { spy: true });

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const on = (name: string): PlanOverrides => ({
	resources: { slots: 1 },
	affinity: { required: { terms: [{ fields: [{ key: "metadata.name", operator: "In", values: [name] }] }] } },
});

async function settle(cluster: SimulatedCluster): Promise<void> {
	for (let round = 0; round < 10; round += 1) {
		for (const link of cluster.links) {
			link.deliver(100);
			link.other.deliver(100);
		}
		await turn();
	}
}

it("a node that has capacity again has one call placed, not all that wait", async () => {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number, { slots: 1 });
	// The program is created last.
	const place = vi.spyOn(vi.mocked(createScheduler).mock.results.at(-1)!.value, "place");
	await cluster.join();
	const calls = Array.from({ length: 1 + WAITING }, (_, number) =>
		["a", "b"].map((name) => cluster.spawn(ID, number, on(name))),
	).flat();
	await settle(cluster);
	for (let rounds = 0; rounds <= WAITING; rounds += 1) {
		for (const { pool } of cluster.nodes) {
			pool.start();
			await settle(cluster);
			pool.end(0);
			await settle(cluster);
		}
	}
	expect(calls.map(({ status }) => status)).toEqual(calls.map(() => "ok"));
	// Each call is placed when it is made, and once more when there is capacity for it.
	expect(place.mock.calls.length).toBeGreaterThanOrEqual(calls.length);
	expect(place.mock.calls.length).toBeLessThanOrEqual(2 * calls.length);
	for (const { pool } of cluster.nodes) {
		expect(pool.started.map(({ number }) => number)).toEqual(
			Array.from({ length: 1 + WAITING }, (_, number) => number),
		);
	}
	cluster.close();
});

it("a call whose node has gone since it was chosen goes to another one", async () => {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number);
	await cluster.join();
	const { membership } = cluster.program;
	vi.spyOn(membership, "find").mockReturnValueOnce(undefined);
	const call = cluster.spawn(ID, 1);
	expect(call.phase).toBe("pending");
	cluster.clock.advance(20);
	await settle(cluster);
	for (const { pool } of cluster.nodes) {
		pool.start();
		pool.end(0);
	}
	await settle(cluster);
	expect([call.status, call.value, call.attempt]).toEqual(["ok", 1, 0]);
	cluster.close();
});

it("a call that waits, or never will run, says why and what would help", async () => {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number, { slots: 2 });
	await cluster.join();
	for (let number = 0; number < 2; number += 1) cluster.spawn(ID, number, { resources: { slots: 2 } });
	const waits = cluster.spawn(ID, 3, { resources: { slots: 2 } });
	expect(waits.handle.explain()).toMatchObject({
		summary: "0/3 nodes fit: 2 lack slots (need 2, have 0), 1 have no worker threads",
		remedy: "wait for slots: 2 nodes would fit",
	});
	const never = cluster.spawn(ID, 4, { resources: { slots: 3 } });
	await expect(never.handle).rejects.toThrow("; ask for slots 2 instead of 3: 2 nodes would fit");
	cluster.close();
});
