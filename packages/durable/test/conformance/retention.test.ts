// How long runs are retained, and how they are pruned, in simulated time.
import { expect, it, vi } from "vitest";
import { RunItems } from "../../src/sql/run-items.js";
import { type Attempt, bytesOf, textOf } from "./fake-node.js";
import { simulate } from "./simulate.js";
import { DAY, FUNCTION, forever, HOUR, MINUTE } from "./store-under-test.js";

it("an open run keeps its journal, signals, signal keys and report for years", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const first = await world.start(node, "k", { args: "order" });
		const { id } = first;
		const early = { name: "early", bytes: bytesOf(""), key: "e" };
		await first.step("charge");
		await first.run.report(bytesOf("charged"));
		await world.store.signal(id, early);
		await first.park({ signal: (await world.store.signals(id, 0, forever()))[0]!.number });
		for (let years = 0; years < 5; years += 1) await pass(365 * DAY, node);
		expect(await world.status(await world.add("k"))).toBe("sleeping");
		await world.store.signal(id, early);
		await world.store.signal(id, { name: "late", bytes: bytesOf("") });
		const second = await world.expectNext(node, id);
		expect([textOf(second.args), await second.open()]).toMatchObject(["order", [{ name: "charge" }]]);
		expect(await world.store.signals(id, 0, forever())).toMatchObject([{ name: "early" }, { name: "late" }]);
		expect(textOf((await world.store.progress(id, 0, forever()))!.bytes)).toBe("charged");
	}));

it("retention starts at the end: keep for most runs, and 30 days for failed ones", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const attempts: Attempt[] = [];
		for (const key of ["completed", "cancelled", "dismissed", "failed"]) attempts.push(await world.start(node, key));
		const [completed, cancelled, dismissed, failed] = attempts;
		await pass(100 * DAY, node);
		await Promise.all([completed!.complete(), dismissed!.fail(), failed!.fail()]);
		await Promise.all([world.store.cancel(cancelled!.id), world.store.cancel(dismissed!.id)]);
		const retainedAfter = async (days: number): Promise<unknown[]> => {
			await pass(days * DAY, node);
			const found = await Promise.all(attempts.map(({ id }) => world.store.find(id)));
			return found.flatMap((run) => run?.key ?? []);
		};
		expect(await retainedAfter(6.9)).toEqual(["completed", "cancelled", "dismissed", "failed"]);
		expect(await retainedAfter(0.2)).toEqual(["failed"]);
		expect(await retainedAfter(22.8)).toEqual(["failed"]);
		expect(await retainedAfter(0.2)).toEqual([]);
	}));

it("a failed run holds its key for a keep of more than 30 days", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		await (await world.start(node, "k")).fail();
		await pass(89 * DAY, node);
		expect(await world.status(await world.add("k"))).toBe("failed");
	}, 90 * DAY));

it("a key is free after keep although no node has pruned its run", () =>
	simulate(async (world, pass) => {
		await world.store.cancel(await world.add("k"));
		await pass(7 * DAY - 1);
		expect(await world.status(await world.add("k"))).toBe("cancelled");
		await pass(2);
		expect(await world.status(await world.add("k"))).toBe("waiting");
	}));

it("pruning continues until nothing is left, and a later run inherits nothing", () =>
	simulate(async (world, pass) => {
		const ids = await Promise.all(Array.from({ length: 1_200 }, () => world.add()));
		await Promise.all(ids.map((id) => world.store.cancel(id)));
		const node = await world.node();
		const last = await world.start(node, "k");
		await last.step("charge");
		await last.complete();
		await pass(8 * DAY, node);
		expect([await world.ids("cancelled"), await world.ids("completed")]).toEqual([[], []]);
		const ones = await Promise.all(Array.from({ length: 1_201 }, () => world.add(undefined, { delay: HOUR })));
		expect((await world.store.history(ones.at(-1)!))!.journal).toEqual([]);
		const again = await world.start(node, "k");
		expect(again.token).toBeGreaterThan(last.token);
		expect(again.head.generation).toBeGreaterThan(last.head.generation!);
	}));

it("runs with long streams are pruned few at a time, so that no statement reaches its timeout", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		for (const length of [11_000, 6_000, 6_000, 1]) {
			const attempt = await world.start(node);
			const items = Array.from({ length }, (_, offset) => ({ offset, bytes: bytesOf("") }));
			await node.store.addOutput(attempt.id, attempt.token, "stream", items);
			await attempt.complete();
		}
		using clear = vi.spyOn(RunItems.prototype, "clear");
		await pass(8 * DAY, node);
		expect(await world.ids("completed")).toEqual([]);
		expect(clear.mock.calls.flatMap(([runs]) => runs.length || [])).toEqual([1, 1, 2]);
	}));

