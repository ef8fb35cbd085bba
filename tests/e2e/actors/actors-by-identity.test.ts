// Tests keyed actors on a simulated cluster.
import {
	type ActorRef,
	actor,
	actorOf,
	actorState,
	currentActor,
	currentTask,
	distributed,
	spawnFn,
	stopActor,
	transfer,
	watchActor,
} from "skein";
import { createTestCluster, type TestCluster, type TestClusterOptions } from "skein/testing";
import { describe, expect, it } from "vitest";
import { advanceUntil, lose } from "../../support/simulated-time.js";

/** What the actors of this test did on all nodes, which are in this process. */
const log: string[] = [];
const notes: number[] = [];
let ticks = 0;

@actor({ idleTimeout: "1m" })
class Cart {
	readonly #key: string;
	readonly items = actorState<string[]>([]);
	constructor(key: string) {
		this.#key = key;
		log.push(`${key} begins`);
		if (key.startsWith("bad") && log.filter((line) => line === `${key} begins`).length === 1)
			throw new RangeError("no cart today");
		if (key === "shy") void stopActor(currentActor().ref);
	}
	async add(item: string): Promise<number> {
		await new Promise((resolve) => setTimeout(resolve, 5));
		return this.items.value.push(item);
	}
	async save(): Promise<void> {
		await this.items.save();
	}
	read(): string[] {
		return this.items.value;
	}
	key(): (string | undefined)[] {
		return [this.#key, currentActor().key];
	}
	async addToOwnState(item: string): Promise<unknown> {
		const { ref, state } = currentActor<Cart>();
		(state!.value as string[]).push(item);
		return spawnFn(isCart, ref);
	}
	watch(): void {
		currentActor().every("1s", () => {
			ticks += 1;
		});
	}
	note(n: number): number {
		notes.push(n);
		return n;
	}
	size(bytes: Uint8Array): number {
		return bytes.length;
	}
	node(): string {
		return currentTask().node;
	}
	async *each(pause: number): AsyncGenerator<string> {
		for (const item of this.items.value) {
			await new Promise((resolve) => setTimeout(resolve, pause));
			yield item;
		}
	}
	async [Symbol.asyncDispose](): Promise<void> {
		await new Promise((resolve) => setTimeout(resolve, 500));
		log.push(`${this.#key} ends`);
	}
}

const isCart = distributed((cart: ActorRef<Cart>): boolean => typeof cart.add === "function");
const addFromTask = distributed(async (cart: ActorRef<Cart>, item: string): Promise<number> => cart.add(item));
const askFromTask = distributed(async (key: string): Promise<string> => actorOf(Cart, key).node());

const times = (line: string): number => log.filter((one) => one === line).length;

async function inCluster(
	nodes: number,
	body: (cluster: TestCluster) => Promise<void>,
	seed = 3,
	split?: TestClusterOptions["split"],
): Promise<void> {
	await using cluster = createTestCluster({ nodes, seed, ...(split && { split }) });
	log.length = 0;
	notes.length = 0;
	await cluster.program.run(() => body(cluster));
}

describe("an actor by identity", () => {
	it("begins with the first call, once for 100 that come together", () =>
		inCluster(4, async () => {
			const carts = Array.from({ length: 100 }, () => actorOf(Cart, "ann"));
			expect(log).toEqual([]);
			const counts = await Promise.all(carts.map((cart) => cart.add("pear")));
			expect(counts.sort((a, b) => a - b)).toEqual(Array.from({ length: 100 }, (_, at) => at + 1));
			expect(times("ann begins")).toBe(1);
			expect(await carts[0]!.key()).toEqual(["ann", "ann"]);
		}));

	it("is another one for each string", () =>
		inCluster(2, async () => {
			const keys = ["a.b@x", "a-b@x", "A.b@x", "a.b@x ", "", "a/../b", "a\n", "\ud800", "\ud801"];
			for (const key of keys) await actorOf(Cart, key).add(key);
			for (const key of keys) {
				expect(await actorOf(Cart, key).read()).toEqual([key]);
				expect(await actorOf(Cart, key).key()).toEqual([key, key]);
			}
		}));

	it("gets what is given to its first call, also memory that is moved", () =>
		inCluster(2, async () => {
			const bytes = new Uint8Array(100_000);
			expect(await actorOf(Cart, "ann").size(transfer(bytes))).toBe(100_000);
			expect(bytes.length).toBe(0);
		}));

	it("is the same one from tasks, and through references that travel", () =>
		inCluster(3, async () => {
			const cart = actorOf(Cart, "ann");
			expect(await spawnFn(addFromTask, cart, "pear")).toBe(1);
			expect(await cart.add("plum")).toBe(2);
			expect(await spawnFn(askFromTask, "ann")).toBe(await cart.node());
			expect(await cart.addToOwnState("fig")).toBe(true);
			expect(await cart.read()).toEqual(["pear", "plum", "fig"]);
			expect(times("ann begins")).toBe(1);
		}));

	it("whose constructor throws gives that error, and the next call tries again", () =>
		inCluster(3, async () => {
			const cart = actorOf(Cart, "bad");
			await expect(cart.read()).rejects.toThrow("no cart today");
			expect(await cart.read()).toEqual([]);
			expect(times("bad begins")).toBe(2);
		}));

	it("ends when nobody calls, and loses no call that comes while it ends", () =>
		inCluster(3, async (cluster) => {
			const cart = actorOf(Cart, "ann");
			await cart.add("pear");
			await cluster.advance("50s");
			await cart.read();
			await cluster.advance("50s");
			expect(log).toEqual(["ann begins"]);
			await cluster.advance("20s");
			expect(log).toEqual(["ann begins", "ann ends"]);
			const calls: Promise<unknown>[] = [];
			for (let at = 0; at < 80; at += 1) {
				calls.push(Promise.resolve(cart.read()));
				await cluster.advance(at % 10 === 9 ? "67450ms" : "100ms");
			}
			await Promise.all(calls);
			// The actor never lives twice at the same time.
			for (const [at, line] of log.entries()) expect(line).toBe(at % 2 === 0 ? "ann begins" : "ann ends");
			expect(log.length).toBeGreaterThan(10);
		}));

	it("that stops itself in its constructor refuses the call, once", () =>
		inCluster(2, async () => {
			await expect(actorOf(Cart, "shy").read()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
			expect(log).toEqual(["shy begins"]);
		}));

	it.each([1, 2])("handles calls in order, also those that it did not take while it ended (seed %i)", (seed) =>
		inCluster(
			3,
			async (cluster) => {
				const cart = actorOf(Cart, "ann");
				await cart.add("0");
				const calls: Promise<number>[] = [];
				for (let round = 0; round < 6; round += 1) {
					// The actor ends during one of these bursts.
					await cluster.advance(`${66_000 + round * 600}ms`);
					for (let at = 0; at < 12; at += 1) {
						calls.push(Promise.resolve(cart.note(calls.length)));
						await cluster.advance("0.3ms");
					}
				}
				expect(await Promise.all(calls)).toEqual(calls.map((_, at) => at));
				expect(notes).toEqual(calls.map((_, at) => at));
				expect(times("ann begins")).toBeGreaterThan(1);
			},
			seed,
		),
	);

	it.each([
		["two nodes", 2, undefined, ["node-1"]],
		["more nodes that all go on", 4, { strategy: "keep-all" }, ["node-1", "node-2"]],
	] as const)("is one again after a network of %s that was cut", (_, nodes, split, away) =>
		inCluster(
			nodes,
			async (cluster) => {
				const keys = Array.from({ length: 10 }, (_, at) => `cart ${at}`);
				const ask = () => Promise.allSettled(keys.map(async (key) => actorOf(Cart, key).read()));
				await ask();
				const sees = (count: number) => advanceUntil(cluster, () => cluster.program.nodes().length === count + 1);
				cluster.partition(away);
				await sees(nodes - away.length);
				// Calls that are sent before a node knows of the cut are lost.
				while ((await ask()).some(({ status }) => status === "rejected"));
				expect(log.length).toBeGreaterThan(10);
				cluster.heal();
				await sees(nodes);
				await ask();
				const living = (key: string): number => times(`${key} begins`) - times(`${key} ends`);
				await advanceUntil(cluster, () => keys.every((key) => living(key) === 1));
			},
			3,
			split,
		),
	);

	it("is not kept alive by its own timers, which end with it", () =>
		inCluster(2, async (cluster) => {
			await actorOf(Cart, "ann").watch();
			await cluster.advance("2m");
			expect(log).toEqual(["ann begins", "ann ends"]);
			const before = ticks;
			expect(before).toBeGreaterThan(50);
			await cluster.advance("1m");
			expect(ticks).toBe(before);
		}));

	it("does not end while somebody reads a stream of it, and ends later", () =>
		inCluster(2, async (cluster) => {
			const cart = actorOf(Cart, "ann");
			for (const item of ["pear", "plum"]) await cart.add(item);
			const seen: string[] = [];
			for await (const item of cart.each(90_000)) seen.push(item);
			expect(seen).toEqual(["pear", "plum"]);
			expect(log).toEqual(["ann begins"]);
			await cluster.advance("2m");
			expect(log).toEqual(["ann begins", "ann ends"]);
		}));

	it("has what it saved when it restarts, and nothing else", () =>
		inCluster(3, async (cluster) => {
			const cart = actorOf(Cart, "ann");
			await cart.add("saved");
			await cart.save();
			await cart.add("not saved");
			await cluster.advance("2m");
			expect(log).toEqual(["ann begins", "ann ends"]);
			expect(await cart.read()).toEqual(["saved"]);
		}));

	it("begins elsewhere when its node is gone", () =>
		inCluster(4, async (cluster) => {
			const keys = Array.from({ length: 20 }, (_, at) => `cart ${at}`);
			for (const key of keys) {
				await actorOf(Cart, key).add("pear");
				await actorOf(Cart, key).save();
			}
			const carts = keys.map((key) => actorOf(Cart, key));
			const lost = await carts[0]!.node();
			// A call that is sent before anybody knows of the end is lost.
			await lose(cluster, lost);
			const nodes = await Promise.all(carts.map((cart) => cart.node()));
			expect(nodes).not.toContain(lost);
			expect(await carts[0]!.read()).toEqual(["pear"]);
			expect(times("cart 0 begins")).toBe(2);
			expect(times("cart 0 ends")).toBe(0);
		}));

	it("stays where it is when nodes come", () =>
		inCluster(4, async (cluster) => {
			await lose(cluster, "node-4");
			const carts = Array.from({ length: 40 }, (_, at) => actorOf(Cart, `cart ${at}`));
			const before = await Promise.all(carts.map((cart) => cart.node()));
			cluster.restart("node-4");
			await advanceUntil(cluster, () => cluster.program.nodes().some(({ name }) => name === "node-4"));
			const after = await Promise.all(carts.map((_, at) => spawnFn(askFromTask, `cart ${at}`)));
			expect(after).toEqual(before);
			expect(log).toHaveLength(40);
		}));

	it("can be stopped and watched, which makes none", () =>
		inCluster(2, async () => {
			const cart = actorOf(Cart, "ann");
			await stopActor(cart);
			expect((await watchActor(cart).next()).value).toMatchObject({ reason: "stopped" });
			expect(log).toEqual([]);
			await cart.add("pear");
			const end = watchActor(cart).next();
			await stopActor(cart);
			expect((await end).value).toMatchObject({ reason: "stopped" });
			expect(await cart.read()).toEqual([]);
			expect(log).toEqual(["ann begins", "ann ends", "ann begins"]);
		}));
});
