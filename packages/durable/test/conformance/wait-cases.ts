/** What runs wait for, and what they report to others: signals, children and reports. */
import { realDate } from "@skein/kernel";
import { expect } from "vitest";
import { bytesOf, textOf, until } from "./fake-node.js";
import { type Declare, forever, HOUR, NO_RUN, type StoreUnderTest, UNKNOWN } from "./store-under-test.js";

const send = ({ store }: StoreUnderTest, id: string, name: string, value = "", key?: string): Promise<boolean> =>
	store.signal(id, { name, bytes: bytesOf(value), key });

const received = async ({ store }: StoreUnderTest, id: string, after = 0): Promise<string[]> =>
	(await store.signals(id, after, forever())).map(({ name, bytes }) => `${name} ${textOf(bytes)}`.trim());

export function signalCases(it: Declare): void {
	it("signals keep their order, also those that came before the run began", async (world) => {
		const id = await world.add();
		for (const value of ["1", "2", "2"]) expect(await send(world, id, "item", value)).toBe(true);
		await world.expectNext(await world.node(), id);
		await send(world, id, "done");
		expect(await received(world, id)).toEqual(["item 1", "item 2", "item 2", "done"]);
		const [, second] = await world.store.signals(id, 0, forever());
		expect(await received(world, id, second!.number)).toEqual(["item 2", "done"]);
	});

	it("a signal that is taken out of turn hides no other", async (world) => {
		const attempt = await world.start(await world.node());
		const { id } = attempt;
		let left = ["a", "b", "c", "d", "e"];
		for (const name of left) await send(world, id, name);
		const signals = await world.store.signals(id, 0, forever());
		for (const name of ["b", "e", "a", "d"]) {
			await attempt.write({ group: "signal", name, signal: signals.find((one) => one.name === name)!.number });
			left = left.filter((other) => other !== name);
			expect(await received(world, id)).toEqual(left);
		}
		await send(world, id, "f");
		expect(await received(world, id, signals.at(-1)!.number)).toEqual(["f"]);
	});

	it("a stale attempt takes no signal", async (world) => {
		const node = await world.node();
		const old = await world.start(node);
		await old.open();
		await old.lose();
		await (await world.expectNext(node, old.id)).open();
		await send(world, old.id, "paid");
		const [signal] = await world.store.signals(old.id, 0, forever());
		expect(await old.write({ group: "signal", name: "paid", signal: signal!.number })).toBeUndefined();
		expect(await received(world, old.id)).toEqual(["paid"]);
	});

	it("a signal with the name and key of an earlier one is ignored, even after that was taken", async (world) => {
		const [attempt, other] = [await world.start(await world.node()), await world.add("other", { delay: HOUR })];
		const { id } = attempt;
		await send(world, id, "paid", "first", "p1");
		const [first] = await world.store.signals(id, 0, forever());
		expect(await send(world, id, "paid", "second", "p1")).toBe(true);
		await attempt.write({ group: "signal", name: "paid", signal: first!.number });
		expect(await send(world, id, "paid", "third", "p1")).toBe(true);
		await send(world, id, "paid", "other key", "p2");
		await send(world, id, "sent", "other name", "p1");
		await send(world, other, "paid", "other run", "p1");
		expect(await received(world, id)).toEqual(["paid other key", "sent other name"]);
		expect(await received(world, other)).toEqual(["paid other run"]);
	});

	it("processes that send signals with the same keys at once store each once", async (world) => {
		const [id, other] = [await world.add(), await world.connect()];
		const keys = ["a", "b", "c", "d", "e"];
		const signals = keys.map((key) => ({ name: "paid", bytes: bytesOf(key), key }));
		await Promise.all([world.store, other].flatMap((store) => signals.map((signal) => store.signal(id, signal))));
		expect((await received(world, id)).sort()).toEqual(keys.map((key) => `paid ${key}`));
	});

	it("a run that has ended takes no signal, and an unknown one is an error", async (world) => {
		const node = await world.node();
		const [completed, failed, cancelled] = [await world.start(node), await world.start(node), await world.start(node)];
		await Promise.all([completed.complete(), failed.fail(), world.store.cancel(cancelled.id)]);
		for (const { id } of [completed, failed, cancelled]) expect(await send(world, id, "late")).toBe(false);
		await expect(send(world, NO_RUN, "paid")).rejects.toMatchObject(UNKNOWN);
	});

	it("a running attempt receives a signal from another process", async (world) => {
		const node = await world.node();
		const { id } = await world.start(node);
		const received = node.store.signals(id, 0, forever());
		await world.expectIdle(node);
		await send(world, id, "paid");
		expect(await received).toMatchObject([{ name: "paid" }]);
	});

	it("a signal wakes a parked run, but neither a delayed one nor one that waits for its retry", async (world) => {
		const node = await world.node();
		const [parked, retried] = [await world.start(node), await world.start(node)];
		await retried.park({ until: realDate() });
		await (await world.expectNext(node, retried.id)).sleep(HOUR);
		await parked.park({ signal: 0 });
		const delayed = await world.add(undefined, { delay: HOUR });
		expect(await world.status(parked.id)).toBe("sleeping");
		for (const id of [delayed, retried.id, parked.id]) await send(world, id, "paid");
		expect((await world.expectNext(node, parked.id)).number).toBe(0);
		await world.expectIdle(node);
		expect(await world.ids("sleeping")).toEqual([delayed, retried.id].sort());
	});

	it("a signal that came before the park wakes the run, unless the run knew it", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		await send(world, first.id, "other");
		await first.park({ signal: 0 });
		const second = await world.expectNext(node, first.id);
		const [known] = await world.store.signals(first.id, 0, forever());
		await second.park({ signal: known!.number });
		await world.expectIdle(node);
		expect(await world.status(first.id)).toBe("sleeping");
	});

	it("a signal that races a park wakes the run", async (world) => {
		const node = await world.node();
		const adds = Array.from({ length: 16 }, (_, index) => world.add(undefined, { head: { priority: index % 2 } }));
		const ids = (await Promise.all(adds)).sort();
		const attempts = await node.nextOnes(ids.length);
		for (const attempt of attempts) await Promise.all([attempt.park({ signal: 0 }), send(world, attempt.id, "paid")]);
		expect((await node.nextOnes(ids.length)).map(({ id }) => id).sort()).toEqual(ids);
	});
}