it("a run that a parent has got by its key is retained for that parent, whoever has stored it", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const parent = await world.start(node);
		const debounced = { isDebounced: true, delay: MINUTE } as const;
		const ids = [await world.add("keyed", { delay: MINUTE }), await world.call(parent, 0, "merged", debounced)];
		expect([await world.call(parent, 1, "keyed"), await world.add("merged", debounced)]).toEqual(ids);
		await parent.park({ signal: 0 });
		await pass(MINUTE, node);
		for (const child of await node.nextOnes(2)) await child.complete("kept");
		for (let passes = 0; passes < 3; passes += 1) await pass(365 * DAY, node);
		expect(await world.status(await world.add("keyed", { delay: MINUTE }))).toBe("sleeping");
		expect(await Promise.all(ids.map((id) => world.end(id)))).toEqual(["completed kept", "completed kept"]);
	}));

it.each(["sleeps", "has failed"])("the ends of children are retained while their parent %s, and then go", (state) =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const parent = await world.start(node);
		const own = await world.expectNext(node, await world.call(parent, 0));
		const keyed = await world.expectNext(node, await world.call(parent, 1, "keyed"));
		await Promise.all([own.complete("own"), state === "sleeps" ? keyed.fail() : keyed.complete()]);
		await (state === "sleeps" ? parent.park({ signal: 0 }) : parent.fail());
		for (let passes = 0; passes < 3; passes += 1) await pass((state === "sleeps" ? 365 : 9) * DAY, node);
		expect([await world.end(own.id), await world.store.endTimes([keyed.id])]).toMatchObject([
			"completed own",
			[{ id: keyed.id }],
		]);
		await world.store.cancel(parent.id);
		await pass(31 * DAY, node);
		await pass(31 * DAY, node);
		expect(await Promise.all([parent, own, keyed].map(({ id }) => world.status(id)))).toEqual(Array(3).fill(undefined));
	}),
);

it("the end of a foreign run is retained until the run that waits for it has continued", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const [waiter, foreign] = [await world.start(node), await world.start(node)];
		await waiter.park({ runs: [foreign.id] });
		await foreign.complete("result");
		await pass(30 * DAY, node);
		expect(await world.end(foreign.id)).toBe("completed result");
	}));

it("a restart ends the retention of all runs that the run has called or awaited", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const [first, foreign] = [await world.start(node), await world.start(node)];
		const found = await world.start(node, "found");
		const own = await world.expectNext(node, await world.call(first, 0));
		const keyed = await world.expectNext(node, await world.call(first, 1, "keyed"));
		await world.call(first, 2, "found");
		await first.park({ runs: [foreign.id] });
		for (const attempt of [own, found, foreign]) await attempt.complete();
		const second = await world.expectNext(node, first.id);
		await second.write({ group: "run", name: foreign.id });
		await second.restart("");
		await keyed.complete();
		await pass(8 * DAY, node);
		expect([await world.status(first.id), await world.ids("completed")]).toEqual(["running", []]);
	}));

it("more retained children than fit in a batch do not hold up the pruning of other runs", () =>
	simulate(async (world, pass) => {
		const node = await world.node({ slots: 1 });
		const parent = await world.start(node);
		const children = await Promise.all(
			Array.from({ length: 501 }, () => world.add(undefined, { head: { parent: parent.id } })),
		);
		await Promise.all(children.map((id) => world.store.cancel(id)));
		await pass(1);
		await world.store.cancel(await world.add());
		await pass(8 * DAY, node);
		expect(await world.ids("cancelled")).toEqual(children.sort());
	}));

it("a debounced run is found by its key for as long as it is retained", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const id = await world.add("k", { isDebounced: true, delay: 20 * DAY });
		await pass(19 * DAY, node);
		expect(await world.add("k", { isDebounced: true, delay: 2 * DAY })).toBe(id);
		await pass(2 * DAY - 1, node);
		expect(await world.status(id)).toBe("sleeping");
		await pass(1, node);
		await pass(3 * DAY, node);
		await (await world.expectNext(node, id)).complete();
		await pass(6 * DAY, node);
		expect(await world.store.findByKey("k", [FUNCTION])).toEqual([id]);
		await pass(2 * DAY, node);
		expect([await world.status(id), await world.store.findByKey("k", [FUNCTION])]).toEqual([undefined, []]);
	}));
