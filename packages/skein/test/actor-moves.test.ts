// Tests that planned moves lose nothing, in simulated time and with a store that is slow or refuses saves.
import { vacateNode } from "@skein/actors/service";
import { UNSCHEDULABLE } from "@skein/kernel";
import { callAt } from "@skein/runtime/seam";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
	actor,
	actorOf,
	actorState,
	currentActor,
	currentTask,
	distributed,
	spawnFn,
	stopActor,
	tell,
	topic,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { type FakeStore, useFakeStore } from "./fake-store.js";
import { sleep } from "./virtual-sleep.js";

let store: FakeStore;
beforeEach(() => {
	store = useFakeStore();
});

/** Loads still work. */
function refuseSave(): never {
	throw new Error("the store is down");
}

/** Only `save` saves. */
class List {
	readonly items = actorState<number[]>([]);
	async add(item: number, time = 0): Promise<void> {
		if (time > 0) await sleep(time);
		this.items.value.push(item);
	}
	save(item: number): Promise<void> {
		return this.items.update((items) => [...items, item]);
	}
	async subscribe(): Promise<void> {
		await topic("items").subscribe().ready;
	}
	read(): number[] {
		return this.items.value;
	}
	node(): string {
		return currentTask().node;
	}
}

actor(List, { id: "moves/List", module: import.meta.url });

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

async function startCluster(nodes: number, seed = 1): Promise<TestCluster> {
	const cluster = createTestCluster({ nodes, seed });
	await cluster.advance("5s");
	return cluster;
}

async function stop(cluster: TestCluster, node: string, grace = 10_000): Promise<void> {
	let isOver = false;
	const stopped = cluster
		.runtimeOf(node)!
		.shutdown({ grace })
		.finally(() => (isOver = true));
	while (!isOver) await cluster.advance(100);
	await stopped;
}

async function cordon(cluster: TestCluster, node: string): Promise<void> {
	const change = { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] } as const;
	await Promise.all([cluster.program.changeNode(node, change), cluster.advance(50)]);
}

function watchWarnings(pattern = /saved/): () => unknown[] {
	const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => spy.mockRestore());
	return () => spy.mock.calls.map(([message]) => message).filter((message) => pattern.test(String(message)));
}

describe("a node that stops", () => {
	it("saves all changed states, 1,000 at a time, even if it is the last one", async () => {
		await using cluster = await startCluster(1);
		await cluster.program.run(() => Promise.all(range(1_050).map((key) => actorOf(List, `${key}`).add(1))));
		store.saveTime = 1_600;
		const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
		await cluster.advance(500);
		// The last actor has not started to move.
		expect(await cluster.program.run(() => actorOf(List, "1049").read())).toEqual([1]);
		// The last saves end in the last quarter of the grace period.
		await Promise.all([stopped, cluster.advance("10s")]);
		// One more record is the id of the store.
		expect(store.states.size).toBe(1_051);
	});

	it("waits for its actors for as long as another node continues activating them", async () => {
		await using cluster = await startCluster(2);
		const hosts = await cluster.program.run(() => Promise.all(range(16).map((key) => actorOf(List, `${key}`).node())));
		const moving = hosts.filter((host) => host === hosts[0]).length;
		let [started, loaded] = [0, 0];
		store.beforeLoad = () => sleep(600 * ++started).then(() => (loaded += 1));
		await stop(cluster, hosts[0]!, 30_000);
		expect(moving).toBeGreaterThan(5);
		expect(loaded).toBeGreaterThanOrEqual(moving);
	});

	it("keeps an actor that responds while the store is down, and moves it when the store is back", async () => {
		const warnings = watchWarnings();
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const list = actorOf(List, "ann");
			await list.add(1);
			const node = await list.node();
			store.beforeSave = refuseSave;
			const stopped = cluster.runtimeOf(node)!.shutdown({ grace: "20s" });
			await cluster.advance("16s");
			await list.add(2);
			expect(await list.node()).toBe(node);
			store.beforeSave = undefined;
			await Promise.all([stopped, cluster.advance("4s")]);
			expect(await list.read()).toEqual([1, 2]);
			expect(warnings()).toEqual([]);
		});
	});

	it("names the number of states that it could not save", async () => {
		const warnings = watchWarnings();
		await using cluster = await startCluster(1);
		await cluster.program.run(async () => {
			await Promise.all([actorOf(List, "ann").add(1), actorOf(List, "bob").add(1), actorOf(List, "unchanged").read()]);
		});
		store.beforeSave = refuseSave;
		await stop(cluster, "node-1");
		expect(warnings()).toEqual([
			"node node-1 is shutting down, and the changed state of 2 actors could not be saved: the store is down",
		]);
	});

	it("saves an actor whose mailbox is too long for the grace period, and its queued calls follow it", async () => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const list = actorOf(List, "ann");
			const node = await list.node();
			const added = Promise.all(range(20).map((item) => list.add(item, 1_000)));
			await cluster.advance(100);
			await Promise.all([stop(cluster, node), added]);
			expect(await list.read()).toEqual(range(20));
		});
	});
});

