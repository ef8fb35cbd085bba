/** Which runs a node gets, and when: order, slots, delays, drains, priorities, limits and schedules. */
import { realDate } from "@skein/kernel";
import { expect } from "vitest";
import type { CronRule, RunHead } from "../../src/run-records.js";
import { type Attempt, type FakeNode, textOf, until } from "./fake-node.js";
import { DAY, type Declare, FUNCTION, HOUR, newRun } from "./store-under-test.js";

/** Completes runs one after the other, and returns their keys. */
async function workOff(node: FakeNode, count: number): Promise<string[]> {
	const keys: string[] = [];
	while (keys.length < count) {
		const attempt = await node.next();
		keys.push(attempt.head.key);
		await attempt.complete();
	}
	return keys;
}

export function queueCases(it: Declare): void {
	it("runs start in order, also those of one batch", async (world) => {
		const keys = [..."qwertzuiop"];
		for (const key of keys.slice(0, 5)) await world.add(key);
		await Promise.all(keys.slice(5).map((key) => world.add(undefined, { head: { key } })));
		expect(await workOff(await world.node({ slots: 1 }), keys.length)).toEqual(keys);
	});

	it("a node claims only for its free slots, and leaves the rest to others", async (world) => {
		await Promise.all([0, 0, 0, 1, 1, 1].map((priority) => world.add(undefined, { head: { priority } })));
		const small = await world.node({ slots: 2, total: 3 });
		await small.nextOnes(3);
		const others = await (await world.node()).nextOnes(3);
		expect(small.claimed).toEqual([]);
		expect(others.map(({ number }) => number)).toEqual([0, 0, 0]);
	});

	it("nodes that compete start each run once, as its attempt 0", async (world) => {
		const nodes = [await world.node({ slots: 3 }), await world.node({ slots: 3 })];
		const adds = Array.from({ length: 60 }, (_, index) => world.add(undefined, { head: { priority: index % 2 } }));
		const ids = await Promise.all(adds);
		const started: Attempt[] = [];
		while (started.length < ids.length) {
			const node = await until(() => nodes.find(({ claimed }) => claimed.length > 0));
			const attempts = await node.nextOnes(node.claimed.length);
			started.push(...attempts);
			await Promise.all(attempts.map((attempt) => attempt.complete()));
		}
		expect(started.map(({ id, number }) => `${id} ${number}`).sort()).toEqual(ids.map((id) => `${id} 0`).sort());
	});

	it("a delayed run sleeps until its time, and a node that starts later wakes it", async (world) => {
		const since = realDate();
		const [late, soon] = [await world.add("late", { delay: HOUR }), await world.add("soon", { delay: 300 })];
		expect((await world.expectNext(await world.node(), soon)).number).toBe(0);
		expect(realDate() - since).toBeGreaterThanOrEqual(300);
		const { status, due } = (await world.store.find(late))!;
		expect([status, due! >= since + HOUR, due! <= realDate() + HOUR]).toEqual(["sleeping", true, true]);
	});

	it("a node that has stopped gets no runs, and they count no attempt", async (world) => {
		const stopped = await world.node();
		await world.expectIdle(stopped);
		await stopped.claims.stop();
		await Promise.all([0, 1].map((priority) => world.add(undefined, { head: { priority } })));
		expect((await (await world.node()).nextOnes(2)).map(({ number }) => number)).toEqual([0, 0]);
		expect(stopped.claimed).toEqual([]);
	});

	it("a drained queue stores runs and ends, and starts nothing until it is resumed", async (world) => {
		const node = await world.node();
		const running = await world.start(node);
		expect(await world.store.isDrained()).toBe(false);
		await world.store.setDrained(true);
		await until(() => node.store.isDrained());
		const later = await world.node();
		const ids = await Promise.all([0, 1].map((priority) => world.add(undefined, { head: { priority } })));
		await running.complete("done");
		expect([await world.end(running.id), await later.store.isDrained()]).toEqual(["completed done", true]);
		await later.claims.stop();
		expect([...node.claimed, ...later.claimed]).toEqual([]);
		await world.store.setDrained(false);
		const resumed = await node.nextOnes(2);
		expect(resumed.map(({ id, number }) => `${id} ${number}`).sort()).toEqual(ids.map((id) => `${id} 0`).sort());
	});

	it("a run that a node lacks the function for waits for one that has it, and holds up no other", async (world) => {
		const lacking = await world.node({ lacks: ["shop/new"] });
		const putBack = async (key: string): Promise<string> => {
			const attempt = await world.start(lacking, key, { head: { function: "shop/new" } });
			await attempt.sleep(0, { needsNode: true, problem: "no node has shop/new" });
			await world.expectIdle(lacking, { priority: -1 });
			return attempt.id;
		};
		const first = await putBack("first");
		expect(await world.store.find(first)).toMatchObject({ status: "waiting", problem: "no node has shop/new" });
		const able = await world.node();
		const attempt = await world.expectNext(able, first);
		expect([attempt.number, attempt.run.queueKind]).toEqual([0, "ranked"]);
		await able.claims.stop();
		const second = await putBack("second");
		lacking.lacks.clear();
		await world.expectNext(lacking, second);
	});
}

