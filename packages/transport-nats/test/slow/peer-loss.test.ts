// While another client subscribes to all subjects, a NATS server never reports that a node has gone.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "@nats-io/transport-node";
import { type NatsServer, startNatsServer } from "@skein/testkit";
import { createNatsTransport } from "@skein/transport-nats";
import { afterEach, expect, it, type TestContext } from "vitest";
import { createSetup, listenTo } from "../support/nodes.js";

const FAR = `
	import { createNatsTransport } from "@skein/transport-nats";
	import { defaultLinkLimits as limits, PROTOCOL_VERSION } from "@skein/transport";
	const hello = () => ({
		protocol: PROTOCOL_VERSION, features: [], instance: "far", functions: [], maxFrame: limits.maxFrame, address: "",
		node: { name: "far", labels: {}, taints: [], capacity: {}, threads: 1 }, state: { free: {}, running: 0, draining: false },
	});
	const attach = (link) => link.attach({ onFrames() {}, onControl() {}, onAllSent() {} });
	const listener = await createNatsTransport().listen(process.argv[1], { limits, hello }, attach);
	console.log(listener.address);
	setInterval(() => {}, 1_000);
`;

const ends: (() => unknown)[] = [];
afterEach(async () => {
	for (const end of ends.splice(0).reverse()) await end();
});

async function start({ skip }: TestContext, configuration: string): Promise<NatsServer> {
	const server = await startNatsServer({ configuration });
	if (server.missing !== undefined) skip(server.missing);
	ends.push(() => server.stop());
	const other = await connect({ servers: server.uri, user: "all", pass: "p" });
	ends.push(() => other.close());
	other.subscribe(">", { callback: () => undefined });
	await other.flush();
	return server;
}

/** Links to a node in a process of its own, ends that process, and returns why the link ends. */
async function loseNode(server: NatsServer, idleTimeout: number): Promise<Error | undefined> {
	const uri = server.uri.replace("//", "//node:p@");
	const child: ChildProcess = spawn(process.execPath, ["--input-type=module", "-e", FAR, "--", uri], {
		cwd: import.meta.dirname,
		stdio: ["ignore", "pipe", "inherit"],
	});
	ends.push(() => child.kill("SIGKILL"));
	const [address] = (await once(child.stdout!.setEncoding("utf8"), "data")) as [string];
	const limits = { pingInterval: 100, idleTimeout };
	const link = await createNatsTransport().dial(
		`${uri}${new URL(address.trim()).pathname}`,
		createSetup("near", limits),
	);
	listenTo(link);
	child.kill("SIGKILL");
	return (await link.closed).error;
}

const users = (rights: string) =>
	`authorization { users: [ { user: all, password: p }, { user: node, password: p${rights} } ] }`;

it("a killed node is declared lost long before the idle timeout, because the server is asked (W191)", async (context) => {
	const server = await start(context, users(""));
	const error = await loseNode(server, 600_000);
	expect(error).toMatchObject({ cause: { message: "the peer has been disconnected from the server for 3000 ms" } });
});

it("a node that may not ask the server learns it from the idle timeout (W191)", async (context) => {
	const server = await start(context, users(`, permissions: { publish: "skein.>", subscribe: "skein.>" }`));
	const error = await loseNode(server, 1_000);
	expect(error).toMatchObject({ message: expect.stringMatching(/silent|1000 ms/) });
});