/** It tells a list as its last act. */
class Reporter {
	readonly state = actorState(0);
	node(): string {
		return currentTask().node;
	}
	[Symbol.dispose](): void {
		for (const item of range(3)) tell(actorOf(List, "reports")).add(item);
	}
}
actor(Reporter, { id: "moves/Reporter", module: import.meta.url });

class Sender {
	readonly list = actorOf(List, "ann");
	async connect(): Promise<void> {
		await this.list.read();
	}
	async send(...steps: [delay: number, item: number][]): Promise<void> {
		const calls: PromiseLike<void>[] = [];
		for (const [delay, item] of steps) {
			await sleep(delay);
			calls.push(this.list.add(item));
		}
		await Promise.all(calls);
	}
}
actor(Sender, { id: "moves/Sender", module: import.meta.url });

describe("messages", () => {
	const KEYS = range(6).map((key) => `list ${key}`);

	/** Sends calls and tells through a new reference each, without waiting, until `change` is over. Then checks what has arrived. */
	async function expectInOrder(cluster: TestCluster, change: () => Promise<unknown>): Promise<void> {
		let isOver = false;
		const changed = change().finally(() => (isOver = true));
		const calls: PromiseLike<unknown>[] = [];
		let sent = 0;
		while (!isOver) {
			for (const key of KEYS) {
				tell(actorOf(List, key)).add(sent, 30);
				calls.push(
					actorOf(List, key)
						.add(sent + 1)
						.outcome(),
				);
				tell(actorOf(List, key)).add(sent + 2, 10);
			}
			sent += 3;
			await cluster.advance(41);
		}
		await changed;
		expect(await Promise.all(calls)).toEqual(calls.map(() => ({ status: "ok", value: undefined })));
		expect(await Promise.all(KEYS.map((key) => actorOf(List, key).read()))).toEqual(KEYS.map(() => range(sent)));
	}

	const nodesOfLists = () => Promise.all(KEYS.map((key) => actorOf(List, key).node()));

	it("arrive once and in order while a node joins", async () => {
		await using cluster = await startCluster(2);
		await stop(cluster, "node-2");
		store.saveTime = 100;
		await cluster.program.run(async () => {
			await nodesOfLists();
			cluster.restart("node-2");
			await cluster.advance(1_500);
			await expectInOrder(cluster, () => cluster.advance(2_000));
			expect((await nodesOfLists()).filter((node) => node === "node-2")).toHaveLength(3);
		});
	});

	it.each([1, 2, 3])("arrive once and in order while nodes stop (seed %i)", async (seed) => {
		await using cluster = await startCluster(3, seed);
		cluster.delay("program", `node-${seed}`, 15);
		store.saveTime = 100;
		await cluster.program.run(() =>
			expectInOrder(cluster, async () => {
				await cluster.advance(200);
				await stop(cluster, "node-1");
				await stop(cluster, "node-2");
			}),
		);
	});

	it("in flight do not overtake refused ones when another caller activates the key in the same thread", async () => {
		await using cluster = await startCluster(1);
		const other = cluster.runtimeOf("node-1")!.run(() => actorOf(List, "ann"));
		await cluster.program.run(async () => {
			const list = actorOf(List, "ann");
			await list.read();
			cluster.delay("program", "node-1", 100);
			await Promise.all([stopActor(other), cluster.advance(10)]);
			const first = list.add(1);
			// The first one was refused, and its sender does not know that yet.
			await cluster.advance(150);
			const second = list.add(2);
			await Promise.all([first, second, other.read()]);
			expect(await list.read()).toEqual([1, 2]);
		});
	});

	it("of several callers in one thread keep their order in that case, too", async () => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const host = await actorOf(List, "ann").node();
			const remote = host === "node-1" ? "node-2" : "node-1";
			// Only the first host can take the actor again.
			const senders = [0, 1].map(() => cluster.program.place().onNode(remote).spawnActor(Sender));
			await Promise.all(senders.map((sender) => sender.connect()));
			await cordon(cluster, remote);
			const other = cluster.runtimeOf(host)!.run(() => actorOf(List, "ann"));
			await Promise.all([stopActor(other), cluster.advance(10)]);
			cluster.delay(host, remote, 100);
			// The first sender learns of its refusal after 200 ms, and lifts the fence of the thread.
			const sent = Promise.all([senders[0]!.send([0, 1]), senders[1]!.send([50, 2], [170, 3])]);
			await cluster.advance(170);
			await Promise.all([other.read(), sent]);
			expect((await other.read()).filter((item) => item > 1)).toEqual([2, 3]);
		});
	});

	it("that an actor tells while its node stops arrive", async () => {
		await using cluster = await startCluster(2);
		const nodes = ["node-1", "node-2"].map((name) => cluster.runtimeOf(name)!);
		await cluster.program.run(async () => {
			const node = await actorOf(Reporter, "ann").node();
			cluster.delay("node-1", "node-2", 200);
			await stop(cluster, node);
			expect(await actorOf(List, "reports").read()).toEqual(range(3));
			for (const node of nodes) expect(node.metrics().deadLetters).toBe(0);
		});
	});
});

