// Tests the journal of a run on a real NATS server.
import { expect, it } from "vitest";
import type { RunQueue } from "../../src/jetstream/run-queue.js";
import { storedJournal } from "../../src/jetstream/stream-journal.js";
import { NOTHING, openNats, pauseBefore } from "./open-nats.js";

it("P1 only the latest attempt adds to the journal, and a repeated request adds nothing", async (context) => {
	const { queue } = await openNats(context);
	const add = (queue: RunQueue, token: number, name: string, last: number) =>
		storedJournal.add(queue, "order", { group: "step", name, token, bytes: Buffer.from(`${name} by ${token}`) }, last);
	expect(await storedJournal.open(queue, "order", { token: 1, isFirst: true })).toEqual([]);
	const charged = (await add(queue, 1, "charge", 0))!;
	expect(await add(queue, 1, "charge", 0)).toBe(charged);
	const known = await storedJournal.open(queue, "order", { token: 2, isFirst: false });
	expect(known.map(({ group, name }) => [group, name])).toEqual([
		["step", "charge"],
		["attempt", 2],
	]);
	expect(await add(queue, 1, "pack", charged)).toBeUndefined();
	const packed = await add(queue, 2, "pack", known.at(-1)!.number);
	expect(packed).toBeGreaterThan(charged);
	await storedJournal.remove(queue, [{ number: packed! }]);
	expect((await storedJournal.list(queue, "order")).map(({ name }) => name)).toEqual(["charge", 2]);
});

it("an attempt whose run is cancelled while it opens the journal gets what it has read, and stores nothing", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order");
	const { token } = await (await startNode()).begin();
	await store.addEntries(id, token, [{ group: "step", name: "charge", bytes: NOTHING }], 0);
	pauseBefore("steps", () => store.cancel(id));
	expect(await store.openJournal(id, token, false)).toMatchObject([{ name: "charge" }]);
	expect(await queue.find("steps", id)).toBeUndefined();
});
