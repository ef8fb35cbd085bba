// Tests tasks, actors and clean-up on a node that stops or is cordoned, and has no other, in simulated time.
import { UNSCHEDULABLE } from "@skein/kernel";
import { expect, it, vi } from "vitest";
import {
	type ActorRef,
	actor,
	actorOf,
	actorState,
	currentActor,
	currentTask,
	distributed,
	place,
	spawnActor,
	spawnBlocking,
	spawnFn,
	spawnMap,
	tell,
	watchActor,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

const audit = distributed({ id: "last/audit", module: import.meta.url }, (): void => undefined);

let errors: string[] = [];

/** Its disposer records how its calls end. */
class Auditor {
	hello(): void {}
	async [Symbol.asyncDispose](): Promise<void> {
		for (const call of [() => spawnFn(audit), () => spawnActor(Auditor).hello()])
			await call().then(undefined, ({ code, message }) => errors.push(`${code}: ${message}`));
	}
}
actor(Auditor, { id: "last/Auditor", module: import.meta.url });

it.each([0, 60_000])("calls of a disposer fail at once on the last node (grace period %i)", async (grace) => {
	await using cluster = createTestCluster({ nodes: 1 });
	errors = [];
	await cluster.program.run(() => actorOf(Auditor, "ann").hello());
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace });
	await cluster.advance(100);
	const why = "node node-1 is shutting down, and there is no other node";
	expect(errors).toEqual([
		`SKEIN_NODE_DRAINING: last/audit cannot run: ${why}`,
		`SKEIN_NODE_DRAINING: the actor last/Auditor cannot start: ${why}`,
	]);
	await Promise.all([stopped, cluster.advance("2s")]);
});

class Order {
	readonly status = actorState("new");
	async place(): Promise<void> {
		await sleep(500);
		await actorOf(Auditor, "bob").hello();
	}
	hello(): void {}
}
actor(Order, { id: "last/Order", module: import.meta.url });

class AuditedOrder extends Order {
	async [Symbol.asyncDispose](): Promise<void> {
		this.status.value = "closed";
		await this.place();
		await this.status.save();
	}
}
actor(AuditedOrder, { id: "last/AuditedOrder", module: import.meta.url });

/** Resolves with what decides the exit code of the node. */
async function lossesAfter(send: () => unknown): Promise<object> {
	using _warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.advance("5s");
	await Promise.all([cluster.program.run(send), cluster.advance(200)]);
	const node = cluster.runtimeOf("node-1")!;
	await Promise.all([node.shutdown({ grace: "60s" }), cluster.advance("5s")]);
	return { deadLetters: node.deadLetters, hasLostData: node.hasLostData };
}

it("a tell whose method finds no node for another actor is a dead letter", async () => {
	expect(await lossesAfter(() => tell(actorOf(Order, "1")).place())).toEqual({ deadLetters: 1, hasLostData: false });
});

it("a state is reported as lost if its actor crashes because it finds no node for another one", async () => {
	expect(await lossesAfter(() => actorOf(AuditedOrder, "1").hello())).toEqual({ deadLetters: 0, hasLostData: true });
});

let greetings = 0;

class Porter {
	greet(): void {
		greetings += 1;
	}
}
actor(Porter, { id: "last/Porter", module: import.meta.url });

const tellLater = distributed({ id: "last/tellLater", module: import.meta.url }, async (isPending: boolean) => {
	const spare = place().withNodeSelector({ role: "spare" }).waitForNodes();
	await sleep(500);
	tell(isPending ? spare.spawnActor(Porter) : actorOf(Porter, "ann")).greet();
});

it.each([
	["is counted if it needs an activation on the last node", 1, false, { greetings: 0, deadLetters: 1 }],
	["arrives if another node can activate its actor", 2, false, { greetings: 1, deadLetters: 0 }],
	["is counted if its actor is still pending after the grace period", 2, true, { greetings: 0, deadLetters: 1 }],
])("the last tell of a task on a stopping node %s", async (_, nodes, isPending, expected) => {
	using _warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes });
	greetings = 0;
	await cluster.advance("5s");
	const task = cluster.program.place().onNode("node-1").spawnFn(tellLater, isPending).outcome();
	await cluster.advance(200);
	const node = cluster.runtimeOf("node-1")!;
	await Promise.all([node.shutdown({ grace: "10s" }), cluster.advance("15s")]);
	expect(await task).toMatchObject({ status: "ok" });
	expect({ greetings, deadLetters: node.deadLetters }).toEqual(expected);
});