/** Records the values of a topic in its state. The key says how many milliseconds it needs for each. */
class Listener {
	readonly seen = actorState({ values: [] as number[], dropped: 0 });
	constructor(key: string) {
		const subscription = topic<number>("ticks").subscribe();
		currentActor().onStart(() => subscription.ready);
		void (async () => {
			let counted = 0;
			for await (const value of subscription) {
				if (key !== "0") await sleep(Number(key));
				this.seen.value.values.push(value);
				this.seen.value.dropped += subscription.dropped - counted;
				counted = subscription.dropped;
			}
		})();
	}
	read(): { values: number[]; dropped: number } {
		return this.seen.value;
	}
	node(): string {
		return currentTask().node;
	}
}
actor(Listener, { id: "moves/Listener", module: import.meta.url });

/** Runs `step` every few milliseconds until `change` is over. Resolves with the number of steps. */
async function during(cluster: TestCluster, change: Promise<unknown>, step: (at: number) => unknown): Promise<number> {
	let isOver = false;
	const changed = change.finally(() => (isOver = true));
	let steps = 0;
	for (; !isOver; steps += 1) {
		step(steps);
		await cluster.advance(17);
	}
	await changed;
	return steps;
}

describe("values of a topic", () => {
	it.each([
		["the old node", "node-1"],
		["the new node", "node-2"],
	])("arrive once and in order while their actors move, if %s gets them later", async (_, slow) => {
		await using cluster = await startCluster(2);
		await stop(cluster, "node-2");
		await cluster.program.run(async () => {
			// The second one falls behind, so it leaves with unread values.
			const listeners = ["0", "40"].map((key) => actorOf(Listener, key));
			await Promise.all(listeners.map((listener) => listener.node()));
			cluster.restart("node-2");
			await cluster.advance("1s");
			cluster.delay("program", slow, 150);
			cluster.delay("node-1", "node-2", 20);
			store.saveTime = 100;
			const publish = (at: number) => topic<number>("ticks").publish(at);
			for (const at of range(30)) void publish(at);
			await cluster.advance(200);
			const shutdown = cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
			const count = 30 + (await during(cluster, shutdown, (at) => publish(30 + at)));
			await cluster.advance("10s");
			for (const listener of listeners) {
				expect(await listener.read()).toEqual({ values: range(count), dropped: 0 });
				expect(await listener.node()).toBe("node-2");
			}
		});
	});

	it("count as dropped if the old node crashes during the handover", async () => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const listener = actorOf(Listener, "500");
			const node = await listener.node();
			// The handover waits for a value that has not reached the old node.
			await Promise.all(range(10).map((at) => topic<number>("ticks").publish(at)));
			cluster.delay("program", node, 4_000);
			void topic<number>("ticks").publish(99);
			void cluster.runtimeOf(node)!.shutdown({ grace: "10s" });
			await cluster.advance("2s");
			cluster.kill(node);
			await cluster.advance("40s");
			await topic<number>("ticks").publish(10);
			await cluster.advance("1s");
			expect(await listener.read()).toEqual({ values: [0, 10], dropped: 10 });
		});
	});

	it("are dead letters if the actor does not subscribe again", async () => {
		const warnings = watchWarnings(/subscribe/);
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const list = actorOf(List, "ann");
			await list.subscribe();
			await Promise.all(range(3).map((at) => topic("items").publish(at)));
			await stop(cluster, await list.node());
			await cluster.advance("61s");
			expect(cluster.runtimeOf(await list.node())!.metrics().deadLetters).toBe(3);
			expect(warnings()).toEqual([expect.stringContaining('did not subscribe to "items" again, so it missed 3')]);
		});
	});
});

