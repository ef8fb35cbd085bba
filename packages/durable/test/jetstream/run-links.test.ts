// Tests what a run and the runs that it has called mean for each other. The server is a real one.
import { expect, it } from "vitest";
import { HOUR, openNats, pauseBefore } from "./open-nats.js";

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
