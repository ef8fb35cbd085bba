/** What lets a run continue for years, and be watched: restarts, requests to cancel, wakes, and its stream and state. */
import { expect } from "vitest";
import { CANCEL_SIGNAL } from "../../src/run-records.js";
import type { OutputItem } from "../../src/run-store.js";
import { bytesOf, textOf, until } from "./fake-node.js";
import { type Declare, forever, HOUR, NO_RUN, type StoreUnderTest, UNKNOWN } from "./store-under-test.js";

const UNDOES = { head: { onCancel: "throw" } } as const;

const signalsOf = async ({ store }: StoreUnderTest, id: string): Promise<string[]> =>
	(await store.signals(id, 0)).map(({ name }) => name);
const item = (offset: number, text: string): OutputItem => ({ offset, bytes: bytesOf(text) });

async function streamOf({ store }: StoreUnderTest, id: string, from = 0): Promise<string[]> {
	const texts: string[] = [];
	for (let page = await store.output(id, from, 0, forever()); page !== undefined;) {
		texts.push(...page.items.map(({ bytes }) => textOf(bytes)));
		page = await store.output(id, from + texts.length, page.cursor, forever());
	}
	return texts;
}

export function lifetimeCases(it: Declare): void {
	it("a restart has new arguments, an empty journal, and the signals that were not taken", async (world) => {
		const node = await world.node();
		const first = await world.start(node, "k", { args: "old" });
		const { id } = first;
		for (const name of ["taken", "queued"]) await world.store.signal(id, { name, bytes: bytesOf("") });
		await first.write({ group: "signal", name: "taken 0", signal: (await world.store.signals(id, 0))[0]!.number });
		const large = new Uint8Array(2_000_000).fill(7);
		await first.restart(large);
		const second = await world.expectNext(node, id);
		expect([Buffer.compare(second.args, large), await second.open(), await signalsOf(world, id)]).toEqual([
			0,
			[],
			["queued"],
		]);
		expect(await first.step("late")).toBeUndefined();
		await second.step("charge");
		await second.sleep(0);
		const third = await world.expectNext(node, id);
		expect([third.head.restarts, await third.open()]).toMatchObject([1, [{ name: "charge" }]]);
	});

	it("a child that is open at a restart is still cancelled with its parent", async (world) => {
		const node = await world.node();
		const parent = await world.start(node);
		const child = await world.expectNext(node, await world.call(parent, 0));
		await parent.restart("");
		await world.expectNext(node, parent.id);
		await world.store.cancel(parent.id);
		expect(await world.status(child.id)).toBe("cancelled");
	});

	it("a run with onCancel is woken once by a cancel, which ends only its earlier children", async (world) => {
		const node = await world.node();
		const first = await world.start(node, undefined, UNDOES);
		const { id } = first;
		const child = await world.expectNext(node, await world.call(first, 0));
		await first.sleep(HOUR);
		expect(await world.store.cancel(id)).toBe(true);
		const second = await world.expectNext(node, id);
		const undo = await world.call(second, 1);
		expect(await world.store.cancel(id)).toBe(true);
		expect([await signalsOf(world, id), await world.status(child.id)]).toEqual([[CANCEL_SIGNAL], "cancelled"]);
		expect(await world.status(undo)).not.toBe("cancelled");
		expect(await world.store.cancel(id, true)).toBe(true);
		expect([await world.status(id), await world.status(undo)]).toEqual(["cancelled", "cancelled"]);
	});

	it("a cancel that an attempt has missed ends the backoff after it, but no later one", async (world) => {
		const node = await world.node();
		const first = await world.start(node, undefined, UNDOES);
		await world.store.cancel(first.id);
		const cancelled = Date.now();
		await until(() => Date.now() > cancelled + 1);
		await first.sleep(HOUR);
		await (await world.expectNext(node, first.id)).sleep(HOUR);
		const undoing = await world.start(node, undefined, UNDOES);
		await world.store.cancel(undoing.id);
		await undoing.write({ group: "step", name: "pay", failed: true, isCancel: true });
		await undoing.sleep(HOUR);
		await world.expectIdle(node);
		expect(await world.ids("sleeping")).toEqual([first.id, undoing.id].sort());
	});

	it("a run with onCancel that has not begun is cancelled at once", async (world) => {
		const id = await world.add(undefined, { ...UNDOES, delay: HOUR });
		expect([await world.store.cancel(id), await world.status(id)]).toEqual([true, "cancelled"]);
	});

	it(
		"after keep, a cancel still lets a run with onCancel undo its work only if that run has begun",
		async (world) => {
			const node = await world.node();
			const long = await world.start(node, undefined, UNDOES);
			await long.step("charge");
			const failed = await world.start(node, "k");
			await failed.fail();
			const reuse = () => world.add("k", { ...UNDOES, delay: HOUR });
			await until(async () => (await world.status(await reuse())) === "sleeping");
			for (const { id } of [long, failed]) await world.store.cancel(id);
			expect(await signalsOf(world, long.id)).toEqual([CANCEL_SIGNAL]);
			// Its end may have expired already.
			expect(["cancelled", undefined]).toContain(await world.status(failed.id));
		},
		{ keep: 1_000 },
	);

	it("a wake waits for the park, and the next attempt reads only the entries that it lacks", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		const { id } = first;
		const last = (await first.step("charge"))!;
		expect(await world.store.wake(id)).toBe(false);
		await first.park();
		await until(() => world.store.wake(id));
		const second = await world.expectNext(node, id);
		const later = await world.store.openJournal(id, second.token, false, last);
		expect([second.head.worksAside, later.filter(({ group }) => group !== "attempt")]).toEqual([true, []]);
	});

	it("a stream has each item once, reaches a waiting reader, and stays after the end", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		const { id } = first;
		const live = streamOf(world, id);
		expect(await node.store.addOutput(id, first.token, "stream", [item(0, "a"), item(1, "b")])).toBe(true);
		await first.sleep(0);
		const second = await world.expectNext(node, id);
		expect(await node.store.addOutput(id, first.token, "stream", [item(2, "stale")])).toBe(false);
		expect(await node.store.lastOutput(id, "stream")).toMatchObject({ offset: 1 });
		await node.store.addOutput(id, second.token, "stream", [item(2, "c")]);
		await second.complete();
		expect([await live, await streamOf(world, id, 2), await streamOf(world, id, 9)]).toEqual([
			["a", "b", "c"],
			["c"],
			[],
		]);
		await expect(streamOf(world, NO_RUN)).rejects.toMatchObject(UNKNOWN);
	});

	it("a state is the last one that was stored, even after a restart and the end", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		const { id } = first;
		expect(await world.store.lastOutput(id, "state")).toBeUndefined();
		for (const [offset, text] of ["paid", "packed"].entries())
			await node.store.addOutput(id, first.token, "state", [item(offset, text)]);
		await first.restart("");
		await (await world.expectNext(node, id)).complete();
		expect(textOf((await world.store.lastOutput(id, "state"))!.bytes)).toBe("packed");
		await expect(world.store.lastOutput(NO_RUN, "state")).rejects.toMatchObject(UNKNOWN);
	});

	it("a run keeps its generation through a restart, a retry and its end", async (world) => {
		const node = await world.node();
		const first = await world.start(node, "k");
		const { id } = first;
		const generation = first.head.generation!;
		await node.store.addOutput(id, first.token, "stream", [item(0, "a")]);
		await first.restart("");
		await (await world.expectNext(node, id)).fail("broken");
		await world.store.retry(id);
		await (await world.expectNext(node, id)).complete();
		const seen = [await world.store.find(id), await world.store.output(id, 0, 0, forever(), generation)];
		expect(seen).toMatchObject([{ generation }, { generation }]);
		await expect(world.store.output(id, 0, 0, forever(), generation - 1)).rejects.toMatchObject(UNKNOWN);
	});
}
