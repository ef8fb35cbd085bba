// Tests how the store for states opens its bucket, on a real NATS server.
import { connect, NatsConnectionImpl } from "@nats-io/transport-node";
import { addLateStream, startNatsLeafNode, startNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { openNatsStore } from "../src/state/nats-store.js";

it.for([
	["a single server", () => startNatsServer()],
	["a server of a cluster", startNatsLeafNode],
] as const)(
	"a state is the first record of a bucket that another node is still creating on %s",
	async ([, start], { skip }) => {
		const nats = await start();
		if (nats.missing !== undefined) skip(nats.missing);
		onTestFinished(() => nats.stop());
		const other = await connect({ servers: nats.uri });
		onTestFinished(() => other.close());
		const requests = vi.spyOn(NatsConnectionImpl.prototype, "request");
		onTestFinished(() => requests.mockRestore());
		using _ = await addLateStream(other, "KV_skein-state", ["$KV.skein-state.>"]);
		const store = openNatsStore({ address: nats.uri, login: {} });
		onTestFinished(() => store.close());
		expect(await store.save("a", Uint8Array.of(7), 0)).toBe(1);
		// A cluster ignores a request that comes too early, so its retry would follow a timeout.
		expect(requests.mock.calls.filter(([subject]) => subject === "$KV.skein-state.a")).toHaveLength(1);
	},
);
