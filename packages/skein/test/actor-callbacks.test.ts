// Tests the reentrant methods of a keyed actor that moves, and calls that come back to it, in simulated time.
import { expect, it, vi } from "vitest";
import {
	type ActorRef,
	actor,
	actorOf,
	actorState,
	currentActor,
	currentTask,
	killActor,
	stopActor,
	tell,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

class Order {
	readonly items = actorState<number[]>([]);
	readonly #key: string;
	constructor(key: string) {
		this.#key = key;
	}
	node(): string {
		return currentTask().node;
	}
	read(): number[] {
		return this.items.value;
	}
	add(item: number): void {
		this.items.value.push(item);
	}
	async addLater(item: number, delay: number): Promise<void> {
		await sleep(delay);
		await actorOf(Order, this.#key).add(item);
	}
	addConcurrently(item: number, delay: number): Promise<void> {
		return this.addLater(item, delay);
	}
	async addAfterTell(item: number, delay: number): Promise<void> {
		await sleep(delay);
		tell(actorOf(Order, this.#key)).node();
		await actorOf(Order, this.#key).add(item);
	}
	async addWithoutWaiting(item: number, delay: number): Promise<void> {
		await sleep(delay);
		void actorOf(Order, this.#key).addSlowly(item).outcome();
		await sleep(200);
	}
	async addSlowly(item: number): Promise<void> {
		await sleep(1_000);
		this.add(item);
	}
	async poll(): Promise<void> {
		const { signal } = currentActor();
		while (!signal.aborted) await sleep(500);
	}
}
actor(Order, {
	id: "callbacks/Order",
	module: import.meta.url,
	reentrant: ["add", "addConcurrently", "addWithoutWaiting", "addSlowly", "poll"],
});

class Slow {
	readonly count = actorState(0);
	read(): number {
		return this.count.value;
	}
	async addAfter(delay: number): Promise<void> {
		this.count.value += 1;
		await sleep(delay);
		this.count.value += 1;
		await this.count.save();
	}
}
actor(Slow, { id: "callbacks/Slow", module: import.meta.url, reentrant: ["addAfter"], idleTimeout: "5s" });

async function startCluster(): Promise<TestCluster> {
	const cluster = createTestCluster({ nodes: 2, seed: 1 });
	await cluster.advance("5s");
	return cluster;
}

it.each([
	["waits for", "addConcurrently"],
	["does not wait for", "addWithoutWaiting"],
] as const)("a node that stops runs and saves a call that a reentrant method %s", async (_, method) => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const order = actorOf(Order, method);
		const node = cluster.runtimeOf(await order.node())!;
		const call = order[method](1, 2_000).outcome();
		await cluster.advance(100);
		const stopped = node.shutdown({ grace: "20s" });
		await cluster.advance(1_000);
		const [items] = await Promise.all([actorOf(Order, method).read(), stopped, cluster.advance("10s")]);
		expect(await call).toMatchObject({ status: "ok" });
		expect(items).toEqual([1]);
	});
});

it("a node that stops saves what a reentrant tell changes, and warns of one that never ends", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const order = actorOf(Order, "ann");
		const node = cluster.runtimeOf(await order.node())!;
		tell(order).addSlowly(1);
		tell(order).poll();
		await cluster.advance(100);
		await Promise.all([node.shutdown({ grace: "20s" }), cluster.advance("10s")]);
		expect(await order.read()).toEqual([1]);
	});
	expect(warn.mock.calls.map(([text]) => text)).toEqual([
		expect.stringContaining("ends while a reentrant method that `tell` has started is still running"),
	]);
});

/** The number of calls of `step` that have started. */
let steps = 0;

class Walker {
	readonly steps = actorState(0);
	node(): string {
		return currentTask().node;
	}
	read(): number {
		return this.steps.value;
	}
	async walk(): Promise<void> {
		const { signal, ref } = currentActor<Walker>();
		while (!signal.aborted) await ref.step().outcome();
	}
	async step(): Promise<void> {
		steps += 1;
		await sleep(700);
		this.steps.value += 1;
	}
	async [Symbol.asyncDispose](): Promise<void> {
		await sleep(300);
	}
}
actor(Walker, { id: "callbacks/Walker", module: import.meta.url, reentrant: ["walk"], stopGrace: "2s" });

