// Tests that a mailbox does not overflow because Skein itself waits for a slow store, in simulated time.
import { expect, it, vi } from "vitest";
import { type ActorRef, actor, actorOf, actorState, currentActor, currentTask, tell } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { type FakeStore, useFakeStore } from "./fake-store.js";
import { sleep } from "./virtual-sleep.js";

const MAILBOX = 10;
const BURST = Array.from({ length: 5 * MAILBOX }, (_, item) => item);

class List {
	readonly items = actorState<number[]>([]);
	add(item: number): void {
		this.items.value.push(item);
	}
	read(): number[] {
		return this.items.value;
	}
	node(): string {
		return currentTask().node;
	}
	async work(time: number): Promise<void> {
		await sleep(time);
	}
	/** The reminder is cancelled while its message waits in the mailbox. */
	async cancelLate(): Promise<void> {
		await currentActor().remind("add", 100, 0);
		await sleep(2_000);
		for (const reminder of await currentActor().reminders()) await reminder.cancel();
		await sleep(1_000);
	}
}

actor(List, { id: "mailbox-limit/List", module: import.meta.url, mailbox: MAILBOX });

interface World {
	readonly cluster: TestCluster;
	readonly list: ActorRef<List>;
	readonly store: FakeStore;
}

/** The list has an unsaved change. */
async function run(program: (world: World) => Promise<void>): Promise<void> {
	const store = useFakeStore();
	using _warnings = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	await Promise.all([cluster.kill("node-3"), cluster.advance("40s")]);
	await cluster.program.run(async () => {
		const list = actorOf(List, "ann");
		await list.add(-1);
		await program({ cluster, list, store });
	});
}

/** For some seconds from then on, each message waits for a revision check. */
async function join(cluster: TestCluster): Promise<void> {
	await Promise.all([cluster.restart("node-3"), cluster.advance("1s")]);
}

function sendBurst(list: ActorRef<List>): void {
	for (const item of BURST) tell(list).add(item);
}

it.for(["succeeds", "fails"])("no tell is dropped during the slow save of a move that %s", (end) =>
	run(async ({ cluster, list, store }) => {
		const host = cluster.runtimeOf(await list.node())!;
		Object.assign(store, { loadTime: 1_000, saveTime: 1_000, isDown: end === "fails" });
		const stopped = host.shutdown({ grace: "30s" });
		await cluster.advance(500);
		sendBurst(list);
		await cluster.advance(600);
		store.isDown = false;
		await Promise.all([stopped, cluster.advance("30s")]);
		expect(await list.read()).toEqual([-1, ...BURST]);
	}),
);

it("no tell is dropped and no call fails during the slow revision checks after a join", () =>
	run(async ({ cluster, list, store }) => {
		await join(cluster);
		store.loadTime = store.saveTime = 1_000;
		sendBurst(list);
		const read = list.read();
		await cluster.advance(900);
		expect(read.isFinished()).toBe(false);
		expect(await read).toEqual([-1, ...BURST]);
	}));

it("no tell is dropped while the store is asked whether a reminder was cancelled", () =>
	run(async ({ cluster, list, store }) => {
		const cancelled = list.cancelLate();
		await cluster.advance(2_500);
		store.loadTime = store.saveTime = 1_000;
		await cancelled;
		sendBurst(list);
		expect(await list.read()).toEqual([-1, ...BURST]);
	}));

it("a method that awaits after a slow check has room for as many new messages as ever", () =>
	run(async ({ cluster, list, store }) => {
		await join(cluster);
		store.loadTime = store.saveTime = 1_000;
		tell(list).work(2_000);
		sendBurst(list);
		await cluster.advance(1_500);
		const calls = await Promise.allSettled(BURST.map((item) => list.add(item)));
		expect(calls.filter(({ status }) => status === "fulfilled")).toHaveLength(MAILBOX);
	}));

it("a store that does not respond fills a mailbox with at most 100,000 further messages", () =>
	run(async ({ cluster, list, store }) => {
		const host = cluster.runtimeOf(await list.node())!;
		await join(cluster);
		store.loadTime = store.saveTime = 5_000;
		for (let item = 0; item < 1 + 100_000 + MAILBOX + 3; item += 1) tell(list).add(item);
		await cluster.advance("4s");
		expect(host.metrics().deadLetters).toBe(3);
	}));
