// Tests a peer that is frozen while its connections stay open. Other nodes must still be able to stop and to make
// calls.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterAll, afterEach, expect, it } from "vitest";
import { occupyThreads } from "../../support/occupy-threads.js";
import { runCommand } from "../../support/run-command.js";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { sleep } from "../fixtures/functions.js";

/** This is much longer than a test may take. */
const LONG_TIMEOUTS = { SKEIN_LIMITS_IDLE_TIMEOUT: "10m", SKEIN_LIMITS_HANDSHAKE_TIMEOUT: "10m" };
const directory = mkdtempSync(join(tmpdir(), "skein-stop-"));
let nodes: NodeProcess[] = [];
let program: Runtime | undefined;

async function start(name: string, ...flags: string[]): Promise<NodeProcess> {
	Object.assign(process.env, LONG_TIMEOUTS);
	const starting = startNode(name, `unix://${join(directory, name)}`, ...flags);
	for (const key of Object.keys(LONG_TIMEOUTS)) delete process.env[key];
	nodes.push(await starting);
	return nodes.at(-1)!;
}

afterEach(async () => {
	await Promise.all(nodes.map((node) => node.kill()));
	await program?.shutdown();
	[nodes, program] = [[], undefined];
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it("a node that is told to stop ends although a peer is stalled", async () => {
	const node = await start("a");
	const peer = await start("b", "--seed", node.address);
	peer.child.kill("SIGSTOP");
	expect(await node.stop()).toBe(0);
});

it("a program that waits for its runtime to shut down ends with code 0, whichever peer is stalled", async () => {
	const { address, child } = await start("a");
	child.kill("SIGSTOP");
	const { code, stdout } = await runCommand(process.execPath, [fixture("stops-early.mjs")], {
		env: { ...LONG_TIMEOUTS, SKEIN_DISCOVERY_STATIC: address },
	});
	expect({ code, stdout }).toEqual({ code: 0, stdout: "stopped\n" });
});

it("a node that is stalled gets no new calls once it has not responded to two pings", async () => {
	const [a, b] = [await start("a"), await start("b")];
	program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: [a.address, b.address] },
		limits: { pingInterval: "200ms", idleTimeout: "10m" },
	});
	const runtime = program;
	b.child.kill("SIGSTOP");
	await expect.poll(() => runtime.nodes().find(({ name }) => name === "b")?.busy, { timeout: 30_000 }).toBe(true);
	const places = await Promise.all(Array.from({ length: 100 }, () => runtime.spawnFn(sleep, 1)));
	expect(new Set(places)).toEqual(new Set(["a"]));
	b.child.kill("SIGCONT");
	await expect.poll(() => runtime.nodes().find(({ name }) => name === "b")?.busy, { timeout: 30_000 }).toBe(false);
	expect(await occupyThreads(runtime, 2)).toEqual(["a", "b"]);
});
