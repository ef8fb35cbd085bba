// Tests that a node that was paused does no harm to a run that another node has taken over (T6).
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { RunQueue } from "../../src/jetstream/run-queue.js";
import type { ClaimedRun } from "../../src/run-store.js";
import { writeRecord } from "../../src/stored-record.js";
import { type Begun, HOUR, NOTHING, type OpenNats, openNats, pauseBefore, type TestNode } from "./open-nats.js";

const STEP = { group: "step", name: "charge", bytes: NOTHING } as const;

function receive(node: TestNode): Promise<ClaimedRun> {
	node.allow(1);
	return vi.waitUntil(() => node.runs.shift(), { timeout: 20_000, interval: 5 });
}

/** Ends the lease of the first run in the queue, and begins that run on a new node. */
const takeOver = async (nats: OpenNats): Promise<Begun> => (await nextNode(nats)).begin();

function nextNode({ queue, startNode }: OpenNats): Promise<TestNode> {
	queue.connection.publish("$JS.ACK.skein-runs.nodes.1.1.1.0.0", "-NAK");
	return startNode();
}

async function completeElsewhere(nats: OpenNats): Promise<void> {
	const { run, token } = await takeOver(nats);
	await nats.store.addEntries(run.id, token, [STEP], 0);
	await run.complete(NOTHING, true);
	await run.release();
}

it("a run that completes while a node is about to begin it is not restarted", async (context) => {
	const nats = await openNats(context);
	const id = await nats.add("order");
	const run = await receive(await nats.startNode());
	pauseBefore("begun", () => completeElsewhere(nats));
	expect(await run.begin()).toBeUndefined();
	await run.release();
	expect((await nats.store.history(id))?.journal).toMatchObject([{ name: "charge" }]);
});

it("a delivery that a node reads late does not replace the attempt of a later one", async (context) => {
	const nats = await openNats(context);
	const id = await nats.add("order", { hasOwnKey: true });
	const late = await receive(await nats.startNode());
	const { run } = await takeOver(nats);
	expect(await late.begin()).toBeUndefined();
	await late.release();
	await run.complete(NOTHING, false);
	expect((await nats.store.find(id))?.status).toBe("completed");
});

it("a run does not begin after its lease has lapsed, because a node of 0.3.0 may have it", async (context) => {
	const { add, startNode } = await openNats(context);
	const clock = createVirtualClock();
	await add("order");
	const run = await receive(await startNode({ clock }));
	clock.stall(HOUR + 1);
	expect(await run.begin()).toBeUndefined();
});

it("a first entry is refused if the run has completed while it was on its way", async (context) => {
	const clock = createVirtualClock();
	const nats = await openNats(context, { clock });
	const id = await nats.add("order");
	const { token } = await (await nats.startNode()).begin();
	pauseBefore("steps", () => completeElsewhere(nats).then(() => clock.stall(HOUR)));
	expect(await nats.store.addEntries(id, token, [STEP], 0)).toBeUndefined();
});

const OUTCOMES = {
	sleep: (run: ClaimedRun) => run.sleep(run.head, 9 * HOUR),
	park: (run: ClaimedRun) => run.park(run.head, { why: "waits", until: undefined, signal: 0, runs: [] }),
	restart: (run: ClaimedRun) => run.restart(run.head, Uint8Array.of(1)),
	fail: (run: ClaimedRun) => run.fail(run.head, NOTHING),
};

it.for([
	["sleep", "waits"],
	["park", "waits"],
	["restart", "waits"],
	["fail", "failed"],
	["fail", "ends"],
] as const)(
	"if an outage interrupts a %s before its write to %s, it is dropped once another node has continued the run",
	async ([outcome, stream], context) => {
		const nats = await openNats(context);
		const id = await nats.add("order");
		const { run } = await (await nats.startNode()).begin();
		let latest: unknown;
		const read = () => Promise.all([nats.store.find(id), nats.queue.find("waits", id), nats.queue.find("ends", id)]);
		pauseBefore(stream, async () => {
			const next = (await takeOver(nats)).run;
			await next.sleep(next.head, HOUR);
			latest = await read();
			throw new Error("the connection was closed");
		});
		await OUTCOMES[outcome](run);
		expect(await read()).toEqual(latest);
	},
);

it("a ranked run whose park is repeated is woken by a signal that came before it", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const id = await add("order", { priority: 1 });
	const node = await startNode();
	const { run } = await node.begin();
	await store.signal(id, { name: "paid", bytes: NOTHING });
	pauseBefore("waits", async () => {
		await queue.put("waits", id, writeRecord({ ...run.head, isParked: true, due: Date.now() + HOUR }, NOTHING), {
			due: Date.now() + HOUR,
		});
		throw new Error("the connection was closed");
	});
	await OUTCOMES.park(run);
	expect((await node.begin()).run.id).toBe(id);
});

