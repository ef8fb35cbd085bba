// Tests messages that reach a keyed actor while it starts or leaves, in simulated time.
import { UNSCHEDULABLE } from "@skein/kernel";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { actor, actorOf, currentActor, tell } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

/** What all instances have handled. */
let added: number[] = [];
beforeEach(() => {
	added = [];
});

class Gate {
	readonly #waiting: (() => void)[] = [];
	constructor(key: string) {
		currentActor().onStart(async () => {
			await sleep(1_000);
			if (key === "broken") throw new Error("no connection");
		});
	}
	wait(): Promise<void> {
		return new Promise((resolve) => this.#waiting.push(resolve));
	}
	open(): void {
		for (const resolve of this.#waiting) resolve();
	}
	add(item: number): void {
		added.push(item);
	}
	async addLater(item: number): Promise<void> {
		await sleep(1_000);
		await currentActor<Gate>().ref.add(item);
	}
}

actor(Gate, { id: "starts/Gate", module: import.meta.url, reentrant: ["open", "add"] });

async function startCluster(nodes: number): Promise<TestCluster> {
	const cluster = createTestCluster({ nodes, seed: 1 });
	await cluster.advance("5s");
	return cluster;
}

async function stop(cluster: TestCluster, node: string): Promise<void> {
	let isOver = false;
	const stopped = cluster
		.runtimeOf(node)!
		.shutdown({ grace: "10s" })
		.finally(() => (isOver = true));
	while (!isOver) await cluster.advance(100);
	await stopped;
}

async function cordon(cluster: TestCluster, node: string): Promise<void> {
	const change = { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] } as const;
	await Promise.all([cluster.program.changeNode(node, change), cluster.advance(50)]);
}

it("a tell that waits for an onStart that fails is printed and counted", async () => {
	using log = vi.spyOn(console, "log").mockImplementation(() => undefined);
	using _ = vi.spyOn(console, "error").mockImplementation(() => undefined);
	await using cluster = await startCluster(1);
	await cluster.program.run(async () => {
		tell(actorOf(Gate, "broken")).wait();
		await cluster.advance("5s");
	});
	expect(cluster.runtimeOf("node-1")!.metrics().deadLetters).toBe(1);
	expect(log.mock.calls.join()).toContain("starts/Gate: wait: no connection");
});

describe("a reentrant method", () => {
	it("that has waited for onStart does not wait for an earlier message", async () => {
		await using cluster = await startCluster(1);
		await cluster.program.run(async () => {
			const gate = actorOf(Gate, "ann");
			const [waited] = await Promise.all([gate.wait().outcome(), gate.open()]);
			expect(waited.status).toBe("ok");
		});
	});

	it("runs if it is a tell that waits for onStart when the node stops", async () => {
		await using cluster = await startCluster(2);
		await cordon(cluster, "node-2");
		await cluster.program.run(async () => {
			tell(actorOf(Gate, "ann")).add(1);
			await cluster.advance(500);
			await cluster.program.changeNode("node-2", { removeTaints: [{ key: UNSCHEDULABLE }] });
			await stop(cluster, "node-1");
			expect(added).toEqual([1]);
		});
	});

	it("runs in an actor that is leaving if the running message waits for it", async () => {
		await using cluster = await startCluster(2);
		await cordon(cluster, "node-2");
		await cluster.program.run(async () => {
			const call = actorOf(Gate, "ann").addLater(1).outcome();
			await cluster.advance(1_500);
			await cluster.program.changeNode("node-2", { removeTaints: [{ key: UNSCHEDULABLE }] });
			await stop(cluster, "node-1");
			expect(await call).toMatchObject({ status: "ok" });
		});
	});
});
