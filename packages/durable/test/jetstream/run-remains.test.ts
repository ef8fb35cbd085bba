// Tests that what belongs to a run stays while the run can continue, and no longer. The server is a real one.
import { Objm } from "@nats-io/obj";
import { expect, it } from "vitest";
import { findIn } from "../../src/jetstream/locate-run.js";
import { endExpiry, removeRemains, repairWakes } from "../../src/jetstream/queue-sweep.js";
import type { RunQueue } from "../../src/jetstream/run-queue.js";
import type { Parked } from "../../src/journal/run-facts.js";
import type { NewEntry } from "../../src/journal/stored-journal.js";
import { valueBytes, writeRecord } from "../../src/stored-record.js";
import { HOUR, NEVER, NOTHING, openNats } from "./open-nats.js";

const LARGE = Buffer.alloc(1_500_000, "x");
const STEP: NewEntry = { group: "step", name: "charge", bytes: NOTHING };
const WAITS: Parked = { why: "waits", until: undefined, signal: undefined, runs: [] };

const countValues = async ({ connection }: RunQueue): Promise<number> =>
	(await (await new Objm(connection).open("skein-arguments")).list()).length;

it("signals that are taken in another order than they came stay visible until they are taken", async (context) => {
	const { store, add, startNode } = await openNats(context);
	const id = await add("order");
	const { token } = await (await startNode()).begin();
	for (const name of ["in stock", "address", "paid"]) await store.signal(id, { name, bytes: NOTHING });
	// NATS 2.9 uses its index of subjects only if there are several.
	await store.signal(await add("other"), { name: "paid", bytes: NOTHING });
	const [inStock, , paid] = await store.signals(id, 0, NEVER);
	let last = 0;
	for (const { name, number } of [paid!, inStock!])
		last = (await store.addEntries(id, token, [{ group: "signal", name, bytes: NOTHING, signal: number }], last))![0]!;
	expect((await store.signals(id, 0, AbortSignal.abort())).map(({ name }) => name)).toEqual(["address"]);
});

it("of signals with one key that are sent at the same time, one counts", async (context) => {
	const { store, add } = await openNats(context);
	const id = await add("order");
	await Promise.all(
		["a", "a", "a", "b"].map((key) => store.signal(id, { name: "paid", key, bytes: Buffer.from(key) })),
	);
	expect((await store.signals(id, 0, NEVER)).map(({ bytes }) => Buffer.from(bytes).toString()).sort()).toEqual([
		"a",
		"b",
	]);
});

it("a key whose failed run has expired starts without that run's journal, signals and children", async (context) => {
	const { queue, store, add, startNode } = await openNats(context, { keep: 300 });
	const node = await startNode();
	const id = await add("cart");
	const addChild = () => add("child", { hasOwnKey: true, parent: id }, { delay: HOUR });
	const { run, token } = await node.begin();
	await store.addEntries(id, token, [STEP], 0);
	await store.signal(id, { name: "paid", bytes: NOTHING });
	const child = await addChild();
	await run.fail({ ...run.head, failures: 1 }, NOTHING);
	await run.release();
	await expect.poll(() => queue.find("ends", id), { timeout: 10_000 }).toBeUndefined();
	await Promise.all([add("cart"), add("cart")]);
	const second = await node.begin();
	expect(await store.openJournal(id, second.token, true)).toEqual([]);
	expect(await store.signals(id, 0, AbortSignal.abort())).toEqual([]);
	expect(await addChild()).not.toBe(child);
	expect(await store.count()).toMatchObject({ failed: 0, waiting: 0 });
});

it("a large step is in the object store until its run ends, and keeps nodes of 0.3.0 from the run", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const node = await startNode();
	const id = await add("large");
	const first = await node.begin();
	const addLarge = () => store.addEntries(id, first.token, [{ ...STEP, bytes: LARGE }], 0);
	expect(await addLarge()).toEqual(await addLarge());
	await first.run.sleep(first.run.head, HOUR);
	await first.run.release();
	expect(Buffer.from((await queue.find("waits", id))!.bytes).toString()).toMatch(/^\{"version":4,/);
	await store.retry(id);
	const { run, token } = await node.begin();
	expect(LARGE.equals((await store.openJournal(id, token, false))[0]!.bytes)).toBe(true);
	await run.complete(NOTHING, true);
	expect(LARGE.equals((await store.history(id))!.journal[0]!.bytes)).toBe(true);
	expect(await countValues(queue)).toBe(0);
});

