// Tests what happens to the topic values of an actor that ends or restarts, in simulated time.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
	actor,
	actorOf,
	actorState,
	currentActor,
	currentTask,
	killActor,
	type Subscription,
	stopActor,
	topic,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);
const publish = (count: number) => Promise.all(range(count).map((at) => topic("ticks").publish(at)));

let printed: string[];
beforeEach(() => {
	printed = [];
	const print = (line: unknown): void => void printed.push(String(line));
	vi.spyOn(process, "emitWarning").mockImplementation(print);
	vi.spyOn(console, "log").mockImplementation(print);
	vi.spyOn(console, "error").mockImplementation(() => undefined);
});
afterEach(() => void vi.restoreAllMocks());

async function run(nodes: number, program: (cluster: TestCluster) => Promise<void>): Promise<void> {
	await using cluster = createTestCluster({ nodes, seed: 1 });
	await cluster.advance("5s");
	await cluster.program.run(() => program(cluster));
}

/** Saves each value, which takes 200 ms. */
class Room {
	readonly seen = actorState<number[]>([]);
	constructor() {
		const ticks = topic<number>("ticks").subscribe();
		currentActor().onStart(() => ticks.ready);
		void (async () => {
			for await (const tick of ticks) {
				await sleep(200);
				await this.seen.update((seen) => [...seen, tick]);
			}
		})();
	}
	read(): number[] {
		return this.seen.value;
	}
}
actor(Room, { id: "topic-ends/Room", module: import.meta.url, idleTimeout: "1s" });

it("a keyed actor is not idle until its loop has caught up", () =>
	run(1, async (cluster) => {
		const room = actorOf(Room, "idle");
		await room.read();
		await publish(20);
		await cluster.advance("5s");
		expect(printed).toEqual([]);
		// It has been deactivated by now, and misses this value.
		await publish(1);
		await cluster.advance("1s");
		expect(await room.read()).toEqual(range(20));
	}));

it.each([
	["stopped", stopActor],
	["killed", killActor],
])("the loop of a keyed actor that is %s gets no more values, and the unread ones are dead letters", (how, end) =>
	run(1, async (cluster) => {
		const room = actorOf(Room, how);
		await room.read();
		await publish(20);
		await cluster.advance(500);
		await end(room);
		if (how === "stopped") expect(await room.read()).toEqual(range(3));
		await cluster.advance("5s");
		expect(await room.read()).toEqual(range(3));
		expect(cluster.runtimeOf("node-1")!.metrics().deadLetters).toBe(17);
		expect(printed).toContainEqual(expect.stringContaining('has ended with 17 unread values of the topic "ticks"'));
	}),
);

let failure: string | undefined;

/** Its loop never finishes the first value. */
class Stalled {
	readonly state = actorState(0);
	constructor() {
		const ticks = topic<number>("ticks").subscribe();
		if (failure === "constructor") throw new Error("no database");
		currentActor().onStart(async () => {
			await ticks.ready;
			if (failure === "onStart") throw new Error("no database");
			void ticks.next();
		});
	}
	node(): string {
		return currentTask().node;
	}
}
actor(Stalled, { id: "topic-ends/Stalled", module: import.meta.url, idleTimeout: "10s" });

it("the unread values of a loop that has stalled are dead letters when its actor is deactivated", () =>
	run(1, async (cluster) => {
		failure = undefined;
		await actorOf(Stalled, "ann").node();
		await publish(5);
		await cluster.advance("90s");
		expect(cluster.runtimeOf("node-1")!.metrics().deadLetters).toBe(4);
	}));

it.each(["constructor", "onStart"])("values that follow an actor are dead letters if its next %s throws", (where) =>
	run(2, async (cluster) => {
		failure = undefined;
		const node = await actorOf(Stalled, "ann").node();
		await publish(5);
		failure = where;
		await Promise.all([cluster.runtimeOf(node)!.shutdown({ grace: "10s" }), cluster.advance("80s")]);
		expect(cluster.runtimeOf(node === "node-1" ? "node-2" : "node-1")!.metrics().deadLetters).toBe(4);
	}),
);

let handled: number[];

/** Subscribes a second after it has started. */
class Ticker {
	#ticks: Subscription<number> | undefined;
	constructor() {
		currentActor().onStart(async () => {
			await sleep(1_000);
			const ticks = topic<number>("ticks").subscribe();
			this.#ticks = ticks;
			await ticks.ready;
			void (async () => {
				for await (const tick of ticks) {
					handled.push(tick);
					await sleep(30);
				}
			})();
		});
	}
	hang(): Promise<void> {
		return new Promise(() => undefined);
	}
	state(): { node: string; dropped: number } {
		return { node: currentTask().node, dropped: this.#ticks!.dropped };
	}
}
actor(Ticker, {
	id: "topic-ends/Ticker",
	module: import.meta.url,
	restart: { limit: 1, within: "1h" },
	runTimeout: 1_100,
	stopGrace: 100,
});

it.each(["a stuck method", "a drain"])(
	"a spawned actor counts the values that it misses while it restarts after %s",
	(cause) =>
		run(2, async (cluster) => {
			handled = [];
			const ticker = cluster.program.place().spawnActor(Ticker);
			const { node } = await ticker.state();
			if (cause !== "a drain") for (const call of [ticker.hang(), ticker.state()]) void call.outcome();
			for (const at of range(100)) {
				void topic("ticks").publish(at);
				if (at === 40 && cause === "a drain") void cluster.runtimeOf(node)!.shutdown({ grace: "10s" });
				await cluster.advance(25);
			}
			await cluster.advance("5s");
			const { dropped } = await ticker.state();
			expect(dropped).toBeGreaterThan(30);
			expect([new Set(handled).size, handled.at(-1)]).toEqual([handled.length, 99]);
			expect(handled.length + dropped).toBe(100);
			await stopActor(ticker);
			await publish(1);
			await cluster.advance("61s");
			expect(printed.filter((line) => /subscribe|topic /.test(line))).toEqual([]);
		}),
);