it("a node that stops finishes and saves each call back that it has accepted from an endless tell", async () => {
	using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const walker = actorOf(Walker, "ann");
		const node = cluster.runtimeOf(await walker.node())!;
		tell(walker).walk();
		await cluster.advance(100);
		await Promise.all([node.shutdown({ grace: "20s" }), cluster.advance("10s")]);
		expect(steps).toBeGreaterThan(2);
		expect(await walker.read()).toBe(steps);
	});
});

it("an actor is not idle while a reentrant tell may change its state", async () => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		tell(actorOf(Slow, "ann")).addAfter(60_000);
		await cluster.advance("59s");
		await actorOf(Slow, "ann").read();
		await cluster.advance("2s");
		expect(await actorOf(Slow, "ann").read()).toBe(2);
	});
});

it("a method can call back although its node stops and has refused another message of its thread", async () => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const order = actorOf(Order, "ann");
		const node = cluster.runtimeOf(await order.node())!;
		const first = order.addLater(0, 1_000);
		await cluster.advance(100);
		const stopped = node.shutdown({ grace: "20s" });
		await cluster.advance(400);
		// With a tell in its mailbox, the actor handles all of it while it stops.
		tell(order).node();
		await Promise.all([first, order.addAfterTell(1, 2_000), stopped, cluster.advance("10s")]);
		expect(await order.read()).toEqual([0, 1]);
	});
});

it("a method can call back while its actor waits to be rebalanced", async () => {
	await using cluster = await startCluster();
	cluster.kill("node-2");
	await cluster.advance("40s");
	await cluster.program.run(async () => {
		const orders = [..."abcd"].map((key) => actorOf(Order, key));
		await Promise.all(orders.map((order) => order.node()));
		const calls = Promise.all(orders.map((order) => order.addLater(1, 15_000).outcome()));
		cluster.restart("node-2");
		await cluster.advance("20s");
		expect((await calls).map(({ status }) => status)).toEqual(["ok", "ok", "ok", "ok"]);
		expect(await Promise.all(orders.map((order) => order.node()))).toContain("node-2");
		expect(await Promise.all(orders.map((order) => order.read()))).toEqual([[1], [1], [1], [1]]);
	});
});

/** Holds one reference for all its calls. */
class Clerk {
	readonly #till: ActorRef<Till>;
	constructor(key: string) {
		this.#till = actorOf(Till, key);
	}
	node(): string {
		return currentTask().node;
	}
	async call(method: "add" | "append", item: number): Promise<void> {
		await this.#till[method](item);
	}
	async callAfterTell(method: "add" | "append", item: number): Promise<void> {
		tell(this.#till).append(-item);
		await sleep(100);
		await this.#till[method](item);
	}
}
actor(Clerk, { id: "callbacks/Clerk", module: import.meta.url });

type Way = ["call" | "callAfterTell", "add" | "append"];

class Till {
	readonly items = actorState<number[]>([]);
	readonly #clerk: ActorRef<Clerk>;
	constructor(key: string) {
		this.#clerk = actorOf(Clerk, key);
	}
	node(): string {
		return currentTask().node;
	}
	read(): number[] {
		return this.items.value;
	}
	add(item: number): Promise<void> {
		return this.append(item);
	}
	async append(item: number): Promise<void> {
		await this.items.update((items) => [...items, item]);
	}
	async sell([how, method]: Way): Promise<void> {
		await sleep(1_000);
		await this.#clerk[how](method, 1);
		await this.#clerk[how](method, 2);
	}
	sellConcurrently(way: Way): Promise<void> {
		return this.sell(way);
	}
	async close(delay: number): Promise<void> {
		await sleep(delay);
		await stopActor(currentActor().ref);
	}
	async reopen(): Promise<void> {
		await stopActor(currentActor().ref);
		void currentActor<Till>().ref.append(1).outcome();
		await sleep(1_000);
	}
}
actor(Till, { id: "callbacks/Till", module: import.meta.url, reentrant: ["add", "sellConcurrently"] });

/** Resolves with the outcome of a call whose actor stops while it runs, or with undefined if it takes over 3 s. */
async function whileStopping(cluster: TestCluster, till: ActorRef<Till>, call: { outcome(): Promise<unknown> }) {
	let outcome: unknown;
	void call.outcome().then((settled) => {
		outcome = settled;
	});
	await cluster.advance(500);
	void stopActor(till).catch(() => undefined);
	await cluster.advance(2_500);
	return outcome;
}

it("a call reaches a stopping actor that waits for it, although its reference waits for the next activation", async () => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const till = actorOf(Till, "ann");
		expect(await whileStopping(cluster, till, till.sell(["callAfterTell", "add"]))).toMatchObject({ status: "ok" });
		expect(await till.read()).toEqual([1, 2, -1, -2]);
	});
});

