import { fileURLToPath } from "node:url";
import { createVirtualClock } from "@skein/testkit";
import { afterEach, expect, it, vi } from "vitest";
import { pageOf } from "../src/reminders/reminder-record.js";
import { ReminderShard } from "../src/reminders/reminder-shard.js";
import { StoredReminders } from "../src/reminders/stored-reminders.js";
import { openFileStore } from "../src/state/file-store.js";
import { forgetMemoryStore, openMemoryStore, openStore } from "../src/state/open-store.js";
import { STORE_RECORD, StoreIdentity } from "../src/state/store-identity.js";

// It registers functions whose ids the installed package has taken. The tests pass their own `deliver`.
vi.mock("../src/reminders/reminder-delivery.js", () => ({}));

const ADDRESS = "memory:identity";
const text = (value: string): Uint8Array => Buffer.from(value);
const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
afterEach(() => {
	forgetMemoryStore(ADDRESS);
	warn.mockClear();
});

async function open(cluster?: string, options: { namespace?: string; listens?: boolean; renamedFrom?: string } = {}) {
	const { namespace, renamedFrom, listens = true } = options;
	const store = await openStore({ store: ADDRESS, namespace, login: {} });
	return new StoreIdentity(store, { cluster, namespace, renamedFrom, listens: () => listens });
}

/** The reminders of one actor, as that node sees them. */
function remindersOf(identity: StoreIdentity) {
	const actor = "shop/Cart\nann";
	const stored = new StoredReminders(
		async () => identity.reminders,
		() => identity,
	);
	return {
		set: (method: string, number: string) => stored.set({ actor, method, number, due: 5, args: text("") }, 2),
		/** Resolves with the numbers of the reminders that one poll fires. */
		async fire() {
			const fired: string[] = [];
			const shard = new ReminderShard(pageOf(actor).shard, {
				stored,
				clock: createVirtualClock(),
				failing: new Set(),
				self: () => "node",
				owns: () => true,
				mayFire: () => true,
				onHandover: async () => undefined,
				deliver: async ({ number }) => void fired.push(number),
			});
			shard.poll();
			// The store is in memory, so the poll is over within this turn of the event loop.
			await new Promise(setImmediate);
			await shard.drain();
			return fired;
		},
		list: async () => (await stored.list(actor)).map(({ number }) => number),
	};
}

it("N1: the record is written before the first save of a node, and nodes that race get the same one", async () => {
	const [program, one, other] = [await open(undefined, { listens: false }), await open(), await open()];
	await Promise.all([program.states.save("a", text("one"), 0), one.states.load("a"), one.reminders.load("r")]);
	expect(await one.states.load(STORE_RECORD)).toBeUndefined();
	const [record, same] = await Promise.all([one.claim(), other.claim()]);
	expect(same).toEqual(record);
	await (await open("named", { namespace: "n", listens: false })).states.save("a", text("one"), 0);
	expect(await (await open("named", { namespace: "n" })).states.load(STORE_RECORD)).toBeDefined();
	expect(warn).not.toHaveBeenCalled();
});

it.each(["staging", undefined])("N2: the cluster %s warns, and has only its own reminders", async (name) => {
	const [other, production] = [remindersOf(await open(name)), remindersOf(await open("production"))];
	// It reads the store before that has a cluster.
	await other.list();
	await production.set("renew", "of production");
	expect(await other.list()).toEqual([]);
	const message = `belongs to the cluster "production", and this node to "${name ?? "skein"}"`;
	expect(warn.mock.calls).toEqual([[expect.stringContaining(message), { type: "SkeinWarning" }]]);
	for (const number of ["replaced", "of the other"]) await other.set("renew", number);
	expect([await production.list(), await other.list()]).toEqual([["of production"], ["of the other"]]);
	expect([await other.fire(), await production.fire()]).toEqual([["of the other"], ["of production"]]);
});

it("a renamed cluster keeps the reminders of both names", async () => {
	await remindersOf(await open("shop")).set("renew", "before");
	await remindersOf(await open("store")).set("tidy", "after");
	warn.mockClear();
	const renamed = remindersOf(await open("store", { renamedFrom: "shop" }));
	expect(await renamed.list()).toEqual(["before", "after"]);
	await renamed.set("tidy", "again");
	expect(await renamed.fire()).toEqual(["before", "again"]);
	expect(warn).not.toHaveBeenCalled();
});

it("a renamed cluster has only the later reminder of a method that has one under each name", async () => {
	await remindersOf(await open("shop")).set("renew", "before");
	await remindersOf(await open("store")).set("renew", "after");
	const renamed = remindersOf(await open("store", { renamedFrom: "shop" }));
	expect(await renamed.list()).toEqual(["after"]);
	expect(await renamed.fire()).toEqual(["after"]);
	expect(await renamed.list()).toEqual([]);
});

it("namespaces have their own records, under names that later releases must keep", async () => {
	const [plain, staging] = [await open("production"), await open("staging", { namespace: "staging" })];
	await plain.states.save("a", text("plain"), 0);
	expect(await staging.states.load("a")).toBeUndefined();
	const revision = await staging.states.save("a", text("staging"), 0);
	expect(await openMemoryStore(ADDRESS).load("nse919a75364398a44a")).toEqual({ bytes: text("staging"), revision });
	expect(await staging.states.delete("a", revision!)).toBe(true);
	expect((await plain.claim()).id).not.toBe((await staging.claim()).id);
	expect(warn).not.toHaveBeenCalled();
});

it("a record of 0.4.0 is read, and a damaged one is named", async () => {
	const store = openMemoryStore(ADDRESS);
	const revision = await store.save("store", text('{"version":1,"id":"x","createdAt":7,"cluster":"skein"}\n'), 0);
	expect(await (await open()).claim()).toEqual({ id: "x", createdAt: 7, cluster: "skein" });
	await store.save("store", text("null"), revision!);
	await expect((await open()).claim()).rejects.toThrow('the record "store" of the actor store is damaged');
});

it("a store of 0.3.0 gets a record, and its reminders belong to the first cluster that opens it", async () => {
	const old = openFileStore(fileURLToPath(new URL("fixtures/reminders-1", import.meta.url)));
	await openMemoryStore(ADDRESS).save("reminders20", (await old.load("reminders20"))!.bytes, 0);
	const owned = async (identity: StoreIdentity): Promise<number> => {
		const stored = new StoredReminders(
			async () => identity.reminders,
			() => identity,
		);
		return (await stored.pages.read({ shard: 20 })).filter((one) => stored.isOwn(one)).length;
	};
	expect([await owned(await open("shop")), await owned(await open("other"))]).toEqual([2, 0]);
	expect(await (await open("shop")).claim()).toMatchObject({ cluster: "shop" });
});
