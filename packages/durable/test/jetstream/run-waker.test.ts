// Tests that a sleeping run wakes although something is in its way.
import { getEventListeners } from "node:events";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { expect, it, type TestContext, vi } from "vitest";
import { RunWaker } from "../../src/jetstream/run-waker.js";
import type { RunHead } from "../../src/run-records.js";
import { readRecord, writeRecord } from "../../src/stored-record.js";
import { openNats } from "./open-nats.js";

const head: RunHead = { function: "my-app/sell", key: "order", retries: 0 };
const asleep = writeRecord({ ...head, due: 1 }, new Uint8Array());

async function open(context: TestContext) {
	const time = { clock: createVirtualClock(), random: createSeededRandom(1) };
	const { queue } = await openNats(context);
	const waker = new RunWaker({
		...time,
		use: (ask) => ask(queue),
		ranked: { add() {}, remove() {} },
		hasFunction: () => true,
	});
	context.onTestFinished(() => waker.close());
	/** Starts the waker. Returns the number of the record from which it has woken the run. */
	const wake = async (): Promise<number | undefined> => {
		void waker.start();
		while ((await queue.find("waits", "a")) !== undefined) time.clock.advance(10);
		return readRecord<RunHead>((await queue.find("runs", "a"))!.bytes).head.woke;
	};
	return { queue, wake, waker, clock: time.clock };
}

it("removes the record of the attempt before the sleep, which a killed server has brought back", async (context) => {
	const { queue, wake } = await open(context);
	await queue.add("runs", "a", writeRecord(head, new Uint8Array()));
	const sleep = await queue.put("waits", "a", asleep, { due: 1 });
	expect(await wake()).toBe(sleep);
});

it("a run that gets a second reason to wake while the first try fails is not forgotten", async (context) => {
	const { queue, wake } = await open(context);
	await queue.put("waits", "a", asleep, { due: 1 });
	let second: number | undefined;
	vi.spyOn(queue, "add").mockImplementationOnce(async () => {
		second = await queue.put("waits", "a", asleep, { due: Date.now() + 2_000 });
		return false;
	});
	expect(await wake()).toBe(second);
});

it("an idle node does not collect listeners, however often it reads the sleeping runs again", async (context) => {
	const { queue, waker, clock } = await open(context);
	const watch = vi.spyOn(queue.manager.consumers, "add");
	using listen = vi.spyOn(AbortSignal.prototype, "addEventListener");
	void waker.start();
	while (watch.mock.calls.length < 5) {
		await new Promise(setImmediate);
		clock.advance(3_600_000);
	}
	const signal = listen.mock.contexts[0] as AbortSignal;
	expect(getEventListeners(signal, "abort").length).toBeLessThanOrEqual(1);
});
