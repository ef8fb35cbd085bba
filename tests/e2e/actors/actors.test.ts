// Tests actors on threads of this process and on nodes.
import { fileURLToPath } from "node:url";
import { createRuntime, type Runtime, stopActor, tell, watchActor } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { addTo, Counter, countAlone, Group, Numbers, Unknown } from "../fixtures/rooms.js";

it("a program runs its chat rooms on three nodes", async () => {
	const { stdout, stderr, code } = await runCommand(process.execPath, [
		CLI,
		"run",
		fixture("chat-rooms.ts"),
		"--nodes",
		"3",
	]);
	const room = (topic: string) => `${topic}: lines 1 2 3 4 5 6 7 8 9, then "11 host: good night"`;
	expect([stderr, stdout.split("\n"), code]).toEqual([
		"",
		[room("lobby"), room("garden"), room("kitchen"), "3 rooms on 3 node(s)", ""],
		0,
	]);
});

describe.each(["on threads of this process", "on a node"])("an actor %s", (where) => {
	let node: NodeProcess | undefined;
	let runtime: Runtime;
	beforeAll(async () => {
		if (where === "on a node") node = await startNode("far", "tcp://127.0.0.1:0", "--entry", fixture("rooms.ts"));
		runtime = await createRuntime({
			node: { name: "program" },
			pool: { threads: node === undefined ? 2 : 0 },
			discovery: { static: node === undefined ? [] : [node.address] },
		});
	});
	afterAll(async () => {
		await runtime.shutdown();
		await node?.stop();
	});
	const spawn = () => runtime.place();

	it("handles one message at a time, in order, before it has started, too", async () => {
		const counter = spawn().spawnActor(Counter, 5);
		const answers = [counter.add(1), ...Array.from({ length: 20 }, () => counter.slowly()), counter.add(10)];
		expect(await Promise.all(answers)).toEqual([6, ...Array.from({ length: 20 }, (_, i) => 7 + i), 36]);
		expect(await counter.where()).toBe(node === undefined ? "program" : "far");
	});

	it("can be told, stopped and watched", async () => {
		const counter = spawn().spawnActor(Counter, 0);
		tell(counter).add(5);
		expect(await counter.add(1)).toBe(6);
		const end = watchActor(counter).next();
		await stopActor(counter);
		await stopActor(counter);
		expect(await end).toEqual({ done: false, value: { reason: "stopped" } });
		await expect(counter.add(1)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		tell(counter).add(1);
	});

	it("is an argument and a result, of functions and of actors", async () => {
		const counter = spawn().spawnActor(Counter, 1);
		const group = spawn().spawnActor(Group);
		await group.join(await runtime.spawnFn(addTo, counter, 2));
		await group.join(counter);
		expect(await group.addToAll(10)).toEqual([13, 23]);
		const first = await group.first();
		expect(await runtime.run(() => first.add(0))).toBe(23);
		expect(await runtime.spawnFn(countAlone)).toBe(42);
	});

	it("streams what an async generator yields, or a plain one", async () => {
		const seen: number[] = [];
		const numbers = spawn().spawnActor(Numbers);
		for await (const value of numbers.upTo(4)) seen.push(value);
		for await (const value of numbers.downFrom(2)) seen.push(value);
		expect(seen).toEqual([0, 1, 2, 3, 2, 1]);
	});

	it("whose constructor throws gives that error to every call", async () => {
		const bad = spawn().spawnActor(Counter, -1);
		for (const call of [bad.add(1), bad.where()]) await expect(call).rejects.toThrow("a counter begins at 0 or more");
	});

	it("shows no getters, and no methods that are not public", async () => {
		const counter = spawn().spawnActor(Counter, 1) as unknown as Record<string, () => Promise<unknown>>;
		for (const name of ["secret", "count", "toString", "hasOwnProperty", "none"])
			await expect(counter[name]!()).rejects.toThrow(`Counter has no public method "${name}"`);
	});

	it("that is gone with its thread reports that at once, and its neighbours live on", async () => {
		const [one, two] = [spawn().spawnActor(Counter, 0), spawn().spawnActor(Counter, 0)];
		await Promise.all([one.add(1), two.add(1)]);
		const end = watchActor(one).next();
		await expect(one.die()).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
		expect((await end).value).toMatchObject({ reason: "lost" });
		await expect(one.add(1)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	});
});

it("a class that was not declared is refused with what to write", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	expect(() => runtime.place().spawnActor(Unknown)).toThrow(
		/Write @actor\(\) above the class or actor\(Unknown\) below it/,
	);
});

it("an actor does not make Node follow the promises of the program, which would slow them all down", async () => {
	const alone = fileURLToPath(new URL("../fixtures/actor-alone.mjs", import.meta.url));
	const { stdout, stderr, code } = await runCommand(process.execPath, [alone]);
	expect([stderr, stdout, code]).toEqual(["", "3 not followed\n", 0]);
});
