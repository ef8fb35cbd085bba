import { fileURLToPath } from "node:url";
import type { StateStore } from "@skein/kernel";
import { expect, it } from "vitest";
import { nextDue } from "../src/reminders/next-due.js";
import {
	nameOfPage,
	pageOf,
	readReminders,
	type StoredReminder,
	writeReminders,
} from "../src/reminders/reminder-record.js";
import { StoredReminders } from "../src/reminders/stored-reminders.js";
import { openFileStore } from "../src/state/file-store.js";
import { openMemoryStore } from "../src/state/open-store.js";
import { decodeState, encodeState } from "../src/state/state-record.js";

const reminder = (number: string): StoredReminder => ({
	actor: "shop/Cart\nann",
	method: "renew",
	number,
	due: 5,
	args: encodeState([number]),
});

it("reminders of version 1 are read, and a later version is refused", async () => {
	const store = openFileStore(fileURLToPath(new URL("fixtures/reminders-1", import.meta.url)));
	const { bytes } = (await store.load(nameOfPage({ shard: 20 })))!;
	const [first, second] = readReminders(bytes);
	expect({ ...first, args: decodeState(first!.args) }).toEqual({
		actor: "shop/Cart\nänn\ud800",
		method: "renew",
		number: "a1",
		due: Date.UTC(2026, 0, 31),
		module: "file:///srv/shop/cart.mjs",
		args: ["basic", 3n],
	});
	expect(second).toMatchObject({ limits: { timeout: 1_000 }, failures: 2, call: { by: "node1", until: 5 } });
	const later = Buffer.from(Buffer.from(bytes).toString("latin1").replace('"version":1', '"version":3'), "latin1");
	expect(() => readReminders(later)).toThrow(
		"the store has reminders of version 3; this release reads versions 1 and 2",
	);
	expect(readReminders(writeReminders([second!], 1))).toEqual([second]);
});

const ANN = "shop/Cart\nann";
const page = pageOf(ANN);
const on = (store: StateStore): StoredReminders => new StoredReminders(async () => store);
const indexed = async (node: StoredReminders): Promise<number[]> =>
	(await node.index(page.shard)).map(([, due]) => due);

it("reminders of version 2 are read, under the names and with the bytes of 0.4.0", async () => {
	const store = openMemoryStore("memory:version-2");
	const head = '"actor":"shop/Cart\\nann","method":"tidy","number":"n","due":9,"repeat":{"every":4,"from":1}';
	const records = {
		reminders: '{"version":1,"reminders":[]}\n',
		remindersindex20: '{"version":2,"stamp":1,"entries":[[14228,9,1]]}',
		remindersbucket14228: `{"version":2,"reminders":[{${head},"cluster":"staging","length":3}]}\nabc`,
	};
	for (const [name, text] of Object.entries(records)) await store.save(name, Buffer.from(text), 0);
	const listed = await on(store).list(ANN);
	expect(listed).toMatchObject([{ method: "tidy", due: 9, repeat: { every: 4, from: 1 }, cluster: "staging" }]);
	expect([Buffer.from(listed[0]!.args).toString(), await indexed(on(store))]).toEqual(["abc", [9]]);
});

it("no change is lost when several nodes write a bucket at the same time", async () => {
	const nodes = [0, 1, 2].map(() => on(openMemoryStore("memory:reminders")));
	const numbers = Array.from({ length: 60 }, (_, at) => String(at));
	await Promise.all(
		numbers.map((number, at) => nodes[at % 3]!.set({ ...reminder(number), method: number, due: 99 - at }, 2)),
	);
	expect((await nodes[0]!.list(ANN)).map(({ number }) => number).toSorted()).toEqual(numbers.toSorted());
	expect(await indexed(nodes[0]!)).toEqual([40]);
	await Promise.all(numbers.map((number) => nodes[1]!.cancel(ANN, number)));
	expect(await nodes[2]!.list(ANN)).toEqual([]);
});

