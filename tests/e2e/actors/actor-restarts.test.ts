// Tests what happens to actors that crash, on threads of this process and on nodes.
import { type ActorEnd, type ActorRef, createRuntime, killActor, type Runtime, stopActor, watchActor } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { AlwaysFailing, Hasty, Mortal, Phoenix } from "../fixtures/crashing.js";
import { Paused } from "../fixtures/paused-thread.js";

/** Returns the only end that a watcher gets. */
async function endOf(ref: ActorRef<unknown>): Promise<ActorEnd> {
	const ends: ActorEnd[] = [];
	for await (const end of watchActor(ref)) ends.push(end);
	expect(ends).toHaveLength(1);
	return ends[0]!;
}

describe.each(["on threads of this process", "on a node"])("an actor %s", (where) => {
	let node: NodeProcess | undefined;
	let runtime: Runtime;
	beforeAll(async () => {
		if (where === "on a node") node = await startNode("far", "tcp://127.0.0.1:0", "--entry", fixture("crashing.ts"));
		runtime = await createRuntime({
			node: { name: "program" },
			pool: { threads: node === undefined ? 1 : 0 },
			discovery: { static: node === undefined ? [] : [node.address] },
		});
	});
	afterAll(async () => {
		await runtime.shutdown();
		await node?.stop();
	});
	const spawn = () => runtime.place();

	it.each(["failLater", "rejectLater"] as const)(
		"restarts under the same reference after an error that nobody caught (%s), and its neighbour notices nothing",
		async (fail) => {
			const [actor, neighbour] = [spawn().spawnActor(Phoenix, "ann"), spawn().spawnActor(Phoenix, "bob")];
			await Promise.all([actor.add(1), neighbour.add(1)]);
			await actor[fail]();
			// The other actor on the thread responds after the error.
			while ((await actor.add(1)) !== 1);
			expect(await actor.name()).toBe("ann");
			expect(await neighbour.add(1)).toBe(2);
			await stopActor(actor);
		},
	);

	it("lives on when the error comes of a call that runs: its caller gets it", async () => {
		const actor = spawn().spawnActor(Mortal, "ann");
		await actor.add(1);
		await expect(actor.failNow()).rejects.toThrow("ann stumbles");
		killActor(actor);
	});

	it("restarts when its thread ends, as do its neighbours", async () => {
		const [actor, neighbour] = [spawn().spawnActor(Phoenix), spawn().spawnActor(Phoenix)];
		const mortal = spawn().spawnActor(Mortal);
		const ends = [actor, neighbour, mortal].map(endOf);
		expect(await Promise.all([actor.add(5), neighbour.add(6), mortal.add(7)])).toEqual([5, 6, 7]);
		await expect(actor.die()).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
		expect(await Promise.all([actor.add(1), neighbour.add(2)])).toEqual([1, 2]);
		expect(await ends[2]).toMatchObject({ reason: "lost" });
		await expect(mortal.add(1)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		await Promise.all([actor, neighbour].map((one) => stopActor(one)));
		expect(await Promise.all(ends.slice(0, 2))).toEqual([{ reason: "stopped" }, { reason: "stopped" }]);
	});

	it("ends with its error when it crashes more often than it may: exactly so often did it begin", async () => {
		const log = spawn().spawnActor(Mortal);
		await log.add(0);
		const actor = spawn().spawnActor(AlwaysFailing, log as never);
		expect(await endOf(actor)).toMatchObject({ reason: "crashed", error: new Error("as always") });
		expect(await log.add(0)).toBe(5);
		await expect(actor.hello()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		await stopActor(log);
	});

	it("takes the calls that waited when it restarts", async () => {
		const actor = spawn().spawnActor(Phoenix);
		await actor.prepareToBurn();
		const running = actor.burn();
		const waiting = [actor.add(1), actor.add(1), actor.add(1)];
		await expect(running).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		expect(await Promise.all(waiting)).toEqual([1, 2, 3]);
		await stopActor(actor);
	});

	it("tells its watchers whether it failed, and why", async () => {
		const [failing, stopped] = [spawn().spawnActor(Mortal, "ann"), spawn().spawnActor(Mortal)];
		const ends = [failing, stopped].map(endOf);
		await failing.failLater();
		await stopActor(stopped);
		expect(await Promise.all(ends)).toEqual([
			{ reason: "crashed", error: new RangeError("ann burns") },
			{ reason: "stopped" },
		]);
	});

	it.each(["wait", "spin"] as const)("responds again when a method does not stop (%s)", async (hang) => {
		const actor = spawn().spawnActor(Hasty);
		// A new thread may need more time to start than a call has.
		while ((await actor.greet().outcome()).status === "cancelled");
		expect(await actor.add()).toBe(1);
		await expect(actor[hang]()).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
		while ((await actor.greet().outcome()).status === "cancelled");
		expect(await actor.add()).toBe(1);
		await stopActor(actor);
	});

	it("is abandoned when it is killed, and its caller is notified at once", async () => {
		const [actor, neighbour] = [spawn().spawnActor(Phoenix), spawn().spawnActor(Phoenix)];
		await neighbour.add(1);
		const running = actor.endless();
		const waiting = actor.add(1);
		const end = endOf(actor);
		killActor(actor);
		expect(await end).toEqual({ reason: "killed" });
		for (const call of [running, waiting]) await expect(call).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		expect(await endOf(actor)).toEqual({ reason: "killed" });
		expect(await neighbour.add(1)).toBe(2);
		await stopActor(neighbour);
	});

	it("that is stuck ends its thread when it is killed, and its neighbours restart", async () => {
		const [actor, neighbour] = [spawn().spawnActor(Phoenix), spawn().spawnActor(Phoenix)];
		await Promise.all([actor.add(1), neighbour.add(1)]);
		const stuck = actor.stuck();
		killActor(actor);
		await expect(stuck).rejects.toThrow();
		expect(await neighbour.add(1)).toBe(1);
		await stopActor(neighbour);
	});
});

it("a call from the mailbox of a crashed actor stays ahead of later ones, although those are refused first", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const [victim, neighbour] = [runtime.place().spawnActor(Paused), runtime.place().spawnActor(Paused)];
	// A thread gets several calls at once only if their methods are known to be short.
	for (let calls = 0; calls < 100; calls += 1) await Promise.all([victim.add(0), neighbour.crashVictim()]);
	await victim.becomeVictim();
	const running = victim.endless().outcome();
	const queued = victim.add(1);
	// The messages of a caller arrive in order, so that call is now in the mailbox.
	await neighbour.add(0);
	const [, ...later] = [neighbour.crashVictim(), victim.add(1), victim.add(1)];
	expect(await Promise.all([queued, ...later])).toEqual([1, 2, 3]);
	expect(await running).toMatchObject({ status: "threw" });
});
