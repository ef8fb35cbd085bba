// Tests actors with several saved states. Each test has a store with one record, whatever the name of the actor is, so
// that a class finds what another release of it has saved.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, actorsOf, createRuntime, type Runtime, spawnActor } from "skein";
import { expect, it, vi } from "vitest";
import {
	AuditedOrder,
	Diary,
	EarlierOrder,
	LaterOrder,
	LazyOrder,
	LimitedOrder,
	NamelessOrder,
	Order,
	RenamedOrder,
	TaggedOrder,
	WarningLog,
} from "../fixtures/orders.js";

type Fault = "refuses" | "writes, and reports an error";

function createStore() {
	let saved: { bytes: Uint8Array; revision: number } | undefined;
	let revisions = 0;
	const faults: Fault[] = [];
	return {
		faults,
		head: () => saved && JSON.parse(Buffer.from(saved.bytes).toString("latin1").split("\n")[0]!),
		load: async () => saved,
		async save(_name: string, bytes: Uint8Array, revision: number) {
			const fault = faults.shift();
			if (fault === "refuses") throw new Error("the disk is full");
			if ((saved?.revision ?? 0) !== revision) return undefined;
			revisions += 1;
			saved = { bytes, revision: revisions };
			if (fault !== undefined) throw new Error("the connection has ended");
			return revisions;
		},
		async delete(_name: string, revision: number) {
			if ((saved?.revision ?? 0) !== revision) return false;
			saved = undefined;
			return true;
		},
		close: async () => undefined,
	};
}

async function withStore(run: (store: ReturnType<typeof createStore>) => Promise<void>): Promise<void> {
	const store = createStore();
	const runtime: Runtime = await createRuntime({ pool: { threads: 1 }, actors: { store } });
	try {
		await runtime.run(() => run(store));
	} finally {
		await runtime.shutdown();
	}
}

it("states are saved together, and later releases of the class find each by its name", () =>
	withStore(async (store) => {
		await actorOf(Order, "a").add("pear", 3);
		expect(store.head()).toMatchObject({
			version: 2,
			fields: [
				["items", expect.any(Number)],
				["total", expect.any(Number)],
			],
		});
		expect(await actorOf(LaterOrder, "a").read()).toEqual([["pear"], 3, "none", 3]);
		// A node with an earlier release of the program leaves what it does not know.
		expect(await actorOf(EarlierOrder, "a").add("plum")).toEqual(["pear", "plum"]);
		expect(await actorOf(LaterOrder, "b").read()).toEqual([["pear", "plum"], 3, "none", 3]);
	}));

it("a field that was renamed starts empty with one warning, and its value stays in the store", () =>
	withStore(async () => {
		await actorOf(Order, "a").add("pear", 3);
		const warning = expect.stringMatching(/RenamedOrder has no field items, .* none for lines\. If you have renamed/);
		expect(await actorOf(RenamedOrder, "a").read()).toEqual([[], [warning]]);
		expect(await actorOf(RenamedOrder, "b").read()).toEqual([[], []]);
		expect(await actorOf(Order, "b").read()).toEqual([["pear"], 3]);
	}));

it("what a class with one state has saved stays with its field when others are added before it", () =>
	withStore(async (store) => {
		await actorOf(EarlierOrder, "a").add("pear");
		expect(store.head()).toMatchObject({ version: 1, field: "items" });
		expect(await actorOf(LaterOrder, "a").read()).toEqual([["pear"], 0, "none", 0]);
		expect(await actorOf(AuditedOrder, "a").read()).toEqual([["pear"], [], 0]);
		expect(await actorOf(LimitedOrder, "a").read()).toEqual([["pear"], 10]);
	}));

it("the only saved state goes to the first field if its own is gone, with one warning for each class", () =>
	withStore(async () => {
		const warnings = spawnActor(WarningLog);
		await warnings.take();
		await actorOf(EarlierOrder, "a").add("pear");
		await actorOf(LaterOrder, "a").read();
		expect(await warnings.take()).toEqual([]);
		for (const key of ["a", "b"]) expect(await actorOf(TaggedOrder, key).read()).toEqual(["pear"]);
		expect(await actorOf(LazyOrder, "a").add("plum")).toEqual(["pear", "plum"]);
		// That record has no name.
		await actorOf(Order, "a").read();
		await actorOf(EarlierOrder, "b").add("fig");
		expect(await warnings.take()).toEqual([
			expect.stringMatching(/TaggedOrder has no field items, so the field tags gets .* declare items again/),
			expect.stringMatching(/LazyOrder has no field items, so its unnamed state gets /),
			expect.stringMatching(/Order has a saved state without a name, so its first field, items, gets it/),
		]);
	}));

