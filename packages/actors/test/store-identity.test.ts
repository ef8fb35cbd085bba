import { afterEach, expect, it, vi } from "vitest";
import { forgetMemoryStore, openMemoryStore, openStore } from "../src/state/open-store.js";
import { STORE_RECORD, StoreIdentity } from "../src/state/store-identity.js";

const ADDRESS = "memory:identity";
const text = (value: string): Uint8Array => Buffer.from(value);
const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
afterEach(() => {
	forgetMemoryStore(ADDRESS);
	warn.mockClear();
});

async function open(cluster?: string, { namespace, listens = true }: { namespace?: string; listens?: boolean } = {}) {
	const store = await openStore({ store: ADDRESS, namespace, login: {} });
	return new StoreIdentity(store, { cluster, namespace, listens: () => listens });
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

it.each(["staging", undefined])(
	"N2: the cluster %s warns, and leaves the reminders of production alone",
	async (name) => {
		const early = await open(name);
		await early.reminders.load("r");
		const production = await open("production");
		const revision = await production.reminders.save("r", text("renew"), 0);
		const late = await open(name);
		expect(await late.reminders.load("r")).toBeUndefined();
		const message = `belongs to the cluster "production", and this node to "${name ?? "skein"}"`;
		expect(warn.mock.calls).toEqual([[expect.stringContaining(message), { type: "SkeinWarning" }]]);
		for (const { reminders } of [early, late]) {
			await expect(reminders.save("r", text("leased"), revision!)).rejects.toThrow(message);
			await expect(reminders.delete("r", revision!)).rejects.toThrow(message);
		}
		expect(await production.reminders.load("r")).toMatchObject({ revision });
	},
);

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