it("a run whose failure was dropped halfway is not listed as failed, and stays completed", async (context) => {
	const nats = await openNats(context);
	const { queue, store } = nats;
	const id = await nats.add("order");
	const { run } = await (await nats.startNode()).begin();
	let next!: Begun;
	pauseBefore("ends", async () => {
		next = await takeOver(nats);
		throw new Error("the connection was closed");
	});
	await OUTCOMES.fail(run);
	expect.soft((await store.list({ status: "failed", limit: 9 })).runs).toEqual([]);
	await next.run.complete(NOTHING, false).then(() => next.run.release());
	await expect.poll(() => queue.find("runs", id)).toBeUndefined();
	await queue.remove("ends", (await queue.find("ends", id))!);
	expect(await store.find(id)).toBeUndefined();
});

it("a first attempt that was cut off for longer than `durable.keep` does not revive its run", async (context) => {
	const nats = await openNats(context);
	const { queue, store } = nats;
	const id = await nats.add("order", { hasOwnKey: true });
	const { run } = await (await nats.startNode()).begin();
	await completeElsewhere(nats);
	await expect.poll(() => queue.find("runs", id)).toBeUndefined();
	for (const stream of ["ends", "begun"] as const) await queue.remove(stream, (await queue.find(stream, id))!);
	await OUTCOMES.sleep(run);
	expect(await store.find(id)).toBeUndefined();
});

it("a failure that a lost node has stored halfway is no longer counted once the run continues", async (context) => {
	const nats = await openNats(context);
	const id = await nats.add("order");
	const { run } = await (await nats.startNode()).begin();
	await nats.queue.put("failed", id, writeRecord(run.head, NOTHING));
	await takeOver(nats);
	expect(await nats.store.count()).toMatchObject({ running: 1, failed: 0 });
});

it("a node that was paused in the middle of a failure does not end the run", async (context) => {
	const nats = await openNats(context);
	const clock = createVirtualClock();
	const id = await nats.add("order");
	const { run } = await (await nats.startNode({ clock })).begin();
	pauseBefore("failed", async () => clock.stall(HOUR + 1));
	await OUTCOMES.fail(run);
	await OUTCOMES.sleep((await takeOver(nats)).run);
	expect([(await nats.store.find(id))?.status, (await nats.store.count()).failed]).toEqual(["sleeping", 0]);
});

it.for(["has taken", "has begun"] as const)(
	"a run can be retried if its node has ended it as failed when the next node %s it",
	async (moment, context) => {
		const nats = await openNats(context);
		const id = await nats.add("order");
		const { run } = await (await nats.startNode()).begin();
		pauseBefore("ends", () => (moment === "has begun" ? takeOver(nats) : nextNode(nats).then(receive)));
		await OUTCOMES.fail(run);
		expect((await nats.store.count()).failed).toBe(1);
		await nats.store.retry(id);
	},
);

it("a run that fails without beginning is listed once, so that a concurrent listing finds it", async (context) => {
	const nats = await openNats(context);
	await nats.add("order");
	await (await nats.startNode()).begin();
	const run = await receive(await nextNode(nats));
	await OUTCOMES.fail(run);
	expect((await nats.queue.find("failed", run.id))?.sequence).toBe(1);
});

it("a run that fails without beginning can be retried although an earlier attempt continues meanwhile", async (context) => {
	const nats = await openNats(context);
	const clock = createVirtualClock();
	const id = await nats.add("order", { lost: 1 });
	const earlier = await receive(await nats.startNode({ clock }));
	const { find } = RunQueue.prototype;
	let failing: Promise<void> | undefined;
	const spy = vi.spyOn(RunQueue.prototype, "find").mockImplementation(async function (this: RunQueue, ...args) {
		if (args[0] === "failed") {
			spy.mockRestore();
			clock.stall(HOUR + 1);
			const run = await receive(await nextNode(nats));
			await new Promise<void>((proceed) => {
				pauseBefore("ends", () => Promise.all([proceed(), begun]));
				failing = OUTCOMES.fail(run);
			});
		}
		return find.apply(this, args);
	});
	const begun = earlier.begin();
	await begun.then(() => failing);
	await nats.store.retry(id);
});

it("a run that a paused node fails without beginning can be retried although the next node has begun it", async (context) => {
	const nats = await openNats(context);
	const clock = createVirtualClock();
	const id = await nats.add("order");
	const run = await receive(await nats.startNode({ clock }));
	pauseBefore("ends", () => takeOver(nats).then(() => clock.stall(HOUR + 1)));
	await OUTCOMES.fail(run);
	await nats.store.retry(id);
});

it("a result that comes after a paused node has ended the run as failed leaves its arguments and journal", async (context) => {
	const nats = await openNats(context);
	const args = Buffer.alloc(600_000, 1);
	const id = await nats.add("order", {}, { args });
	const { run, token } = await (await nats.startNode()).begin();
	await nats.store.addEntries(id, token, [STEP], 0);
	pauseBefore("ends", async () => {
		const next = await takeOver(nats);
		pauseBefore("failed", () => next.run.complete(NOTHING, true));
	});
	await OUTCOMES.fail(run);
	const history = await nats.store.history(id);
	expect([history?.args.length, history?.journal.length]).toEqual([args.length, 1]);
});
