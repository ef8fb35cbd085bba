// Tests two cases in which a NATS server gives wrong or no information about a node. It closes the connection of a node that
// does not read. If another client subscribes to all subjects, it no longer reports that a node is gone.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { connect, type NatsConnection } from "@nats-io/transport-node";
import { type NatsServer, startNatsServer } from "@skein/testkit";
import { createRuntime, type JoinHandle, type Runtime } from "skein";
import { afterEach, expect, it, type TestContext } from "vitest";
import { fixture } from "../../support/start-node.js";
import { answer, untilStopped } from "../fixtures/plain-tasks.mjs";

let server: NatsServer;
let other: NatsConnection;
let node: ChildProcess;
let program: Runtime;

/** Starts a server with another client on it, a node, and a program that has a task on the node. */
async function start({ skip }: TestContext, configuration = ""): Promise<{ readonly task: JoinHandle<unknown> }> {
	server = await startNatsServer({ configuration });
	if (server.missing !== undefined) skip(server.missing);
	other = await connect({ servers: server.uri });
	node = fork(fixture("busy-node.mjs"), [server.uri], { stdio: ["ignore", "inherit", "inherit", "ipc"], execArgv: [] });
	await once(node, "message");
	program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		transport: server.uri,
		limits: { pingInterval: "100ms", idleTimeout: "10m" },
	});
	expect(await program.spawnFn(answer)).toBe(42);
	while (!program.nodes().some((one) => (one as { beatPort?: number }).beatPort !== undefined)) await turn();
	const task = program.spawnFn(untilStopped);
	while (task.status !== "running") await turn();
	return { task };
}

afterEach(async () => {
	await program?.shutdown();
	node?.kill("SIGKILL");
	await other?.close();
	await server?.stop();
});

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it("a busy node keeps its tasks when the server closes its connection, because it does not read (W105)", async (context) => {
	const { task } = await start(context, 'write_deadline: "100ms"');
	// This is longer than the time in which a node without a connection must come back.
	node.send(5_000);
	const over = once(node, "message");
	for (let i = 0; i < 32; i += 1) other.publish("skein.here", new Uint8Array(1_000_000));
	await over;
	expect(await program.spawnFn(answer)).toBe(42);
	expect(task.status).toBe("running");
	task.abort();
	expect(await task.outcome()).toEqual({ status: "cancelled" });
});

it("a killed node is declared lost before the idle timeout, although a client subscribes to all subjects (W191)", async (context) => {
	const { task } = await start(context);
	other.subscribe(">", { callback: () => undefined });
	await other.flush();
	node.kill("SIGKILL");
	expect(await task.outcome()).toEqual({ status: "lost", mayHaveRun: true });
});
