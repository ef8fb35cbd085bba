// Tests that a sleeping run wakes although something is in its way.
import { getEventListeners } from "node:events";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { RunMemory } from "../src/memory/run-memory.js";
import { QueueServer } from "../src/queue-server.js";
import type { RunHead } from "../src/run-records.js";
import { RunWaker } from "../src/run-waker.js";
import { readRecord, writeRecord } from "../src/stored-record.js";

const head: RunHead = { function: "my-app/sell", key: "order", retries: 0 };
const asleep = writeRecord({ ...head, due: 1 }, new Uint8Array());

async function open() {
	const time = { clock: createVirtualClock(), random: createSeededRandom(1) };
	const queue = await new RunMemory({ ...time, now: () => 1, lease: 1_000, keep: 1e9 }).open(time.clock);
	const server = new QueueServer({ ...time, connect: async () => queue });
	const waker = new RunWaker({ ...time, server, ranked: { add() {}, remove() {} }, hasFunction: () => true });
	onTestFinished(async () => {
		waker.close();
		await server.close();
	});
	/** Starts the waker. Returns the number of the record from which it has woken the run within ten seconds. */
	const wake = async (): Promise<number | undefined> => {
		void waker.start();
		while ((await queue.find("waits", "a")) !== undefined && time.clock.now() < 10_000) time.clock.advance(10);
		expect(await queue.find("waits", "a")).toBeUndefined();
		return readRecord<RunHead>((await queue.find("runs", "a"))!.bytes).head.woke;
	};
	return { queue, wake, waker, clock: time.clock };
}

it("removes the record of the attempt before the sleep, which a killed server has brought back", async () => {
	const { queue, wake } = await open();
	await queue.add("runs", "a", writeRecord(head, new Uint8Array()));
	const sleep = await queue.put("waits", "a", asleep, { due: 1 });
	expect(await wake()).toBe(sleep);
});

it("a run that gets a second reason to wake while the first try fails is not forgotten", async () => {
	const { queue, wake } = await open();
	await queue.put("waits", "a", asleep, { due: 1 });
	let second: number | undefined;
	vi.spyOn(queue, "add").mockImplementationOnce(async () => {
		second = await queue.put("waits", "a", asleep, { due: Date.now() + 2_000 });
		return false;
	});
	expect(await wake()).toBe(second);
});

it("an idle node does not collect listeners, however often it reads the sleeping runs again", async () => {
	const { queue, waker, clock } = await open();
	const watch = vi.spyOn(queue, "watchSleeping");
	using listen = vi.spyOn(AbortSignal.prototype, "addEventListener");
	void waker.start();
	while (watch.mock.calls.length < 5) {
		await new Promise(setImmediate);
		clock.advance(3_600_000);
	}
	const signal = listen.mock.contexts[0] as AbortSignal;
	expect(getEventListeners(signal, "abort").length).toBeLessThanOrEqual(1);
});
