// Tests how keyed actors spread when nodes join and leave, in simulated time.
import { actor, actorOf, actorState, actorsOf, currentActor } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { describe, expect, it } from "vitest";

/** How many instances of each cart there are, on all nodes. */
const living = new Map<string, number>();
let max = 0;

@actor()
class Cart {
	readonly items = actorState<number[]>([]);
	readonly key: string;
	constructor(key: string) {
		this.key = key;
		living.set(key, (living.get(key) ?? 0) + 1);
		max = Math.max(max, living.get(key)!);
	}
	/** Every second item is only in memory when the actor moves. */
	async add(item: number): Promise<number> {
		await new Promise((resolve) => setTimeout(resolve, 20));
		this.items.value.push(item);
		if (item % 2 === 0) await this.items.save();
		return this.items.value.length;
	}
	read(): number[] {
		return this.items.value;
	}
	[Symbol.dispose](): void {
		living.set(this.key, living.get(this.key)! - 1);
	}
}

/** It has nothing that is saved, so it stays. */
@actor()
class Visitor {
	readonly since = currentActor().key;
	count = 0;
	visit(): number {
		this.count += 1;
		return this.count;
	}
}

const KEYS = Array.from({ length: 12 }, (_, at) => `cart ${at}`);

async function spread(of: typeof Cart | typeof Visitor): Promise<Record<string, number>> {
	const counts: Record<string, number> = {};
	for await (const { node } of actorsOf<typeof Cart | typeof Visitor>(of)) counts[node] = (counts[node] ?? 0) + 1;
	return counts;
}

async function addWhile(cluster: TestCluster, rounds: number): Promise<void> {
	for (let item = 1; item <= rounds; item += 1) {
		const counts = await Promise.all(KEYS.map((key) => actorOf(Cart, key).add(item)));
		expect(counts).toEqual(KEYS.map(() => item));
		await cluster.advance("50ms");
	}
}

describe("actors with saved states", () => {
	it.each([1, 2, 3])("move to a node that joins, and lose and duplicate no message (seed %i)", async (seed) => {
		living.clear();
		max = 0;
		await using cluster = createTestCluster({ nodes: 3, seed });
		await cluster.program.run(async () => {
			cluster.kill("node-3");
			await cluster.advance("30s");
			await Promise.all(KEYS.map((key) => actorOf(Cart, key).read()));
			await Promise.all(KEYS.map((key) => actorOf(Visitor, key).visit()));
			expect((await spread(Cart))["node-3"]).toBeUndefined();
			const events = cluster.program.events();
			cluster.restart("node-3");
			await addWhile(cluster, 80);
			const counts = await spread(Cart);
			for await (const { kind, node, reason } of events) {
				if (kind !== "moved") continue;
				expect([node, reason]).toEqual(["node-3", expect.stringMatching(/Cart "cart \d+" has moved to this node$/)]);
				break;
			}
			// The visitors count, too, and stay where they are.
			expect(counts["node-3"]).toBeGreaterThanOrEqual(7);
			expect((await spread(Visitor))["node-3"]).toBeUndefined();
			const items = Array.from({ length: 80 }, (_, at) => at + 1);
			for (const key of KEYS) expect(await actorOf(Cart, key).read()).toEqual(items);
			expect(max).toBe(1);
			expect(await Promise.all(KEYS.map((key) => actorOf(Visitor, key).visit()))).toEqual(KEYS.map(() => 2));
		});
	});

	// In the first half second, the other two nodes may not have met each other yet.
	it.each([
		[4, 5_500],
		[4, 200],
		[4, 500],
		[6, 400],
	])(
		"continue elsewhere when their node drains, and lose and duplicate no message (seed %i, after %i ms)",
		async (seed, after) => {
			living.clear();
			max = 0;
			await using cluster = createTestCluster({ nodes: 3, seed });
			await cluster.program.run(async () => {
				await cluster.advance(Math.max(0, after - 500));
				const added = Promise.all(
					KEYS.map(async (key) => {
						for (let item = 1; item <= 40; item += 1) expect(await actorOf(Cart, key).add(item)).toBe(item);
					}),
				);
				await cluster.advance(Math.min(after, 500));
				await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" }), added]);
				expect((await spread(Cart))["node-1"]).toBeUndefined();
				expect(max).toBe(1);
			});
		},
	);
});

describe("a node that drains", () => {
	const total = (counts: Record<string, number>): number =>
		Object.values(counts).reduce((sum, count) => sum + count, 0);

	it("ends when all its actors live on other nodes, although nobody calls them", async () => {
		await using cluster = createTestCluster({ nodes: 3, seed: 5 });
		await cluster.advance("5s");
		await cluster.program.run(async () => {
			await Promise.all(KEYS.flatMap((key) => [actorOf(Cart, key).add(1), actorOf(Visitor, key).visit()]));
			const [node] = Object.keys(await spread(Visitor));
			await Promise.all([cluster.runtimeOf(node!)!.shutdown({ grace: "10s" }), cluster.advance("1s")]);
			for (const counts of [await spread(Cart), await spread(Visitor)]) {
				expect(counts[node!]).toBeUndefined();
				expect(total(counts)).toBe(KEYS.length);
			}
			expect(await Promise.all(KEYS.map((key) => actorOf(Cart, key).read()))).toEqual(KEYS.map(() => [1]));
		});
	});

	it("does not wait for a slot for them if all nodes end", async () => {
		await using cluster = createTestCluster({ nodes: 3, seed: 5 });
		await cluster.advance("5s");
		await cluster.program.run(() => Promise.all(KEYS.map((key) => actorOf(Cart, key).add(1))));
		let ended = 0;
		for (const node of ["node-1", "node-2", "node-3"])
			void cluster
				.runtimeOf(node)!
				.shutdown({ grace: "1m" })
				.then(() => (ended += 1));
		await cluster.advance("1s");
		expect(ended).toBe(3);
	});
});

it.each([4])(
	"nodes that call one key before they have met each other do not make two actors (seed %i)",
	async (seed) => {
		living.clear();
		max = 0;
		await using cluster = createTestCluster({ nodes: 3, seed });
		await cluster.advance(0);
		const calls = ["node-2", "node-3"].flatMap((node) =>
			cluster.runtimeOf(node)!.run(() => KEYS.map((key) => actorOf(Cart, key).add(2))),
		);
		await cluster.advance("5s");
		expect((await Promise.all(calls)).toSorted()).toEqual([...KEYS.map(() => 1), ...KEYS.map(() => 2)]);
		expect(max).toBe(1);
	},
);
