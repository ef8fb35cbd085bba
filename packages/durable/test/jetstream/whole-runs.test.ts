// Tests a move from a real NATS server to a store in memory.
import { realClock, realDate } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { runEnds } from "../../src/jetstream/run-ends.js";
import { type MoveReport, moveRuns } from "../../src/move-runs.js";
import type { RunStore } from "../../src/run-store.js";
import { ITEM } from "../../src/sql/tables.js";
import { RunMemory } from "../../src/sqlite/run-memory.js";
import { HOUR, NEVER, NOTHING, openNats } from "./open-nats.js";

async function move(source: RunStore, timeout = 20_000): Promise<{ target: RunStore; report: MoveReport }> {
	const target = await new RunMemory({ now: realDate, lease: HOUR, keep: HOUR }).open(realClock);
	onTestFinished(() => target.close());
	const report = await moveRuns({
		source: (ask) => ask(source),
		target: (ask) => ask(target),
		clock: realClock,
		timeout,
		onWait() {},
	});
	return { target, report };
}

it("the keys of signals are copied, whether the run has taken them or not, unless the signal was never stored", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order");
	const { run, token } = await (await startNode()).begin();
	const send = (to: RunStore, key: string) => to.signal(id, { name: "paid", key, bytes: Buffer.from(key) });
	for (const key of ["taken", "queued"]) await send(store, key);
	const [taken] = await store.signals(id, 0, NEVER);
	await store.addEntries(id, token, [{ group: "signal", name: "paid 0", bytes: NOTHING, signal: taken!.number }], 0);
	await run.sleep(run.head, HOUR);
	const put = queue.put.bind(queue);
	vi.spyOn(queue, "put").mockImplementation((...args) =>
		args[0] === "signals" ? Promise.reject(new Error("killed")) : put(...args),
	);
	await expect(send(store, "interrupted")).rejects.toThrow("killed");
	const { target, report } = await move(store);
	expect(report).toMatchObject({ written: 1, missing: 0, isSettled: true });
	for (const key of ["taken", "queued", "interrupted"]) await send(target, key);
	const signals = await target.signals(id, 0, NEVER);
	expect(signals.map(({ bytes }) => Buffer.from(bytes).toString())).toEqual(["queued", "interrupted"]);
});

it.for([0, 1])(
	"the run of a killed node is copied as lost when its lease has ended, with priority %i",
	async (priority, context) => {
		const { store, add, startNode } = await openNats(context, { lease: 1_000 });
		const id = await add("lost", { priority });
		// Its time stands still, so it does not renew the lease.
		await (await startNode({ clock: createVirtualClock() })).begin();
		const { target, report } = await move(store, 10_000);
		expect(report).toMatchObject({ runs: { waiting: 1 }, missing: 0, isSettled: true });
		expect(await target.find(id)).toMatchObject({ status: "waiting", attempts: 1 });
	},
);

it("a run whose lease is renewed is not copied, and a concurrent one whose node was killed is", async (context) => {
	const { store, add, startNode } = await openNats(context, { lease: 1_500 });
	const id = await add("slow");
	const { run } = await (await startNode()).begin();
	await add("lost");
	await (await startNode({ clock: createVirtualClock() })).begin();
	const { report } = await move(store, 2_000);
	expect(report).toMatchObject({ runs: { waiting: 1 }, problems: [{ id, reason: "it is still running" }] });
	await run.release();
});

it("the own children and the callers of a run are copied, although no journal has them", async (context) => {
	const { store, add } = await openNats(context);
	const [parent, shared] = [await add("parent"), await add("shared")];
	const child = await add("child", { hasOwnKey: true, parent });
	await add("shared", { parent });
	const { target } = await move(store);
	const { runs } = await target.transfer.exportRuns();
	expect(runs.find(({ id }) => id === shared)?.items).toMatchObject([{ kind: ITEM.caller, head: parent }]);
	await target.cancel(parent);
	expect((await target.find(child))?.status).toBe("cancelled");
});

it.for(["0.3.0", "0.4.0"])(
	"a parent that %s has parked is woken if a lost node has only stored the end of its child",
	async (release, context) => {
		const { store, queue, add } = await openNats(context);
		const parent = await add("parent", { isParked: true }, { delay: HOUR });
		const child = await add("child", { hasOwnKey: true, ...(release === "0.3.0" ? { parent } : {}) });
		if (release === "0.4.0") await runEnds.addWaiter(queue, child, parent);
		await runEnds.add(
			queue,
			child,
			{ function: "f", key: "child", retries: 0 },
			{ status: "completed", bytes: NOTHING },
		);
		const { target, report } = await move(store);
		expect([(await target.find(parent))?.status, report.isSettled]).toEqual(["waiting", true]);
	},
);