export function rankCases(it: Declare): void {
	const limited = (key: string, rule: object, priority = 0): { head: Partial<RunHead> } => ({
		head: { limit: { key, per: 1_000, ...rule }, priority },
	});

	it("a higher priority starts first, and equal ones in order", async (world) => {
		const node = await world.node({ slots: 1 });
		const blocker = await world.start(node, "blocker", { head: { priority: 1 } });
		const priorities = { a: 1, b: Number.MAX_SAFE_INTEGER, c: 5, d: 1, e: 5 };
		for (const [key, priority] of Object.entries(priorities)) await world.add(key, { head: { priority } });
		await world.add("f", limited("customer", { concurrency: 9 }, 3));
		// A node of JetStream learns of runs with a priority by timers, which this later one follows.
		await (await world.start(node, "later", { delay: 200 })).complete();
		await blocker.complete();
		expect((await workOff(node, 6)).join("")).toBe("bcefad");
	});

	it("a priority starts although all plain slots are taken, and a negative one waits for plain runs", async (world) => {
		const node = await world.node({ slots: 1 });
		const blocker = await world.start(node);
		const [plain, low] = [await world.add(), await world.add("low", { head: { priority: -1 } })];
		await world.expectIdle(node, { priority: 1 });
		expect(await world.status(low)).toBe("waiting");
		await blocker.complete();
		expect((await node.nextOnes(2)).map(({ id }) => id).sort()).toEqual([plain, low].sort());
	});

	it("a concurrency limit holds across nodes, and holds up no other key", async (world) => {
		const nodes = [await world.node(), await world.node()];
		const next = async (): Promise<Attempt> =>
			(await until(() => nodes.find(({ claimed }) => claimed.length > 0))).next();
		await Promise.all(Array.from({ length: 8 }, () => world.add(undefined, limited("a", { concurrency: 2 }))));
		const running = [await next(), await next()];
		for (let left = 6; left >= 0; left -= 1) {
			const other = await world.add(undefined, limited("b", { concurrency: 1 }));
			const attempt = await next();
			expect(attempt.id).toBe(other);
			await attempt.complete();
			await running.shift()!.complete();
			if (left > 0) running.push(await next());
		}
	});

	it("a run frees its slot under a limit when it sleeps, parks, fails or is cancelled", async (world) => {
		const node = await world.node();
		for (const key of "abcde") await world.add(key, limited("customer", { concurrency: 1 }));
		await (await node.next()).sleep(HOUR);
		await (await node.next()).park({ signal: 0 });
		await (await node.next()).fail();
		const cancelled = await node.next();
		await world.store.cancel(cancelled.id);
		await cancelled.lose();
		await (await node.next()).complete();
		expect([(await world.ids("sleeping")).length, await world.ids("waiting")]).toEqual([2, []]);
	});

	it(
		"a cancelled run keeps its slot under a limit until its attempt has stopped, even after longer than a lease",
		async (world) => {
			const node = await world.node();
			const cancelled = await world.start(node, "cancelled", limited("customer", { concurrency: 1 }));
			const lease = await world.add(undefined, { delay: 2_100 });
			await (await world.expectNext(node, lease)).complete();
			await world.store.cancel(cancelled.id);
			const next = await world.add("next", limited("customer", { concurrency: 1 }));
			for (const key of "ab") await world.expectIdle(node, limited(key, { concurrency: 1 }).head);
			await cancelled.complete();
			await world.expectNext(node, next);
			expect(await world.end(cancelled.id)).toBe("cancelled");
		},
		{ lease: 2_000 },
	);

	it("at most `rate` attempts start within `per`", async (world) => {
		const node = await world.node();
		const since = realDate();
		await Promise.all(Array.from({ length: 5 }, () => world.add(undefined, limited("a", { rate: 2, per: 300 }))));
		for (const earliest of [0, 0, 300, 300, 600]) {
			await workOff(node, 1);
			expect(realDate() - since).toBeGreaterThanOrEqual(earliest);
		}
		const hourly = limited("b", { rate: 2, per: HOUR });
		await (await world.start(node, "retried", hourly)).sleep(0);
		await workOff(node, 1);
		const third = await world.add("third", hourly);
		await world.expectIdle(node, { priority: -1 });
		expect(await world.status(third)).toBe("waiting");
	});

	it("a raised rate does not wait for the window of the earlier one", async (world) => {
		const node = await world.node();
		await (await world.start(node, "first", limited("a", { rate: 1, per: HOUR }))).complete();
		const held = await world.add("held", limited("a", { rate: 1, per: HOUR }));
		await world.expectIdle(node, { priority: -1 });
		await world.store.cancel(held);
		await world.expectNext(node, await world.add("raised", limited("a", { rate: 9, per: HOUR })));
	});

	it("later runs with a limit do not starve a plain run if they share the slots", async (world) => {
		const node = await world.node({ total: 1 });
		const first = await world.start(node, "first", limited("a", { concurrency: 9 }));
		// An SQL store gives all runs of one transaction the same time.
		const addLimited = (): Promise<string> => world.add(undefined, limited("a", { concurrency: 9 }));
		await Promise.all([world.add("plain"), ...Array.from({ length: 5 }, addLimited)]);
		await first.complete();
		expect(await workOff(node, 5)).toContain("plain");
	});
}

