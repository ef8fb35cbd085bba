// Tests what must not slip in between a call and its effect, in simulated time and with a store whose responses are slow.
import { ActorService } from "@skein/actors/service";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
	type ActorRef,
	actor,
	actorLog,
	actorOf,
	actorState,
	currentActor,
	spawnActor,
	stopActor,
	tell,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { type FakeStore, useFakeStore } from "./fake-store.js";
import { sleep } from "./virtual-sleep.js";

let store: FakeStore;
beforeEach(() => {
	store = useFakeStore();
});

class Order {
	readonly items = actorState<number[]>([]);
	readonly total = actorLog((sum: number, amount: number) => sum + amount, 0);
	readonly #notes: unknown[] = [];
	constructor(key: string) {
		if (key === "renewing") currentActor().onStart(() => this.arm(1_000));
	}
	note(note: unknown, _ref?: unknown): void {
		this.#notes.push(note);
	}
	notes(): unknown[] {
		return this.#notes;
	}
	async notesAfter(time: number): Promise<unknown[]> {
		await sleep(time);
		return this.#notes;
	}
	read(): [number[], number] {
		return [this.items.value, this.total.value];
	}
	add(item: number): Promise<void> {
		return this.items.update((items) => [...items, item]);
	}
	addInBackground(item: number): void {
		void this.add(item);
	}
	saveLater(item?: number): void {
		if (item !== undefined) this.items.value.push(item);
		setTimeout(() => void this.items.save(), 5_000);
	}
	push(): Promise<void> {
		return this.items.update((items) => items.push(1) as never);
	}
	pay(amount: number): Promise<void> {
		return this.total.add(amount);
	}
	clear(field: "items" | "total"): Promise<void> {
		return this[field].clear();
	}
	/** Reads the events, with a change between the call of `events` and the first one. */
	async readAround(change: "pay" | "clear"): Promise<number[]> {
		const events = this.total.events();
		await (change === "pay" ? this.pay(-1) : this.total.clear());
		const read: number[] = [];
		for await (const event of events) read.push(event);
		return read;
	}
	async addAndClear(): Promise<void> {
		await Promise.all([this.add(1), this.items.clear()]);
	}
	/** Returns the items that an update has seen. */
	async takeAndClear(): Promise<number[]> {
		let taken: number[] = [];
		const take = (items: number[]): undefined => {
			taken = [...items];
		};
		await Promise.all([this.items.update(take), this.items.clear()]);
		return taken;
	}
	async clearAndSave(item: number): Promise<string[]> {
		const cleared = this.items.clear();
		this.items.value = [item];
		return (await Promise.allSettled([cleared, this.items.save()])).map(({ status }) => status);
	}
	async saveAndClear(item: number): Promise<void> {
		this.items.value.push(item);
		await Promise.all([this.items.save(), this.total.clear()]);
	}
	async arm(delay: number, method = "expire"): Promise<void> {
		await currentActor().remind(method, delay);
	}
	async withdrawAfter(time: number, how: string): Promise<void> {
		await sleep(time);
		if (how === "postponed") await this.arm(3_600_000);
		else for (const reminder of await currentActor().reminders()) await reminder.cancel();
	}
	expire(): Promise<void> {
		return this.add(-1);
	}
	async fail(isArmedAgain: boolean): Promise<void> {
		if (isArmedAgain) await currentActor().remind("fail", "1h", false);
		throw new Error("flaky");
	}
	async armFailure(isArmedAgain: boolean): Promise<void> {
		await currentActor().remind("fail", 100, isArmedAgain);
	}
	async tellEnded(count: number): Promise<void> {
		const other = spawnActor(Order, "other");
		await other.notes();
		await stopActor(other);
		for (let sent = 0; sent < count; sent += 1) tell(other).note(sent);
	}
	async callEnded(): Promise<void> {
		const other = spawnActor(Order, "other");
		await other.notes();
		await stopActor(other);
		await other.notes();
	}
}

actor(Order, { id: "consistency/Order", module: import.meta.url });

class StrictOrder extends Order {}

actor(StrictOrder, { id: "consistency/StrictOrder", module: import.meta.url, staleReads: false });

class Narrow {
	async work(): Promise<void> {
		await sleep(1_000);
	}
}

actor(Narrow, { id: "consistency/Narrow", module: import.meta.url, mailbox: 1 });

async function run(program: (cluster: TestCluster) => PromiseLike<void>): Promise<void> {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	await cluster.program.run(() => program(cluster));
}

