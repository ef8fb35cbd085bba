// Links through a real server between nodes that have a secret or certificates.
import { connect } from "@nats-io/transport-node";
import type { Link } from "@skein/kernel";
import { startNatsServer } from "@skein/testkit";
import { createTrust } from "@skein/transport";
import { createNatsTransport } from "@skein/transport-nats";
import { afterAll, afterEach, beforeEach, describe, expect, it, type TestContext, vi } from "vitest";
import { callFrame, createSetup, listenTo, until } from "../support/nodes.js";

const SECRET = "marker of a secret over nats";
const server = await startNatsServer();
afterAll(() => server.stop());

const warnings: string[] = [];
beforeEach((context: TestContext) => {
	if (server.missing !== undefined) context.skip(server.missing);
	warnings.length = 0;
	vi.spyOn(process, "emitWarning").mockImplementation((warning) => void warnings.push(String(warning)));
});
afterEach(() => void vi.restoreAllMocks());

const transportOf = (secret?: string) =>
	createNatsTransport({ trust: createTrust(secret === undefined ? {} : { secret: { secret, cluster: "skein" } }) });

async function listen(secret?: string) {
	const links: Link[] = [];
	const listener = await transportOf(secret).listen(server.uri, createSetup("far"), (link) => links.push(link));
	return { listener, links };
}

describe("nodes with one secret", () => {
	it("link, and the server can neither read nor replay their messages (W190)", async () => {
		const spy = await connect({ servers: server.uri });
		const seen: { subject: string; data: Uint8Array; reply: string }[] = [];
		spy.subscribe("skein.>", {
			callback: (_, { subject, data, reply = "" }) => void seen.push({ subject, data, reply }),
		});
		await spy.flush();
		const { listener, links } = await listen(SECRET);
		const near = await transportOf(SECRET).dial(listener.address, createSetup("name-of-near"));
		await until("a link", () => links.length === 1);
		const calls = listenTo(links[0]!);
		for (let call = 0; call < 100; call += 1) near.send(callFrame(call, 1_000), 0, 1_032);
		await until("all frames", () => calls.length === 100);
		expect([near.identity, links[0]!.identity]).toEqual(["secret", "secret"]);
		await spy.flush();
		const all = Buffer.concat(seen.map(({ data }) => data));
		expect([all.length > 100_000, all.includes("name-of-near"), all.includes("SKN1")]).toEqual([true, false, false]);
		for (const { subject, data, reply } of seen) spy.publish(subject, data, { reply });
		await spy.flush();
		await near.close();
		expect(await links[0]!.closed).toEqual({});
		expect([calls.length, links.length]).toEqual([100, 1]);
		await listener.close();
		await spy.close();
	});
});

describe("a node on the same server", () => {
	it.each([
		["a different secret", "another secret over nats", SECRET, /a different `secret`/, /it has a different secret/],
		["no secret", undefined, SECRET, /secret/, /it does not use TLS/],
		["a secret, at one without", SECRET, undefined, /secret/, /it uses TLS, but this node has no `secret`/],
	])("with %s gets no link, and both sides are notified", async (_, near, far, atNear, atFar) => {
		const { listener, links } = await listen(far);
		await expect(transportOf(near).dial(listener.address, createSetup("near"))).rejects.toThrow(atNear);
		await until("a warning", () => warnings.length > 0);
		expect([links.length, warnings]).toEqual([0, [expect.stringMatching(atFar)]]);
		expect(warnings.join()).not.toMatch(/marker/);
		await listener.close();
	});
});

it("a node listens although a dial of its own fails while its keys are being prepared", async () => {
	const trust = createTrust({ secret: { secret: SECRET, cluster: "skein" } })!;
	await trust.ready();
	const transport = createNatsTransport({ trust });
	const failed = transport.dial(`${server.uri}/nobody`, createSetup("near")).catch((error: unknown) => error);
	const ready = vi.spyOn(trust, "ready").mockImplementation(async () => void (await failed));
	const listener = await transport.listen(server.uri, createSetup("near"), () => undefined);
	expect(await failed).toMatchObject({ code: "SKEIN_TRANSPORT_UNREACHABLE" });
	expect(ready).toHaveBeenCalledOnce();
	await (await transportOf(SECRET).dial(listener.address, createSetup("other"))).close();
	await listener.close();
});
