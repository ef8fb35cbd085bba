// Tests how spawned actors leave a node that is drained, in simulated time.
import { stopForEviction, vacateNode } from "@skein/actors/service";
import { UNSCHEDULABLE } from "@skein/kernel";
import { callAt } from "@skein/runtime/seam";
import { beforeEach, describe, expect, it, vi } from "vitest";
import {
	type ActorRef,
	actor,
	currentActor,
	currentTask,
	spawnActor,
	stopActor,
	supervise,
	tell,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

async function startCluster(nodes: number): Promise<TestCluster> {
	const cluster = createTestCluster({ nodes, seed: 1 });
	await cluster.advance("5s");
	return cluster;
}

async function cordon(cluster: TestCluster, node: string): Promise<void> {
	const change = { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] } as const;
	await Promise.all([cluster.program.changeNode(node, change), cluster.advance(50)]);
}

/** What all instances have handled, in order. */
let written: number[] = [];
beforeEach(() => {
	written = [];
});

class Writer {
	async put(item: number, time = 10): Promise<void> {
		await sleep(time);
		written.push(item);
	}
	node(): string {
		return currentTask().node;
	}
	leave(): void {
		void stopActor(currentActor().ref);
	}
}
class RestartedWriter extends Writer {}
class StrictWriter extends Writer {}
class SlowStarter extends Writer {
	constructor() {
		super();
		if (this.node() === "node-2") currentActor().onStart(() => sleep(20_000));
	}
}
class Relay {
	readonly #next: ActorRef<Writer>;
	constructor(next: ActorRef<Writer>) {
		this.#next = next;
	}
	async put(item: number): Promise<void> {
		await sleep(5);
		tell(this.#next).put(item, 50);
	}
}

actor(Writer, { id: "drains/Writer", module: import.meta.url });
actor(RestartedWriter, { id: "drains/RestartedWriter", module: import.meta.url, restart: { limit: 1, within: "1h" } });
actor(SlowStarter, { id: "drains/SlowStarter", module: import.meta.url });
actor(Relay, { id: "drains/Relay", module: import.meta.url, restart: { limit: 1, within: "1h" } });
actor(StrictWriter, { id: "drains/StrictWriter", module: import.meta.url, restart: { limit: 0, within: "1h" } });

describe("the spawned actors of a node that `skein drain` empties", () => {
	const vacate = (node: string) => callAt({ node }).spawnFn(vacateNode);
	const uncordon = (cluster: TestCluster, node: string) =>
		Promise.all([cluster.program.changeNode(node, { removeTaints: [{ key: UNSCHEDULABLE }] }), cluster.advance(50)]);

	it("continue elsewhere with all their tells in order, and can come back after `skein uncordon`", async () => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const writer = spawnActor(RestartedWriter);
			for (const round of range(3)) {
				const from = await writer.node();
				await cordon(cluster, from);
				for (const at of range(20)) tell(writer).put(round * 40 + at);
				const moved = vacate(from);
				for (const at of range(20)) {
					tell(writer).put(round * 40 + 20 + at);
					await cluster.advance(20);
				}
				expect(await moved).toEqual({ states: 0 });
				expect(await writer.node()).not.toBe(from);
				await uncordon(cluster, from);
			}
		});
		expect(written).toEqual(range(120));
	});

	it.each(["drain", "shutdown"])("keep the order of their tells to each other in a %s", async (how) => {
		await using cluster = await startCluster(2);
		await cordon(cluster, "node-2");
		await cluster.program.run(async () => {
			const writer = spawnActor(RestartedWriter);
			const relay = spawnActor(Relay, writer);
			await writer.node();
			await uncordon(cluster, "node-2");
			await cordon(cluster, "node-1");
			await relay.put(0);
			for (const at of range(29)) tell(relay).put(at + 1);
			await cluster.advance(50);
			const moved = how === "drain" ? vacate("node-1") : cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
			for (const at of range(20)) {
				tell(relay).put(30 + at);
				await cluster.advance(20);
			}
			await Promise.all([moved, cluster.advance("5s")]);
		});
		expect(written).toEqual(range(50));
	});

	it("keep their queued tells if a supervisor restarts them together", async () => {
		await using cluster = await startCluster(2);
		await cordon(cluster, "node-2");
		await cluster.program.run(async () => {
			const { idle, busy } = supervise({
				strategy: "oneForAll",
				children: { idle: [Writer], busy: [Writer] },
			}).children;
			await busy.node();
			await uncordon(cluster, "node-2");
			await cordon(cluster, "node-1");
			for (const at of range(20)) tell(busy).put(at);
			await vacate("node-1");
			expect(await Promise.all([idle.node(), busy.node()])).toEqual(["node-2", "node-2"]);
		});
		expect(written).toEqual(range(20));
	});

	/** The first child is on node-1, which is cordoned. The second has 3 queued tells when its `shutdown` time is over. */
	async function startBacklog(cluster: TestCluster, node: string, time = 20_000): Promise<ActorRef<Writer>> {
		await cordon(cluster, "node-2");
		const { idle, busy } = supervise({
			strategy: "restForOne",
			children: { idle: [Writer], busy: { actor: [Writer], shutdown: "2s" } },
		}).children;
		await Promise.all([idle.node(), busy.node()]);
		await uncordon(cluster, "node-2");
		await cordon(cluster, "node-1");
		if (node !== "node-1") await busy.leave();
		await cluster.advance("1s");
		expect(await Promise.all([idle.node(), busy.node()])).toEqual(["node-1", node]);
		for (const at of range(4)) tell(busy).put(at, time);
		await cluster.advance(50);
		return busy;
	}

	it.each(["node-1", "node-2"])("report the tells of a sibling on %s that its supervisor kills, once", async (node) => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const busy = await startBacklog(cluster, node);
			expect(await vacate("node-1")).toEqual({ states: 0, dropped: { states: 0, tells: 3 } });
			expect(await busy.node()).toBe("node-2");
			expect(await vacate("node-1")).toEqual({ states: 0 });
		});
	});

	it("report such tells if the sibling is killed after the grace period", async () => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			await startBacklog(cluster, "node-1");
			expect(await callAt({ node: "node-1" }).spawnFn(vacateNode, 500)).toEqual({ states: 0 });
			expect(await callAt({ node: "node-1" }).spawnFn(stopForEviction)).toEqual({ states: 0, tells: 3 });
		});
	});

	it("count such tells as dead letters of a node that stops, and their home warns of them", async () => {
		using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		await using cluster = await startCluster(2);
		await cluster.program.run(() => startBacklog(cluster, "node-1"));
		const stopping = cluster.runtimeOf("node-1")!;
		await Promise.all([stopping.shutdown({ grace: "10s" }), cluster.advance("11s")]);
		expect(stopping.deadLetters).toBe(3);
		expect(warn.mock.calls.join("\n")).toMatch(/drains\/Writer was killed .* dropped 3 of its queued tells/);
	});

	it.each([
		{
			sibling: "is killed",
			time: 20_000,
			grace: 10_000,
			warning: /node-1 is shutting down.* dropped 3 of their queued tells/,
		},
		{
			sibling: "outlasts the grace period",
			time: 20_000,
			grace: 1_000,
			warning: /node-1 is shutting down.* has not confirmed/,
		},
		{ sibling: "finishes in time", time: 300, grace: 10_000, warning: /^$/ },
	])("let a stopping node know if a sibling on another node $sibling", async ({ time, grace, warning }) => {
		using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		await using cluster = await startCluster(2);
		await cluster.program.run(() => startBacklog(cluster, "node-2", time));
		const stopping = cluster.runtimeOf("node-1")!;
		await Promise.all([stopping.shutdown({ grace }), cluster.advance("11s")]);
		expect(stopping.hasLostData).toBe(written.length < 4);
		expect(warn.mock.calls.join("\n")).toMatch(warning);
	});

	it.each(["oneForOne", "oneForAll", "restForOne"] as const)(
		"report no loss if %s takes long to restart them",
		async (strategy) => {
			await using cluster = await startCluster(2);
			await cordon(cluster, "node-2");
			await cluster.program.run(() =>
				supervise({ strategy, children: { first: [SlowStarter], second: [SlowStarter] } }).children.second.node(),
			);
			await uncordon(cluster, "node-2");
			const stopping = cluster.runtimeOf("node-1")!;
			await Promise.all([stopping.shutdown({ grace: "10s" }), cluster.advance("11s")]);
			expect(stopping.hasLostData).toBe(false);
		},
	);

	it("handle their queued tells if their supervisor fails because it may not restart them", async () => {
		await using cluster = await startCluster(1);
		await cluster.program.run(async () => {
			const { busy } = supervise({
				restart: { limit: 0, within: "1h" },
				children: { idle: [Writer], busy: [Writer] },
			}).children;
			await busy.node();
			for (const at of range(4)) tell(busy).put(at, 300);
			await cluster.advance(50);
		});
		await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" }), cluster.advance("5s")]);
		expect(written).toEqual(range(4));
	});

	it("stay if they would not start elsewhere, and handle their mailboxes after the grace period", async () => {
		await using cluster = await startCluster(2);
		await cordon(cluster, "node-2");
		await cluster.program.run(async () => {
			const pinned = cluster.program.place().onNode("node-1").spawnActor(RestartedWriter);
			const strict = supervise({ restart: { limit: 0, within: "1h" }, children: { one: [Writer] } }).children.one;
			const writers = [spawnActor(Writer), spawnActor(StrictWriter), pinned, strict];
			const findNodes = () => Promise.all(writers.map((writer) => writer.node()));
			await findNodes();
			await uncordon(cluster, "node-2");
			await cordon(cluster, "node-1");
			await vacate("node-1");
			expect(await findNodes()).toEqual(writers.map(() => "node-1"));
			for (const at of range(20)) tell(writers[0]!).put(at);
			// This mailbox takes too long.
			for (const at of range(4)) tell(writers[1]!).put(at, 20_000);
			await cluster.advance(50);
			expect(await callAt({ node: "node-1" }).spawnFn(stopForEviction)).toEqual({ states: 0, tells: 3 });
			expect(written).toEqual(range(20));
		});
	});
});