export function childCases(it: Declare): void {
	for (const end of ["complete", "fail", "cancel"] as const)
		it(`a parked parent is woken by its child's end: ${end}`, async (world) => {
			const node = await world.node();
			const parent = await world.start(node);
			const child = await world.expectNext(node, await world.call(parent, 0));
			await parent.park({ runs: [child.id] });
			await world.expectIdle(node);
			expect(await world.store.find(parent.id)).toMatchObject({ status: "sleeping" });
			await (end === "cancel" ? world.store.cancel(child.id) : child[end]());
			expect((await world.expectNext(node, parent.id)).number).toBe(0);
		});

	it("the end of a run wakes all that wait for it, although none of them has made it", async (world) => {
		const node = await world.node();
		const [foreign, open] = [await world.start(node), await world.start(node)];
		const waiters = [await world.start(node), await world.start(node, undefined, { head: { priority: 1 } })];
		for (const waiter of waiters) await waiter.park({ runs: [open.id, foreign.id] });
		await foreign.complete();
		expect((await node.nextOnes(2)).map(({ id }) => id).sort()).toEqual(waiters.map(({ id }) => id).sort());
	});

	it("an end before the park, or at the same time in another process, wakes the parent", async (world) => {
		const node = await world.node({ slots: 1 });
		let parent = await world.start(node);
		for (let round = 0; round < 6; round += 1) {
			const id = await world.call(parent, round, undefined, { delay: HOUR });
			const cancelled = world.store.cancel(id);
			if (round === 0) await cancelled;
			await Promise.all([parent.park({ runs: [id] }), cancelled]);
			parent = await world.expectNext(node, parent.id);
		}
	});

	it("a parked run is woken at its time, and shows it", async (world) => {
		const node = await world.node();
		const [soon, late, never] = [await world.start(node), await world.start(node), await world.start(node)];
		const [due, later] = [realDate() + 200, realDate() + HOUR];
		await Promise.all([late.park({ until: later }), never.park({ signal: 0 }), soon.park({ until: due })]);
		await world.expectNext(node, soon.id);
		expect(realDate()).toBeGreaterThanOrEqual(due);
		expect(Math.abs((await world.store.find(late.id))!.due! - later)).toBeLessThan(HOUR / 60);
		expect((await world.store.find(never.id))!.due).toBeUndefined();
	});

	it("a cancel reaches own children and theirs, but not those with a key or a delay", async (world) => {
		const node = await world.node();
		const parent = await world.start(node, "parent");
		const child = await world.expectNext(node, await world.call(parent, 0));
		const grandchild = await world.expectNext(node, await world.call(child, 0));
		await child.park({ runs: [grandchild.id] });
		const done = await world.expectNext(node, await world.call(parent, 1));
		await done.complete();
		const keyed = await world.expectNext(node, await world.call(parent, 2, "keyed"));
		const delayed = await world.call(parent, 3, undefined, { delay: HOUR });
		await world.store.cancel(parent.id);
		const ids = [child.id, grandchild.id, done.id, keyed.id, delayed];
		const statuses = await Promise.all(ids.map((id) => world.status(id)));
		expect(statuses).toEqual(["cancelled", "cancelled", "completed", "running", "sleeping"]);
		await until(() => node.cancels.includes(grandchild.id));
		expect(await world.end(await world.call(parent, 4))).toBe("cancelled");
		await world.expectIdle(node);
	});

	it("a retried parent resumes its failed child, but not the run of another", async (world) => {
		const node = await world.node();
		const [parent, foreign] = [await world.start(node), await world.start(node)];
		const child = await world.expectNext(node, await world.call(parent, 0));
		await child.step("charge");
		await Promise.all([child.fail(), foreign.fail()]);
		const one = await parent.write({ group: "run", name: child.id, failed: true });
		await parent.retries(one, await parent.write({ group: "run", name: foreign.id, failed: true }));
		await parent.sleep(0);
		expect((await (await world.expectNext(node, parent.id)).open()).map(({ group }) => group)).toEqual(["call"]);
		expect(await (await world.expectNext(node, child.id)).open()).toMatchObject([{ name: "charge" }]);
		expect(await world.status(foreign.id)).toBe("failed");
	});

	it("a stale attempt of a parent resumes no failed child", async (world) => {
		const node = await world.node();
		const stale = await world.start(node);
		const child = await world.expectNext(node, await world.call(stale, 0));
		await child.fail();
		await stale.retries(await stale.write({ group: "run", name: child.id, failed: true }));
		await stale.lose();
		await world.expectNext(node, stale.id);
		await stale.open();
		expect(await world.status(child.id)).toBe("failed");
	});

	it(
		"a child's end is retained after keep while its parent is open, and other ends are removed",
		async (world) => {
			const node = await world.node();
			const parent = await world.start(node);
			const child = await world.expectNext(node, await world.call(parent, 0));
			await parent.sleep(HOUR);
			await child.complete("result");
			const later = await world.start(node);
			await later.complete();
			await world.reaches(later.id, undefined);
			await expect(world.end(later.id)).rejects.toMatchObject(UNKNOWN);
			expect(await world.end(child.id)).toBe("completed result");
			expect(await world.store.endTimes([child.id])).toHaveLength(1);
			await world.store.retry(parent.id);
			expect(await world.call(await world.expectNext(node, parent.id), 0)).toBe(child.id);
			await world.expectIdle(node);
		},
		{ keep: 1_000 },
	);
}

