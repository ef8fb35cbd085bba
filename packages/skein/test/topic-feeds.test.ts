// Tests that the subscriptions of a program move to another node, and that missed values are counted, in simulated time.
import { realmFunctions } from "@skein/registry";
import { expect, it, onTestFinished, vi } from "vitest";
import { distributed, type Subscription, topic } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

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
			expect([received, subscription.dropped]).toEqual([sent, 0]);
		});
	},
);

/** The list grows as values arrive. */
function collect(subscription: Subscription<number>): number[] {
	const received: number[] = [];
	void (async () => {
		for await (const value of subscription) received.push(value);
	})();
	return received;
}

const work = distributed({ id: "topic-feeds/work", module: import.meta.url }, (time: number) => sleep(time));

it.each(["node-2", "node-3"].flatMap((node) => [0, 900].map((time) => [node, time] as const)))(
	"a program misses no value if %s stops too, within %i ms, and it learns that late",
	async (other, time) => {
		await using cluster = createTestCluster({ nodes: 3 });
		await cluster.advance("5s");
		const ticks = topic<number>("ticks");
		const subscription = cluster.program.run(() => ticks.subscribe());
		const received = collect(subscription);
		await cluster.advance("1s");
		cluster.delay("program", other, 150);
		void cluster.runtimeOf(other)!.place().onNode(other).spawnFn(work, time);
		await cluster.advance(1);
		const stopped = ["node-1", other].map((node) => cluster.runtimeOf(node)!.shutdown({ grace: "10s" }));
		const sent = Array.from({ length: 120 }, (_, at) => at);
		for (const value of sent) {
			void cluster.program.run(() => ticks.publish(value));
			await cluster.advance(17);
		}
		await Promise.all([...stopped, cluster.advance("10s")]);
		expect([received, subscription.dropped]).toEqual([sent, 0]);
	},
);

it.each([200, 300, 400, 500])(
	"a program misses no value of a distant publisher if its node stops %i ms after the next one has started",
	async (stopAt) => {
		await using cluster = createTestCluster({ nodes: 3, seed: 1 });
		await Promise.all([cluster.runtimeOf("node-2")!.shutdown(), cluster.advance("5s")]);
		const ticks = topic<number>("ticks");
		const subscription = cluster.program.run(() => ticks.subscribe());
		const received = collect(subscription);
		await cluster.advance("11s");
		for (const other of ["node-1", "node-2", "program"]) cluster.delay("node-3", other, 150);
		cluster.restart("node-2");
		const sent = Array.from({ length: 200 }, (_, at) => at);
		let stopped: Promise<unknown> | undefined;
		for (const value of sent) {
			if (value * 10 === stopAt) stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
			void cluster.runtimeOf("node-3")!.run(() => ticks.publish(value));
			await cluster.advance(10);
		}
		await Promise.all([stopped, cluster.advance("10s")]);
		expect([received, subscription.dropped]).toEqual([sent, 0]);
	},
);

it("values that are missed in a partition are counted for their topic when it heals", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("5s");
	const subscribe = (name: string) => cluster.runtimeOf("node-1")!.run(() => topic<number>(name).subscribe());
	const publish = (name: string, value: number) => cluster.program.run(() => topic(name).publish(value));
	const subscriptions = ["old", "new", "quiet"].map(subscribe);
	const received = subscriptions.map(collect);
	await cluster.advance("1s");
	await publish("old", 1);
	cluster.partition(["node-1"]);
	await Promise.all([publish("old", 2), publish("old", 3), cluster.advance("15s")]);
	await publish("new", 1);
	cluster.heal();
	await cluster.advance("20s");
	expect(subscriptions.map(({ dropped }) => dropped)).toEqual([2, 1, 0]);
	await Promise.all([publish("old", 4), cluster.advance("1s")]);
	expect([received, subscriptions[0]!.dropped]).toEqual([[[1, 4], [], []], 2]);
});

it("the positions of many topics reach a node in parts that fit into the smallest frame", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.advance("5s");
	const names = Array.from({ length: 400 }, (_, at) => `${at}`.padEnd(200, "x"));
	const published = cluster.program.run(() => Promise.all(names.map((name) => topic(name).publish(1))));
	await Promise.all([published, cluster.advance("1s")]);
	const entry = realmFunctions.findById("skein/actors/announce-positions") as { fn(all: [string][]): void };
	const announce = vi.spyOn(entry, "fn");
	onTestFinished(() => announce.mockRestore());
	cluster.restart("node-1");
	await cluster.advance("10s");
	const parts = announce.mock.calls.map(([part]) => part);
	expect(parts.flat().map(([name]) => name)).toEqual(names);
	expect(Math.max(...parts.map((part) => JSON.stringify(part).length))).toBeLessThan(64 * 1_024);
});

it("a node that joins counts no earlier values as dropped", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("5s");
	const publish = (value: number) => cluster.program.run(() => topic("ticks").publish(value));
	await Promise.all([publish(1), cluster.runtimeOf("node-2")!.shutdown(), cluster.advance("5s")]);
	cluster.restart("node-2");
	const subscription = cluster.runtimeOf("node-2")!.run(() => topic<number>("ticks").subscribe());
	const received = collect(subscription);
	await cluster.advance("20s");
	await Promise.all([publish(2), cluster.advance("1s")]);
	expect([received, subscription.dropped]).toEqual([[2], 0]);
});

it.each([0, 400])(
	"a program whose node crashes gets or counts each value once, if the next node lags by %i ms",
	async (lag) => {
		await using cluster = createTestCluster({ nodes: 3 });
		await cluster.advance("5s");
		const ticks = topic<number>("ticks");
		const publish = (value: number) => cluster.runtimeOf("node-2")!.run(() => ticks.publish(value));
		await Promise.all([publish(-1), cluster.advance("1s")]);
		const subscriptions = cluster.program.run(() => [ticks.subscribe(), ticks.subscribe()]);
		const received = subscriptions.map(collect);
		await cluster.advance("1s");
		cluster.delay("node-2", "node-3", lag);
		for (let value = 0; value < 60; value += 1) {
			void publish(value);
			if (value === 30) cluster.kill("node-1");
			await cluster.advance(17);
		}
		await cluster.advance("30s");
		for (const [at, { dropped }] of subscriptions.entries()) {
			expect(received[at]!.length + dropped).toBe(60);
			expect(new Set(received[at]).size).toBe(received[at]!.length);
			if (lag === 0) expect(dropped).toBeGreaterThan(0);
		}
	},
);

it("a subscription that a program makes while it has no node gets the values of a node that comes later", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.advance("5s");
	cluster.kill("node-1");
	await cluster.advance("30s");
	const ticks = topic<number>("ticks");
	const subscription = cluster.program.run(() => ticks.subscribe());
	const received = collect(subscription);
	await cluster.program.run(() => ticks.publish(1));
	cluster.restart("node-1");
	await cluster.advance("40s");
	for (const [at, runtime] of [cluster.runtimeOf("node-1")!, cluster.program].entries())
		await Promise.all([runtime.run(() => ticks.publish(2 + at)), cluster.advance("1s")]);
	expect([received, subscription.dropped]).toEqual([[1, 2, 3], 0]);
});
