// Tests that the subscriptions of a program move to another node, in simulated time.
import { expect, it, vi } from "vitest";
import { topic } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

it.each(["node-1", "node-2"])(
	"a program gets each value once and in order while its node stops, if %s gets them later",
	async (slow) => {
		await using cluster = createTestCluster({ nodes: 2 });
		await cluster.advance("5s");
		await Promise.all([cluster.runtimeOf("node-2")!.shutdown(), cluster.advance("1s")]);
		await cluster.program.run(async () => {
			const ticks = topic<number>("ticks");
			const subscription = ticks.subscribe();
			await subscription.ready;
			cluster.restart("node-2");
			await cluster.advance("1s");
			cluster.delay("program", slow, 150);
			const shutdown = cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
			const sent = Array.from({ length: 60 }, (_, at) => at);
			for (const value of sent) {
				void ticks.publish(value);
				await cluster.advance(17);
			}
			await shutdown;
			await ticks.publish(-1);
			const received: number[] = [];
			for await (const value of subscription) {
				if (value === -1) break;
				received.push(value);
			}
			expect(received).toEqual(sent);
		});
	},
);

it("a node with subscriptions warns of the values that it has missed in a partition", async () => {
	using warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("5s");
	const ticks = topic<number>("ticks");
	const subscription = cluster.runtimeOf("node-1")!.run(() => ticks.subscribe());
	const publish = (value: number) => cluster.program.run(() => ticks.publish(value));
	await cluster.advance("1s");
	await publish(1);
	cluster.partition(["node-1"]);
	await Promise.all([publish(2), publish(3), cluster.advance("15s")]);
	cluster.heal();
	await cluster.advance("20s");
	await Promise.all([publish(4), publish(5), cluster.advance("1s")]);
	expect([(await subscription.next()).value, (await subscription.next()).value]).toEqual([1, 4]);
	const gaps = warnings.mock.calls.map(([message]) => String(message)).filter((text) => text.includes("publisher"));
	expect(gaps).toEqual([expect.stringContaining("node node-1 did not receive 2 of the values")]);
});
