// Tests actors that keep events instead of a value.
import { actorOf, createRuntime, spawnActor } from "skein";
import { expect, it, onTestFinished, vi } from "vitest";
import { Account, Changing } from "../fixtures/accounts.js";

/** A store whose records the test sees. */
function createStore() {
	const states = new Map<string, { bytes: Uint8Array; revision: number }>();
	const revisionOf = (name: string) => states.get(name)?.revision ?? 0;
	const store = {
		states,
		isBroken: false,
		load: async (name: string) => states.get(name),
		async save(name: string, bytes: Uint8Array, revision: number) {
			if (store.isBroken) throw new Error("the disk is full");
			if (revisionOf(name) !== revision) return undefined;
			states.set(name, { bytes, revision: revision + 1 });
			return revision + 1;
		},
		delete: async (name: string, revision: number) => revisionOf(name) === revision && (states.delete(name) || true),
		close: async () => undefined,
	};
	return store;
}

async function withStore<T>(store: ReturnType<typeof createStore>, run: () => Promise<T>): Promise<T> {
	const runtime = await createRuntime({ pool: { threads: 1 }, actors: { store } });
	try {
		return await runtime.run(run);
	} finally {
		await runtime.shutdown();
	}
}

it("events make the value, and all of them are there after a restart", async () => {
	const store = createStore();
	const amounts = Array.from({ length: 250 }, (_, at) => at + 1);
	await withStore(store, async () => {
		const ann = actorOf(Account, "ann");
		await ann.name("Ann");
		expect(await ann.book(...amounts.slice(0, 120))).toBe(7_260);
		expect(await ann.bookAll(...amounts.slice(120))).toBe(31_375);
		store.isBroken = true;
		await expect(ann.book(1_000)).rejects.toThrow("the disk is full");
		expect(await ann.balance()).toBe(31_375);
		store.isBroken = false;
	});
	// Most events are in records that are not written again.
	expect(store.states.size).toBe(3);
	await withStore(store, async () => {
		const ann = actorOf(Account, "ann");
		expect(await ann.balance()).toBe(31_375);
		const history = await ann.history();
		expect(history.map(({ amount }) => amount)).toEqual(amounts);
		expect(history[249]!.at).toEqual(new Date(250));
		await ann.clear();
		expect([await ann.balance(), await ann.history(), store.states.size]).toEqual([0, [], 1]);
		await expect(spawnActor(Account).book(1)).rejects.toThrow("only keyed actors can save events");
	});
});

/** What 0.3.0 has stored: two events in a record of their own, the value after them, and one more event. */
const EARLIER = "ogGi5wEX3B4ChmFtb3VudIJhdAHhAAAAAAAA8D/nARfcHgKGYW1vdW50gmF0AuEAAAAAAAAAQA==";
const RECORD =
	"eyJ2ZXJzaW9uIjoyLCJhY3RvciI6InNob3AvQWNjb3VudCIsImtleSI6ImFubiIsImZpZWxkcyI6W1siYm9va2luZ3MiLDQyXSxbIm93bmVyIiw0XV19CqQB5wEBA6HnARfcHgKGYW1vdW50gmF0BOEAAAAAAAAQQKGHZXZlbnRzMYNBbm4=";

it("a log of version 1 is read, and a later version is refused", async () => {
	const store = createStore();
	const saved = { bytes: Buffer.from(RECORD, "base64"), revision: 1 };
	const load = async (name: string) =>
		name === "events1" ? { bytes: Buffer.from(EARLIER, "base64"), revision: 1 } : saved;
	await withStore({ ...store, load }, async () => {
		const ann = actorOf(Account, "ann");
		expect(await ann.balance()).toBe(7);
		expect((await ann.history()).map(({ amount, at }) => [amount, at.getTime()])).toEqual([1, 2, 4].map((n) => [n, n]));
		// The version is the second byte of the first value, after the line with the names.
		saved.bytes[saved.bytes.indexOf("\n") + 2] = 2;
		await expect(actorOf(Account, "bob").balance()).rejects.toThrow("the store has a log of version 2");
	});
});

it("a field that was a log is not read as a state, nor the reverse, and the store stays as it is", async () => {
	const store = createStore();
	const saveAs = (kind: string, record: { bytes: Uint8Array }) => {
		const load = async () => ({ ...record, revision: 1 });
		return withStore({ ...store, load }, async () => actorOf(Changing, kind).change());
	};
	await withStore(store, async () => {
		for (const kind of ["log", "state"]) await actorOf(Changing, kind).change();
	});
	const [log, state] = [...store.states.values()];
	const refused = (text: string) => ({ code: "SKEIN_ACTOR_STATE_FORMAT", message: expect.stringContaining(text) });
	await expect(saveAs("state", log!)).rejects.toMatchObject(refused("an event log"));
	await expect(saveAs("migrated", log!)).rejects.toMatchObject(refused("an event log"));
	await expect(saveAs("log", state!)).rejects.toMatchObject(refused("not an event log"));
	expect([...store.states.values()]).toEqual([log, state]);
});

it("a shutdown of a program without nodes warns of changes that nobody has saved", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	await withStore(createStore(), async () => {
		await Promise.all([actorOf(Account, "ann").rename("Ann"), actorOf(Account, "bob").name("Bob")]);
	});
	expect(warn.mock.calls).toEqual([
		[
			expect.stringContaining("unsaved changes of 1 actor"),
			{ type: "SkeinWarning", code: "SKEIN_ACTOR_STATE_UNSAVED" },
		],
	]);
});

it("a shutdown during an update advises a grace period, and not update()", async () => {
	const [started, warned] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => warned.resolve());
	const store = createStore();
	await withStore(store, async () => {
		await actorOf(Account, "ann").name("Ann");
		const { save } = store;
		store.save = async (...write) => {
			started.resolve();
			await warned.promise;
			return save(...write);
		};
		void actorOf(Account, "ann").name("Anna").outcome();
		await started.promise;
	});
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringMatching(/1 actor had not finished saving may be lost; .* grace period$/),
	]);
});
