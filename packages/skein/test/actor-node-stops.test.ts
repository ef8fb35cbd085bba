// Tests that a node that stops keeps late changes and restarts its spawned actors elsewhere, in simulated time.
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import {
	type ActorState,
	actor,
	actorOf,
	actorState,
	currentTask,
	spawnActor,
	stopActor,
	supervise,
	tell,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { type FakeStore, useFakeStore } from "./fake-store.js";

let store: FakeStore;
beforeEach(() => {
	store = useFakeStore();
});

class Worker {
	node(): string {
		return currentTask().node;
	}
}
actor(Worker, { id: "stops/Worker", module: import.meta.url, restart: { limit: 1, within: "1h" } });

class List extends Worker {
	readonly items = actorState<number[]>([]);
	async add(item: number): Promise<void> {
		this.items.value.push(item);
	}
	read(): number[] {
		return this.items.value;
	}
}
actor(List, { id: "stops/List", module: import.meta.url, reentrant: ["add"] });

class HastyList extends List {}
actor(HastyList, { id: "stops/HastyList", module: import.meta.url, timeout: "2s" });

class Reporter extends List {
	[Symbol.dispose](): void {
		tell(actorOf(List, "reports")).add(1);
	}
}
actor(Reporter, { id: "stops/Reporter", module: import.meta.url });

class LazyList extends Worker {
	#items: ActorState<number[]> | undefined;
	async addLater(item: number): Promise<void> {
		await new Promise((resolve) => setTimeout(resolve, 1_000));
		this.read().push(item);
	}
	read(): number[] {
		this.#items ??= actorState<number[]>([]);
		return this.#items.value;
	}
}
actor(LazyList, { id: "stops/LazyList", module: import.meta.url });

class Ticker {
	readonly ticks = actorState(0);
	node(): string {
		return currentTask().node;
	}
	read(): number {
		return this.ticks.value;
	}
	async *tick(): AsyncGenerator<number> {
		for (;;) {
			this.ticks.value += 1;
			yield this.ticks.value;
			await new Promise((resolve) => setTimeout(resolve, 100));
		}
	}
}
actor(Ticker, { id: "stops/Ticker", module: import.meta.url });

class SlowTicker extends Ticker {
	async [Symbol.asyncDispose](): Promise<void> {
		await new Promise((resolve) => setTimeout(resolve, 500));
	}
}
actor(SlowTicker, { id: "stops/SlowTicker", module: import.meta.url });

class SleepyTicker extends Ticker {}
actor(SleepyTicker, { id: "stops/SleepyTicker", module: import.meta.url, idleTimeout: "20s" });

function watchWarnings(): () => string {
	const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => spy.mockRestore());
	return () => spy.mock.calls.map(([message]) => message).join("\n");
}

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

it("a node that stops saves what a reentrant method changes while the actor saves for its move", async () => {
	await using cluster = await startCluster(2);
	await cluster.program.run(async () => {
		const list = actorOf(List, "ann");
		await list.add(1);
		const node = await list.node();
		store.saveTime = 1_000;
		const stopped = cluster.runtimeOf(node)!.shutdown({ grace: "10s" });
		await cluster.advance(500);
		await list.add(2);
		await Promise.all([stopped, cluster.advance("10s")]);
		expect(await list.read()).toEqual([1, 2]);
	});
});

it("a node that stops does not use up the restart limit of a supervisor", async () => {
	await using cluster = await startCluster(2);
	await cluster.program.run(async () => {
		const team = supervise({ children: { a: [Worker], b: [Worker], c: [Worker] } });
		const hosts = () => Promise.all(Object.values(team.children).map((child) => child.node()));
		// Two of the three children share the node in the middle.
		const crowded = (await hosts()).toSorted()[1]!;
		await stop(cluster, crowded);
		expect(await hosts()).not.toContain(crowded);
	});
});

it("a node that stops does not use up the restart limit of a class", async () => {
	await using cluster = await startCluster(3);
	await cluster.program.run(async () => {
		const worker = spawnActor(Worker);
		const hosts = new Set([await worker.node()]);
		for (let stops = 0; stops < 2; stops += 1) {
			await stop(cluster, await worker.node());
			hosts.add(await worker.node());
		}
		expect(hosts.size).toBe(3);
	});
});

