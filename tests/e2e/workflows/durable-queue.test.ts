// Tests what holds for the whole queue of durable calls, on a real NATS server with nodes in this process.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { jetstreamManager } from "@nats-io/jetstream";
import { Objm } from "@nats-io/obj";
import { connect } from "@nats-io/transport-node";
import { findNatsServer, type NatsServer, startNatsCluster, startNatsServer, unpackNatsServer } from "@skein/testkit";
import { createRuntime, type Runtime } from "skein";
import { durable, durableRun } from "skein/durable";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { startCutProxy } from "../../support/cut-proxy.js";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, startNode } from "../../support/start-node.js";
import { doubleText, measureChild, refuseText, sendSlowly } from "../fixtures/invoices.js";

/** For how many seconds a server is away. */
const AWAY = Number(process.env.SKEIN_TEST_OUTAGE_SECONDS ?? 3);

let server: NatsServer;
let runtime: Runtime;
let folder: string;

beforeAll(async () => {
	server = await startNatsServer();
	folder = mkdtempSync(join(tmpdir(), "skein-queue-"));
	runtime = await createRuntime({ node: { name: "a" }, pool: { threads: 1 }, durable: { server: server.uri } });
});
beforeEach((context) => {
	if (server.missing !== undefined) context.skip(server.missing);
});
afterAll(async () => {
	await runtime.shutdown();
	await server.stop();
	rmSync(folder, { recursive: true, force: true });
});

const command = (...args: string[]) => runCommand(process.execPath, [CLI, "durable", ...args, "--server", server.uri]);

it("a drained queue keeps all calls, finishes those that run, and starts no others before it is resumed", () =>
	runtime.run(async () => {
		const log = join(folder, "drained.log");
		const gate = join(folder, "gate");
		const first = await durable().spawnFn(sendSlowly, log, gate);
		await expect.poll(() => existsSync(log)).toBe(true);
		expect(await command("drain", "--timeout", "1ms")).toMatchObject({
			code: 1,
			stdout: "",
			stderr: expect.stringContaining("runs are still running after 1ms"),
		});
		expect((await command("list")).stderr).toContain("the queue is drained");
		const drained = command("drain");
		const later = [
			await durable().spawnFn(sendSlowly, log, gate),
			await durable({ priority: 1 }).spawnFn(sendSlowly, log, gate),
		];
		writeFileSync(gate, "");
		expect((await drained).stdout).toContain("no durable run is running");
		expect(await first.result()).toBe("a");
		expect(readFileSync(log, "utf8")).toBe("begun on a\ndone on a\n");
		await command("resume");
		expect(await Promise.all(later.map((run) => run.result()))).toEqual(["a", "a"]);
	}));

it("arguments and results can be larger than a message of the server", () =>
	runtime.run(async () => {
		const page = "ü".repeat(1_000_000);
		const run = await durable({ key: "large" }).spawnFn(doubleText, page);
		const again = await durable({ key: "large" }).spawnFn(doubleText, page);
		expect(await again.result()).toBe(page + page);
		expect(await run.status()).toBe("completed");
		const failed = await durable().spawnFn(refuseText, page);
		await expect(failed.result()).rejects.toThrow("characters are too many");
		// Only the arguments of the failed run are retained, because it can be retried.
		const connection = await connect({ servers: server.uri });
		const kept = async () => (await (await new Objm(connection).open("skein-arguments")).list()).length;
		await expect.poll(kept).toBe(1);
		expect((await command("show", failed.id)).stdout).toContain("üüü");
		expect(await failed.cancel()).toBe(false);
		await expect.poll(kept).toBe(0);
		await connection.close();
	}));

it("a parent gets the result of its child although it is larger than a message of the server", () =>
	runtime.run(async () => {
		const parent = await durable().spawnFn(measureChild, join(folder, "large.log"), 750_000);
		expect(await parent.result()).toBe(1_500_000);
	}));

it("a parent gets the result of its child although reading it takes longer than a run waits before it is parked", async () => {
	const far = await startNatsServer();
	const slow = await startCutProxy(Number(new URL(far.uri).port), 400_000);
	const node = await createRuntime({ pool: { threads: 1 }, durable: { server: `nats://127.0.0.1:${slow.port}` } });
	onTestFinished(async () => {
		await node.shutdown();
		slow.close();
		await far.stop();
	});
	const log = join(folder, "slow.log");
	const parent = await node.run(() => durable().spawnFn(measureChild, log, 350_000));
	expect(await node.run(() => parent.result())).toBe(700_000);
	// It may have been parked once before the child had ended.
	expect(readFileSync(log, "utf8")).toMatch(/^(started\n){1,2}$/);
});

it("calls that the server has no capacity for are refused, and those before them are kept", async () => {
	const small = await startNatsServer();
	const other = await createRuntime({ pool: { threads: 0 }, durable: { server: small.uri } });
	await other.run(async () => {
		const store = (text: string) => durable({ delay: "1h" }).spawnFn(doubleText, text);
		const first = await store("first");
		const full = expect.objectContaining({ code: "SKEIN_DURABLE_FULL" });
		await expect(store("x".repeat(70_000_000))).rejects.toEqual(full);
		const fill = async (): Promise<never> => {
			for (;;) await store("x".repeat(400_000));
		};
		await expect(fill()).rejects.toEqual(full);
		expect(await first.status()).toBe("sleeping");
	});
	await other.shutdown();
	await small.stop();
});

