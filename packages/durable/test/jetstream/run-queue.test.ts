// Tests the streams on a real NATS server.
import { randomBytes } from "node:crypto";
import { jetstreamManager } from "@nats-io/jetstream";
import { connect, type NatsConnection } from "@nats-io/transport-node";
import { replicated } from "@skein/runtime/seam";
import { addLateStream, createVirtualClock, type NatsServer, startNatsLeafNode, startNatsServer } from "@skein/testkit";
import { expect, it, type TestContext, vi } from "vitest";
import { openJetStream, openQueue } from "../../src/jetstream/open-jetstream.js";
import { removeLeftovers } from "../../src/jetstream/queue-sweep.js";
import { watchSleeping } from "../../src/jetstream/run-consumers.js";
import { runId } from "../../src/run-records.js";
import { writeRecord } from "../../src/stored-record.js";
import { openNats, startNats } from "./open-nats.js";

/** For how many milliseconds an end is retained. */
const KEPT = 1_000;

it("a key stays taken after the server's window for duplicates, and is free when its run is no longer kept", async (context) => {
	const { queue, store } = await openNats(context, { keep: KEPT });
	const { manager } = queue;
	const window = 100;
	await manager.streams.update("skein-runs", { duplicate_window: window * 1e6 });
	const id = runId("a key");
	const add = () => queue.add("runs", id, writeRecord({ function: "f", key: "a key", retries: 0 }, new Uint8Array()));
	expect(await add()).toBe(true);
	// The server itself shows that its window is over: it takes a message with the same id again.
	const client = manager.jetstream();
	const mark = async () => (await client.publish(`skein.runs.${runId("mark")}`, "", { msgID: "mark" })).duplicate;
	await mark();
	await queue.remove("runs", (await queue.find("runs", runId("mark")))!);
	await expect.poll(mark).toBe(false);
	expect(await add()).toBe(false);
	const ended = performance.now();
	await store.cancel(id);
	await expect.poll(() => store.find(id), { timeout: 10_000 }).toBeUndefined();
	expect(performance.now() - ended).toBeGreaterThan(0.9 * KEPT);
});

it("a node learns of sleeping runs again after the server that notified it of them has forgotten it", async (context) => {
	const clock = createVirtualClock();
	const { queue } = await openNats(context, { clock });
	const received = new Set<string>();
	const stop = await watchSleeping(queue, ({ id }) => received.add(id));
	const { consumers } = queue.manager;
	for await (const { name } of consumers.list("skein-waits")) await consumers.delete("skein-waits", name);
	await queue.put("waits", "a", new Uint8Array(1), { due: 1 });
	clock.advance(20_000);
	await expect.poll(() => [...received]).toEqual(["a"]);
	stop();
});

it("the record of an ended run that the server has kept although it was acknowledged is removed", async (context) => {
	const [clock, server] = [createVirtualClock(), await startNats(context)];
	// Such a stream keeps all acknowledged records. A killed server does that with a few.
	const admin = await connect({ servers: server });
	await (await jetstreamManager(admin)).streams.add({
		name: "skein-runs",
		subjects: ["skein.runs.*"],
		allow_direct: true,
	});
	await admin.close();
	const { queue } = await openNats(context, { clock, server, lease: 600_000 });
	for (const id of ["running", "ended", "waiting"]) await queue.add("runs", id, new Uint8Array(1));
	const consumer = await queue.manager.jetstream().consumers.get("skein-runs", "nodes");
	await consumer.next();
	(await consumer.next())!.ack();
	await queue.add("ends", "ended", new Uint8Array(1));
	const removed = removeLeftovers(queue);
	const left = async (): Promise<readonly string[]> => {
		clock.advance(1_200_000);
		return (await queue.list("runs", 9)).map(({ id }) => id);
	};
	await expect.poll(left).toEqual(["running", "waiting"]);
	await removed;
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
		expect(names).toHaveLength(12);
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

it.for(["is removed", "is stored again"] as const)(
	"the read of a large value ends if it %s meanwhile",
	async (outcome, context) => {
		const { queue, uri } = await openNats(context);
		const other = (await openNats(context, { server: uri })).queue;
		const value = randomBytes(300_000);
		await other.putValue("arguments", "a", value);
		const request = queue.connection.request.bind(queue.connection);
		const spy = vi.spyOn(queue.connection, "request").mockImplementation(async (...args) => {
			if (`${args[0]} ${args[1]}`.includes("$O.skein-arguments.C.")) {
				spy.mockRestore();
				await (outcome === "is removed"
					? other.removeValue("arguments", "a")
					: other.putValue("arguments", "a", value));
			}
			return request(...args);
		});
		const bytes = await queue.getValue("arguments", "a");
		expect(bytes && value.equals(bytes)).toBe(outcome === "is removed" ? null : true);
	},
);

const SERVERS = [
	["a single server", () => startNatsServer()],
	["a server of a cluster", startNatsLeafNode],
] as const;

async function connectTo(start: () => Promise<NatsServer>, context: TestContext): Promise<NatsConnection> {
	const nats = await start();
	if (nats.missing !== undefined) context.skip(nats.missing);
	context.onTestFinished(() => nats.stop());
	const connection = await connect({ servers: nats.uri });
	context.onTestFinished(() => connection.close());
	return connection;
}

const openOn = (connection: NatsConnection) =>
	openQueue(connection, { clock: createVirtualClock(), keep: 600_000, lease: 600_000 });

it.for(SERVERS)(
	"a large value is stored in a bucket that another node is still creating on %s",
	async ([, start], context) => {
		const queue = await openOn(await connectTo(start, context));
		using _ = await addLateStream(queue.connection, "OBJ_skein-arguments", ["$O.skein-arguments.>"]);
		await queue.putValue("arguments", "a", Uint8Array.of(7));
		expect(await queue.getValue("arguments", "a")).toEqual(Uint8Array.of(7));
	},
);

it.for(SERVERS)(
	"a record is stored in a stream that another node is still creating on %s",
	async ([, start], context) => {
		const connection = await connectTo(start, context);
		using _ = await addLateStream(connection, "skein-notes", ["skein.notes.*"]);
		const queue = await openOn(connection);
		expect(await queue.add("notes", "a", Uint8Array.of(7))).toBe(true);
	},
);

it.for(["STREAM.CREATE", "CONSUMER.INFO"])(
	"the queue opens although a cluster ignores the first %s",
	async (api, context) => {
		const connection = await connectTo(startNatsLeafNode, context);
		const request = connection.request.bind(connection);
		connection.subscribe("ignored");
		const spy = vi.spyOn(connection, "request").mockImplementation((subject, ...rest) => {
			if (!subject.startsWith(`$JS.API.${api}.`)) return request(subject, ...rest);
			spy.mockRestore();
			return request("ignored", ...rest);
		});
		expect((await openOn(connection)).lease).toBe(600_000);
	},
);
