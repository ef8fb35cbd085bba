// Tests states on a cluster of three real NATS servers: those that are installed, and those of version 2.11 or later.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import {
	findNatsServer,
	type NatsServer,
	startNatsCluster,
	stateStoreConformance,
	unpackNatsServer,
} from "@skein/testkit";
import { afterAll, beforeAll, describe, it, vi } from "vitest";
import { openStore } from "../../src/state/open-store.js";

const text = (value: string): Uint8Array => Buffer.from(value);
const open = (store: string) => openStore({ store, login: {} });

describe.concurrent.each([
	["the installed version", findNatsServer()],
	["version 2.11 or later", unpackNatsServer()],
])("with %s", (version, program) => {
	const missing = program === undefined ? `missing nats-server of ${version}` : undefined;
	let servers: NatsServer[] = [];
	async function manage<T>(ask: (manager: Awaited<ReturnType<typeof jetstreamManager>>) => Promise<T>): Promise<T> {
		const connection = await connect({ servers: servers[1]!.uri });
		try {
			return await vi.waitFor(async () => ask(await jetstreamManager(connection, { timeout: 1_000 })), 60_000);
		} finally {
			await connection.close();
		}
	}
	beforeAll(async () => {
		if (missing !== undefined) return;
		servers = await startNatsCluster(program);
		// Before the servers know each other, they keep only one copy.
		await manage(({ streams }) => streams.add({ name: "probe", subjects: ["probe"], num_replicas: 3 }));
	});
	afterAll(() => Promise.all(servers.map((server) => server.stop())));

	describe("a cluster", { concurrent: false }, () => {
		let opened = 0;
		if (program !== undefined && /v2\.\d\./.test(execFileSync(program, ["--version"], { encoding: "utf8" })))
			it("that lets two writers win is named in a warning", async ({ expect }) => {
				const warned = once(process, "warning");
				const store = await open(servers[0]!.uri);
				await store.load("any");
				expect(String(await warned)).toMatch(/a NATS 2\.\d\.\d+ cluster may accept two concurrent writes to/);
				await store.close();
			});
		else stateStoreConformance({ describe, it }, "it", { open: () => open(servers[opened++ % 3]!.uri), missing });

		it("gives the last write to every reader at once", async ({ expect, skip }) => {
			if (missing !== undefined) skip(missing);
			const stores = await Promise.all(servers.map(({ uri }) => open(uri)));
			for (let revision = 0, turn = 0; turn < 100; turn += 1) {
				revision = (await stores[turn % 3]!.save("turns", text(String(turn)), revision))!;
				const read = await Promise.all(stores.map(async (store) => (await store.load("turns"))?.revision));
				expect(read).toEqual([revision, revision, revision]);
			}
			await Promise.all(stores.map((store) => store.close()));
		});

		it("keeps three copies, and continues without its leader, which the address names first", async (context) => {
			if (missing !== undefined) context.skip(missing);
			const { expect } = context;
			const { config, cluster } = await manage(({ streams }) => streams.info("KV_skein-state"));
			expect(config.num_replicas).toBe(3);
			const leader = servers[Number(cluster!.leader!.slice(1))]!;
			const others = servers.filter((server) => server !== leader).map(({ port }) => `127.0.0.1:${port}`);
			const early = await open(leader.uri);
			const first = await early.save("kept", text("one"), 0);
			await leader.kill();
			const second = await early.save("kept", text("two"), first!);
			const late = await open([leader.uri, ...others].join(","));
			expect(await late.load("kept")).toMatchObject({ revision: second, bytes: Uint8Array.from(text("two")) });
			await Promise.all([early.close(), late.close()]);
		});
	});
});
