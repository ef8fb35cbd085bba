// Kills a node that listens on an address other than loopback. This file has a network namespace of its own.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actorOf, createRuntime } from "skein";
import { expect, it, onTestFinished, vi } from "vitest";
import { fixture, startNode } from "../../support/start-node.js";
import { Turnstile } from "../fixtures/carts.js";

const secret = "only-for-the-test-of-failover-0123456789";
/** A node that cannot rule out a network partition waits twice this long. */
const idleTimeout = "1h";

const pass = (keys: readonly string[]) => Promise.all(keys.map((key) => actorOf(Turnstile, key).pass()));

it("no key waits for the failure detector when the address of a killed node refuses connections", async () => {
	const directory = await mkdtemp(join(tmpdir(), "skein-failover-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	onTestFinished(() => void vi.unstubAllEnvs());
	vi.stubEnv("SKEIN_ACTORS_STORE", `file:${directory}`);
	vi.stubEnv("SKEIN_SECRET", secret);
	vi.stubEnv("SKEIN_LIMITS_IDLE_TIMEOUT", idleTimeout);
	const start = async (name: string, ...flags: string[]) => {
		const node = await startNode(name, "tcp://10.78.0.1:0", "--entry", fixture("carts.ts"), ...flags);
		onTestFinished(() => node.kill());
		return node;
	};
	// In a cluster of two nodes, neither would wait.
	const a = await start("a");
	const others = await Promise.all(["b", "c"].map((name) => start(name, "--seed", a.address)));
	const discovery = { static: [a, ...others].map(({ address }) => address) };
	await using program = await createRuntime({ pool: { threads: 0 }, discovery, secret, limits: { idleTimeout } });
	await program.run(async () => {
		const [keys, homes]: [string[], string[]] = [[], []];
		while (new Set(homes).size < 3) {
			const more = Array.from({ length: 30 }, (_, at) => `key ${keys.length + at}`);
			keys.push(...more);
			homes.push(...(await pass(more)).map(({ node }) => node));
		}
		const lost = keys.filter((_, at) => homes[at] === "a");
		const spared = keys.filter((key) => !lost.includes(key));
		const unused = keys.map((key) => `new ${key}`);

		const events = program.events();
		await a.kill();
		// These calls start before the loss is known. About a third of the keys have their directory entries on `a`.
		const [ofSpared, ofUnused] = await Promise.all([pass(spared), pass(unused)]);
		expect(ofSpared).toEqual(homes.filter((node) => node !== "a").map((node) => ({ node, count: 2 })));
		expect(ofUnused).toMatchObject(unused.map(() => ({ count: 1 })));

		// A call that is sent to `a` before this fails, because it may have run.
		for await (const { kind } of events) if (kind === "lost") break;
		expect(await pass(lost)).toEqual(lost.map(() => ({ node: expect.stringMatching(/^[bc]$/), count: 1 })));
	});
});
