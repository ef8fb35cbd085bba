// Tests what people do with a failed run: its journal decides what is tried again.
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { type NewEntry, storedJournal } from "../src/journal/stored-journal.js";
import { RunMemory } from "../src/memory/run-memory.js";
import { runControl } from "../src/run-control.js";
import type { RunHead } from "../src/run-records.js";
import { runId } from "../src/run-records.js";
import { valueBytes, writeRecord } from "../src/stored-record.js";

const RUN = runId("order", "my-app/sell");
const nothing = valueBytes.ofResult(undefined);
const error = valueBytes.ofError(new Error("late"));

/** A store with a run that has failed with this journal. */
async function openFailed(...entries: readonly NewEntry[]) {
	const clock = createVirtualClock();
	const queue = await new RunMemory({ clock, now: () => clock.now(), lease: 1_000, keep: 1e9 }).open(clock);
	const head: RunHead = { function: "my-app/sell", key: "order", retries: 0, failures: 1 };
	await queue.put("failed", RUN, writeRecord(head, valueBytes.ofArguments([])));
	let last = 0;
	for (const entry of entries) last = (await storedJournal.add(queue, RUN, { ...entry, token: 1 }, last))!;
	const names = async () => (await storedJournal.list(queue, RUN)).map(({ group, name }) => `${group} ${name}`);
	return { queue, names };
}

it("a retry restarts the timeout with which the run has failed, and leaves other timers", async () => {
	const first = { group: "time", name: "paid 0", bytes: valueBytes.ofResult(5) } as const;
	const { queue, names } = await openFailed(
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

it("one step is tried again although the function has dealt with its error", async () => {
	const { queue, names } = await openFailed(
		{ group: "step", name: "charge", bytes: nothing },
		{ group: "step", name: "send", failed: true, bytes: error },
		{ group: "step", name: "tell", failed: true, bytes: error },
	);
	expect(await storedJournal.tryStepAgain(queue, RUN, "charge")).toBe(false);
	expect(await storedJournal.tryStepAgain(queue, RUN, "send")).toBe(true);
	expect(await names()).toEqual(["step charge", "step tell", expect.stringMatching(/^redo /)]);
});

it("a failed run is retried although the record of its last attempt is still in the queue", async () => {
	const { queue } = await openFailed();
	await queue.add("runs", RUN, nothing);
	await queue.add("ends", RUN, nothing);
	await runControl.retry(queue, RUN);
	expect(await runControl.find(queue, RUN)).toMatchObject({ status: "waiting", key: "order" });
});

it("a run begins with the commit that takes it, unless it has begun before or was kept from that (H2)", async () => {
	const { queue } = await openFailed();
	const { signal } = new AbortController();
	for (const id of ["new", "cancelled"]) await queue.add("runs", id, writeRecord({}, nothing));
	await queue.beginFirst("cancelled", nothing);
	const [first, cancelled] = [await queue.take(signal, "a"), await queue.take(signal, "a")];
	expect([first?.token, cancelled?.token]).toEqual([(await queue.find("begun", "new"))!.sequence, undefined]);
	first!.giveBack();
	expect(await queue.take(signal, "a")).toMatchObject({ id: "new", token: undefined });
	expect(await queue.begin("new", nothing)).toBeGreaterThan(first!.token!);
});

it("whoever waits for many ends gets that of a new run without asking, also one that came before the wait (E2)", async () => {
	const { queue } = await openFailed();
	for (let count = 0; count <= 100; count += 1) void queue.ended(`other ${count}`, 1_000).catch(() => undefined);
	for (const id of ["early", "late"]) queue.expect(id);
	await queue.add("ends", "early", Uint8Array.of(1));
	await queue.count();
	const find = vi.spyOn(queue, "find");
	const ends = Promise.all(["early", "late"].map((id) => queue.ended(id, 1_000)));
	await queue.add("ends", "late", Uint8Array.of(2));
	expect(await ends).toEqual([Uint8Array.of(1), Uint8Array.of(2)]);
	expect(find.mock.calls.filter(([, id]) => id === "late")).toEqual([]);
});
