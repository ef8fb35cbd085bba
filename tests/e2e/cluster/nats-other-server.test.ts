// Tests how a node dials a member that listens on a NATS server which the node's configuration does not name.
import { once } from "node:events";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nkeys } from "@nats-io/transport-node";
import { startNatsServer } from "@skein/testkit";
import { createRuntime, type Runtime, type SkeinConfig } from "skein";
import { callAt } from "skein/extend";
import { expect, it, onTestFinished, type TestContext } from "vitest";
import { startCutProxy } from "../../support/cut-proxy.js";
import { answer } from "../fixtures/plain-tasks.mjs";

const POLL = { timeout: 60_000 };

/** A second address of a server. It records what clients send there. */
async function startRecorder(target: number): Promise<{ readonly port: number; readonly text: () => string }> {
	let text = "";
	const server = createServer((near) => {
		const far = connect(target, "127.0.0.1");
		for (const socket of [near, far]) socket.on("error", () => [near, far].map((one) => one.destroy()));
		near.on("data", (bytes) => (text += bytes.toString("latin1")));
		near.pipe(far).pipe(near);
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	return { port: (server.address() as AddressInfo).port, text: () => text };
}

async function startNode(name: string, config: SkeinConfig): Promise<Runtime> {
	const limits = { pingInterval: "500ms", idleTimeout: "4s" } as const;
	const node = await createRuntime({ node: { name }, pool: { threads: 1 }, limits, ...config });
	onTestFinished(() => node.shutdown());
	return node;
}

/** Node a has lost its server, and so its link to c. Both still have a TCP link to b, so c stays a member. */
async function loseLink({ skip }: TestContext, nats: NonNullable<SkeinConfig["nats"]>) {
	const server = await startNatsServer();
	if (server.missing !== undefined) skip(server.missing);
	onTestFinished(() => server.stop());
	const [own, other] = [await startCutProxy(server.port), await startRecorder(server.port)];
	onTestFinished(() => own.close());
	const discovery = { static: [(await startNode("b", { transport: "tcp://127.0.0.1:0" })).address] };
	await startNode("c", { transport: `nats://127.0.0.1:${other.port}/c`, discovery });
	const a = await startNode("a", { transport: `nats://127.0.0.1:${own.port}/a`, discovery, nats });
	const stateOfC = () => a.cluster().nodes.find(({ name }) => name === "c")?.state;
	const callC = () => a.run(() => callAt({ node: "c" }).spawnFn(answer)).outcome();
	await expect.poll(stateOfC, POLL).toBe("met");
	own.cut("silent");
	await expect.poll(stateOfC, POLL).toBe("known");
	return { own, other, stateOfC, callC };
}

it("a node does not send its credentials there, and gets the link back through its own server (W121)", async (context) => {
	using directory = mkdtempDisposableSync(join(tmpdir(), "skein-test-"));
	const credentials = join(directory.path, "a.creds");
	const block = (name: string, text: string) => `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n`;
	const seed = Buffer.from(nkeys.createUser().getSeed()).toString();
	writeFileSync(credentials, block("NATS USER JWT", "token-of-a") + block("USER NKEY SEED", seed));
	const { own, other, stateOfC, callC } = await loseLink(context, { credentials });

	const { status } = await callC();
	expect(other.text().match(/"jwt":"[^"]*"/g)).toBeNull();
	expect(status).toBe("threw");
	own.heal();
	await expect.poll(stateOfC, POLL).toBe("met");
	expect(await callC()).toMatchObject({ status: "ok", value: 42 });
}, 120_000);

it("a node without credentials dials it there if its own server fails", async (context) => {
	const { own, callC } = await loseLink(context, {});
	expect(await callC()).toMatchObject({ status: "ok", value: 42 });
	// The node stops sooner if it reaches its server.
	own.heal();
}, 120_000);
