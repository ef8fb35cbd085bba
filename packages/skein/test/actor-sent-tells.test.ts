// Tests the tells that a keyed actor sends just before it moves, in simulated time.
import { vacateNode } from "@skein/actors/service";
import { UNSCHEDULABLE } from "@skein/kernel";
import { callAt, findCurrentTask } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, actorState, currentTask, stopActor, tell } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

class List {
	readonly #items: number[] = [];
	#cleanUpTime = 0;
	add(item: number): void {
		this.#items.push(item);
	}
	delayCleanUp(ms: number): void {
		this.#cleanUpTime = ms;
	}
	async [Symbol.asyncDispose](): Promise<void> {
		if (this.#cleanUpTime > 0) await sleep(this.#cleanUpTime);
	}
	read(): number[] {
		return this.#items;
	}
	node(): string {
		return currentTask().node;
	}
}
actor(List, { id: "sent/List", module: import.meta.url });

/** It tells a list the number of each sale. */
class Till {
	readonly sales = actorState(0);
	sell(): string {
		tell(actorOf(List, "sales")).add(this.sales.value++);
		return currentTask().node;
	}
	/** Does what a thread does with an uncaught error. In a simulation, a real one would end the process of the test. */
	async sellAndCrash(): Promise<void> {
		this.sell();
		await this.sales.save();
		findCurrentTask()!.heir!.inherit(new RangeError("out of paper"));
	}
	count(): PromiseLike<number> {
		return actorOf(List, "sales")
			.read()
			.then(({ length }) => length);
	}
}
actor(Till, { id: "sent/Till", module: import.meta.url });

/** It tells a list 1 when it is activated, and 0 when it ends. */
class Guest {
	constructor() {
		tell(actorOf(List, "sales")).add(1);
	}
	node(): string {
		return currentTask().node;
	}
	[Symbol.dispose](): void {
		tell(actorOf(List, "sales")).add(0);
	}
}
actor(Guest, { id: "sent/Guest", module: import.meta.url, idleTimeout: "1s" });

/** It has no state, so it handles its mailbox when it already refuses messages. */
class Partner {
	async greet(other: string): Promise<void> {
		await sleep(100);
		tell(actorOf(Partner, other)).node();
	}
	node(): string {
		return currentTask().node;
	}
}
actor(Partner, { id: "sent/Partner", module: import.meta.url });

async function startCluster(nodes: number): Promise<TestCluster> {
	const cluster = createTestCluster({ nodes, seed: 1 });
	await cluster.advance("5s");
	return cluster;
}

async function cordon(cluster: TestCluster, node: string): Promise<void> {
	const change = { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] } as const;
	await Promise.all([cluster.program.changeNode(node, change), cluster.advance(50)]);
}

/** Activates the list and then the sender on different nodes. The next activation of the sender is on a third one. */
async function separate(cluster: TestCluster, activate: () => PromiseLike<string>): Promise<[string, string]> {
	const receiver = await actorOf(List, "sales").node();
	await cordon(cluster, receiver);
	const sender = await activate();
	await cordon(cluster, sender);
	await cluster.advance(100);
	return [sender, receiver];
}

const stop = (cluster: TestCluster, node: string) => cluster.runtimeOf(node)!.shutdown({ grace: "20s" });
const drain = (_: TestCluster, node: string) => callAt({ node }).spawnFn(vacateNode);

// The key decides which node has the directory entry. That of "bob" is not on the sender's node, and that of "ann" is not on its next one.
it.each([["stops", "bob", stop] as const, ["drains", "ann", drain] as const])(
	"when its node %s, the tells and calls of the next activation of %s do not overtake earlier tells",
	async (_, key, leave) => {
		await using cluster = await startCluster(3);
		await cluster.program.run(async () => {
			const till = actorOf(Till, key);
			const [sender, receiver] = await separate(cluster, () => till.sell());
			cluster.delay(sender, receiver, 200);
			tell(till).sell();
			await cluster.advance(5);
			const left = leave(cluster, sender);
			await cluster.advance(10);
			const [count] = await Promise.all([till.count(), till.sell(), left, cluster.advance("5s")]);
			expect(count).toBe(2);
			expect(await actorOf(List, "sales").read()).toEqual([0, 1, 2]);
		});
	},
);

it.each(["ann", "bob", "eve"])(
	"after a crash, the next activation of %s does not overtake earlier tells",
	async (key) => {
		const printed = vi.spyOn(console, "error").mockImplementation(() => undefined);
		onTestFinished(() => printed.mockRestore());
		await using cluster = await startCluster(3);
		await cluster.program.run(async () => {
			const till = actorOf(Till, key);
			const [sender, receiver] = await separate(cluster, () => till.sell());
			cluster.delay(sender, receiver, 600);
			await expect(till.sellAndCrash()).rejects.toThrow("out of paper");
			const [node] = await Promise.all([till.sell(), cluster.advance("5s")]);
			expect(node).not.toBe(sender);
			expect(await actorOf(List, "sales").read()).toEqual([0, 1, 2]);
		});
	},
);

it("after the idle timeout, a tell of the constructor follows that of the disposer", async () => {
	await using cluster = await startCluster(3);
	await cluster.program.run(async () => {
		const [sender, receiver] = await separate(cluster, () => actorOf(Guest, "eve").node());
		cluster.delay(sender, receiver, 600);
		await cluster.advance(1_100);
		const [node] = await Promise.all([actorOf(Guest, "eve").node(), cluster.advance(900)]);
		expect(node).not.toBe(sender);
		await cluster.advance("5s");
		expect(await actorOf(List, "sales").read()).toEqual([1, 0, 1, 0]);
	});
});

