// Tests fencing after `durable.keep`, when the record of an attempt has expired.
import { expect, it } from "vitest";
import { type Begun, HOUR, NOTHING, type OpenNats, openNats, pauseBefore } from "./open-nats.js";

const STEP = { group: "step", name: "charge", bytes: NOTHING } as const;
const HEADS = { plain: {}, ranked: { priority: 1 } };

/** Does what the server does after `durable.keep`. */
async function expire({ queue }: OpenNats): Promise<void> {
	for (const name of ["skein-ends", "skein-begun"]) await queue.manager.streams.purge(name);
}

/** Returns which kinds of writes were stored. */
async function write({ queue }: OpenNats, { run, token, store }: Begun): Promise<string[]> {
	await store.addEntries(run.id, token, [STEP], 0);
	await store.addOutput(run.id, token, "stream", [{ offset: 0, bytes: NOTHING }]);
	await run.report(NOTHING);
	const streams = ["steps", "output", "progress"] as const;
	const records = await Promise.all(streams.map((stream) => queue.find(stream, run.id)));
	return streams.filter((_, index) => records[index] !== undefined);
}

it.for(["plain", "ranked"] as const)(
	"the latest attempt at a %s run writes, through any node",
	async (kind, context) => {
		const nats = await openNats(context);
		const node = await nats.startNode();
		for (const through of [{}, { store: nats.store }]) {
			await nats.add(`order ${"store" in through}`, HEADS[kind]);
			const attempt = await node.begin();
			await expire(nats);
			expect(await write(nats, { ...attempt, ...through })).toEqual(["steps", "output", "progress"]);
		}
	},
);

it.for(["plain", "ranked"] as const)(
	"an attempt at a %s run that has ended writes nothing, also not into the next run with its key",
	async (kind, context) => {
		const nats = await openNats(context);
		const id = await nats.add("order", HEADS[kind]);
		const stale = await (await nats.startNode()).begin();
		const elsewhere = { ...stale, store: nats.store };
		await nats.store.cancel(id);
		await expire(nats);
		expect([await write(nats, stale), await write(nats, elsewhere)]).toEqual([[], []]);
		await nats.add("order", HEADS[kind]);
		expect([await write(nats, stale), await write(nats, elsewhere)]).toEqual([[], []]);
		await (await nats.startNode()).begin();
		await expire(nats);
		expect(await write(nats, stale)).toEqual([]);
	},
);

it.for(["begun", "ends"] as const)(
	"a result whose write to %s was interrupted does not end the next run with its key",
	async (stream, context) => {
		const nats = await openNats(context);
		const id = await nats.add("order");
		const { run, token, store } = await (await nats.startNode()).begin();
		await store.addEntries(id, token, [STEP], 0);
		pauseBefore(stream, async () => {
			await nats.store.cancel(id);
			await expire(nats);
			await nats.add("order", {}, { delay: HOUR });
			throw new Error("the connection was closed");
		});
		await run.complete(NOTHING, true);
		expect([(await nats.store.find(id))?.status, await nats.queue.find("begun", id)]).toEqual(["sleeping", undefined]);
	},
);
