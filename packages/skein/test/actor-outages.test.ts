// Tests the marks by which the gateway tells an outage from the other errors of a keyed actor, in simulated time.
import { expect, it } from "vitest";
import { actor, actorOf, actorState, currentTask } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";

class Ticker {
	async *follow(): AsyncGenerator<string> {
		for (;;) {
			yield currentTask().node;
			await new Promise((resolve) => setTimeout(resolve, 100));
		}
	}
}

class Counter {
	readonly count = actorState(0);
	add(): Promise<void> {
		return this.count.update((count) => count + 1);
	}
}

actor(Ticker, { id: "outages/Ticker", module: import.meta.url });
actor(Counter, { id: "outages/Counter", module: import.meta.url });

it("marks the error of a stream whose node stops", async () => {
	await using cluster = createTestCluster({ nodes: 2, seed: 1 });
	await cluster.advance("5s");
	await cluster.program.run(async () => {
		const nodes = actorOf(Ticker, "ann").follow();
		const stopping = cluster.runtimeOf((await nodes.next()).value as string)!;
		const read = async (): Promise<void> => {
			for await (const _ of nodes);
		};
		const stopped = stopping.shutdown({ grace: "10s" });
		const [error] = await Promise.all([read().catch((thrown) => thrown), stopped, cluster.advance("11s")]);
		expect(error).toMatchObject({ code: "SKEIN_ACTOR_GONE", details: { reactivates: true } });
	});
});

it("marks the error of a store whose disk is full, and keeps its code", async () => {
	const store = useFakeStore();
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	await cluster.program.run(async () => {
		const counter = actorOf(Counter, "ann");
		await counter.add();
		store.beforeSave = () => {
			throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
		};
		const error = await counter.add().then(undefined, (thrown) => thrown);
		store.beforeSave = undefined;
		expect([error.code, error.isActorStoreFull]).toEqual(["ENOSPC", true]);
	});
});
