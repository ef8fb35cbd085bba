// Tests a partition from a node whose Unix socket its peer cannot see, as between two containers of a pod.
import { mkdtempDisposableSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, createRuntime, type SkeinConfig } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { startCutProxy } from "../../support/cut-proxy.js";
import { Logged } from "../fixtures/logged-actor.js";

const POLL = { timeout: 60_000 };

const startNode = (name: string, config: SkeinConfig) =>
	createRuntime({
		node: { name },
		pool: { threads: 1 },
		secret: "the secret of this test",
		limits: { pingInterval: "500ms", idleTimeout: "4s" },
		cluster: { split: { strategy: "keep-majority" } },
		...config,
	});

it("a silent node does not count as crashed because its socket is missing on this machine", async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), "skein-test-"));
	// This is a loopback address, but Skein does not recognise it as one, so it assumes that peers are elsewhere.
	await using b = await startNode("b", { transport: "tcp://127.1:0" });
	const proxy = await startCutProxy(Number(b.address.split(":").at(-1)));
	onTestFinished(() => proxy.close());
	const socket = join(directory.path, "a.sock");
	const discovery = { static: [`tcp://127.0.0.1:${proxy.port}`] };
	await using _a = await startNode("a", { transport: `unix://${socket}`, discovery });
	await expect.poll(() => b.nodes()[1], POLL).toMatchObject({ beatPort: expect.any(Number) });
	// Another container does not have this file.
	rmSync(socket);

	proxy.cut("silent");
	await expect.poll(() => b.nodes().length, POLL).toBe(1);
	// In a tie, the side of a continues.
	const asked = b.run(async () => actorOf(Logged, join(directory.path, "log")).node());
	await expect(asked).rejects.toMatchObject({ code: "SKEIN_CLUSTER_SPLIT" });
	proxy.heal();
}, 120_000);