it.each([2_000, 10_000])(
	"the tells of disposers are counted and reported when all nodes stop at once within %i ms",
	async (grace) => {
		const warnings = watchWarnings();
		await using cluster = await startCluster(3);
		await cluster.program.run(async () => {
			await Promise.all([..."abcdef"].map((key) => actorOf(Reporter, key).read()));
			const nodes = ["node-1", "node-2", "node-3"].map((name) => cluster.runtimeOf(name)!);
			await Promise.all([...nodes.map((node) => node.shutdown({ grace })), cluster.advance(grace + 3_000)]);
			expect(nodes.reduce((sum, node) => sum + node.metrics().deadLetters, 0)).toBe(6);
		});
		const reported = [...warnings().matchAll(/(\d+) of the tells and topic values on this node were dropped/g)];
		expect(reported.reduce((sum, [, count]) => sum + Number(count), 0)).toBe(6);
	},
);

/** Stops the node of the actor while its stream is read. Resolves with the number of values that the next activation lacks. */
async function moveWhileTicking(of: typeof Ticker): Promise<number> {
	await using cluster = await startCluster(2);
	return await cluster.program.run(async () => {
		const ticker = actorOf(of, "ann");
		const node = await ticker.node();
		let last = 0;
		const read = async (): Promise<void> => {
			for await (const tick of ticker.tick()) last = tick;
		};
		const ended = read().catch((error: unknown) => error);
		await cluster.advance(500);
		store.saveTime = 500;
		await stop(cluster, node);
		expect(await ended).toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		expect(last).toBeGreaterThan(5);
		return Math.max(0, last - (await ticker.read()));
	});
}

it("a node that stops saves what a stream changes during the last save", async () => {
	const warnings = watchWarnings();
	expect(await moveWhileTicking(Ticker)).toBe(0);
	expect(warnings()).toBe("");
});

it("a stream that starts with a check of the revision keeps its actor active, and ends with it", async () => {
	await using cluster = await startCluster(2);
	await cluster.program.run(async () => {
		const ticker = actorOf(SleepyTicker, "ann");
		await stop(cluster, (await ticker.node()) === "node-1" ? "node-2" : "node-1");
		const ticks = ticker.tick();
		await ticks.next();
		await cluster.advance("30s");
		expect(await ticker.read()).toBeGreaterThan(0);
		await stopActor(ticker);
		const readRest = async (): Promise<void> => {
			for await (const _ of ticks);
		};
		await expect(readRest()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	});
});

it("a node that stops warns of what a stream changes during the disposer", async () => {
	const warnings = watchWarnings();
	expect(await moveWhileTicking(SlowTicker)).toBeGreaterThan(0);
	expect(warnings()).toContain("the changed state of 1 actor could not be saved: it was changed after the last save");
});

it("a tell runs although the check of the revision outlasts the timeout of its class", async () => {
	const warnings = watchWarnings();
	await using cluster = await startCluster(2);
	await cluster.program.run(async () => {
		const list = actorOf(HastyList, "ann");
		await stop(cluster, (await list.node()) === "node-1" ? "node-2" : "node-1");
		store.loadTime = 3_000;
		tell(list).add(1);
		await cluster.advance("4s");
		store.loadTime = 0;
		expect(await list.read()).toEqual([1]);
	});
	expect(warnings()).toContain("the store did not confirm its revision");
});

it("a node that stops saves a state that a method creates meanwhile", async () => {
	await using cluster = await startCluster(2);
	await cluster.program.run(async () => {
		const list = actorOf(LazyList, "ann");
		const node = await list.node();
		await Promise.all([list.addLater(1), list.addLater(2), cluster.advance(100).then(() => stop(cluster, node))]);
		expect(await list.read()).toEqual([1, 2]);
	});
});

it("a node that stops waits until a sender has read the replies to its tells", async () => {
	await using cluster = await startCluster(2);
	const list = cluster.program.run(() => actorOf(List, "unread"));
	const node = await list.node();
	cluster.delay("program", node, "100ms");
	for (const item of [1, 2, 3]) tell(list).add(item);
	await cluster.advance("50ms");
	cluster.cut(node, "program");
	cluster.delay("node-1", "node-2", "100ms");
	const onStopped = vi.fn();
	void cluster.runtimeOf(node)!.shutdown({ grace: "1m" }).then(onStopped);
	await cluster.advance("6s");
	expect(onStopped).not.toHaveBeenCalled();
	cluster.heal();
	await cluster.advance("5s");
	expect(onStopped).toHaveBeenCalled();
	expect(await list.read()).toEqual([1, 2, 3]);
});
