// Tests that a caller who waits in a lookup starts the timeout of a disposer, in simulated time.
import { UNSCHEDULABLE } from "@skein/kernel";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { actor, actorOf, actorState, currentActor, currentTask, stopActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

/** The keys whose disposers hang. */
let hanging: string[];
let hangs: boolean;

class Stuck {
	readonly state = actorState(0);
	readonly key: string;
	constructor(key: string) {
		this.key = key;
	}
	node(): string {
		return currentTask().node;
	}
	async [Symbol.asyncDispose](): Promise<void> {
		if (hangs) await new Promise(() => hanging.push(this.key));
	}
}
actor(Stuck, { id: "hung/Stuck", module: import.meta.url, timeout: "2s", stopGrace: 100 });

class SlowSaver {
	readonly isSaved = actorState(false);
	constructor() {
		currentActor().every(500, () => undefined);
	}
	read(): boolean {
		return this.isSaved.value;
	}
	async [Symbol.asyncDispose](): Promise<void> {
		await new Promise((resolve) => setTimeout(resolve, 5_000));
		await this.isSaved.update(() => true);
	}
}
actor(SlowSaver, { id: "hung/SlowSaver", module: import.meta.url, timeout: "2s", stopGrace: 100 });

beforeEach(() => {
	[hanging, hangs] = [[], false];
	vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	vi.spyOn(console, "error").mockImplementation(() => undefined);
});
afterEach(() => void vi.restoreAllMocks());

it("a disposer times out if the caller has the address of an earlier activation", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("5s");
	await cluster.program.run(async () => {
		const stale = actorOf(Stuck, "ann");
		const first = await stale.node();
		await stopActor(stale);
		await cluster.program.changeNode(first, { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] });
		await cluster.advance("1s");
		const second = await actorOf(Stuck, "ann").node();
		expect(second).not.toBe(first);
		hangs = true;
		void stopActor(actorOf(Stuck, "ann")).then(undefined, () => undefined);
		await cluster.advance("5s");
		hangs = false;
		expect(hanging).toEqual(["ann"]);
		void stale.node().outcome();
		await cluster.advance("3s");
		expect(await stale.node()).toBe(second);
	});
});

it("a disposer times out in a rebalancing move, but only once a caller waits", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("5s");
	await Promise.all([cluster.runtimeOf("node-2")!.shutdown(), cluster.advance("2s")]);
	await cluster.program.run(async () => {
		await Promise.all(["ann", "bob"].map((key) => actorOf(Stuck, key).node()));
		hangs = true;
		cluster.restart("node-2");
		await cluster.advance("10s");
		hangs = false;
		expect(hanging).toHaveLength(1);
		expect(await actorOf(Stuck, hanging[0]!).node().outcome()).toMatchObject({ status: "cancelled" });
		await cluster.advance("1s");
		expect(await actorOf(Stuck, hanging[0]!).node()).toBe("node-2");
	});
});

it("a timer of the actor does not start the timeout of its disposer", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.advance("5s");
	await cluster.program.run(async () => {
		const saver = actorOf(SlowSaver, "ann");
		await saver.read();
		await stopActor(saver);
		expect(await saver.read()).toBe(true);
	});
});
