// Tests that a failed run is either retried whole or discarded, if both are asked for at once.
import { SkeinError } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, type TestContext, vi } from "vitest";
import { failedRuns } from "../../src/jetstream/failed-runs.js";
import { findIn } from "../../src/jetstream/locate-run.js";
import { RunQueue } from "../../src/jetstream/run-queue.js";
import { runRemains } from "../../src/jetstream/run-remains.js";
import type { Stored } from "../../src/jetstream/streams.js";
import { HOUR, NOTHING, type OpenNats, openNats } from "./open-nats.js";

const LARGE = Buffer.alloc(600_000, 1);
const cron = { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" } as const;

const RIVALS = {
	"a schedule with its key": (nats: OpenNats) => nats.add("order", { cron }),
	"a new run with its key": (nats: OpenNats) => nats.add("order"),
	"a call that reuses its key": (nats: OpenNats) => nats.add("order", {}, { reuse: "after-end" }),
	"a cancel": (nats: OpenNats, id: string) => nats.store.cancel(id),
};
const NAMES = Object.keys(RIVALS) as (keyof typeof RIVALS)[];

/** The run has large arguments and a step. Its end has expired, so its key is free. */
async function openFailed(context: TestContext): Promise<{ nats: OpenNats; id: string }> {
	const nats = await openNats(context);
	const { store, queue } = nats;
	const id = await nats.add("order", {}, { args: LARGE });
	const { run, token } = await (await nats.startNode()).begin();
	await store.addEntries(id, token, [{ group: "step", name: "charge", bytes: NOTHING }], 0);
	await run.fail(run.head, NOTHING).then(() => run.release());
	await expect.poll(() => queue.find("runs", id), { interval: 5 }).toBeUndefined();
	await queue.remove("ends", (await queue.find("ends", id))!);
	return { nats, id };
}

/** Holds back the next change to the store for which `isHeld` is true, until `meanwhile` has resolved. */
function pauseChange(isHeld: (stream: string) => boolean, meanwhile: () => Promise<unknown>): void {
	const spies = (["put", "remove", "clear"] as const).map((name) => {
		const change = RunQueue.prototype[name];
		return vi.spyOn(RunQueue.prototype, name).mockImplementation(async function (this: RunQueue, ...args: unknown[]) {
			if (isHeld(args[0] as string)) {
				restore();
				await meanwhile();
			}
			return Reflect.apply(change, this, args);
		} as never);
	});
	const restore = (): void => {
		for (const spy of spies) spy.mockRestore();
	};
	onTestFinished(restore);
}

/** The rival must act as if it had come after the retry. */
async function expectRetryFirst({ store }: OpenNats, id: string, name: string, outcome: unknown): Promise<void> {
	const isCancel = name === "a cancel";
	expect(outcome).toBe(isCancel || (name === "a schedule with its key" ? "SKEIN_FUNCTION_OPTIONS" : id));
	const history = await store.history(id);
	expect(history?.args.length).toBe(LARGE.length);
	expect(history?.journal).toHaveLength(1);
	expect(await store.count()).toMatchObject({ waiting: isCancel ? 0 : 1, sleeping: 0, failed: 0 });
}

it.for(NAMES)("a retry comes first if %s is only about to discard the run", async (name, context) => {
	const { nats, id } = await openFailed(context);
	pauseChange(
		() => true,
		() => nats.store.retry(id),
	);
	await expectRetryFirst(nats, id, name, await RIVALS[name](nats, id).catch((error) => error.code));
});

it.for(NAMES)("a retry comes first if %s arrives in the middle of it", async (name, context) => {
	const { nats, id } = await openFailed(context);
	let rival: Promise<unknown> | undefined;
	pauseChange(
		(stream) => stream === "runs",
		async () => {
			using finds = vi.spyOn(nats.queue, "find");
			let isOver = false;
			rival = RIVALS[name](nats, id)
				.catch((error) => error.code)
				.finally(() => (isOver = true));
			const isPolling = () => finds.mock.calls.slice(-3).filter(([stream]) => stream === "failed").length === 3;
			await vi.waitUntil(() => isOver || isPolling(), { timeout: 20_000, interval: 5 });
		},
	);
	await nats.store.retry(id);
	await expectRetryFirst(nats, id, name, await rival);
});

it.for(NAMES)("a retry does not revive a run that %s has just discarded", async (name, context) => {
	const { nats, id } = await openFailed(context);
	let record: unknown;
	pauseChange(
		() => true,
		async () => {
			await RIVALS[name](nats, id);
			record = await nats.queue.find("runs", id);
		},
	);
	await nats.store.retry(id).catch((error) => expect(error.code).toBe("SKEIN_DURABLE_UNKNOWN"));
	expect(await nats.queue.find("runs", id)).toEqual(record);
});

// A cluster of servers can accept both the removal of a record and a write that expects it.
it.for(NAMES)("a retry is refused before %s removes the failed run's record", async (name, context) => {
	const { nats, id } = await openFailed(context);
	const { remove } = nats.queue;
	let refusal: unknown;
	using _ = vi.spyOn(nats.queue, "remove").mockImplementationOnce(async (...args) => {
		refusal = await nats.store.retry(id).catch((error) => error.code);
		return remove.apply(nats.queue, args);
	});
	await RIVALS[name](nats, id).catch(String);
	expect([refusal, await nats.queue.find("failed", id)]).toEqual(["SKEIN_DURABLE_UNKNOWN", undefined]);
});

it("a failed run can be dismissed on a full server", async (context) => {
	const { nats, id } = await openFailed(context);
	using _ = vi.spyOn(nats.queue, "put").mockRejectedValue(new SkeinError("SKEIN_DURABLE_FULL", "full"));
	await nats.store.cancel(id);
	expect(await nats.store.find(id)).toBeUndefined();
});

it("a cancel that a retry has overtaken returns true if it is repeated", async (context) => {
	const { nats, id } = await openFailed(context);
	pauseChange(
		() => true,
		() => nats.store.retry(id),
	);
	const request = {};
	await nats.store.cancel(id, false, request);
	expect(await nats.store.cancel(id, false, request)).toBe(true);
});

it("a cancel dismisses a run that is retried and fails again while it reads its records", async (context) => {
	const { nats, id } = await openFailed(context);
	const node = await nats.startNode();
	const { read } = runRemains;
	const { find } = nats.queue;
	using finds = vi.spyOn(nats.queue, "find");
	using _ = vi.spyOn(runRemains, "read").mockImplementationOnce(async (queue) => {
		// The reads of `runs`, `waits` and `failed` follow at once. They see the run between its retry and its next failure.
		for (let count = 0; count < 3; count += 1)
			finds.mockImplementationOnce((stream) => records.then((found) => found[stream]));
		const records = Promise.resolve().then(async (): Promise<Partial<Record<string, Stored>>> => {
			await nats.store.retry(id);
			const runs = await find.call(queue, "runs", id);
			const { run } = await node.begin();
			await run.fail(run.head, NOTHING).then(() => run.release());
			return { runs };
		});
		await records;
		return read(queue, id);
	});
	expect(await nats.store.cancel(id)).toBe(false);
	await expect(nats.store.retry(id)).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
});

it("a retry whose process was lost holds the run for no longer than a lease", async (context) => {
	const { nats, id } = await openFailed(context);
	await failedRuns.beginRetry(nats.queue, (await findIn(nats.queue, "failed", id))!);
	const clock = createVirtualClock();
	const { store } = await openNats(context, { clock, server: nats.uri });
	let isOver = false;
	const cancel = store.cancel(id).finally(() => (isOver = true));
	await expect.poll(() => clock.stall(HOUR) ?? clock.advance(0) ?? isOver, { interval: 5 }).toBe(true);
	await cancel;
	expect(await store.find(id)).toBeUndefined();
});

it.for([
	["read", {}],
	["write", {}],
	["write", { priority: 1 }],
] as const)(
	"a retry holds if it comes before the next %s of an end whose reply was lost (%o)",
	async ([moment, head], context) => {
		const { store, add, startNode } = await openNats(context);
		const id = await add("order", head);
		const { run } = await (await startNode()).begin();
		const { put, find } = RunQueue.prototype;
		let isLost = false;
		let retry: Promise<void> | undefined;
		const retryAt = (now: string, stream: string) => {
			if (!isLost || now !== moment || stream !== "ends" || retry !== undefined) return undefined;
			retry = store.retry(id);
			return retry;
		};
		using _finds = vi.spyOn(RunQueue.prototype, "find").mockImplementation(async function (this: RunQueue, ...args) {
			await retryAt("read", args[0]);
			return find.apply(this, args);
		});
		using _puts = vi.spyOn(RunQueue.prototype, "put").mockImplementation(async function (this: RunQueue, ...args) {
			await retryAt("write", args[0]);
			const sequence = await put.apply(this, args);
			if (isLost || args[0] !== "ends") return sequence;
			isLost = true;
			throw new Error("the connection was closed");
		});
		await run.fail(run.head, NOTHING);
		await (retry ?? store.retry(id));
		expect([(await store.find(id))?.status, (await store.count()).failed]).toEqual(["waiting", 0]);
	},
);
