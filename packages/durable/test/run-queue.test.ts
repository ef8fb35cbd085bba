// Tests requests for work on a real NATS server.
import { getEventListeners } from "node:events";
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { replicated } from "@skein/runtime/seam";
import { createVirtualClock, startNatsServer } from "@skein/testkit";
import { expect, it } from "vitest";
import type { JetStreamQueue } from "../src/jetstream/jetstream-queue.js";
import { openJetStream } from "../src/jetstream/open-jetstream.js";
import { runControl } from "../src/run-control.js";
import { runId } from "../src/run-records.js";
import { writeRecord } from "../src/stored-record.js";
import { openNatsQueue } from "./open-nats-queue.js";

/** For how many milliseconds an end is kept. */
const KEPT = 1_000;

it("a request for work that ends with its connection leaves nothing behind", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	const server = openNatsQueue(nats);
	const { signal } = new AbortController();
	await server.use(async (queue) => {
		const taken = expect(queue.take(signal)).rejects.toThrow("closed");
		expect(getEventListeners(signal, "abort")).toHaveLength(1);
		await (queue as JetStreamQueue).connection.close();
		await taken;
	});
	expect(getEventListeners(signal, "abort")).toEqual([]);
	await server.close();
	await nats.stop();
});

it("a run that was cancelled does not begin, although a node has already received it", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	const server = openNatsQueue(nats);
	await server.use(async (queue) => {
		const [cancelled, other] = ["one", "two"].map((key) => runId(key));
		const record = writeRecord({ function: "f", key: "k", hasOwnKey: true, retries: 0 }, new Uint8Array());
		for (const id of [cancelled!, other!]) await queue.add("runs", id, record);
		expect((await queue.take(new AbortController().signal))?.id).toBe(cancelled);
		await runControl.cancel(queue, cancelled!);
		expect(await queue.beginFirst(cancelled!, record)).toBeUndefined();
		expect(await queue.beginFirst(other!, record)).toBeGreaterThan(0);
		expect(await queue.beginFirst(other!, record)).toBeUndefined();
	});
	await server.close();
	await nats.stop();
});

it("a key stays taken after the server's window for duplicates, and is free when its run is no longer kept", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	const server = openNatsQueue(nats, { keep: KEPT });
	await server.use(async (queue) => {
		const window = 100;
		const manager = await jetstreamManager((queue as JetStreamQueue).connection);
		await manager.streams.update("skein-runs", { duplicate_window: window * 1e6 });
		const id = runId("a key");
		const add = () => queue.add("runs", id, writeRecord({ function: "f", key: "a key", retries: 0 }, new Uint8Array()));
		expect(await add()).toBe(true);
		// The server itself shows that its window is over: it takes a message with the same id again.
		const client = manager.jetstream();
		const mark = async () => (await client.publish(`skein.runs.${runId("mark")}`, "", { msgID: "mark" })).duplicate;
		await mark();
		await queue.clear("runs", runId("mark"));
		await expect.poll(mark).toBe(false);
		expect(await add()).toBe(false);
		const ended = performance.now();
		await runControl.cancel(queue, id);
		await expect.poll(() => queue.has(id)).toBe(false);
		expect(performance.now() - ended).toBeGreaterThan(0.9 * KEPT);
	});
	await server.close();
	await nats.stop();
});

it("a node hears of sleeping runs again after the server that told it of them has forgotten it", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	const [clock, connection] = [createVirtualClock(), await connect({ servers: nats.uri })];
	const queue = await openJetStream(connection, { clock, keep: 60_000, lease: 10_000 });
	const heard = new Set<string>();
	const stop = await queue.watchSleeping(({ id }) => heard.add(id));
	const { consumers } = await jetstreamManager(connection);
	for await (const { name } of consumers.list("skein-waits")) await consumers.delete("skein-waits", name);
	await queue.put("waits", "a", new Uint8Array(1), { due: 1 });
	clock.advance(20_000);
	await expect.poll(() => [...heard]).toEqual(["a"]);
	stop();
	await queue.close();
	await nats.stop();
});

it("the record of an ended run that the server has kept although it was acknowledged is removed", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	const [clock, connection] = [createVirtualClock(), await connect({ servers: nats.uri })];
	// Such a stream keeps all acknowledged records. A killed server does that with a few.
	const { streams } = await jetstreamManager(connection);
	await streams.add({ name: "skein-runs", subjects: ["skein.runs.*"], allow_direct: true });
	const queue = await openJetStream(connection, { clock, keep: 600_000, lease: 600_000 });
	const { signal } = new AbortController();
	for (const id of ["running", "ended", "waiting"]) await queue.add("runs", id, new Uint8Array(1));
	await queue.take(signal);
	(await queue.take(signal))!.done();
	await queue.add("ends", "ended", new Uint8Array(1));
	queue.removeLeftovers();
	const left = async (): Promise<readonly string[]> => {
		clock.advance(1_200_000);
		return (await queue.list("runs", 9)).map(({ id }) => id);
	};
	await expect.poll(left).toEqual(["running", "waiting"]);
	await queue.close();
	await nats.stop();
});

it("nodes that start together on a new server all open the queue", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	const options = { clock: createVirtualClock(), keep: 600_000, lease: 600_000 };
	const admin = await connect({ servers: nats.uri });
	const { streams } = await jetstreamManager(admin);
	// The race in the server shows in only a few rounds, so the next test provokes its error.
	for (let round = 0; round < 20; round += 1) {
		const connections = await Promise.all(Array.from({ length: 6 }, () => connect({ servers: nats.uri })));
		const queues = await Promise.all(connections.map((connection) => openJetStream(connection, options)));
		await Promise.all(queues.map((queue) => queue.close()));
		const names = await streams.names().next();
		expect(names).toHaveLength(9);
		for (const name of names) await streams.delete(name);
	}
	await admin.close();
});

it("a stream is created although the first attempt reports an overlap", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	const connection = await connect({ servers: nats.uri });
	const { streams } = await jetstreamManager(connection);
	await streams.add({ name: "first", subjects: ["runs.*"] });
	const create = () =>
		streams.add({ name: "second", subjects: ["runs.*"] }).catch(async (error: unknown) => {
			await streams.delete("first");
			throw error;
		});
	expect((await replicated(connection, create)).config.name).toBe("second");
	await connection.close();
});

it("a foreign stream with a subject of the queue is reported", async (context) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) return context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	const connection = await connect({ servers: nats.uri });
	await (await jetstreamManager(connection)).streams.add({ name: "foreign", subjects: ["skein.runs.>"] });
	const options = { clock: createVirtualClock(), keep: 600_000, lease: 600_000 };
	await expect(openJetStream(connection, options)).rejects.toThrow("subjects overlap");
	await connection.close();
});
