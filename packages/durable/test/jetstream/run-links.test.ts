// Tests what a run and the runs that it has called mean for each other. The server is a real one.
import { expect, it, vi } from "vitest";
import { removeRemains } from "../../src/jetstream/queue-sweep.js";
import { runEnds } from "../../src/jetstream/run-ends.js";
import { noteId } from "../../src/jetstream/run-notes.js";
import type { NewRun } from "../../src/run-store.js";
import { valueBytes, writeRecord } from "../../src/stored-record.js";
import { type Begun, HOUR, NEVER, NOTHING, type OpenNats, openNats, pauseBefore } from "./open-nats.js";

it("a cancel reaches the own children that the journal does not have yet", async (context) => {
	const { queue, store, add, startNode } = await openNats(context);
	const node = await startNode();
	const parent = await add("campaign");
	await node.begin();
	const addChild = (key: string, delay = 0) => add(key, { hasOwnKey: true, parent }, { delay });
	const children = [await addChild("sleeps"), await addChild("waits"), await addChild("delayed", HOUR)];
	const { run } = await node.begin();
	await run.sleep(run.head, HOUR);
	await store.cancel(parent);
	const statuses = await Promise.all(children.map(async (id) => (await store.find(id))?.status));
	expect(statuses).toEqual(["cancelled", "cancelled", "sleeping"]);
	expect(await queue.list("links", 9)).toEqual([]);
});

it("a child is cancelled if its parent is cancelled while the child is being stored", async (context) => {
	const { store, add } = await openNats(context);
	const parent = await add("campaign");
	pauseBefore("runs", () => store.cancel(parent));
	const child = await add("mail", { hasOwnKey: true, parent });
	expect((await store.find(child))?.status).toBe("cancelled");
});

/** Starts a run that makes one call with a key. */
async function startCaller(
	nats: OpenNats,
	name: string,
	key: string,
	more: Partial<NewRun> = {},
): Promise<Begun & { readonly called: string }> {
	const parent = await nats.add(name);
	const begun = await (await nats.startNode()).begin();
	const called = await nats.add(key, { parent }, more);
	const bytes = valueBytes.ofResult({ run: called, isOwn: false });
	await nats.store.addEntries(parent, begun.token, [{ group: "call", name: 0, bytes }], 0);
	return { ...begun, called };
}

/** Does what the server does after `durable.keep`. */
async function expire({ queue }: OpenNats, id: string): Promise<void> {
	await expect.poll(() => queue.find("runs", id)).toBeUndefined();
	await queue.remove("ends", (await queue.find("ends", id))!);
}

it.for(["before", "after"])(
	"the end of a run stays until the last run has ended that got it by its key %s that end",
	async (when, context) => {
		const nats = await openNats(context);
		const id = await nats.add("report");
		const { run } = await (await nats.startNode()).begin();
		if (when === "after") await run.complete(Buffer.from("kept"), false);
		const callers = [await startCaller(nats, "first", "report"), await startCaller(nats, "second", "report")];
		if (when === "before") await run.complete(Buffer.from("kept"), false);
		await expire(nats, id);
		for (const caller of callers) {
			await removeRemains(nats.queue, NEVER);
			expect(Buffer.from((await nats.store.ended(id, NEVER)).bytes).toString()).toBe("kept");
			await caller.run.complete(NOTHING, true);
		}
		expect([await nats.store.find(id), await nats.queue.list("links", 9)]).toEqual([undefined, []]);
	},
);

it("the end of a debounced run stays for a caller whose call a later one has replaced", async (context) => {
	const nats = await openNats(context);
	const debounced = { isDebounced: true, delay: HOUR } as const;
	const { run: caller, called } = await startCaller(nats, "caller", "search", debounced);
	expect(await nats.add("search", {}, debounced)).toBe(called);
	await nats.store.retry(called);
	await (await (await nats.startNode()).begin()).run.complete(NOTHING, false);
	await expire(nats, called);
	expect((await nats.store.find(called))?.status).toBe("completed");
	// The caller's node is lost before it has cleaned up.
	await nats.queue.add("ends", caller.id, writeRecord({ status: "completed" }, NOTHING));
	await removeRemains(nats.queue, NEVER);
	expect([await nats.store.find(called), await nats.queue.list("links", 9)]).toEqual([undefined, []]);
});

it("a key is free after durable.keep, and a caller of its earlier run still gets that one's end", async (context) => {
	const nats = await openNats(context);
	const { called } = await startCaller(nats, "caller", "report");
	await (await (await nats.startNode()).begin()).run.complete(NOTHING, false);
	await expire(nats, called);
	const [next, same] = await Promise.all([nats.add("report"), nats.add("report")]);
	expect([same, await nats.add("report"), ...(await nats.store.findByKey("report"))]).toEqual([next, next, next]);
	expect(await Promise.all([called, next].map(async (id) => (await nats.store.find(id))?.status))).toEqual([
		"completed",
		"waiting",
	]);
});

it.for([{}, { priority: 1 }])(
	"a child with %j runs if it is retried while its failure is being retained",
	async (head, context) => {
		const { queue, store, add, startNode } = await openNats(context);
		const node = await startNode();
		const parent = await add("campaign");
		await node.begin();
		const child = await add("mail", { hasOwnKey: true, parent, ...head });
		const { run } = await node.begin();
		pauseBefore("notes", async () => {
			await store.retry(child);
			// The node takes the run before the copy of its old end is removed.
			vi.spyOn(runEnds, "removeCopy").mockResolvedValueOnce();
		});
		await run.fail({ ...run.head, failures: 1, attempts: 1 }, NOTHING);
		expect(await queue.find("notes", noteId("end", child))).toBeDefined();
		expect((await node.begin()).run.id).toBe(child);
	},
);

it.for([{}, { priority: 1 }])(
	"a retried child with %j has not ended, although a late copy of its failure is stored",
	async (head, context) => {
		const { store, add, startNode } = await openNats(context);
		const node = await startNode();
		const parent = await add("campaign");
		await node.begin();
		const child = await add("mail", { hasOwnKey: true, parent, ...head });
		const { run } = await node.begin();
		pauseBefore("notes", async () => {
			await store.retry(child);
			// The node is lost before it has removed the copy.
			vi.spyOn(runEnds, "removeCopy").mockResolvedValueOnce();
		});
		await run.fail({ ...run.head, failures: 1, attempts: 1 }, NOTHING);
		expect(await store.endTimes([child])).toEqual([]);
		const end = store.ended(child, NEVER);
		await (await node.begin()).run.complete(NOTHING, false);
		expect((await end).status).toBe("completed");
	},
);

it("the failure of a child stays for its parent after durable.keep, even if the child is dismissed", async (context) => {
	const nats = await openNats(context);
	const node = await nats.startNode();
	const parent = await nats.add("campaign");
	await node.begin();
	const child = await nats.add("mail", { hasOwnKey: true, parent });
	const { run } = await node.begin();
	await run.fail(run.head, Buffer.from("bounced"));
	await expire(nats, child);
	const error = async (): Promise<string> => Buffer.from((await nats.store.ended(child, NEVER)).bytes).toString();
	expect(await error()).toBe("bounced");
	await nats.store.cancel(child);
	expect(await error()).toBe("bounced");
});
