// Tests the wait for a stream that another client is still creating, on a real NATS server.
import { type JetStreamClient, jetstream, jetstreamManager } from "@nats-io/jetstream";
import { startNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { connectNats } from "../src/service/connect-nats.js";
import { untilListening } from "../src/service/jetstream-requests.js";

it("resolves when the stream accepts writes, and stores nothing", async ({ skip }) => {
	const server = await startNatsServer();
	if (server.missing !== undefined) skip(server.missing);
	onTestFinished(() => server.stop());
	const connection = await connectNats({ address: server.uri, login: {}, timeout: 60_000 });
	onTestFinished(() => connection.close());
	const { streams } = await jetstreamManager(connection);
	await streams.add({ name: "late", subjects: ["elsewhere"] });
	const client = jetstream(connection);
	const publish = client.publish.bind(client);
	const probes = vi.spyOn(client, "publish").mockImplementationOnce(async (...probe) => {
		try {
			return await publish(...probe);
		} finally {
			await streams.update("late", { subjects: ["late.*"] });
		}
	});
	await untilListening(client, "late.probe", 60_000);
	expect(probes).toHaveBeenCalledTimes(2);
	expect((await publish("late.first", "")).seq).toBe(1);
});

it("makes no further attempt after its timeout", async () => {
	const publish = vi.fn(() => Promise.reject(Object.assign(new Error(), { name: "JetStreamNotEnabled" })));
	await untilListening({ publish } as unknown as JetStreamClient, "late.probe", 0);
	expect(publish).toHaveBeenCalledOnce();
});