export function scheduleCases(it: Declare): void {
	/** Its next time is at least a month away, so it does not come during a test. */
	const yearly = (months: number): CronRule => {
		const month = ((new Date().getUTCMonth() + months) % 12) + 1;
		return { expression: `0 9 1 ${month} *`, timeZone: "UTC", missed: "run" };
	};

	it("a schedule sleeps until its time, and only another rule changes that", async (world) => {
		const id = await world.add("report", { head: { cron: yearly(2) } });
		const { status, due, cron } = (await world.store.find(id))!;
		expect([status, cron, due! % DAY]).toEqual(["sleeping", yearly(2), 9 * HOUR]);
		expect(await (await world.connect()).add(newRun("report", { head: { cron: yearly(2) } }))).toBe(id);
		expect((await world.store.find(id))!.due).toBe(due);
		expect(await world.add("report", { head: { cron: yearly(4) } })).toBe(id);
		expect((await world.store.find(id))!.due).toBeGreaterThan(due!);
		expect(await world.ids("sleeping")).toEqual([id]);
	});

	it("a schedule does not accept a signal, which none of its runs would get", async (world) => {
		const id = await world.add("report", { head: { cron: yearly(2) } });
		expect(await world.store.signal(id, { name: "paid", bytes: new Uint8Array() })).toBe(false);
	});

	it("retry triggers a schedule once, with its latest arguments and options, and keeps its time", async (world) => {
		const node = await world.node();
		const head = { cron: yearly(2), retries: 2, priority: 3 };
		await world.add("report", { head, args: "old" });
		const id = await world.add("report", { head, args: "daily" });
		const { due } = (await world.store.find(id))!;
		await world.store.retry(id);
		const run = await node.next();
		expect(run.head).toMatchObject({ function: FUNCTION, retries: 2, priority: 3 });
		expect(run.head.key).toMatch(/^report at \d{4}-.*Z$/);
		expect([textOf(run.args), run.head.cron]).toEqual(["daily", undefined]);
		await run.complete();
		await world.expectIdle(node, { priority: 1 });
		expect(await world.store.find(id)).toMatchObject({ status: "sleeping", due });
	});

	it("retry does not trigger a schedule that allows no overlap while its previous run is open", async (world) => {
		const node = await world.node();
		const id = await world.add("report", { head: { cron: { ...yearly(2), overlap: "skip" } } });
		await world.store.retry(id);
		const run = await node.next();
		await expect(world.store.retry(id)).rejects.toThrow(`its previous run ${run.id} has not ended`);
		await world.expectIdle(node);
	});

	it("a cancelled schedule ends, and the next call with its key starts it again", async (world) => {
		const id = await world.add("report", { head: { cron: yearly(2) } });
		expect(await world.store.cancel(id)).toBe(true);
		expect(await world.end(id)).toBe("cancelled");
		expect(await world.add("report", { head: { cron: yearly(2) } })).toBe(id);
		expect(await world.status(id)).toBe("sleeping");
	});

	it("a schedule is refused while a run with its key is open, and that run stays", async (world) => {
		const id = await world.add("report", { args: "once" });
		await expect(world.add("report", { head: { cron: yearly(2) } })).rejects.toThrow("give the schedule another key");
		expect(await world.store.count()).toMatchObject({ waiting: 1, sleeping: 0 });
		expect(textOf((await world.expectNext(await world.node(), id)).args)).toBe("once");
	});

	it("a schedule replaces a failed run with its key, and a retry triggers it", async (world) => {
		const node = await world.node();
		const failed = await world.start(node, "report");
		await failed.fail();
		const id = await world.add("report", { head: { cron: yearly(2) } });
		expect(await world.store.count()).toMatchObject({ failed: 0, sleeping: 1 });
		await world.store.retry(id);
		expect(await world.store.count()).toSatisfy(({ waiting, running }) => waiting + running === 1);
	});

	it("a schedule has neither the journal nor the state of the run whose key it takes", async (world) => {
		const node = await world.node();
		const failed = await world.start(node, "report");
		await failed.step("charge");
		await node.store.addOutput(failed.id, failed.token, "state", [{ offset: 0, bytes: new Uint8Array() }]);
		await failed.fail();
		const id = await world.add("report", { head: { cron: yearly(2) } });
		const [history, state] = await Promise.all([world.store.history(id), world.store.lastOutput(id, "state")]);
		expect([history?.journal, state]).toEqual([[], undefined]);
	});

	it("the schedule of a renamed function is replaced, so that there is only one", async (world) => {
		const id = await world.add("report", { head: { cron: yearly(2), function: "shop/old" } });
		expect(await world.add("report", { head: { cron: yearly(2) }, aliases: ["shop/old"] })).toBe(id);
		expect(await world.add("report", { head: { cron: yearly(2) }, aliases: ["shop/old"] })).toBe(id);
		expect(await world.list("sleeping")).toMatchObject([{ id, function: FUNCTION }]);
	});
}