it("the large result of a child outlives durable.keep until its parent ends", async (context) => {
	const { queue, store, add, startNode } = await openNats(context, { keep: 1_500 });
	const node = await startNode();
	const id = await add("parent");
	const parent = await node.begin();
	const child = await add("child", { hasOwnKey: true, parent: id });
	const bytes = valueBytes.ofResult({ run: child, isOwn: true });
	await store.addEntries(id, parent.token, [{ group: "call", name: 0, bytes }], 0);
	await (await node.begin()).run.complete(LARGE, false);
	await expect.poll(() => queue.find("ends", child), { timeout: 10_000 }).toBeUndefined();
	expect(LARGE.equals((await store.ended(child, NEVER)).bytes)).toBe(true);
	await parent.run.complete(NOTHING, true);
	expect([await store.find(child), await countValues(queue)]).toEqual([undefined, 0]);
});

it("a parked run has no time to wake, and only what it waits for wakes it, also a cancel", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const node = await startNode();
	const id = await add("parent");
	const { run } = await node.begin();
	const [awaited, other] = await Promise.all(["a", "b"].map((key) => add(key, { parent: id }, { delay: HOUR })));
	await run.park(run.head, { ...WAITS, runs: [awaited!] });
	await store.cancel(other!);
	await store.signal(id, { name: "early", bytes: NOTHING });
	await repairWakes(queue, NEVER);
	expect((await findIn(queue, "waits", id))!.head.due).toBeGreaterThan(Date.now() + 1_000 * HOUR);
	await store.cancel(awaited!);
	expect((await node.begin()).run.id).toBe(id);
});

it("a sweep wakes the runs whose signal or end was stored by a node that was then lost", async (context) => {
	const { queue, add, startNode } = await openNats(context);
	const node = await startNode();
	const other = await add("other", {}, { delay: HOUR });
	const ids = [await add("for a signal"), await add("for an end")];
	for (const waits of [{ signal: 0 }, { runs: [other] }]) {
		const { run } = await node.begin();
		await run.park(run.head, { ...WAITS, ...waits });
	}
	await queue.put("signals", ids[0]!, writeRecord({ name: "paid" }, NOTHING));
	await queue.add("ends", other, writeRecord({ status: "cancelled" }, NOTHING));
	await repairWakes(queue, NEVER);
	expect([(await node.begin()).run.id, (await node.begin()).run.id].sort()).toEqual(ids.sort());
});

it("a sweep removes the journal, signals and notes of a failed run that has expired, and leaves those of others", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const node = await startNode();
	const ids: string[] = [];
	for (const key of ["open", "failed", "expired"]) {
		const id = await add(key);
		const { run, token } = await node.begin();
		await store.addEntries(id, token, [STEP], 0);
		await store.signal(id, { name: "paid", key, bytes: NOTHING });
		if (key !== "open") await run.fail(run.head, NOTHING);
		ids.push(id);
	}
	await queue.remove("failed", (await queue.find("failed", ids[2]!))!);
	await removeRemains(queue, NEVER);
	for (const stream of ["steps", "signals"] as const)
		expect((await queue.list(stream, 9)).map(({ id }) => id)).toEqual(ids.slice(0, 2));
	expect((await queue.list("notes", 9)).filter(({ id }) => id.startsWith("key-"))).toHaveLength(2);
});

it("journals and signals do not expire, also in the streams of 0.3.0, unless an operator has set a limit", async (context) => {
	const { queue } = await openNats(context);
	const { streams } = queue.manager;
	const ages = () =>
		Promise.all(["skein-steps", "skein-signals"].map(async (name) => (await streams.info(name)).config.max_age));
	expect(await ages()).toEqual([0, 0]);
	await streams.update("skein-steps", { max_age: 400 * 24 * HOUR * 1e6 });
	await streams.update("skein-signals", { max_age: HOUR * 1e6 });
	await endExpiry(queue);
	expect(await ages()).toEqual([0, HOUR * 1e6]);
});

it("debounced calls that are made at the same time share one run", async (context) => {
	const { store, add } = await openNats(context);
	const ids = await Promise.all([1, 2, 3, 4].map(() => add("search", {}, { isDebounced: true, delay: HOUR })));
	expect([...new Set(ids)]).toEqual(await store.findByKey("search"));
	expect((await store.count()).sleeping).toBe(1);
});