export function reportCases(it: Declare): void {
	it("a reader gets the latest report, waits for the next, and gets the last one after the end", async (world) => {
		const attempt = await world.start(await world.node());
		const read = (after: number) => world.store.progress(attempt.id, after, forever());
		for (const text of ["1", "2"]) await attempt.run.report(bytesOf(text));
		const second = (await read(0))!;
		const [third] = await Promise.all([read(second.number), attempt.run.report(bytesOf("3"))]);
		expect([textOf(second.bytes), textOf(third!.bytes)]).toEqual(["2", "3"]);
		expect((await Promise.all([read(third!.number), attempt.complete()]))[0]).toBeUndefined();
		expect(textOf((await read(0))!.bytes)).toBe("3");
	});

	it("the reports of a later attempt have greater numbers", async (world) => {
		const node = await world.node();
		const first = await world.start(node);
		await first.run.report(bytesOf("first"));
		await first.sleep(0);
		const { number } = (await world.store.progress(first.id, 0, forever()))!;
		await (await world.expectNext(node, first.id)).run.report(bytesOf("second"));
		expect(textOf((await world.store.progress(first.id, number, forever()))!.bytes)).toBe("second");
	});

	it("a wait for a report rejects for an unknown run, and with the reason of its signal", async (world) => {
		await expect(world.store.progress(NO_RUN, 0, forever())).rejects.toMatchObject(UNKNOWN);
		const [id, abort, reason] = [await world.add(), new AbortController(), new Error("enough")];
		const aborted = expect(world.store.progress(id, 0, abort.signal)).rejects.toBe(reason);
		await world.status(id);
		abort.abort(reason);
		await aborted;
	});
}