/** The calls of reminders, by key. */
let rings: Record<string, string[]> = {};

class Alarm {
	readonly state = actorState(0);
	readonly key: string;
	constructor(key: string) {
		this.key = key;
	}
	async set(): Promise<void> {
		await currentActor<Alarm>().remind("ring", 1_000 + 260 * Number(this.key));
		await currentActor<Alarm>().remind("tick", { every: 700 });
	}
	async ring(): Promise<void> {
		rings[this.key]!.push("ring");
		await sleep(300);
		this.state.value += 1;
	}
	async tick(): Promise<void> {
		rings[this.key]!.push(`${Date.now()}`);
		await sleep(50);
	}
	read(): number {
		return this.state.value;
	}
	node(): string {
		return currentTask().node;
	}
	async [Symbol.asyncDispose](): Promise<void> {
		await sleep(200);
		await this.state.save();
	}
}
actor(Alarm, { id: "moves/Alarm", module: import.meta.url });
class SleepyAlarm extends Alarm {}
actor(SleepyAlarm, { id: "moves/SleepyAlarm", module: import.meta.url, idleTimeout: 400 });

describe("reminders fire once and on time", () => {
	const KEYS = range(6).map(String);

	/** They are due from 1 s to 2.5 s after `change` begins, and every 700 ms. */
	async function expectOnTime(cluster: TestCluster, of: typeof Alarm, change: () => Promise<unknown>): Promise<void> {
		const warnings = watchWarnings(/remind/);
		rings = Object.fromEntries(KEYS.map((key) => [key, []]));
		await cluster.program.run(async () => {
			const start = await spawnFn(readClock);
			await Promise.all(KEYS.map((key) => actorOf(of, key).set()));
			store.saveTime = 20;
			await change();
			await cluster.advance("2s");
			const calls = KEYS.map((key) => rings[key]!);
			expect(calls.map((all) => all.filter((one) => one === "ring").length)).toEqual(KEYS.map(() => 1));
			expect(await Promise.all(KEYS.map((key) => actorOf(of, key).read()))).toEqual(KEYS.map(() => 1));
			for (const all of calls) {
				const ticks = [start, ...all.filter((one) => one !== "ring").map(Number), await spawnFn(readClock)];
				// A tick may wait for a message and a move, but not for a poll or for the end of a node.
				expect(Math.max(...ticks.slice(1).map((at, before) => at - ticks[before]!))).toBeLessThan(1_500);
				expect(ticks.length - 2).toBeLessThanOrEqual((ticks.at(-1)! - start) / 700);
			}
			expect(warnings()).toEqual([]);
		});
	}

	it("while a node stops, and waits for a long task", async () => {
		await using cluster = await startCluster(2);
		await expectOnTime(cluster, Alarm, async () => {
			const task = cluster.program.place().onNode("node-1").spawnFn(work, 4_000);
			await cluster.advance(1_420);
			await Promise.all([stop(cluster, "node-1"), task]);
		});
	});

	it("while a node is drained", async () => {
		await using cluster = await startCluster(2);
		await expectOnTime(cluster, Alarm, async () => {
			await cluster.advance(1_400);
			await cordon(cluster, "node-1");
			expect(await callAt({ node: "node-1" }).spawnFn(vacateNode, 10_000)).toMatchObject({ states: 0 });
		});
	});

	it("while actors move to a node that has joined", async () => {
		await using cluster = await startCluster(2);
		await stop(cluster, "node-2");
		await expectOnTime(cluster, Alarm, async () => {
			await cluster.advance(1_380);
			cluster.restart("node-2");
			await cluster.advance("3s");
			expect(await Promise.all(KEYS.map((key) => actorOf(Alarm, key).node()))).toContain("node-2");
		});
	});

	it("while actors reach their idle timeout", async () => {
		await using cluster = await startCluster(2);
		await expectOnTime(cluster, SleepyAlarm, () => cluster.advance("2s"));
	});
});