class Sleeper {
	async sleep(): Promise<void> {
		await sleep(60_000);
	}
}
actor(Sleeper, { id: "last/Sleeper", module: import.meta.url, timeout: "2m" });

it.each([0, 10_000])("a task's pending tell counts once while an actor is busy (grace period %i)", async (grace) => {
	using _warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1 });
	void cluster.program.run(() => actorOf(Sleeper, "ann").sleep().outcome());
	await Promise.all([cluster.program.spawnFn(tellLater, true), cluster.advance("1s")]);
	const node = cluster.runtimeOf("node-1")!;
	await Promise.all([node.shutdown({ grace }), cluster.advance("2m")]);
	expect(node.deadLetters).toBe(1);
});

class Tally {
	readonly count = actorState(0);
	add(): number {
		this.count.value += 1;
		return this.count.value;
	}
	addLater(other: ActorRef<Tally>): Promise<number> {
		return addLater(other);
	}
	/** Keeps its mailbox busy for as long as it lives. */
	async spin(): Promise<void> {
		tell(actorOf(Tally, currentActor().key!)).spin();
		await sleep(100);
	}
}
actor(Tally, { id: "last/Tally", module: import.meta.url });

const addLater = distributed(
	{ id: "last/addLater", module: import.meta.url },
	async (tally: ActorRef<Tally>, delay = 2_000): Promise<number> => {
		await sleep(delay);
		return await tally.add();
	},
);

/** Resolves with whether the node has stopped after that time. */
async function stopsWithin(cluster: TestCluster, time: string): Promise<boolean> {
	const onStopped = vi.fn();
	void cluster.runtimeOf("node-1")!.shutdown({ grace: "60s" }).then(onStopped);
	await cluster.advance(time);
	return onStopped.mock.calls.length > 0;
}

it.each([
	["task", "keyed"],
	["task", "spawned"],
	["method", "keyed"],
	["method", "spawned"],
])("a %s can call an idle %s actor while the last node stops", async (caller, kind) => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const tally = kind === "keyed" ? actorOf(Tally, "ann") : spawnActor(Tally);
		await tally.add();
		const call = (caller === "task" ? spawnFn(addLater, tally) : actorOf(Tally, "bob").addLater(tally)).outcome();
		await cluster.advance(500);
		expect(await stopsWithin(cluster, "5s")).toBe(true);
		expect(await call).toMatchObject({ status: "ok", value: 2 });
		if (kind === "spawned") return;
		cluster.restart("node-1");
		expect(await tally.add()).toBe(3);
	});
});

it("the actors of the last node save at once, although they stay for a task", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const tally = actorOf(Tally, "ann");
		await tally.add();
		void spawnFn(addLater, tally, 20_000).outcome();
		await cluster.advance(500);
		expect(await stopsWithin(cluster, "1s")).toBe(false);
		cluster.kill("node-1");
		cluster.restart("node-1");
		await cluster.advance("1m");
		expect(await tally.add()).toBe(2);
	});
});

const outlive = distributed({ id: "last/outlive", module: import.meta.url }, async (): Promise<void> => {
	await watchActor(actorOf(Tally, "ann")).next();
});

it("a task that waits for the end of an actor delays the last node by half of its grace period", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		await actorOf(Tally, "ann").add();
		const watching = spawnFn(outlive).outcome();
		await cluster.advance(500);
		expect(await stopsWithin(cluster, "33s")).toBe(true);
		expect(await watching).toMatchObject({ status: "ok" });
	});
});

it("messages that arrive after the stop do not keep the actors of the last node", async () => {
	using _warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(() => actorOf(Tally, "ann").spin());
	expect(await stopsWithin(cluster, "5s")).toBe(true);
});

const slow = distributed({ id: "last/slow", module: import.meta.url }, async (n: number): Promise<number> => {
	await new Promise((resolve) => setTimeout(resolve, 1_000));
	return n;
});

/** All that a simulated node has, so that such calls wait for each other. */
const CPUS = 4;