it("a reminder replaces one of the other version", async () => {
	const store = openMemoryStore("memory:versions");
	const node = on(store);
	for (const version of [1, 2, 1, 2] as const) {
		await node.set(reminder(`v${version}`), version);
		expect((await node.list(ANN)).map(({ number }) => number)).toEqual([`v${version}`]);
		expect((await store.load(nameOfPage({ shard: page.shard }))) !== undefined).toBe(version === 1);
	}
});

it("the index is never later than its bucket, in any order of the requests of a writer and a waker", async () => {
	// Each bit says whose request goes first when both have one. The check after each request covers a death at that point.
	for (let order = 0; order < 1_024; order += 1) {
		const store = openMemoryStore(`memory:order${order}`);
		const observer = on(store);
		await observer.set(reminder("gone"), 2);
		await observer.cancel(ANN);
		const waiting: ((() => void) | undefined)[] = [];
		const gated = (who: number): StoredReminders => {
			const turn = () => new Promise<void>((go) => (waiting[who] = go));
			return on({
				...store,
				load: (name) => (/bucket|index/.test(name) ? turn().then(() => store.load(name)) : store.load(name)),
				save: (...args) => turn().then(() => store.save(...args)),
			});
		};
		const waker = gated(1);
		const both = Promise.all([
			gated(0).set({ ...reminder("new"), due: 7 }, 2),
			waker.index(page.shard).then(([entry]) => waker.raise(page, entry![2])),
		]);
		for (let step = 0; ; step += 1) {
			await new Promise(setImmediate);
			if ((await observer.list(ANN)).length > 0 && !((await indexed(observer))[0]! <= 7)) expect.fail(`order ${order}`);
			const wanted = (order >> Math.min(step, 9)) & 1;
			const who = waiting[wanted] === undefined ? 1 - wanted : wanted;
			const go = waiting[who];
			if (go === undefined) break;
			waiting[who] = undefined;
			go();
		}
		await both;
	}
});

it("a reminder takes no more requests, and few bytes, among as many others as a shard has of a million", async () => {
	const store = openMemoryStore("memory:million");
	const sizes: number[] = [];
	const counted = on({
		...store,
		async load(name) {
			const found = await store.load(name);
			sizes.push(found?.bytes.length ?? 0);
			return found;
		},
		save(name, bytes, revision) {
			sizes.push(bytes.length);
			return store.save(name, bytes, revision);
		},
	});
	const cost = async (due: number): Promise<number[]> => {
		sizes.length = 0;
		await counted.set({ ...reminder("ann"), due }, 2);
		return [...sizes];
	};
	await cost(4);
	const few = await cost(3);
	const others = on(store);
	const sixty = Array.from({ length: 61 }, (_, at) => ({ ...reminder(`${at}`), actor: `shop/Cart\n${at}` }));
	await Promise.all(
		Array.from({ length: 256 }, (_, at) =>
			others.pages.change({ shard: page.shard, bucket: page.shard + 64 * at }, (all) => [...all, ...sixty]),
		),
	);
	const many = await cost(2);
	expect([few.length, many.length]).toEqual([5, 5]);
	expect(Math.max(...many)).toBeLessThan(10_000);
});

it("a schedule keeps its times, and skips those that have passed", () => {
	expect([100, 109, 110, 147].map((after) => nextDue({ every: 10, from: 100 }, after))).toEqual([110, 110, 120, 150]);
	const nine = { cron: "0 9 * * *", timeZone: "Europe/Berlin" };
	expect(nextDue(nine, Date.UTC(2026, 0, 1, 7, 59, 59))).toBe(Date.UTC(2026, 0, 1, 8));
	expect(nextDue(nine, Date.UTC(2026, 0, 1, 8))).toBe(Date.UTC(2026, 0, 2, 8));
});

it.each([
	[1, 2],
	[2, 1],
] as const)(
	"of two reminders that are set at once in versions %i and %i, the later one stays",
	async (first, second) => {
		const node = on(openMemoryStore(`memory:at-once-${first}`));
		await Promise.all([node.set(reminder("a"), first), node.set(reminder("b"), second)]);
		expect((await node.list(ANN)).map(({ number }) => number)).toEqual(["b"]);
	},
);
