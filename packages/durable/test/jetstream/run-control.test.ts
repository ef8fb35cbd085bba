// Tests what people do with a failed run: its journal decides what is tried again.
import { expect, it, type TestContext, vi } from "vitest";
import { removeRemains } from "../../src/jetstream/queue-sweep.js";
import { runControl } from "../../src/jetstream/run-control.js";
import { storedJournal } from "../../src/jetstream/stream-journal.js";
import type { NewEntry } from "../../src/journal/stored-journal.js";
import { type RunHead, runId } from "../../src/run-records.js";
import { valueBytes, writeRecord } from "../../src/stored-record.js";
import { HOUR, NEVER, NOTHING, openNats, pauseBefore } from "./open-nats.js";

const RUN = runId("order", "my-app/sell");
const nothing = valueBytes.ofResult(undefined);
const error = valueBytes.ofError(new Error("late"));

/** A store with a run that has failed with this journal. */
async function openFailed(context: TestContext, ...entries: readonly NewEntry[]) {
	const { queue, store } = await openNats(context);
	const head: RunHead = { function: "my-app/sell", key: "order", retries: 0, failures: 1 };
	await queue.put("failed", RUN, writeRecord(head, valueBytes.ofArguments([])));
	let last = 0;
	for (const entry of entries) last = (await storedJournal.add(queue, RUN, { ...entry, token: 1 }, last))!;
	const names = async () => (await storedJournal.list(queue, RUN)).map(({ group, name }) => `${group} ${name}`);
	return { queue, store, names };
}

it("a retry restarts the timeout with which the run has failed, and leaves other timers", async (context) => {
	const first = { group: "time", name: "paid 0", bytes: valueBytes.ofResult(5) } as const;
	const { queue, names } = await openFailed(
		context,
		first,
		{ group: "signal", name: "paid 0", failed: true, bytes: error },
		{ ...first, name: "sent 0" },
		{ group: "signal", name: "sent 0", failed: true, bytes: error },
	);
	const late = (await storedJournal.list(queue, RUN)).at(-1)!;
	const again: NewEntry = { group: "again", name: late.number, bytes: valueBytes.ofResult([late.number]) };
	await storedJournal.add(queue, RUN, { ...again, token: 1 }, late.number);
	await runControl.retry(queue, RUN);
	const opened = await storedJournal.open(queue, RUN, { token: 2, isFirst: true });
	expect(opened.map(({ group, name }) => `${group} ${name}`)).toEqual(["time paid 0", "signal paid 0", "attempt 2"]);
	expect(await names()).toEqual(["time paid 0", "signal paid 0", "attempt 2"]);
});

it("one step is retried although the function has handled its error", async (context) => {
	const { queue, names } = await openFailed(
		context,
		{ group: "step", name: "charge", bytes: nothing },
		{ group: "step", name: "send", failed: true, bytes: error },
		{ group: "step", name: "tell", failed: true, bytes: error },
	);
	expect(await storedJournal.tryStepAgain(queue, RUN, "charge")).toBe(false);
	expect(await storedJournal.tryStepAgain(queue, RUN, "send")).toBe(true);
	expect(await names()).toEqual(["step charge", "step tell", expect.stringMatching(/^redo /)]);
});

it("a failed run is retried although the record of its last attempt is still in the queue", async (context) => {
	const { queue, store } = await openFailed(context);
	await queue.add("runs", RUN, writeRecord({}, nothing));
	await queue.add("ends", RUN, writeRecord({ status: "failed" }, nothing));
	await store.retry(RUN);
	expect(await store.find(RUN)).toMatchObject({ status: "waiting", key: "order" });
});

it("a retry that is repeated after the run has completed leaves its result", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order");
	const node = await startNode();
	const { run } = await node.begin();
	await run.fail(run.head, error);
	const remove = queue.remove.bind(queue);
	const outage = vi
		.spyOn(queue, "remove")
		.mockImplementation((stream, record) =>
			stream === "failed" ? Promise.reject(new Error("closed")) : remove(stream, record),
		);
	await expect(store.retry(id)).rejects.toThrow("closed");
	outage.mockRestore();
	await (await node.begin()).run.complete(NOTHING, false);
	await expect(store.retry(id)).rejects.toMatchObject({ code: "SKEIN_DURABLE_UNKNOWN" });
	expect([(await store.find(id))?.status, (await store.count()).failed]).toEqual(["completed", 0]);
});

it("a run that has completed after a node was lost while failing it is taken off the list of failed runs", async (context) => {
	const { queue, store } = await openFailed(context);
	await removeRemains(queue, NEVER);
	expect((await store.count()).failed).toBe(1);
	await queue.add("ends", RUN, writeRecord({ status: "completed" }, nothing));
	await removeRemains(queue, NEVER);
	expect((await store.count()).failed).toBe(0);
});

it("a retry that comes before the end of a failing run is stored is refused, and a later one works", async (context) => {
	const { store, add, startNode } = await openNats(context);
	const id = await add("order");
	const { run } = await (await startNode()).begin();
	let early: unknown;
	pauseBefore("ends", () => store.retry(id).catch((refusal: unknown) => (early = refusal)));
	await run.fail(run.head, error);
	await store.retry(id);
	expect([early, await store.find(id)]).toMatchObject([{ code: "SKEIN_DURABLE_UNKNOWN" }, { status: "waiting" }]);
});

it("a caller that awaits many runs gets the end of a new one without polling, even if it came before the wait (E2)", async (context) => {
	const { queue, store, add } = await openNats(context);
	for (let count = 0; count <= 100; count += 1)
		store.ended(runId(`other ${count}`), new AbortController().signal, true).catch(() => undefined);
	const [early, late] = [await add("early", { hasOwnKey: true }), await add("late", { hasOwnKey: true })];
	const end = (id: string, result: number) =>
		queue.add("ends", id, writeRecord({ status: "completed" }, Uint8Array.of(result)));
	await end(early, 1);
	await store.count();
	const find = vi.spyOn(queue, "find");
	const ends = Promise.all([early, late].map((id) => store.ended(id, NEVER, true)));
	await end(late, 2);
	expect((await ends).map(({ bytes }) => bytes[0])).toEqual([1, 2]);
	expect(find.mock.calls.filter(([, id]) => id === late)).toEqual([]);
});

it("the failure of a run whose retry was interrupted is no longer counted once the run continues", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order");
	const node = await startNode();
	const { run } = await node.begin();
	await run.fail(run.head, error);
	const { remove } = queue;
	using _ = vi
		.spyOn(queue, "remove")
		.mockImplementation(async (stream, record) =>
			stream === "failed" ? undefined : remove.call(queue, stream, record),
		);
	await store.retry(id);
	await node.begin();
	expect((await store.count()).failed).toBe(0);
});

it("retry wakes a sleeping run although an earlier failure was left behind", async (context) => {
	const { queue, store } = await openFailed(context);
	const due = Date.now() + HOUR;
	const { since } = (await queue.find("failed", RUN))!;
	await vi.waitUntil(() => Date.now() > Date.parse(since), { interval: 1 });
	await queue.put("waits", RUN, writeRecord({ function: "my-app/sell", key: "order", due }, nothing), { due });
	await store.retry(RUN);
	expect([(await store.find(RUN))?.status, (await store.count()).failed]).toEqual(["waiting", 0]);
});
