// Tests what a save or a clear leaves in the store, in simulated time and with a store whose saves take a second.
import { expect, it } from "vitest";
import { type ActorRef, type ActorState, actor, actorLog, actorOf, actorState, stopActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";
import { sleep } from "./virtual-sleep.js";

class Order {
	readonly note = actorState<unknown>("");
	readonly total = actorLog((sum: number, amount: number) => sum + amount, 0);
	read(): [unknown, number] {
		return [this.note.value, this.total.value];
	}
	pay(amount: number): Promise<void> {
		return this.total.add(amount);
	}
	/** Saves while the event is being written, and the clear still waits for it. */
	async payClearAndSave(): Promise<void> {
		const save = (): Promise<void> => {
			this.note.value = "saved";
			return this.note.save();
		};
		await Promise.all([this.pay(1), this.total.clear(), sleep(500).then(save)]);
	}
	async clearBesideUnsendable(): Promise<void> {
		this.note.value = Symbol();
		await this.total.clear().finally(() => (this.note.value = ""));
	}
}

actor(Order, { id: "saves/Order", module: import.meta.url });

class Album {
	readonly cover = actorState<Blob | undefined>(undefined);
	readonly pages = actorLog((pages: Blob[], page: Blob) => [...pages, page], []);
	async put(how: string, text: string): Promise<void> {
		const blob = new Blob([text]);
		if (how === "update") return this.cover.update(() => blob);
		if (how === "add") return this.pages.add(blob);
		this.cover.value = blob;
		return this.cover.save();
	}
	async read(): Promise<unknown[]> {
		return [await this.cover.value?.text(), this.pages.value.length, await this.pages.value[0]?.text()];
	}
}

actor(Album, { id: "saves/Album", module: import.meta.url });

class Account {
	readonly limit: ActorState<number> | undefined;
	readonly balance: ActorState<number>;
	readonly bonus = actorState(0);
	readonly opening: number;
	constructor(key: string) {
		if (key === "business") this.limit = actorState(500);
		this.balance = actorState(0);
		this.opening = this.balance.value;
	}
	async pay(amount: number): Promise<number> {
		await this.balance.update((balance) => balance + amount);
		return this.balance.value;
	}
}

actor(Account, { id: "saves/Account", module: import.meta.url });

async function run(program: (order: ActorRef<Order>) => PromiseLike<void>): Promise<void> {
	useFakeStore().saveTime = 1_000;
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	await cluster.program.run(() => program(actorOf(Order, "ann")));
}

it("a save does not bring back what an earlier clear removes", () =>
	run(async (order) => {
		await order.pay(7);
		await order.payClearAndSave();
		await stopActor(order);
		expect(await order.read()).toEqual(["saved", 0]);
	}));

it("a log keeps its events if its clear fails because another state cannot be encoded", () =>
	run(async (order) => {
		await order.pay(7);
		await expect(order.clearBesideUnsendable()).rejects.toMatchObject({ code: "SKEIN_CODEC_UNSENDABLE" });
		await order.pay(1);
		await stopActor(order);
		expect(await order.read()).toEqual(["", 8]);
	}));

it.each(["update", "save"])("%s stores a Blob, and the next activation can save again", (how) =>
	run(async () => {
		const album = actorOf(Album, "ann");
		await album.put(how, "cover");
		await stopActor(album);
		// The second event makes a snapshot of the first.
		await album.put("add", "x".repeat(70_000));
		await album.put("add", "page");
		await stopActor(album);
		expect(await album.read()).toEqual(["cover", 2, "x".repeat(70_000)]);
	}),
);

it("a constructor reads the right state, although another key of its class has other states", () =>
	run(async () => {
		const accounts = [actorOf(Account, "private"), actorOf(Account, "business")];
		for (const balance of [7, 14, 21])
			for (const account of accounts) {
				expect(await account.pay(7)).toBe(balance);
				await stopActor(account);
			}
	}));
