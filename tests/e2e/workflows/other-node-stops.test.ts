// Tests with real threads and sockets that a step learns of another node's stop before it gets the error of that stop.
import { createRuntime } from "skein";
import { durable } from "skein/durable";
import { expect, it } from "vitest";
import { buys } from "../fixtures/far-actor.js";

it.each(["10s", 0] as const)("a step runs again if the node of its actor stops with a grace of %s", async (grace) => {
	const config = { transport: "tcp://127.0.0.1:0", pool: { threads: 1 }, durable: { store: "memory:" } } as const;
	await using a = await createRuntime({ ...config, node: { name: "a", labels: { role: "orders" } } });
	await using b = await createRuntime({ ...config, node: { name: "b" }, discovery: { static: [a.address] } });
	await expect.poll(() => a.nodes()).toHaveLength(2);
	await a.run(async () => {
		const run = await durable({ retries: 0 }).spawnFn(buys);
		await expect.poll(() => run.state!()).toBe("reads");
		await b.shutdown({ grace });
		expect(await run.result()).toBe("bought");
	});
});