it("a node that joins and takes over the directory entry learns of the tells of the actor", async () => {
	await using cluster = await startCluster(3);
	cluster.kill("node-3");
	await cluster.advance("10s");
	await cluster.program.run(async () => {
		const [sender, receiver] = await separate(cluster, () => actorOf(Guest, "eve").node());
		cluster.delay(sender, receiver, 600);
		await cluster.advance(1_100);
		cluster.restart("node-3");
		await cluster.advance(100);
		const [node] = await Promise.all([actorOf(Guest, "eve").node(), cluster.advance(900)]);
		expect(node).toBe("node-3");
		await cluster.advance("5s");
		expect(await actorOf(List, "sales").read()).toEqual([1, 0, 1, 0]);
	});
});

it("the next activation responds at once, and warns if earlier tells have not arrived after 5 s", async () => {
	const log = vi.spyOn(console, "log").mockImplementation(() => undefined);
	onTestFinished(() => log.mockRestore());
	await using cluster = await startCluster(3);
	await cluster.program.run(async () => {
		const [list, till] = [actorOf(List, "sales"), actorOf(Till, "ann")];
		const [sender] = await separate(cluster, () => till.sell());
		await list.delayCleanUp(8_000);
		const stopped = stopActor(list);
		await cluster.advance(100);
		await till.sell();
		const start = cluster.program.clock.now();
		await drain(cluster, sender);
		expect(await till.sell()).not.toBe(sender);
		expect(cluster.program.clock.now() - start).toBeLessThan(500);
		await cluster.advance("4s");
		expect(log).not.toHaveBeenCalled();
		await Promise.all([stopped, cluster.advance("5s")]);
		expect(log.mock.calls.join()).toMatch(/sent\/Till "ann": tells .* are not confirmed after 5000 ms/);
		expect((await list.read()).sort()).toEqual([1, 2]);
	});
});

it.each(["NoSchedule", "NoExecute"] as const)(
	"a node with a %s taint that stops waits for the tells of actors that have left it before",
	async (effect) => {
		await using cluster = await startCluster(3);
		await cluster.program.run(async () => {
			const [list, till] = [actorOf(List, "sales"), actorOf(Till, "ann")];
			const [sender] = await separate(cluster, () => till.sell());
			await list.delayCleanUp(7_000);
			const stopped = stopActor(list);
			await cluster.advance(100);
			await till.sell();
			await drain(cluster, sender);
			await Promise.all([
				cluster.program.changeNode(sender, { addTaints: [{ key: UNSCHEDULABLE, effect }] }),
				cluster.advance(50),
			]);
			await Promise.all([stopped, stop(cluster, sender), cluster.advance("8s")]);
			expect(await list.read()).toEqual([1]);
		});
	},
);

it.each([
	[60_000, [1], 0],
	[15_000, [], 1],
])(
	"a node that stops waits for a slow receiver as long as its grace period of %i ms",
	async (grace, items, dropped) => {
		const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		onTestFinished(() => warn.mockRestore());
		await using cluster = await startCluster(3);
		await cluster.program.run(async () => {
			const [list, till] = [actorOf(List, "sales"), actorOf(Till, "ann")];
			const [sender] = await separate(cluster, () => till.sell());
			await list.delayCleanUp(20_000);
			const stopped = stopActor(list);
			await cluster.advance(100);
			await till.sell();
			const [node, { clock }] = [cluster.runtimeOf(sender)!, cluster.program];
			const start = clock.now();
			const ended = node.shutdown({ grace }).then(() => clock.now());
			const [end] = await Promise.all([ended, stopped, cluster.advance("25s")]);
			expect(Math.round((end - start) / 1_000)).toBe(Math.min(20, grace / 1_000));
			expect([await list.read(), node.metrics().deadLetters]).toEqual([items, dropped]);
		});
	},
);

it("two moving actors that tell each other do not wait for each other", async () => {
	await using cluster = await startCluster(2);
	await cluster.program.run(async () => {
		await cordon(cluster, "node-2");
		const [ann, bob] = [actorOf(Partner, "ann"), actorOf(Partner, "bob")];
		await Promise.all([ann.node(), bob.node()]);
		const uncordon = { removeTaints: [{ key: UNSCHEDULABLE }] };
		await Promise.all([cluster.program.changeNode("node-2", uncordon), cluster.advance(50)]);
		for (let round = 0; round < 3; round += 1) {
			tell(ann).greet("bob");
			tell(bob).greet("ann");
		}
		await cluster.advance(10);
		const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
		await cluster.advance("2s");
		expect(cluster.program.nodes().map(({ name }) => name)).not.toContain("node-1");
		await stopped;
	});
});

/** It keeps one reference, and so the address of a list that may have been deactivated. */
class Importer {
	readonly #list = actorOf(List, "sales");
	async run(count: number): Promise<number[]> {
		await this.#list.node();
		await stopActor(actorOf(List, "sales"));
		for (let item = 0; item < count; item += 1) tell(this.#list).add(item);
		return this.#list.read();
	}
}
actor(Importer, { id: "sent/Importer", module: import.meta.url });

it("a burst of tells to an actor that was deactivated arrives once and in order", async () => {
	await using cluster = await startCluster(1);
	const items = await cluster.program.run(() => actorOf(Importer, "ann").run(400));
	expect(items).toEqual(Array.from({ length: 400 }, (_, item) => item));
});
