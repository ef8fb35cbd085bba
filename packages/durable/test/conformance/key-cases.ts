/** Which run a call with a key gets. */
import { expect } from "vitest";
import { runId } from "../../src/run-records.js";
import { bytesOf, textOf, until } from "./fake-node.js";
import { type Declare, FUNCTION, forever, HOUR, newRun, UNKNOWN } from "./store-under-test.js";

export function keyCases(it: Declare): void {
	it("a key gives the first run while it waits, runs and sleeps, and after its end", async (world) => {
		const id = await world.add("k", { args: "first" });
		const again = async () => expect(await world.add("k", { args: "later" })).toBe(runId("k", FUNCTION));
		await again();
		const node = await world.node();
		const first = await world.expectNext(node, id);
		await again();
		await first.sleep(HOUR);
		await again();
		await world.expectIdle(node);
		await world.store.retry(id);
		const second = await world.expectNext(node, id);
		expect(textOf(second.args)).toBe("first");
		await second.complete("done");
		await again();
		await world.expectIdle(node);
		expect(await world.end(id)).toBe("completed done");
	});

	it("a failed and a cancelled run keep their keys", async (world) => {
		const node = await world.node();
		await (await world.start(node, "failed")).fail("broken");
		await world.store.cancel(await world.add("cancelled", { delay: HOUR }));
		expect(await world.end(await world.add("failed"))).toBe("failed broken");
		expect(await world.end(await world.add("cancelled"))).toBe("cancelled");
		await world.expectIdle(node);
	});

	it("each function has its own keys, and findByKey gives one run for each", async (world) => {
		const [one, other] = [await world.add("k"), await world.add("k", { head: { function: "shop/ship" } })];
		expect(one).not.toBe(other);
		expect([...(await world.store.findByKey("k"))].sort()).toEqual([one, other].sort());
		expect(await world.store.findByKey("k", ["shop/ship"])).toEqual([other]);
		expect(await world.store.findByKey("k", ["shop/pack"])).toEqual([]);
		expect(await world.store.findByKey("other")).toEqual([]);
	});

	it("a run under an earlier id of the function, or under the id of 0.2.0, holds the key", async (world) => {
		const renamed = await world.add("a", { head: { function: "shop/old" } });
		expect(await world.add("a", { aliases: ["shop/older", "shop/old"] })).toBe(renamed);
		expect(await world.store.findByKey("a", [FUNCTION, "shop/old"])).toEqual([renamed]);
		const old = await world.add("b", { id: runId("b") });
		expect(await world.add("b")).toBe(old);
		expect(await world.store.findByKey("b", [FUNCTION])).toEqual([runId("b")]);
		expect(await world.add("b", { head: { function: "shop/ship" } })).toBe(runId("b", "shop/ship"));
		expect((await world.store.count()).waiting).toBe(3);
	});

	it("a run that is added again after an outage is stored once", async (world) => {
		const runs = [newRun(), newRun(undefined, { delay: HOUR }), newRun(undefined, { head: { priority: 1 } })];
		for (const run of [...runs, ...runs]) expect(await world.store.add(run)).toBe(run.id);
		const node = await world.node();
		for (const attempt of await node.nextOnes(2)) await attempt.complete();
		for (const run of runs) await world.store.add(run);
		await world.expectIdle(node);
		await world.expectIdle(node, { priority: 1 });
		expect(await world.ids("sleeping")).toEqual([runs[1]!.id]);
	});

	it("processes that add the same keys at once store one run for each", async (world) => {
		const keys = Array.from({ length: 20 }, (_, index) => `k${index}`);
		const [one, other] = [world.store, await world.connect()];
		const adds = [keys.map((key) => one.add(newRun(key))), keys.toReversed().map((key) => other.add(newRun(key)))];
		const ids = new Set(await Promise.all(adds.flat()));
		expect(await world.ids("waiting")).toEqual([...ids].sort());
		expect(ids.size).toBe(keys.length);
	});

	it("reuse frees a key after any end, or only after a failure or a cancel, and never while its run is open", async (world) => {
		const node = await world.node();
		for (const reuse of ["after-end", "after-failure"] as const) {
			const first = await world.start(node, reuse, { reuse, args: "1" });
			await world.add(reuse, { reuse, args: "ignored" });
			await first.fail();
			const second = await world.start(node, reuse, { reuse, args: "2" });
			await world.store.cancel(second.id);
			await second.lose();
			const third = await world.start(node, reuse, { reuse, args: "3" });
			expect([first, second, third].map(({ args, number }) => textOf(args) + number)).toEqual(["10", "20", "30"]);
			await third.complete("third");
		}
		expect(await world.end(await world.add("after-failure", { reuse: "after-failure" }))).toBe("completed third");
		await (await world.start(node, "after-end", { reuse: "after-end" })).complete("fourth");
		expect(await world.end(await world.add("after-end"))).toBe("completed fourth");
		expect(await world.ids("failed")).toEqual([]);
	});

	it("each run of a reused key keeps its id and its end, and only the latest can be retried", async (world) => {
		const node = await world.node();
		const next = () => world.start(node, "k", { reuse: "after-end" });
		const completed = await next();
		await completed.complete("ann");
		const cancelled = await next();
		const waiting = world.end(cancelled.id);
		await world.store.cancel(cancelled.id);
		await cancelled.lose();
		const failed = await next();
		await failed.fail("broken");
		// The latest run decides, although an earlier one has completed.
		const latest = await world.start(node, "k", { reuse: "after-failure" });
		const ends = [await world.end(completed.id), await waiting, await world.end(failed.id)];
		expect(ends).toEqual(["completed ann", "cancelled", "failed broken"]);
		expect(await world.store.findByKey("k", [FUNCTION])).toEqual([latest.id]);
		expect([await world.add("k"), latest.head.key]).toEqual([latest.id, "k"]);
		expect(await world.add("k", { head: { function: "shop/new" }, aliases: [FUNCTION] })).toBe(latest.id);
		await expect(world.store.retry(failed.id)).rejects.toMatchObject(UNKNOWN);
		await world.expectIdle(node);
	});

	it("processes that reuse a key at once store one run", async (world) => {
		const [node, other] = [await world.node(), await world.connect()];
		let attempt = await world.start(node, "k");
		for (let round = 0; round < 5; round += 1) {
			await attempt.complete();
			const ids = await Promise.all(
				[world.store, other].map((store) => store.add(newRun("k", { reuse: "after-end" }))),
			);
			attempt = await world.expectNext(node, ids[0]!);
			expect(ids[1]).toBe(ids[0]);
			expect(await attempt.step("charge")).toBeDefined();
			await world.expectIdle(node);
		}
	});

	it("a reused key starts without the journal, signals, signal keys and report of the run before", async (world) => {
		const node = await world.node();
		const first = await world.start(node, "k");
		const { id } = first;
		await first.step("charge");
		await first.run.report(bytesOf("old report"));
		await world.store.signal(id, { name: "paid", bytes: bytesOf("old"), key: "p" });
		await first.fail();
		const second = await world.start(node, "k", { reuse: "after-end" });
		expect(await second.open()).toEqual([]);
		expect(second.token).toBeGreaterThan(first.token);
		expect(second.head.errors).toBeUndefined();
		await world.store.signal(second.id, { name: "paid", bytes: bytesOf("new"), key: "p" });
		expect((await world.store.signals(second.id, 0, forever())).map(({ bytes }) => textOf(bytes))).toEqual(["new"]);
		await second.complete();
		expect(await world.store.progress(second.id, 0, forever())).toBeUndefined();
	});

	it("an attempt of the earlier run stores nothing once its key is reused", async (world) => {
		const node = await world.node();
		const old = await world.start(node, "k");
		await old.open();
		await world.store.cancel(old.id);
		const next = await world.add("k", { reuse: "after-end", delay: HOUR });
		expect(await old.step("charge")).toBeUndefined();
		await old.complete("old");
		expect([await world.status(old.id), await world.status(next)]).toEqual(["cancelled", "sleeping"]);
		await world.store.retry(next);
		expect(await (await world.expectNext(node, next)).open()).toEqual([]);
	});

	it("a replay finds the same child, even after a retry, and a reused key makes new children", async (world) => {
		const node = await world.node();
		const first = await world.start(node, "k");
		const child = await world.call(first, 0);
		await (await world.expectNext(node, child)).complete("old");
		await first.fail();
		await world.store.retry(first.id);
		const retried = await world.expectNext(node, first.id);
		expect(await world.call(retried, 0)).toBe(child);
		await retried.complete();
		const second = await world.start(node, "k", { reuse: "after-end" });
		expect(second.head.generation).toBeGreaterThan(first.head.generation!);
		const next = await world.call(second, 0);
		await (await world.expectNext(node, next)).complete("new");
		expect([await world.end(child), await world.end(next)]).toEqual(["completed old", "completed new"]);
	});

	it("the replay of a call with reuse stores no second run, but another call does", async (world) => {
		const node = await world.node();
		const callAt = (call: string) => ({ reuse: "after-end", head: { call } }) as const;
		await (await world.start(node, "k", callAt("0 of parent"))).complete("first");
		expect(await world.end(await world.add("k", callAt("0 of parent")))).toBe("completed first");
		await (await world.start(node, "k", callAt("1 of parent"))).fail("second");
		expect(await world.end(await world.add("k", callAt("1 of parent")))).toBe("failed second");
	});

	it(
		"after keep, the end of a failed run is still known, and that of a completed one is unknown at once",
		async (world) => {
			const node = await world.node();
			const [failed, completed] = [await world.start(node), await world.start(node)];
			await failed.fail("the card was declined");
			await completed.complete();
			await world.reaches(completed.id, undefined);
			const { status, bytes } = await world.store.ended(failed.id, forever(), true);
			expect([status, textOf(bytes)]).toEqual(["failed", expect.stringContaining("the card was declined")]);
			expect(await world.store.progress(failed.id, 0, forever())).toBeUndefined();
			await expect(world.store.ended(completed.id, forever(), true)).rejects.toMatchObject(UNKNOWN);
		},
		{ keep: 1_000 },
	);

	it(
		"after keep, the key of a completed or failed run starts a new one, without the old journal or readers",
		async (world) => {
			const node = await world.node();
			const [completed, failed] = [await world.start(node, "completed"), await world.start(node, "failed")];
			await Promise.all([completed.step("charge"), failed.step("charge")]);
			await Promise.all([completed.complete(), failed.fail()]);
			for (const { id, head } of [completed, failed]) {
				await until(async () => (await world.status(await world.add(head.key, { delay: HOUR }))) === "sleeping");
				await expect(world.store.output(id, 0, 0, forever(), head.generation)).rejects.toMatchObject(UNKNOWN);
				await world.store.retry(id);
				expect(await (await world.expectNext(node, id)).open()).toEqual([]);
			}
		},
		{ keep: 1_000 },
	);
}

