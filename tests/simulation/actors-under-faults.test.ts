// Tests keyed actors in simulated time, while nodes are killed and join in an order that comes from a seed.
import { createSeededRandom } from "@skein/testkit";
import { actor, actorOf, actorState, currentTask } from "skein";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

const LIMIT = 2_000;
const GRACE = 1_000;
/** The simulated milliseconds that the packets and the store may add. */
const WAY = 100;
/** Nobody can tell a killed node from one that is cut off. Its actors begin elsewhere when the others have decided that they continue. */
const DECISION = 30_000;
const NODES = ["node-1", "node-2", "node-3", "node-4", "node-5"];

/** When and where each cart began to wait for its payment. The time is the simulated one. */
const hung = new Map<string, { readonly at: number; readonly node: string }>();

@actor({ timeout: LIMIT, stopGrace: GRACE })
class Cart {
	readonly items = actorState<number[]>([]);
	readonly key: string;
	constructor(key: string) {
		this.key = key;
	}
	/** The payment service never responds. */
	pay(): Promise<never> {
		hung.set(this.key, { at: Date.now(), node: currentTask().node });
		return new Promise(() => undefined);
	}
	/** Returns the time of the response. */
	async add(item: number): Promise<number> {
		await this.items.update((items) => [...items, item]);
		return Date.now();
	}
	read(): number[] {
		return this.items.value;
	}
}

class Customer {
	readonly key: string;
	readonly acknowledged: number[] = [];
	/** The items whose calls have failed. They may be saved or not. */
	readonly unsure = new Set<number>();
	#next = 0;
	/** The simulated time. Outside of a task, `Date.now()` is the real one. */
	readonly #now: () => number;
	constructor(key: string, now: () => number) {
		this.key = key;
		this.#now = now;
	}
	/** Adds items until one is acknowledged, and returns the time of that. */
	async add(): Promise<number> {
		const asked = this.#now();
		for (;;) {
			const item = this.#next++;
			const outcome = await actorOf(Cart, this.key).add(item).outcome();
			if (outcome.status === "ok") {
				this.acknowledged.push(item);
				return outcome.value;
			}
			this.unsure.add(item);
			if (this.#now() - asked > GRACE + DECISION) throw new Error(`${this.key} does not answer`, { cause: outcome });
		}
	}
	/** Returns for how long the cart did not respond. */
	async pay(): Promise<number> {
		hung.delete(this.key);
		await expect(actorOf(Cart, this.key).pay()).rejects.toThrow();
		const answered = await this.add();
		return answered - (hung.get(this.key)?.at ?? answered);
	}
}

it.each([1, 2])(
	"200 carts that hang respond again, and have what was acknowledged (seed %i)",
	async (seed) => {
		const random = createSeededRandom(seed);
		await using cluster = createTestCluster({ nodes: NODES.length, seed });
		const now = (): number => cluster.program.clock.now();
		const customers = Array.from({ length: 200 }, (_, at) => new Customer(`cart ${at}`, now));
		await cluster.program.run(async () => {
			await Promise.all(customers.map((customer) => customer.add()));
			let killed: string | undefined;
			for (let round = 0; round < 2; round += 1) {
				const paid = Promise.all(customers.map((customer) => customer.pay()));
				await cluster.advance(WAY + random.integer(LIMIT));
				if (killed !== undefined) cluster.restart(killed);
				await cluster.advance(random.integer(GRACE));
				const hosts = [...new Set([...hung.values()].map(({ node }) => node))].sort();
				killed = hosts[random.integer(hosts.length)]!;
				cluster.kill(killed);
				const waits = await paid;
				const longest = (wasThere: boolean): number =>
					Math.max(...waits.filter((_, at) => (hung.get(customers[at]!.key)!.node === killed) === wasThere));
				expect(longest(false)).toBeLessThan(LIMIT + GRACE + WAY);
				expect(longest(true)).toBeLessThan(LIMIT + GRACE + DECISION);
			}
			const read = await Promise.all(customers.map(({ key }) => actorOf(Cart, key).read()));
			for (const [at, { acknowledged, unsure }] of customers.entries()) {
				const items = read[at]!;
				expect(items.filter((item) => !unsure.has(item))).toEqual(acknowledged);
				expect(new Set(items).size).toBe(items.length);
			}
		});
	},
	120_000,
);

@actor()
class Greeter {
	async greet(): Promise<void> {}
}

it("no actor starts before a partition is decided, although its lookup began before the partition was noticed", async () => {
	await using cluster = createTestCluster({ nodes: NODES.length, seed: 1 });
	const { clock } = cluster.program;
	await cluster.program.run(async () => {
		await cluster.advance(DECISION);
		cluster.partition(["node-4"]);
		const cutAt = clock.now();
		// The other nodes now ask node-4 for its actors, and wait until they have lost it.
		void cluster.runtimeOf("node-5")!.shutdown();
		await cluster.advance(GRACE);
		const waits = Array.from({ length: 20 }, async (_, key) => {
			await actorOf(Greeter, `${key}`).greet();
			return clock.now() - cutAt;
		});
		expect(Math.min(...(await Promise.all(waits)))).toBeGreaterThan(DECISION - 2 * GRACE);
	});
});