it(
	`calls go on after their server was away for ${AWAY} s`,
	async () => {
		const own = await startNatsServer();
		const other = await createRuntime({ pool: { threads: 1 }, durable: { server: own.uri, lease: "2s" } });
		const log = join(folder, "away.log");
		const gate = join(folder, "back");
		await other.run(async () => {
			const running = await durable().spawnFn(sendSlowly, log, gate);
			const sleeping = await durable({ delay: "1s" }).spawnFn(doubleText, "later ");
			const waited = running.result();
			await expect.poll(() => existsSync(log)).toBe(true);
			await own.kill();
			// This run ends, and these calls are made, while the server is away.
			writeFileSync(gate, "");
			const numbers = Array.from({ length: 20 }, (_, number) => String(number));
			const made = numbers.map((number) => durable({ key: number }).spawnFn(doubleText, number));
			await wait(1_000 * AWAY);
			await own.restart();
			expect(await waited).toBe(other.nodes()[0]!.name);
			expect(await sleeping.result()).toBe("later later ");
			const results = await Promise.all(made.map(async (call) => (await call).result()));
			expect(results).toEqual(numbers.map((number) => number + number));
		});
		await other.shutdown();
		await own.stop();
	},
	1_000 * AWAY + 120_000,
);

it("a node ends within its grace although its server is silent and a run has ended meanwhile", async () => {
	const own = await startNatsServer();
	const node = await createRuntime({ pool: { threads: 1 }, durable: { server: own.uri } });
	const [log, gate] = [join(folder, "silent.log"), join(folder, "silent")];
	await node.run(() => durable().spawnFn(sendSlowly, log, gate));
	await expect.poll(() => existsSync(log)).toBe(true);
	own.freeze(true);
	writeFileSync(gate, "");
	await expect.poll(() => readFileSync(log, "utf8")).toContain("done on");
	// Unlike the time that passes, the time in which the event loop waits does not grow on a slow machine.
	const before = performance.eventLoopUtilization();
	await node.shutdown({ grace: "1s" });
	expect(performance.eventLoopUtilization(before).idle).toBeLessThan(5_000);
	own.freeze(false);
	await own.stop();
});

it("when two nodes believe that they have a run, the first end counts", async () => {
	const own = await startNatsServer();
	vi.stubEnv("SKEIN_DURABLE_SERVER", own.uri);
	vi.stubEnv("SKEIN_DURABLE_LEASE", "2s");
	const log = join(folder, "two.log");
	const gate = join(folder, "two");
	const lines = (): string[] => (existsSync(log) ? readFileSync(log, "utf8").split("\n") : []);
	const start = (name: string) => startNode(name, "tcp://127.0.0.1:0", "--entry", fixture("invoices.ts"));
	await using first = await start("first");
	const other = await createRuntime({ pool: { threads: 0 }, durable: { server: own.uri } });
	await other.run(async () => {
		const run = await durable().spawnFn(sendSlowly, log, gate);
		await expect.poll(lines).toContain("begun on first");
		first.child.kill("SIGSTOP");
		await using _second = await start("second");
		await expect.poll(lines).toContain("begun on second");
		writeFileSync(gate, "");
		expect(await run.result()).toBe("second");
		first.child.kill("SIGCONT");
		await expect.poll(lines).toContain("done on first");
		await first.stop();
		expect(await durableRun(run.id).result()).toBe("second");
	});
	await other.shutdown();
	await own.stop();
	vi.unstubAllEnvs();
});

it.concurrent.for([
	["the installed version", findNatsServer],
	["version 2.11 or later", unpackNatsServer],
] as const)(
	"three servers of %s keep three copies, and continue when the named one is lost",
	async ([name, find], t) => {
		const { expect } = t;
		const servers = await startNatsCluster(find() ?? t.skip(`missing nats-server of ${name}`));
		t.onTestFinished(async () => void (await Promise.all(servers.map((one) => one.stop()))));
		const uris = servers.map(({ uri }) => uri);
		const connection = await connect({ servers: uris[1]! });
		// Before the servers know each other, they keep only one copy.
		const probe = { name: "probe", subjects: ["probe"], num_replicas: 3 };
		await vi.waitFor(async () => (await jetstreamManager(connection, { timeout: 1_000 })).streams.add(probe), 60_000);
		const other = await createRuntime({ pool: { threads: 1 }, durable: { server: uris[0]! } });
		const page = "x".repeat(600_000);
		const id = await other.run(async () => {
			const alike = await Promise.all(Array.from({ length: 10 }, () => durable({ key: "k" }).spawnFn(doubleText, "a")));
			expect(await Promise.all(alike.map((one) => one.result()))).toEqual(alike.map(() => "aa"));
			const run = await durable({ delay: "1h" }).spawnFn(doubleText, page);
			const manager = await jetstreamManager(connection);
			for (const stream of ["skein-runs", "skein-waits", "OBJ_skein-arguments"])
				expect((await manager.streams.info(stream)).config.num_replicas).toBe(3);
			await connection.close();
			// It is the one that the program has named.
			await servers[0]!.kill();
			expect(await run.status()).toBe("sleeping");
			expect(await (await durable().spawnFn(doubleText, page)).result()).toBe(page + page);
			return run.id;
		});
		await other.shutdown();
		// A program that starts now needs the addresses of the others.
		const server = `nats://${servers.map(({ port }) => `127.0.0.1:${port}`).join(",")}`;
		const late = await createRuntime({ pool: { threads: 0 }, durable: { server } });
		expect(await late.run(() => durableRun(id).status())).toBe("sleeping");
		await late.shutdown();
	},
);
