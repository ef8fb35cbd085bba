// Tests that keyed actors which only listen to a topic leave a stopping node, in simulated time. No call would activate them again.
import { expect, it, vi } from "vitest";
import { actor, actorOf, topic } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";

const prices = topic<number>("subscriber-moves/prices");
const received = new Map<string, number[]>();

class Quote {
	readonly #prices = prices.subscribe();
	constructor(key: string) {
		void this.#follow(key);
	}
	async #follow(key: string): Promise<void> {
		for await (const price of this.#prices) received.get(key)!.push(price);
	}
	ping(): Promise<void> {
		return this.#prices.ready;
	}
}
actor(Quote, { id: "subscriber-moves/Quote", module: import.meta.url, idleTimeout: 0 });

it("all subscribers continue, although there are many and the store takes seconds to load one", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const store = useFakeStore();
	await using cluster = createTestCluster({ nodes: 2, seed: 1 });
	await cluster.advance("5s");
	for (let key = 0; key < 600; key += 1) received.set(String(key), []);
	await cluster.program.run(() => Promise.all([...received.keys()].map((key) => actorOf(Quote, key).ping())));
	store.loadTime = 3_000;
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "30s" });
	const published = Array.from({ length: 30 }, (_, price) => price);
	for (const price of published)
		await Promise.all([cluster.program.run(() => prices.publish(price)), cluster.advance("1s")]);
	await stopped;
	expect([...received.values()].filter((values) => values.join() !== published.join()).length).toBe(0);
	expect(warn.mock.calls.join()).not.toContain("missed");
});
