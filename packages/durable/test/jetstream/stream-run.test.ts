// Tests what counts as an attempt on a real NATS server, also alongside nodes of 0.3.0.
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import type { RunQueue } from "../../src/jetstream/run-queue.js";
import { runId } from "../../src/run-records.js";
import { writeRecord } from "../../src/stored-record.js";
import { HOUR, NOTHING, openNats } from "./open-nats.js";

/** Takes a run as another node would, and leaves it as if its lease had ended. */
async function takeAndLeave(queue: RunQueue, meanwhile?: () => Promise<unknown>): Promise<void> {
	const message = await (await queue.manager.jetstream().consumers.get("skein-runs", "nodes")).next();
	await meanwhile?.();
	message!.nak();
}

it("T5 a delivery that a node has refused is not an attempt, and one that has begun is a lost one", async (context) => {
	const { queue, add, startNode } = await openNats(context);
	await add("refused");
	for (let refusals = 0; refusals < 12; refusals += 1) await takeAndLeave(queue);
	const node = await startNode();
	const first = await node.begin();
	expect([first.run.head.attempts, first.run.head.lost]).toEqual([undefined, undefined]);
	await first.run.release();
	await takeAndLeave(queue);
	expect((await node.begin()).run.head).toMatchObject({ attempts: 1, lost: 1 });
});

it("an attempt that a node of 0.3.0 has begun and lost counts", async (context) => {
	const { queue, add, startNode } = await openNats(context);
	const id = await add("lost");
	await takeAndLeave(queue, () => queue.put("begun", id, writeRecord({ node: "old" }, NOTHING)));
	expect((await (await startNode()).begin()).run.head).toMatchObject({ attempts: 1, lost: 1 });
});

it.for(["0.3.0", "this release"])(
	"a run gets a child with an id of 0.3.0 only if that release has lost an attempt: lost on %s",
	async (release, context) => {
		const { queue, add, startNode } = await openNats(context);
		const node = await startNode();
		const parent = await add("order");
		// Without a parent, it gets the id that 0.3.0 gives to a child.
		const old = await add("first", { hasOwnKey: true }, { delay: HOUR });
		if (release === "0.3.0")
			await takeAndLeave(queue, () => queue.put("begun", parent, writeRecord({ node: "old" }, NOTHING)));
		await (await node.begin()).run.release();
		await node.begin();
		const addChild = (key: string) => add(key, { hasOwnKey: true, parent }, { delay: HOUR });
		expect((await addChild("first")) === old).toBe(release === "0.3.0");
		expect(await addChild("second")).not.toBe(runId("second", "f"));
	},
);

it("R1 a node takes as many runs as it has slots, and one that it cannot start goes back without an attempt", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	let free = 1;
	const full = await startNode({ free: () => free });
	await expect.poll(async () => (await queue.manager.consumers.info("skein-runs", "nodes")).num_waiting).toBe(1);
	free = 0;
	const id = await add("unwanted");
	await expect.poll(async () => (await queue.deliveries()).last).toBe(1);
	const { run } = await (await startNode()).begin();
	expect([run.id, run.head.attempts, run.head.lost, full.runs]).toEqual([id, 0, undefined, []]);
	for (let count = 0; count < 50; count += 1) await add(`more ${count}`);
	const large = await startNode();
	large.allow(40);
	await expect.poll(() => large.runs.length).toBe(40);
	expect(await store.count()).toMatchObject({ running: 41, waiting: 10 });
});

it("a run that was cancelled does not begin, although a node has already received it", async (context) => {
	const { store, add, startNode } = await openNats(context);
	const ids = [await add("own", { hasOwnKey: true }), await add("keyed")];
	const node = await startNode();
	node.allow(2);
	await expect.poll(() => node.runs.length).toBe(2);
	for (const id of ids) await store.cancel(id);
	expect(await Promise.all(node.runs.map((run) => run.begin()))).toEqual([undefined, undefined]);
});

it("T4 an error does not count after the lease has lapsed", async (context) => {
	const { store, add, startNode } = await openNats(context, { lease: 60_000 });
	const clock = createVirtualClock();
	const id = await add("stalled");
	const { run } = await (await startNode({ clock })).begin();
	clock.stall(61_000);
	await run.fail({ ...run.head, failures: 1 }, NOTHING);
	expect((await store.find(id))?.status).toBe("running");
});

it("an attempt that another has replaced does not take the run away from that one", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("replaced");
	const { run } = await (await startNode()).begin();
	await queue.put("begun", id, writeRecord({ node: "other" }, NOTHING));
	await run.sleep(run.head, 60_000);
	await run.release();
	await add("next");
	expect((await (await startNode()).begin()).run.head.key).toBe("next");
	expect((await store.find(id))?.status).toBe("running");
});

it("a run whose lost attempt is older than `durable.keep` does not count as having no journal", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("lost long ago");
	const node = await startNode();
	const { run, token } = await node.begin();
	await store.addEntries(id, token, [{ group: "step", name: "charge", bytes: NOTHING }], 0);
	await queue.remove("begun", { sequence: token });
	await run.release();
	expect([run.isNew, (await node.begin()).run.isNew]).toEqual([true, false]);
});
