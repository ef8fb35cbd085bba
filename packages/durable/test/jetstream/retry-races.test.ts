// Tests that a failed run is either retried whole or discarded, if both are asked for at once.
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, type TestContext, vi } from "vitest";
import { failedRuns } from "../../src/jetstream/failed-runs.js";
import { findIn } from "../../src/jetstream/locate-run.js";
import { RunQueue } from "../../src/jetstream/run-queue.js";
import { HOUR, NOTHING, type OpenNats, openNats } from "./open-nats.js";

const LARGE = Buffer.alloc(600_000, 1);
const cron = { expression: "0 0 1 1 *", timeZone: "UTC", missed: "run" } as const;

const RIVALS = {
	"a schedule with its key": (nats: OpenNats) => nats.add("order", { cron }),
	"a new run with its key": (nats: OpenNats) => nats.add("order"),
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

async function expectWhole({ store }: OpenNats, id: string): Promise<void> {
	const history = await store.history(id);
	expect([history?.args.length, history?.journal.length]).toEqual([LARGE.length, 1]);
	expect(await store.count()).toMatchObject({ waiting: 1, sleeping: 0, failed: 0 });
}

it.for(NAMES)("a run that is retried when %s is about to discard it stays whole", async (name, context) => {
	const { nats, id } = await openFailed(context);
	pauseChange(
		() => true,
		() => nats.store.retry(id),
	);
	await RIVALS[name](nats, id).catch((error) => expect(error.code).toBe("SKEIN_FUNCTION_OPTIONS"));
	await expectWhole(nats, id);
});

it.for(NAMES)("a run stays whole if %s comes in the middle of its retry", async (name, context) => {
	const { nats, id } = await openFailed(context);
	let rival: Promise<unknown> | undefined;
	pauseChange(
		(stream) => stream === "runs",
		async () => {
			using finds = vi.spyOn(nats.queue, "find");
			let isOver = false;
			rival = RIVALS[name](nats, id)
				.catch((error) => expect(error.code).toBe("SKEIN_FUNCTION_OPTIONS"))
				.finally(() => (isOver = true));
			const isPolling = () => finds.mock.calls.slice(-3).filter(([stream]) => stream === "failed").length === 3;
			await vi.waitUntil(() => isOver || isPolling(), { timeout: 20_000, interval: 5 });
		},
	);
	await nats.store.retry(id);
	await rival;
	await expectWhole(nats, id);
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
