// Tests a node that is told to stop just as it takes a due reminder from the store, in simulated time.
import { setTimeout as wait } from "node:timers/promises";
import { expect, it } from "vitest";
import { actor, actorOf, currentActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";

class Alarm {
	async set(): Promise<void> {
		await currentActor<Alarm>().remind("ring", "5s");
	}
	ring(): void {}
}
actor(Alarm, { id: "shutdown/Alarm", module: import.meta.url });

/** A node writes this into a reminder while it calls the method. Other nodes then leave the reminder alone for a minute. */
const isLeased = (bytes: Uint8Array): boolean => Buffer.from(bytes).includes('"call":{"by"');
/** How long the slow store needs for that write. */
const LATENCY_MS = 500;

it("a node that stops while it takes a reminder leaves it in the store without a lease", async () => {
	const store = useFakeStore();
	let stopped: Promise<void> | undefined;
	store.afterSave = async (bytes) => {
		if (!isLeased(bytes)) return;
		stopped ??= cluster.runtimeOf("node-1")!.shutdown({ grace: "1m" });
		await wait(LATENCY_MS);
	};
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(() => actorOf(Alarm, "ann").set());
	await cluster.advance("2m");
	expect(stopped).toBeDefined();
	await stopped;
	const tables = [...store.states.values()].filter(({ bytes }) => Buffer.from(bytes).includes('"method":"ring"'));
	expect(tables.map(({ bytes }) => isLeased(bytes))).toEqual([false]);
});