function watchWarnings(): () => string {
	const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => spy.mockRestore());
	return () => spy.mock.calls.map(([message]) => message).join("\n");
}

describe("a message", () => {
	it("has the result that its method returned, whatever the next one does", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			const results = [order.notesAfter(100), order.note(1), order.notes(), order.note(2)];
			expect(await Promise.all(results)).toEqual([[], undefined, [1], undefined]);
		}));

	it("has the arguments of the call, although the actor still has to start", () =>
		run(async () => {
			for (const order of [actorOf(Order, "ann"), spawnActor(Order, "bob")]) {
				const batch = [1];
				tell(order).note(batch);
				batch[0] = 2;
				const noted = order.note(batch);
				batch.length = 0;
				await noted;
				expect(await order.notes()).toEqual([[1], [2]]);
			}
		}));

	it("has the arguments of the call when it is sent again to the next activation", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			for (const ref of [undefined, order]) {
				await order.notes();
				await stopActor(actorOf(Order, "ann"));
				const [batch, chunk] = [[1], new Uint8Array(20_000).fill(7)];
				const noted = order.note({ batch, chunk }, ref);
				batch.length = 0;
				chunk.fill(0);
				await noted;
				const [note] = (await order.notes()) as [{ batch: number[]; chunk: Uint8Array }];
				expect([note.batch, note.chunk.at(-1)]).toEqual([[1], 7]);
			}
		}));

	it.each([
		[10_000, 12],
		[0, 19],
	])("is counted and reported if it is a tell that a node drops as it stops within %i ms", async (grace, dropped) => {
		const warnings = watchWarnings();
		await run(async (cluster) => {
			const order = actorOf(Order, "ann");
			await order.notes();
			for (let count = 0; count < 20; count += 1) tell(order).notesAfter(1_000);
			await cluster.advance(100);
			const node = cluster.runtimeOf("node-1")!;
			await Promise.all([node.shutdown({ grace }), cluster.advance("20s")]);
			expect(node.metrics().deadLetters).toBe(dropped);
		});
		expect(warnings()).toContain(`${dropped} of the tells and topic values on this node were dropped`);
	});

	it("is counted once if it is a dropped tell whose report is in flight when its node stops without grace", async () => {
		const warnings = watchWarnings();
		const count = ActorService.prototype.countDeadLetter;
		const slow = vi.spyOn(ActorService.prototype, "countDeadLetter").mockImplementation(async function (
			this: ActorService,
			...args
		) {
			await sleep(1_000);
			count.apply(this, args);
		});
		onTestFinished(() => slow.mockRestore());
		await run(async (cluster) => {
			const narrow = actorOf(Narrow, "ann");
			await Promise.all([narrow.work(), actorOf(Order, "ann").notes()]);
			// One runs, one waits in the mailbox, and the receiver drops three.
			for (let sent = 0; sent < 5; sent += 1) tell(narrow).work();
			await actorOf(Order, "ann").tellEnded(2);
			await cluster.advance(100);
			expect(slow).toHaveBeenCalledTimes(5);
			const node = cluster.runtimeOf("node-1")!;
			await Promise.all([node.shutdown({ grace: 0 }), cluster.advance("20s")]);
			expect(node.metrics().deadLetters).toBe(6);
		});
		expect(warnings()).toContain("6 of the tells and topic values on this node were dropped");
	});

	it("is handled if it is a tell, and the grace period of its node is long enough", () =>
		run(async (cluster) => {
			const order = actorOf(Order, "ann");
			await order.notes();
			for (let count = 0; count < 20; count += 1) tell(order).notesAfter(1_000);
			await cluster.advance(100);
			const node = cluster.runtimeOf("node-1")!;
			await Promise.all([node.shutdown({ grace: "30s" }), cluster.advance("25s")]);
			expect(node.metrics().deadLetters).toBe(0);
		}));

	it("is only counted if many tells are dropped at once", async () => {
		const warnings = watchWarnings();
		const log = vi.spyOn(console, "log").mockImplementation(() => undefined);
		onTestFinished(() => log.mockRestore());
		await run(async (cluster) => {
			await actorOf(Order, "bob").notes();
			store.isDown = true;
			for (let count = 0; count < 30; count += 1) tell(actorOf(Order, "ann")).note(count);
			await cluster.advance("1m");
			expect(cluster.program.metrics().deadLetters).toBe(30);
			expect(log.mock.calls).toHaveLength(5);
			expect(warnings()).toContain("25 more messages to actors were dropped");
		});
	});

	it("is only counted if a full mailbox drops many tells", async () => {
		const warnings = watchWarnings();
		const log = vi.spyOn(console, "log").mockImplementation(() => undefined);
		onTestFinished(() => log.mockRestore());
		await run(async (cluster) => {
			const narrow = actorOf(Narrow, "ann");
			for (let count = 0; count < 32; count += 1) tell(narrow).work();
			await cluster.advance("1m");
			expect(cluster.runtimeOf("node-1")!.metrics().deadLetters).toBe(30);
			expect(log.mock.calls).toHaveLength(5);
			expect(log.mock.calls[0]!.join()).toContain("work: the mailbox of the actor consistency/Narrow is full");
			expect(warnings()).toContain("25 more messages to actors were dropped");
		});
	});
});

