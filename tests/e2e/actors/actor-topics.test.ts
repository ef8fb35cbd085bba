// Tests topics, and lists of actors, on a simulated cluster.
import { actor, actorOf, actorsOf, createRuntime, spawnActor, tell, topic } from "skein";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

const prices = topic<number>("prices");

@actor()
class Watcher {
	readonly seen: number[] = [];
	readonly key: string;
	constructor(key: string) {
		this.key = key;
	}
	async watch(): Promise<void> {
		const ticks = prices.subscribe();
		await ticks.ready;
		void this.#read(ticks);
	}
	async #read(ticks: AsyncIterable<number>): Promise<void> {
		for await (const tick of ticks) this.seen.push(tick);
	}
	read(): number[] {
		return this.seen;
	}
	async publish(tick: number): Promise<void> {
		await prices.publish(tick);
	}
	async sleep(): Promise<void> {
		await new Promise((resolve) => setTimeout(resolve, 5_000));
	}
}

const KEYS = ["ann", "bob", "cid", "dan", "eve", "fay"];

it("each subscription gets each value once, wherever it is", async () => {
	await using cluster = createTestCluster({ nodes: 3, seed: 4 });
	await cluster.program.run(async () => {
		await Promise.all(KEYS.map((key) => actorOf(Watcher, key).watch()));
		const nodes = new Set<string>();
		for await (const { node } of actorsOf(Watcher)) nodes.add(node);
		expect(nodes.size).toBeGreaterThan(1);
		const own = prices.subscribe();
		const others = topic<number>("other").subscribe();
		for (let tick = 1; tick <= 50; tick += 1) void prices.publish(tick);
		await prices.publish(51);
		await actorOf(Watcher, "ann").publish(52);
		await topic<number>("other").publish(7);
		const ticks = Array.from({ length: 52 }, (_, at) => at + 1);
		for (const key of KEYS) expect(await actorOf(Watcher, key).read()).toEqual(ticks);
		for (const tick of ticks) expect(await own.next()).toEqual({ done: false, value: tick });
		expect((await others.next()).value).toBe(7);
		// The program has its subscription on one of the nodes.
		for (const node of ["node-1", "node-2"]) cluster.kill(node);
		await cluster.advance("30s");
		// The subscriptions of actors last longer than the calls that made them.
		await prices.publish(53);
		expect((await own.next()).value).toBe(53);
		await own.return();
		expect(await own.next()).toEqual({ done: true, value: undefined });
	});
});

it("a program has 10,000 subscriptions, more than a link has streams, to one topic and to many", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.program.run(async () => {
		const names = Array.from({ length: 10_000 }, (_, at) => (at < 50 ? "prices" : `visitor ${at}`));
		const all = names.map((name) => topic<number>(name).subscribe());
		await prices.publish(1);
		await topic<number>("visitor 9999").publish(2);
		const first = await Promise.all([...all.slice(0, 50), all[9_999]!].map((one) => one.next()));
		expect(first.map(({ value }) => value)).toEqual([...Array(50).fill(1), 2]);
		await all[0]!.return();
		await prices.publish(3);
		expect((await all[1]!.next()).value).toBe(3);
	});
});

it("a subscription outlasts a time without any node", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(async () => {
		const ticks = prices.subscribe();
		await ticks.ready;
		cluster.kill("node-1");
		await cluster.advance("40s");
		await prices.publish(1);
		cluster.restart("node-1");
		await cluster.advance("40s");
		await actorOf(Watcher, "ann").publish(2);
		expect([(await ticks.next()).value, (await ticks.next()).value]).toEqual([1, 2]);
	});
});

it("a subscriber that does not read loses the oldest values, learns how many, and gets the next ones", async () => {
	const runtime = await createRuntime({ pool: { threads: 1 } });
	await runtime.run(async () => {
		const slow = prices.subscribe();
		const all = Array.from({ length: 12_000 }, (_, at) => prices.publish(at));
		await Promise.all(all);
		const seen: number[] = [];
		for await (const tick of slow) if (seen.push(tick) > 0 && tick === 11_999) break;
		expect(seen.length + slow.dropped).toBe(12_000);
		expect(slow.dropped).toBeGreaterThan(0);
		expect(seen).toEqual(seen.toSorted((one, other) => one - other));
	});
	await runtime.shutdown();
});

it("active actors are listed page by page, with their queued messages", async () => {
	const runtime = await createRuntime({ pool: { threads: 2 } });
	await runtime.run(async () => {
		const keys = Array.from({ length: 1_100 }, (_, at) => `key ${at}`);
		await Promise.all(keys.map((key) => actorOf(Watcher, key).read()));
		const made = spawnActor(Watcher, "made");
		await made.read();
		for (const _ of [1, 2, 3]) tell(made).sleep();
		const listed: (string | undefined)[] = [];
		for await (const { key, waiting, ref } of actorsOf(Watcher)) {
			listed.push(key);
			if (key === undefined) expect(waiting).toBe(3);
			else if (key === "key 7") expect(await ref.read()).toEqual([]);
		}
		expect(listed.filter((key) => key !== undefined).toSorted()).toEqual(keys.toSorted());
		expect(listed).toHaveLength(1_101);
	});
	await runtime.shutdown();
});
