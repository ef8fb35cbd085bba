// Tests a move from a real NATS server to a store in memory.
import { realClock, realDate } from "@skein/kernel";
import { expect, it, onTestFinished, vi } from "vitest";
import { type MoveReport, moveRuns } from "../../src/move-runs.js";
import type { RunStore } from "../../src/run-store.js";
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
	await store.addEntry(id, { group: "signal", name: "paid 0", bytes: NOTHING, signal: taken!.number, token }, 0);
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