const work = distributed({ id: "moves/work", module: import.meta.url }, (time: number) => sleep(time));
const readClock = distributed({ id: "moves/readClock", module: import.meta.url }, (): number => Date.now());

it("rebalancing is repeated if the store was down, and leaves actors with subscriptions in place", async () => {
	await using cluster = await startCluster(2);
	await stop(cluster, "node-2");
	await cluster.program.run(async () => {
		const lists = range(4).map((key) => actorOf(List, `${key}`));
		await Promise.all(lists.map((list) => list.add(1)));
		await Promise.all([lists[0]!.subscribe(), lists[1]!.subscribe()]);
		store.beforeSave = refuseSave;
		cluster.restart("node-2");
		await cluster.advance("10s");
		store.beforeSave = undefined;
		await cluster.advance("20s");
		const nodes = await Promise.all(lists.map((list) => list.node()));
		expect(nodes).toEqual(["node-1", "node-1", "node-2", "node-2"]);
		expect(await Promise.all(lists.map((list) => list.read()))).toEqual(lists.map(() => [1]));
	});
});

it("an activation does not respond from its old state after another one has saved and is gone", async () => {
	await using cluster = await startCluster(2);
	const refOn = (node: string) => cluster.runtimeOf(node)!.run(() => actorOf(List, "ann"));
	const run = async <T>(call: PromiseLike<T>): Promise<T> => (await Promise.all([call, cluster.advance("1s")]))[0];
	const host = await run(refOn("node-1").node());
	const other = host === "node-1" ? "node-2" : "node-1";
	// In a cluster of two, both sides continue.
	cluster.partition([other]);
	await cluster.advance("40s");
	const old = refOn(host);
	expect(await run(old.read())).toEqual([]);
	await run(refOn(other).save(1));
	cluster.restart(other);
	cluster.heal();
	await cluster.advance("1m");
	expect(await run(old.read())).toEqual([1]);
});

it("a tell whose actor cannot be activated is printed and counted", async () => {
	const log = vi.spyOn(console, "log").mockImplementation(() => undefined);
	onTestFinished(() => log.mockRestore());
	await using cluster = await startCluster(1);
	await cluster.program.run(() => actorOf(List, "bob").read());
	store.beforeLoad = () => Promise.reject(new Error("the store is down"));
	await cluster.program.run(async () => {
		tell(actorOf(List, "ann")).add(1);
		await cluster.advance("1m");
	});
	expect(cluster.program.metrics().deadLetters).toBe(1);
	expect(log.mock.calls.join()).toContain('moves/List "ann": add: the tell was dropped: the store is down');
});
