import { durable } from "skein/durable";
import { createTestCluster } from "skein/testing";
import { expect, it, vi } from "vitest";
import { bank, refund } from "./refund.js";

it("pays after the approval, even if every node has crashed", async () => {
	using pay = vi.spyOn(bank, "pay");
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.program.run(async () => {
		const run = await durable().spawnFn(refund, 500);
		await cluster.advance("10s");
		expect(await run.status()).toBe("sleeping");

		for (const node of ["node-1", "node-2"]) {
			cluster.kill(node);
			cluster.restart(node);
		}
		await run.signal("approval", true);
		expect(await run.result()).toBe("paid 500");
	});
	expect(pay).toHaveBeenCalledOnce();
});

it("expires without an approval", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const run = await durable().spawnFn(refund, 500);
		await cluster.advance("10s"); // the run reaches waitFor, and its timeout starts
		cluster.downtime("3d"); // jumps past that timeout
		expect(await run.result()).toBe("expired");
	});
});
