import { setImmediate as nextTurn } from "node:timers/promises";
import type { StateStore } from "@skein/kernel";
import { expect, it } from "vitest";
import { exportActors, importActors } from "../src/state/actor-export.js";
import { inNamespace } from "../src/state/namespace.js";
import { openMemoryStore } from "../src/state/open-store.js";
import { encodeState, nameOf, writeRecord } from "../src/state/state-record.js";
import { deleteActor, remindersIn, showActor } from "../src/state/stored-actors.js";

const ann = { entry: "shop/Cart", key: "änn\n\ud800" };
const bob = { entry: "shop/Account", key: "bob" };
const EVENTS = `events${"0".repeat(32)}`;
let stores = 0;
const empty = (): StateStore => openMemoryStore(`memory:export${++stores}`);

async function put(store: StateStore, identity: typeof ann, value: unknown): Promise<void> {
	const record = writeRecord(identity, { only: encodeState(value), named: new Map() });
	await store.save(nameOf(identity), record, (await store.load(nameOf(identity)))?.revision ?? 0);
}

async function filled(store = empty()): Promise<StateStore> {
	await put(store, ann, new Map([["pear", 3n]]));
	await store.save(EVENTS, encodeState([1, [encodeState(5)]]), 0);
	await put(store, bob, [1, encodeState(5), [encodeState(2)], [EVENTS]]);
	const reminder = { actor: "shop/Account\nbob", method: "bill", number: "1", due: 9, args: encodeState(["basic"]) };
	await remindersIn(store).set({ ...reminder, call: { by: "node", until: 99 } }, 1);
	return store;
}

async function collect(items: AsyncIterable<string>): Promise<string[]> {
	const all: string[] = [];
	for await (const item of items) all.push(item);
	return all;
}

async function* stream(lines: readonly string[]): AsyncIterable<string> {
	yield* lines;
}

it("an export has the states, event logs and reminders of its namespace, and another store gets all of them", async () => {
	const shared = empty();
	await put(shared, { entry: "other/Cart", key: "eve" }, 1);
	const lines = await collect(exportActors(await filled(inNamespace(shared, "staging")), {}));
	expect(await collect(exportActors(shared, {}))).toHaveLength(3);
	const store = empty();
	expect(await importActors(store, stream(lines), false)).toEqual({ imported: 3, kept: 0 });
	expect(await collect(exportActors(store, {}))).toEqual(lines);
	expect((await showActor(store, ann))!.states).toEqual([{ version: 1, value: new Map([["pear", 3n]]) }]);
	expect(await showActor(store, bob)).toMatchObject({
		states: [{ log: { snapshot: 5, events: [2] } }],
		reminders: [{ method: "bill", due: new Date(9), args: ["basic"] }],
	});
	expect(await collect(exportActors(store, { entry: ann.entry }))).toEqual([lines[0], lines[1], lines[4]]);
	expect(await collect(exportActors(store, bob))).toEqual(lines.toSpliced(1, 1));
});

it("an import keeps what differs in the store, unless it is told to replace it", async () => {
	const store = await filled();
	const lines = await collect(exportActors(store, {}));
	await put(store, ann, "newer");
	expect(await importActors(store, stream(lines), false)).toEqual({ imported: 2, kept: 1 });
	expect((await showActor(store, ann))!.states[0]!.value).toBe("newer");
	expect(await importActors(store, stream(lines), true)).toEqual({ imported: 3, kept: 0 });
	expect(await collect(exportActors(store, {}))).toEqual(lines);
});

it("a file of version 1 is read, and one that is truncated, damaged or later is rejected", async () => {
	const state = Buffer.concat([Buffer.from('{"version":1,"actor":"a/B","key":"c"}\n'), encodeState(7)]).toString(
		"base64",
	);
	const lines = [
		'{"format":"skein-actors","version":1}',
		`{"class":"a/B","key":"c","state":"${state}"}`,
		'{"complete":true}',
	];
	const read = (given: readonly string[]) => importActors(empty(), stream(given), false);
	expect(await read(lines)).toEqual({ imported: 1, kept: 0 });
	await expect(read(lines.slice(0, 2))).rejects.toThrow("the export is incomplete");
	await expect(read(lines.with(1, '{"class":"a/B"'))).rejects.toThrow("line 2 of the export is damaged");
	await expect(read(lines.slice(1))).rejects.toThrow("line 1 is not the start of a file");
	await expect(read(lines.with(0, '{"format":"skein-actors","version":2}'))).rejects.toThrow("has version 2");
});

it("a delete that fails at the reminders has stopped writing, and leaves nothing behind when it is repeated", async () => {
	const store = await filled();
	const reminder = { actor: "shop/Account\nbob", method: "audit", number: "2", due: 9, args: encodeState([]) };
	await remindersIn(store).set(reminder, 2);
	let writes = 0;
	const failing: StateStore = {
		...store,
		delete: (name, revision) =>
			name === nameOf(bob) || name === EVENTS ? store.delete(name, revision) : Promise.reject(new Error("refused")),
		async save(name, bytes, revision) {
			writes += 1;
			await nextTurn();
			writes -= 1;
			return store.save(name, bytes, revision);
		},
	};
	await expect(deleteActor(failing, bob)).rejects.toThrow("refused");
	expect.soft(writes).toBe(0);
	expect(await deleteActor(store, bob)).toBe(true);
	expect([await showActor(store, bob), await store.load(EVENTS)]).toEqual([undefined, undefined]);
});

it("a deleted actor leaves no state, events or reminders, and others keep theirs", async () => {
	const store = await filled();
	expect([await deleteActor(store, bob), await deleteActor(store, bob)]).toEqual([true, false]);
	expect([await showActor(store, bob), await store.load(EVENTS)]).toEqual([undefined, undefined]);
	expect(await showActor(store, ann)).toBeDefined();
});

it("the only state of an actor is shown with the name of its field", async () => {
	const store = empty();
	await store.save(nameOf(bob), writeRecord(bob, { only: encodeState(7), field: "balance", named: new Map() }), 0);
	expect((await showActor(store, bob))!.states).toEqual([{ field: "balance", version: 1, value: 7 }]);
});
