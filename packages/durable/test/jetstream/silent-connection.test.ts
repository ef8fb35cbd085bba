// Tests the store behind a proxy that stops forwarding on its connections, but accepts new ones.
import { realClock } from "@skein/kernel";
import { createVirtualClock, startProxy } from "@skein/testkit";
import { expect, it, type TestContext, vi } from "vitest";
import { openJetStream } from "../../src/jetstream/open-jetstream.js";
import { WorkRequests } from "../../src/jetstream/run-consumers.js";
import type { StreamStore } from "../../src/jetstream/stream-store.js";
import { MAX_POLL_MS } from "../../src/jetstream/streams.js";
import { openStore } from "../../src/open-store.js";
import { HOUR, NEVER, NOTHING, openNats } from "./open-nats.js";

/** The ping interval and the ping timeout. */
const DETECTION_MS = 15_000;

async function openBehindProxy(context: TestContext) {
	const direct = await openNats(context);
	const proxy = await startProxy(direct.uri, context.onTestFinished);
	const settings = { server: proxy.uri, login: {}, lease: HOUR, keep: HOUR } as Parameters<typeof openStore>[0];
	const connection = openStore(settings, undefined, createVirtualClock());
	const clock = createVirtualClock();
	const schedule = vi.spyOn(realClock, "schedule").mockImplementation((delay, fire) => clock.schedule(delay, fire));
	context.onTestFinished(async () => {
		schedule.mockRestore();
		await connection.close();
	});
	const { queue } = await connection.use(async (store) => store as StreamStore);
	const { near, far } = proxy.connections[0]!;
	return { direct, connection, queue, clock, near, far, useRealTime: () => schedule.mockRestore() };
}

it("requests and waits continue on a new connection if theirs goes silent", async (context) => {
	const { direct, connection, queue, clock, near, far, useRealTime } = await openBehindProxy(context);
	const id = await direct.add("order");
	const waits = [
		connection.use((store) => store.ended(id, NEVER)),
		connection.use((store) => store.progress(id, 0, NEVER)),
		connection.use((store) => store.output(id, 0, 0, NEVER)),
	];
	await queue.connection.flush();
	for (const socket of [near, far]) socket.pause();
	const value = connection.use((store) => (store as StreamStore).queue.putValue("arguments", "value", NOTHING));
	await direct.store.cancel(id);
	clock.advance(2 * DETECTION_MS);
	useRealTime();
	await Promise.all([...waits, value]);
	expect(queue.connection.isClosed()).toBe(true);
});

it("a connection stays open during a slow upload, and during a slow download", async (context) => {
	const { queue, clock, near, far } = await openBehindProxy(context);
	near.pause();
	queue.connection.request("unread", new Uint8Array(2 ** 19)).catch(() => undefined);
	clock.advance(2 * DETECTION_MS);
	near.resume();
	await queue.connection.flush();

	const events = queue.connection.subscribe("skein.event")[Symbol.asyncIterator]();
	await queue.connection.flush();
	// The response to the ping comes after the other messages.
	near.pause();
	for (let count = 0; count < 5; count += 1) {
		clock.advance(DETECTION_MS / 2);
		far.write("PUB skein.event 0\r\n\r\n");
		await events.next();
	}
	near.resume();
	await queue.connection.flush();
});

it("a node that waits for runs gives up its connection only after it has read all that the server sent", async (context) => {
	const clock = createVirtualClock();
	const { queue, add } = await openNats(context, { clock });
	await add("order");
	await new Promise((deliver) => {
		new WorkRequests(queue, { deliver, expire() {} }).request();
		// No socket is read meanwhile, as if the main thread were blocked.
		clock.advance(6 * MAX_POLL_MS);
		void queue.closed.then(deliver);
	});
	await queue.connection.flush();

	// This server responds to pings, but not to the request.
	vi.spyOn(queue.connection, "publish").mockImplementationOnce(() => undefined);
	new WorkRequests(queue, { deliver() {}, expire() {} }).request();
	clock.advance(2 * MAX_POLL_MS);
	await queue.connection.flush();
	expect(queue.connection.isClosed()).toBe(false);
	clock.advance(2 * MAX_POLL_MS);
	await queue.closed;
});

it("a connection on which the store cannot be opened is closed", async (context) => {
	const { queue } = await openNats(context);
	vi.spyOn(queue.connection, "request").mockRejectedValue(new Error("timeout"));
	await expect(openJetStream(queue.connection, queue)).rejects.toThrow("timeout");
	expect(queue.connection.isClosed()).toBe(true);
});
