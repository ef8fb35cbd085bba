// Tests that the workflow runs that 0.3.0 has left on a NATS server open as they are.
import { startNatsServer } from "@skein/testkit";
import { it } from "vitest";
import { expectRunsToFinish, fillStore, shopProject } from "../support/stored-workflows.js";

/** Building a release takes minutes on a slow machine, once. */
const timeout = 900_000;

it("runs of each kind that 0.3.0 has stored on NATS continue where they were, and a failed one can be retried", {
	timeout,
}, async (context) => {
	const nats = await startNatsServer();
	context.onTestFinished(() => nats.stop());
	if (nats.missing !== undefined) context.skip(nats.missing);
	const env = { SKEIN_DURABLE_SERVER: nats.uri };
	using shop = shopProject();
	await shop.install("0.3.0");
	await fillStore(shop, env);
	await shop.install("current");
	await expectRunsToFinish(shop, env);
});
