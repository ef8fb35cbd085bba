// Tests that a cancelled run leaves no record that could run, whatever a node writes during the cancel.
import { expect, it, vi } from "vitest";
import { largeValues } from "../../src/jetstream/large-values.js";
import { runControl } from "../../src/jetstream/run-control.js";
import { runSchedule } from "../../src/jetstream/run-schedule.js";
import type { CronRule } from "../../src/run-records.js";
import type { ClaimedRun } from "../../src/run-store.js";
import { HOUR, NOTHING, openNats, pauseBefore } from "./open-nats.js";

const cron: CronRule = { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" };

it.for([
	["sleeps", "waits", (run: ClaimedRun) => run.sleep(run.head, 2 * HOUR)],
	["waits", "waits", (run: ClaimedRun) => run.park(run.head, { why: "waits", until: undefined, signal: 0, runs: [] })],
	["fails", "failed", (run: ClaimedRun) => run.fail(run.head, NOTHING)],
] as const)("a run that %s while it is cancelled has no record in %s", async ([, stream, end], context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order");
	const { run } = await (await startNode()).begin();
	pauseBefore(stream, () => store.cancel(id));
	await end(run);
	expect([(await store.find(id))?.status, await queue.find(stream, id)]).toEqual(["cancelled", undefined]);
});

it("a run that is cancelled just before its node reads its large arguments does not begin", async (context) => {
	const { store, add, startNode } = await openNats(context);
	const id = await add("order", {}, { args: Buffer.alloc(600_000) });
	const node = await startNode();
	node.allow(1);
	const run = await vi.waitUntil(() => node.runs.shift(), { timeout: 20_000, interval: 5 });
	const { get } = largeValues;
	using _ = vi.spyOn(largeValues, "get").mockImplementationOnce((...args) => store.cancel(id).then(() => get(...args)));
	expect(await run.begin()).toBeUndefined();
});

it("a schedule that gets its next time while it is cancelled is removed", async (context) => {
	const { queue, store, add } = await openNats(context);
	const id = await add("report", { cron });
	const { bytes, sequence } = (await queue.find("waits", id))!;
	const remove = queue.remove.bind(queue);
	vi.spyOn(queue, "remove").mockImplementationOnce(async (...args) => {
		await queue.put("waits", id, bytes, { sequence });
		return remove(...args);
	});
	expect(await store.cancel(id)).toBe(true);
	expect(await queue.find("waits", id)).toBeUndefined();
});

it("a schedule whose cancel was interrupted creates no run", async (context) => {
	const { queue, add } = await openNats(context);
	const id = await add("report", { cron });
	await runControl.end(queue, id, { function: "f", key: "report", retries: 0 });
	await runSchedule.tick(queue, id, (await queue.find("waits", id))!);
	expect([await queue.list("runs", 1), await queue.list("waits", 1)]).toEqual([[], []]);
});
