// Tests a network partition with `lease-majority`, with real threads, sockets and a NATS server.
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startNatsServer } from "@skein/testkit";
import { actorOf, createRuntime, type Runtime } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { startCutProxy } from "../../support/cut-proxy.js";
import { Logged } from "../fixtures/logged-actor.js";

const POLL = { timeout: 60_000 };

const startNode = (name: string, port: number, leasePort: number): Promise<Runtime> =>
	createRuntime({
		node: { name },
		pool: { threads: 1 },
		transport: `nats://skein:secret@127.0.0.1:${port}`,
		limits: { pingInterval: "500ms", idleTimeout: "5s" },
		cluster: { split: { strategy: "lease-majority", lease: `nats://skein:secret@127.0.0.1:${leasePort}` } },
	});
const ask = (from: Runtime, key: string): Promise<string> => from.run(async () => actorOf(Logged, key).node());

it("the smaller side that gets the lease restarts an actor after the other side has stopped it", async ({ skip }) => {
	// A node has no login for the address that the other side uses, so it cannot dial around the proxy.
	const server = await startNatsServer({ configuration: "authorization { user: skein, password: secret }" });
	if (server.missing !== undefined) skip(server.missing);
	onTestFinished(() => server.stop());
	const proxy = await startCutProxy(server.port);
	onTestFinished(() => proxy.close());
	using logs = mkdtempDisposableSync(join(tmpdir(), "skein-test-"));
	// The proxy carries the links of c, and the lease requests of a and b.
	await using a = await startNode("a", server.port, proxy.port);
	await using b = await startNode("b", server.port, proxy.port);
	await using c = await startNode("c", proxy.port, server.port);
	await expect.poll(() => [a, b, c].map((one) => one.nodes().length), POLL).toEqual([3, 3, 3]);
	const keys = Array.from({ length: 12 }, (_, at) => join(logs.path, `${at}`));
	const hosts = await Promise.all(keys.map((key) => ask(a, key)));
	const host = hosts.find((name) => name !== "c")!;
	const key = keys[hosts.indexOf(host)]!;

	proxy.cut("silent");
	await expect.poll(() => c.nodes().length, POLL).toBe(1);
	expect(await ask(c, key)).toBe("c");
	expect(readFileSync(key, "utf8")).toBe(`start on ${host}\nstop on ${host}\nstart on c\n`);
	for (const loser of [a, b]) await expect(ask(loser, key)).rejects.toMatchObject({ code: "SKEIN_CLUSTER_SPLIT" });
	// The nodes stop sooner if they reach their server.
	proxy.heal();
}, 120_000);