it("a call reaches a stopping actor that waits for it, although its reference has an outdated address", async () => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const [till, clerk] = [actorOf(Till, "ann"), actorOf(Clerk, "ann")];
		await clerk.call("add", 0);
		expect(await clerk.node()).not.toBe(await till.node());
		await Promise.all([cluster.runtimeOf(await till.node())!.shutdown({ grace: "5s" }), cluster.advance("10s")]);
		await till.node();
		expect(await whileStopping(cluster, till, till.sell(["call", "add"]))).toMatchObject({ status: "ok" });
		expect(await till.read()).toEqual([0, 1, 2]);
	});
});

it("a reentrant method can call an ordinary one while its node stops", async () => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const till = actorOf(Till, "ann");
		const node = cluster.runtimeOf(await till.node())!;
		const call = till.sellConcurrently(["call", "append"]).outcome();
		await cluster.advance(500);
		await Promise.all([node.shutdown({ grace: "20s" }), cluster.advance("30s")]);
		expect(await call).toMatchObject({ status: "ok" });
		expect(await till.read()).toEqual([1, 2]);
	});
});

it.each(["add", "append"] as const)("a reentrant tell can call back `%s` while its node stops", async (method) => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const till = actorOf(Till, "ann");
		const node = cluster.runtimeOf(await till.node())!;
		tell(till).sellConcurrently(["call", method]);
		await cluster.advance(500);
		await Promise.all([node.shutdown({ grace: "20s" }), cluster.advance("30s")]);
		expect(await till.read()).toEqual([1, 2]);
	});
	expect(warn.mock.calls).toEqual([]);
});

it("a call that comes back to the mailbox of a stopping actor fails as a deadlock", async () => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		const till = actorOf(Till, "ann");
		const outcome = await whileStopping(cluster, till, till.sell(["callAfterTell", "append"]));
		expect(outcome).toMatchObject({ error: { code: "SKEIN_ACTOR_DEADLOCK" } });
	});
});

it("a method that has stopped its own actor can leave a call for the next activation", async () => {
	await using cluster = await startCluster();
	await cluster.program.run(async () => {
		await actorOf(Till, "ann").reopen();
		await cluster.advance("1s");
		expect(await actorOf(Till, "ann").read()).toEqual([1]);
	});
});

it.each([
	["killActor ends", "error"],
	["a method can stop", "ok"],
])("%s an actor that waits to be rebalanced", async (how, status) => {
	await using cluster = await startCluster();
	cluster.kill("node-2");
	await cluster.advance("40s");
	await cluster.program.run(async () => {
		const tills = [..."abcd"].map((key) => actorOf(Till, key));
		await Promise.all(tills.map((till) => till.node()));
		const calls = Promise.all(tills.map((till) => till.close(20_000).outcome()));
		cluster.restart("node-2");
		await cluster.advance("15s");
		if (how === "killActor ends") for (const till of tills) killActor(till);
		await cluster.advance("30s");
		const expected = status === "ok" ? { status } : { error: { message: expect.stringContaining("was killed") } };
		expect(await calls).toMatchObject(tills.map(() => expected));
	});
});

it.each(["joins", "leaves"])("an actor that waits to be rebalanced blocks no lookup when a node %s", async (change) => {
	using _ = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	await cluster.advance("5s");
	for (const name of ["node-2", "node-3"]) {
		cluster.kill(name);
		await cluster.advance("40s");
	}
	await cluster.program.run(async () => {
		const orders = [..."abcdefgh"].map((key) => actorOf(Order, key));
		await Promise.all(orders.map((order) => order.node()));
		const calls = Promise.all(orders.map((order) => order.addLater(1, 20_000).outcome()));
		cluster.restart("node-2");
		await cluster.advance("13s");
		if (change === "joins") cluster.restart("node-3");
		else void cluster.runtimeOf("node-2")!.shutdown({ grace: "1s" });
		await cluster.advance("30s");
		expect((await calls).map(({ status }) => status)).toEqual(orders.map(() => "ok"));
		expect(await Promise.all(orders.map((order) => order.read()))).toEqual(orders.map(() => [1]));
	});
});