describe("a save", () => {
	it("that nobody awaits is finished before the next activation loads the state", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await order.notes();
			store.saveTime = 1_000;
			await Promise.all([order.addInBackground(1), order.addInBackground(2)]);
			await stopActor(order);
			expect(await order.read()).toEqual([[1, 2], 0]);
		}));

	it("is not undone in memory when its caller gives up", () =>
		run(async (cluster) => {
			const order = actorOf(Order, "ann");
			await order.notes();
			store.saveTime = 1_000;
			const added = order.add(1);
			await cluster.advance(500);
			added.abort();
			await cluster.advance(2_000);
			await order.add(2);
			expect(await order.read()).toEqual([[1, 2], 0]);
		}));

	it("whose response was lost is seen as soon as the store is back", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await order.add(1);
			store.afterSave = () => (store.isDown = true);
			await expect(order.add(2)).rejects.toThrow("the store is down");
			Object.assign(store, { afterSave: undefined, isDown: false });
			expect(await order.read()).toEqual([[1, 2], 0]);
		}));

	it("of an instance that has ended writes only changes, and warns of them", async () => {
		const warnings = watchWarnings();
		await run(async (cluster) => {
			const order = actorOf(Order, "ann");
			await order.add(1);
			await order.pay(1);
			await order.saveLater();
			await stopActor(order);
			await order.notesAfter(6_000);
			await order.saveLater(2);
			await order.add(3);
			await order.saveLater(4);
			expect(warnings()).toBe("");
			await stopActor(order);
			await cluster.advance(6_000);
			expect(await order.read()).toEqual([[1, 2, 3, 4], 1]);
		});
		expect(warnings()).toContain("saves its state after it has ended");
	});

	it("warns if the callback of update() replaces the state by accident", async () => {
		const warnings = watchWarnings();
		await run(() => actorOf(Order, "ann").push());
		expect(warnings()).toContain("has mutated its argument and returned another value");
	});
});

describe("an actor whose revision the store does not confirm", () => {
	/** Leaves the actor with [1] in memory and in doubt, while the store has [1, 2] from another activation. */
	async function outdate(cluster: TestCluster, of: typeof Order): Promise<ActorRef<Order>> {
		const order = actorOf(of, "ann");
		await order.add(1);
		const earlier = new Map(store.states);
		await order.add(2);
		const later = store.states;
		await stopActor(order);
		store.states = earlier;
		await order.read();
		store.states = later;
		// A save that fails while the store is down may have been written.
		store.isDown = true;
		await expect(order.add(3)).rejects.toThrow("the store is down");
		await cluster.advance(100);
		return order;
	}

	it("warns once a minute that it responds from memory, and checks before each message", async () => {
		const warnings = watchWarnings();
		await run(async (cluster) => {
			const order = await outdate(cluster, Order);
			for (const _ of [1, 2]) expect(await order.read()).toEqual([[1], 0]);
			expect(warnings()).toMatch(
				/^consistency\/Order "ann" .*may be outdated.*the store is down.*staleReads: false.*$/,
			);
			await cluster.advance("1m");
			await order.read();
			expect(warnings().match(/may be outdated/g)).toHaveLength(2);
			store.isDown = false;
			expect(await order.read()).toEqual([[1, 2], 0]);
		});
	});

	it("fails its calls until the store is back if it has staleReads: false, and loses no tell", async () => {
		watchWarnings();
		await run(async (cluster) => {
			const outdated = await outdate(cluster, StrictOrder);
			await expect(outdated.read()).rejects.toMatchObject({
				code: "SKEIN_ACTOR_STATE_UNCONFIRMED",
				message: expect.stringContaining("the store is down"),
			});
			store.isDown = false;
			expect(await outdated.read()).toEqual([[1, 2], 0]);

			store.isDown = true;
			await expect(outdated.add(3)).rejects.toThrow("the store is down");
			tell(outdated).note("told");
			await expect(outdated.note("called")).rejects.toMatchObject({ code: "SKEIN_ACTOR_STATE_UNCONFIRMED" });
			store.isDown = false;
			expect(await outdated.notes()).toEqual(["told"]);
		});
	});

	it("does not respond if the store has shown another revision before it went down", () =>
		run(async (cluster) => {
			const order = await outdate(cluster, Order);
			let loads = 0;
			store.isDown = false;
			store.beforeLoad = () => (store.isDown ||= ++loads === 2);
			await expect(order.read()).rejects.toThrow("the store is down");
		}));
});

