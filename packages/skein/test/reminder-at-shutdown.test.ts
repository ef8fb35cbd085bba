// Tests a node that is told to stop just as it takes a due reminder from the store, in simulated time.
import { setTimeout as wait } from "node:timers/promises";
import type { StateStore } from "@skein/kernel";
import { stateStores } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, currentActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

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
	const saved = new Map<string, { bytes: Uint8Array; revision: number }>();
	let stopped: Promise<void> | undefined;
	let isClosed = false;
	const store: StateStore = {
		load: async (name) => saved.get(name),
		async save(name, bytes, revision) {
			if (isClosed) throw new Error("the store is closed");
			if ((saved.get(name)?.revision ?? 0) !== revision) return undefined;
			saved.set(name, { bytes, revision: revision + 1 });
			if (isLeased(bytes)) {
				stopped ??= cluster.runtimeOf("node-1")!.shutdown({ grace: "1m" });
				await wait(LATENCY_MS);
			}
			return revision + 1;
		},
		delete: async (name) => !isClosed && saved.delete(name),
		async close() {
			isClosed = true;
		},
	};
	// A simulated cluster has no option for its store.
	const spy = vi.spyOn(stateStores, "find").mockReturnValue({ scheme: "memory", open: () => store });
	onTestFinished(() => spy.mockRestore());
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(() => actorOf(Alarm, "ann").set());
	await cluster.advance("2m");
	expect(stopped).toBeDefined();
	await stopped;
	const tables = [...saved.values()].filter(({ bytes }) => Buffer.from(bytes).includes('"method":"ring"'));
	expect(tables.map(({ bytes }) => isLeased(bytes))).toEqual([false]);
});