export function debounceCases(it: Declare): void {
	const debounced = (args: string, delay: number, call?: string) =>
		({ isDebounced: true, args, delay, head: call === undefined ? {} : { call } }) as const;

	it("a call during the delay replaces the arguments and the delay", async (world) => {
		const node = await world.node();
		const id = await world.add("k", debounced("first", HOUR));
		expect(await world.add("k", debounced("second", 2 * HOUR))).toBe(id);
		expect((await world.store.find(id))!.due).toBeGreaterThan(Date.now() + HOUR);
		expect(await world.add("k", debounced("last", 1))).toBe(id);
		expect(textOf((await world.expectNext(node, id)).args)).toBe("last");
		await world.expectIdle(node);
	});

	it("the last call of a process wins, even if an earlier one takes longer to store", async (world) => {
		const texts = ["x".repeat(1_200_000), "last"];
		const [id] = await Promise.all(texts.map((text) => world.add("k", debounced(text, HOUR))));
		await world.store.retry(id!);
		expect(textOf((await world.expectNext(await world.node(), id!)).args).slice(0, 9)).toBe("last");
	});

	it("a call after the delay stores another run, and the earlier one keeps its arguments and result", async (world) => {
		const node = await world.node();
		const first = await world.start(node, "k", debounced("first", 1));
		await first.sleep(HOUR);
		const second = await world.add("k", debounced("second", HOUR));
		expect(second).not.toBe(first.id);
		expect(await world.store.findByKey("k", [FUNCTION])).toEqual([second]);
		expect(await world.store.findByKey("k")).toEqual([second]);
		await world.store.retry(first.id);
		const resumed = await world.expectNext(node, first.id);
		await resumed.complete(resumed.args);
		await world.store.cancel(second);
		const third = await world.start(node, "k", debounced("third", 1));
		expect([first.id, second]).not.toContain(third.id);
		expect(await world.end(first.id)).toBe("completed first");
	});

	it("the replay of a debounced call stores no second run", async (world) => {
		const attempt = await world.start(await world.node(), "k", debounced("", 1, "0 of parent"));
		await attempt.complete();
		expect(await world.add("k", debounced("", HOUR, "0 of parent"))).toBe(attempt.id);
		expect(await world.add("k", debounced("", HOUR, "1 of parent"))).not.toBe(attempt.id);
	});

	it("processes that debounce a key at once share one run", async (world) => {
		const stores = [world.store, await world.connect()];
		const adds = [...stores, ...stores].map((store) => store.add(newRun("k", debounced("", HOUR))));
		const ids = [...new Set(await Promise.all(adds))];
		expect(ids).toHaveLength(1);
		expect(await world.ids("sleeping")).toEqual(ids);
	});
}
