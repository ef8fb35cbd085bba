// Tests facts about actors that wait, are busy or have to stop, by their numbers.
import { spawn as startProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { type ActorRef, createRuntime, killActor, spawnActor, stopActor, supervise } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { Clerk } from "../fixtures/clerks.js";
import { Phoenix } from "../fixtures/crashing.js";

const MAILBOX = 10_000;

describe("on a simulated cluster", () => {
	let cluster: TestCluster;
	beforeEach(() => {
		cluster = createTestCluster({ nodes: 2, seed: 5 });
	});
	afterEach(() => cluster[Symbol.asyncDispose]());
	const run = <T>(body: () => T): T => cluster.program.run(body);
	const spawn = (): ActorRef<Clerk> => run(() => spawnActor(Clerk));

	it("a constructor may call an actor that waits for it; awaiting that call fails at the timeout", async () => {
		const host = spawn();
		expect(await host.invite(false)).toBe("good evening");
		await expect(host.invite(true)).rejects.toThrow(/did not finish within/);
		expect(await host.work()).toBe(3);
	});

	it("a supervisor kills a child that does not stop in time, and lets the others stop", async () => {
		const team = run(() =>
			supervise({ children: { busy: { actor: [Clerk], shutdown: "1s" }, calm: { actor: [Clerk], shutdown: "1s" } } }),
		);
		const { busy, calm } = team.children;
		const other = spawn().late();
		const late = busy.late();
		await calm.work();
		await stopActor(team);
		await expect(late).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		// The minute of this call is not over.
		expect(other.isFinished()).toBe(false);
		other.abort();
	});

	it("nothing is retained of calls whose callers gave up", async () => {
		const clerk = spawn();
		await clerk.work();
		const before = cluster.program.metrics().pending;
		const calls = Array.from({ length: 20 }, () => clerk.late());
		await cluster.advance("1s");
		expect(cluster.program.metrics().pending).toBe(before + 20);
		for (const call of calls) call.abort();
		killActor(clerk);
		await Promise.all(calls.map((call) => call.outcome()));
		await cluster.advance("1s");
		expect(cluster.program.metrics().pending).toBeLessThanOrEqual(before);
	});
});

it("an idle actor is not a pending call", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	await runtime.run(() => spawnActor(Clerk).work());
	expect(runtime.metrics().pending).toBe(0);
});

it("an actor with a full mailbox gets the replies to its calls, and notices of death", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const [clerk, other] = [runtime.place().spawnActor(Clerk), runtime.place().spawnActor(Clerk)];
	// A reference is sent only after its actor has started.
	await other.work();
	const following = clerk.follow(other);
	const waiting = Array.from({ length: MAILBOX }, () => clerk.work().outcome());
	await expect(clerk.work()).rejects.toMatchObject({ code: "SKEIN_ACTOR_MAILBOX_FULL" });
	expect((await following.progress.next()).value).toBe(21);
	await stopActor(other);
	expect(await following).toEqual([0, { reason: "stopped" }]);
	killActor(clerk);
	await Promise.all(waiting);
});

it("a node that stops lets its actors handle queued messages, but not forever, and they continue elsewhere", async () => {
	const open = (name: string, ...seeds: string[]) =>
		createRuntime({
			node: { name },
			transport: `memory://${name}`,
			pool: { threads: 1 },
			discovery: { static: seeds },
		});
	const first = await open("first");
	await first.ready;
	const program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [first.address] } });
	const phoenix = program.place().spawnActor(Phoenix);
	await phoenix.add(0);
	const second = await open("second", first.address);
	onTestFinished(async () => {
		for (const runtime of [program, first, second]) await runtime.shutdown();
	});
	await vi.waitFor(() => expect(program.nodes().map(({ name }) => name)).toContain("second"), 30_000);

	const waiting = Array.from({ length: 25 }, () => phoenix.slowly());
	await waiting[0];
	await first.shutdown({ grace: "1m" });
	for (const count of await Promise.all(waiting)) expect(count).toBeGreaterThan(0);
	const endless = phoenix.endless();
	const next = phoenix.add(1);
	await vi.waitFor(() => expect(endless.node).toBe("second"), 30_000);
	await second.shutdown({ grace: "100ms" });
	for (const call of [endless, next]) await expect(call).rejects.toThrow();
}, 120_000);

it("a program with an actor stays until a signal tells it to stop", async () => {
	const program = startProcess(
		process.execPath,
		[fileURLToPath(new URL("../fixtures/actor-waits.mjs", import.meta.url))],
		{
			stdio: ["ignore", "pipe", "inherit"],
		},
	);
	onTestFinished(() => void program.kill("SIGKILL"));
	const ended = once(program, "exit");
	const lines: string[] = [];
	for await (const line of createInterface(program.stdout)) {
		lines.push(line);
		if (line === "waits") program.kill("SIGTERM");
	}
	expect([lines, await ended]).toEqual([
		["waits", "told to stop"],
		[0, null],
	]);
});
