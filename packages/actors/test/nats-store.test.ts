// Tests how the store for states opens its bucket, on a real NATS server.
import { connect } from "@nats-io/transport-node";
import { addLateStream, startNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { openNatsStore } from "../src/state/nats-store.js";

it("a state is the first record of a bucket that another node is still creating", async ({ skip }) => {
	const nats = await startNatsServer();
	if (nats.missing !== undefined) skip(nats.missing);
	onTestFinished(() => nats.stop());
	const other = await connect({ servers: nats.uri });
	onTestFinished(() => other.close());
	using _ = await addLateStream(other, "KV_skein-state", ["$KV.skein-state.>"]);
	const store = openNatsStore({ address: nats.uri, login: {} });
	onTestFinished(() => store.close());
	expect(await store.save("a", Uint8Array.of(7), 0)).toBe(1);
});
