// The times of schedules and limits, in simulated time.
import { expect, it } from "vitest";
import type { CronRule } from "../../src/run-records.js";
import { type FakeNode, until } from "./fake-node.js";
import { START, simulate } from "./simulate.js";
import { HOUR, MINUTE } from "./store-under-test.js";

const hourly = (rule: Partial<CronRule> = {}) =>
	({ head: { cron: { expression: "0 * * * *", timeZone: "UTC", missed: "run", ...rule } } }) as const;

/** The times of the runs that the node has claimed and the test has not begun. */
const timesOf = ({ claimed }: FakeNode): string[] => claimed.map(({ head }) => head.key.slice(-13, -8));

it("a schedule makes one run at each time, however many nodes there are", () =>
	simulate(async (world, pass) => {
		const [one, other] = [await world.node(), await world.node()];
		await world.add("report", hourly());
		await pass(30 * MINUTE - 1, one);
		expect([...timesOf(one), ...timesOf(other)]).toEqual([]);
		for (const milliseconds of [1, HOUR, HOUR]) {
			await pass(milliseconds, one);
			await world.add("report", hourly());
		}
		expect([...timesOf(one), ...timesOf(other)].sort()).toEqual(["01:00", "02:00", "03:00"]);
	}));

it.each([
	["run", 5 * HOUR, ["01:00", "06:00"]],
	["skip", 5 * HOUR, ["06:00"]],
	["skip", 30 * MINUTE + 59_000, ["01:00", "02:00"]],
] as const)("with missed: %s, a node that starts after %i ms makes the runs of %j", (missed, away, times) =>
	simulate(async (world, pass) => {
		await world.add("report", hourly({ missed }));
		await pass(away);
		await world.add("report", hourly({ missed }));
		const node = await world.node();
		await pass(HOUR - ((START + away) % HOUR), node);
		expect(timesOf(node)).toEqual(times);
	}),
);

it("with overlap: skip, the times are dropped at which the last run is open", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		await world.add("report", hourly({ overlap: "skip" }));
		await pass(30 * MINUTE, node);
		const first = await node.next();
		await world.add("report", hourly({ overlap: "skip" }));
		await pass(HOUR, node);
		await first.fail();
		await pass(HOUR, node);
		expect(timesOf(node)).toEqual(["03:00"]);
	}));

it("with overlap: queue, each time gets its run when the one before has ended", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		await world.add("report", hourly({ overlap: "queue" }));
		for (let minutes = 0; minutes < 160; minutes += 1) await pass(MINUTE, node);
		for (const time of ["01:00", "02:00", "03:00"]) {
			await until(() => node.claimed.length > 0);
			await pass(0, node);
			expect(timesOf(node)).toEqual([time]);
			await (await node.next()).complete();
		}
		await pass(50 * MINUTE, node);
		expect(timesOf(node)).toEqual(["04:00"]);
	}));

it("with overlap: queue, one run catches up for an outage during which it owed a run", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		await world.add("report", hourly({ overlap: "queue" }));
		for (const minutes of [30, 60]) await pass(minutes * MINUTE, node);
		const first = await node.next();
		await pass(5 * HOUR, node);
		await first.complete();
		await pass(0, node);
		expect(timesOf(node)).toEqual(["07:00"]);
		await (await node.next()).complete();
		await pass(HOUR, node);
		expect(timesOf(node)).toEqual(["08:00"]);
	}));

it("a schedule keeps a time that is due when it is stored with another overlap or missed", () =>
	simulate(async (world, pass) => {
		await world.add("report", hourly({ missed: "skip" }));
		await pass(HOUR);
		await world.add("report", hourly({ overlap: "skip" }));
		const node = await world.node();
		await pass(0, node);
		expect(timesOf(node)).toEqual(["01:00"]);
	}));

it("a cancelled run whose attempt does not stop frees its slot under a limit after a minute", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const limited = { head: { limit: { key: "customer", concurrency: 1, per: 1_000 } } };
		await world.store.cancel((await world.start(node, "stuck", limited)).id);
		const next = await world.add("next", limited);
		await pass(MINUTE - 1, node);
		expect(await world.status(next)).toBe("waiting");
		await pass(5_000, node);
		expect(await world.status(next)).toBe("running");
	}));

it("a cancelled schedule makes no more runs, and its last run continues", () =>
	simulate(async (world, pass) => {
		const node = await world.node();
		const id = await world.add("report", hourly({ overlap: "queue" }));
		for (const minutes of [30, 60]) await pass(minutes * MINUTE, node);
		await world.store.cancel(id);
		const last = await node.next();
		await last.complete("done");
		await pass(HOUR, node);
		expect([await world.end(last.id), timesOf(node)]).toEqual(["completed done", []]);
	}));