it("what a class with one state has saved without a name belongs to the first field when there are more", () =>
	withStore(async (store) => {
		await actorOf(LazyOrder, "a").add("pear");
		expect(store.head()).toEqual({ version: 1, actor: expect.stringContaining("LazyOrder"), key: "a" });
		expect(await actorOf(Order, "a").read()).toEqual([["pear"], 0]);
		await actorOf(Order, "a").add("plum", 2);
		expect(await actorOf(Order, "b").read()).toEqual([["pear", "plum"], 2]);
	}));

it("a change that could not be saved is undone in all states, and the next one counts once", () =>
	withStore(async (store) => {
		const order = actorOf(Order, "a");
		await order.add("pear", 3);
		store.faults.push("refuses");
		await expect(order.add("plum", 2)).rejects.toThrow("the disk is full");
		expect(await order.read()).toEqual([["pear"], 3]);
		await order.add("plum", 2);
		expect(await order.read()).toEqual([["pear", "plum"], 5]);
		await expect(order.addInPlace("")).rejects.toThrow(RangeError);
		await order.addInPlace("fig");
		expect(await actorOf(Order, "b").read()).toEqual([["pear", "plum", "fig"], 5]);
	}));

it("a write that succeeded counts, although the store reported an error", () =>
	withStore(async (store) => {
		const order = actorOf(Order, "a");
		await order.add("pear", 3);
		store.faults.push("writes, and reports an error");
		await expect(order.add("plum", 2)).rejects.toThrow("the connection has ended");
		expect(await order.read()).toEqual([["pear", "plum"], 5]);
	}));

it("changes at the same time all count, and a save concurrent with a change that fails fails with it", () =>
	withStore(async (store) => {
		const order = actorOf(Order, "a");
		await order.addAll(["a", "b", "c"]);
		expect(await order.read()).toEqual([["a", "b", "c"], 3]);
		store.faults.push("refuses");
		expect(await order.saveBeside("d")).toEqual(["rejected", "rejected"]);
		expect(await order.saveBeside("e")).toEqual(["fulfilled", "fulfilled"]);
		expect(await actorOf(Order, "b").read()).toEqual([["a", "b", "c", "e"], 4]);
	}));

it("a state that is cleared is gone, and the store has nothing when all are", () =>
	withStore(async (store) => {
		const order = actorOf(Order, "a");
		await order.add("pear", 3);
		await order.clearItems();
		expect(await actorOf(Order, "b").read()).toEqual([[], 3]);
		expect(await order.read()).toEqual([[], 3]);
		await order.clearTotal();
		expect(await store.load()).toBeUndefined();
	}));

it("a single state needs no name", () =>
	withStore(async () => {
		await actorOf(LazyOrder, "a").add("pear");
		expect(await actorOf(LazyOrder, "b").add("plum")).toEqual(["pear", "plum"]);
	}));

it("several states without names are refused", () =>
	withStore(async () => {
		await expect(actorOf(NamelessOrder, "a").read()).rejects.toMatchObject({
			code: "SKEIN_ACTOR_STATE",
			message: expect.stringContaining("saves them under their field names"),
		});
	}));

it("states are found again in a database that the configuration names", async () => {
	const folder = await mkdtemp(join(tmpdir(), "skein-states-"));
	for (const items of [["pear"], ["pear", "plum"]]) {
		const actors = { store: `sqlite:${folder}/states.sqlite` };
		const runtime = await createRuntime({ pool: { threads: 1 }, actors });
		expect(await runtime.run(() => actorOf(EarlierOrder, "a").add(items.at(-1)!))).toEqual(items);
		await runtime.shutdown();
	}
	await rm(folder, { recursive: true });
});

it("idle actors save at their end although the runtime has no grace, and busy ones do not delay it", async () => {
	const store = createStore();
	for (const notes of [["one"], ["one", "two"]]) {
		const runtime = await createRuntime({ pool: { threads: 2 }, actors: { store } });
		expect(await runtime.run(() => actorOf(Diary, "ann").write(notes.at(-1)!))).toEqual(notes);
		const busy = runtime.run(() => spawnActor(Diary).think()).outcome();
		const countMessages = async () => {
			let messages = 0;
			for await (const { key, waiting } of actorsOf(Diary)) if (key === undefined) messages += waiting;
			return messages;
		};
		await expect.poll(() => runtime.run(countMessages)).toBe(1);
		// With its clock stopped, the runtime cannot give up waiting for an actor.
		using _ = vi.spyOn(runtime.clock, "schedule").mockReturnValue({ cancel() {} });
		await runtime.shutdown();
		expect((await busy).status).not.toBe("ok");
	}
});