const NESTED = {
	map: async () => await spawnMap(slow, [1, 2, 3], { concurrency: 1 }),
	calls: async () => [await spawnFn(slow, 1), await spawnFn(slow, 2), await spawnBlocking(slow, 3)],
	resources: async () => [
		await spawnFn(slow, 1),
		...(await Promise.all([2, 3].map((n) => place().withResources({ cpu: CPUS }).spawnFn(slow, n)))),
	],
	"queued calls": () => Promise.all([1, 2, 3].map((n) => place().withResources({ cpu: CPUS }).spawnFn(slow, n))),
	gang: async () => [
		await spawnFn(slow, 1),
		...(await Promise.all(
			place().spawnGroup(
				[
					[slow, 2],
					[slow, 3],
				],
				"PACK",
			),
		)),
	],
};
const nest = distributed({ id: "last/nest", module: import.meta.url }, (how: keyof typeof NESTED) => NESTED[how]());

const KINDS = ["map", "calls", "resources", "queued calls", "gang"] as const;

it.each(KINDS)("a task finishes its %s while the last node stops", async (how) => {
	await using cluster = createTestCluster({ nodes: 1 });
	let result: unknown;
	void cluster.program
		.spawnFn(nest, how)
		.outcome()
		.then((outcome) => (result = outcome));
	await cluster.advance(500);
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "60s" });
	await cluster.advance("5s");
	const early = result;
	await Promise.all([stopped, cluster.advance("70s")]);
	expect(early).toMatchObject({ status: "ok", value: [1, 2, 3] });
});

it.each(KINDS)("a task finishes its %s on the only node after that was cordoned", async (how) => {
	await using cluster = createTestCluster({ nodes: 1 });
	const result = cluster.program.spawnFn(nest, how);
	await cluster.advance(500);
	await cluster.program.changeNode("node-1", { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] });
	expect(await result).toEqual([1, 2, 3]);
});

const stopsEarly = distributed({ id: "last/stopsEarly", module: import.meta.url }, async (): Promise<string> => {
	await new Promise((resolve) => currentTask().signal.addEventListener("abort", resolve));
	return "partial";
});

it("a result after the signal of a shutdown stands, with a warning if the function has read the signal", async () => {
	using warnings = vi.spyOn(process, "emitWarning").mockReturnValue();
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.advance("5s");
	const results = Promise.all([cluster.program.spawnFn(stopsEarly), cluster.program.spawnFn(slow, 1)]);
	await cluster.advance(100);
	await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace: "1s" }), cluster.advance("5s")]);
	expect(await results).toEqual(["partial", 1]);
	expect(warnings.mock.calls).toEqual([
		[expect.stringContaining("last/stopsEarly returned after"), { type: "SkeinWarning" }],
	]);
});

let begun: number[] = [];
const note = distributed({ id: "last/note", module: import.meta.url }, (n: number): void => void begun.push(n));

it("calls that a stopping node refuses start before later ones when the node is back", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const pinned = cluster.program.place().onNode("node-1").waitForNodes();
	await pinned.spawnFn(note, 0);
	begun = [];
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "1s" });
	const calls = [];
	// The first calls are still in flight when the program learns of the shutdown.
	for (let n = 0; n < 40; n += 1) {
		calls.push(pinned.spawnFn(note, n));
		await cluster.advance(0.1);
	}
	await stopped;
	cluster.restart("node-1");
	await Promise.all(calls);
	expect(begun).toEqual([...calls.keys()]);
});

const nap = distributed({ id: "last/nap", module: import.meta.url, idempotent: true, retries: 1 }, () => sleep(1_000));

it("a call that finds no node after a lost attempt says that it may have run", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const retried = cluster.program.spawnFn(nap).catch(({ code, details }) => [code, details.mayHaveRun]);
	await cluster.advance(100);
	cluster.kill("node-1");
	await cluster.advance("1m");
	expect(await retried).toEqual(["SKEIN_UNSCHEDULABLE", true]);
	const fresh = cluster.program.spawnFn(nap).catch(({ code, details }) => [code, details.mayHaveRun]);
	await cluster.advance("1m");
	expect(await fresh).toEqual(["SKEIN_UNSCHEDULABLE", undefined]);
});
