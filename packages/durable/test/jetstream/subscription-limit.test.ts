// Tests the store on a server that limits the subscriptions of a connection.
import { once } from "node:events";
import { connectNats } from "@skein/runtime/seam";
import { startNatsServer } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";

it("a subscription beyond the server's limit causes a warning", async (context) => {
	const nats = await startNatsServer({ configuration: "max_subscriptions: 1" });
	if (nats.missing !== undefined) context.skip(nats.missing);
	onTestFinished(() => nats.stop());
	const connection = await connectNats({ address: nats.uri, login: {}, timeout: 30_000 });
	onTestFinished(() => connection.close());
	const warning = once(process, "warning");
	for (const subject of ["first", "second"]) connection.subscribe(subject);
	expect(String(await warning)).toMatch(/has refused a subscription.*maximum subscriptions exceeded/);
});