describe("clear()", () => {
	it.each(["items", "total"] as const)("keeps the %s if it fails", (field) =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await order.add(1);
			await order.pay(100);
			store.isDown = true;
			await expect(order.clear(field)).rejects.toThrow("the store is down");
			store.isDown = false;
			await order.pay(1);
			await stopActor(order);
			expect(await order.read()).toEqual([[1], 101]);
		}),
	);

	it("comes after an update that was requested before it", () =>
		run(async () => {
			await actorOf(Order, "ann").addAndClear();
			expect(await actorOf(Order, "ann").read()).toEqual([[], 0]);
		}));

	it("lets an update that was requested before it see the value", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await order.add(1);
			expect(await order.takeAndClear()).toEqual([1]);
			expect(await order.read()).toEqual([[], 0]);
		}));

	it("fails the save of a value that its own failure has undone", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await order.add(1);
			store.beforeSave = vi.fn().mockImplementationOnce(() => {
				throw new Error("the store refuses");
			});
			expect(await order.clearAndSave(5)).toEqual(["rejected", "rejected"]);
			expect(await order.read()).toEqual([[1], 0]);
			await stopActor(order);
			expect(await order.read()).toEqual([[1], 0]);
		}));

	it("keeps another state whose first save is in flight", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await order.saveAndClear(1);
			await stopActor(order);
			expect(await order.read()).toEqual([[1], 0]);
		}));
});

describe("a reminder", () => {
	it.each(["cancelled", "postponed"])("does not run if it is %s while it waits in the mailbox", (how) =>
		run(async (cluster) => {
			const order = actorOf(Order, "ann");
			await order.arm(1_000);
			await order.withdrawAfter(3_000, how);
			await cluster.advance(1_000);
			expect(await order.read()).toEqual([[], 0]);
			await order.arm(1_000);
			await cluster.advance(2_000);
			expect(await order.read()).toEqual([[-1], 0]);
		}),
	);

	it("runs although the activation that it causes sets it again", () =>
		run(async (cluster) => {
			const order = actorOf(Order, "renewing");
			await order.notes();
			await stopActor(order);
			await cluster.advance(1_500);
			expect(await order.read()).toEqual([[-1], 0]);
		}));

	it.each([
		[false, "it will be retried later", 2],
		[true, "it will not be retried, because it has been replaced or cancelled", 1],
	])("whose method throws is retried as its warning says; set again: %s", async (isArmedAgain, then, calls) => {
		const warnings = watchWarnings();
		await run(async (cluster) => {
			await actorOf(Order, "ann").armFailure(isArmedAgain);
			await cluster.advance(3_000);
		});
		const warning = `consistency/Order "ann": the reminder for fail failed: flaky; ${then}`;
		expect(warnings().split("\n")).toEqual(Array(calls).fill(warning));
	});

	it("is reported if its method fails because another actor has ended", async () => {
		const warnings = watchWarnings();
		await run(async (cluster) => {
			await actorOf(Order, "ann").arm(100, "callEnded");
			await cluster.advance(1_000);
		});
		expect(warnings()).toContain("the reminder for callEnded failed: the actor has ended");
	});
});

describe("the events of a log", () => {
	it("end where they did when they were requested", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await order.pay(7);
			expect(await order.readAround("pay")).toEqual([7]);
		}));

	it("fail with that reason if the log is cleared meanwhile", () =>
		run(async () => {
			const order = actorOf(Order, "ann");
			await Promise.all(Array.from({ length: 101 }, () => order.pay(1)));
			await expect(order.readAround("clear")).rejects.toThrow("the log was cleared while its events were being read");
		}));
});
