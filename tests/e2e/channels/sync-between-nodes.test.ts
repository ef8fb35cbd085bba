// What happens to channels and locks when a node dies, and locks of the whole cluster.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime, stopActor } from "skein";
import "skein/process";
import { Mutex, mpsc, Semaphore, taskScope, yieldNow } from "skein/sync";
import { afterAll, beforeAll, expect, it } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { cleanedUp, cleanUpLater, enter, holdSome, isFree, Lodger } from "../fixtures/cluster-locks.js";
import { sendWhileThereIsRoom, sumUp } from "../fixtures/far-ends.js";

const directory = mkdtempSync(join(tmpdir(), "skein-locks-"));
const nodes = new Map<string, NodeProcess>();
let runtime: Runtime;

async function start(name: string): Promise<NodeProcess> {
	const seeds = [...nodes.values()].flatMap(({ address }) => ["--seed", address]);
	const entries = ["--entry", fixture("cluster-locks.ts"), "--entry", fixture("far-ends.ts")];
	const node = await startNode(name, `unix://${join(directory, name)}`, ...entries, ...seeds);
	nodes.set(name, node);
	return node;
}

beforeAll(async () => {
	process.env.SKEIN_PROCESSES_ALLOW = "node";
	for (const name of ["a", "b", "c"]) await start(name);
	delete process.env.SKEIN_PROCESSES_ALLOW;
	runtime = await createRuntime({
		pool: { threads: 0 },
		discovery: { static: [...nodes.values()].map(({ address }) => address) },
	});
});
afterAll(async () => {
	await runtime.shutdown();
	await Promise.all([...nodes.values()].map((node) => node.stop()));
	rmSync(directory, { recursive: true, force: true });
});

it("leaving a scope ends what runs on every node, and waits for it", async () => {
	const onB = runtime.place().onNode("b");
	const left = await taskScope(async (scope) => {
		const tasks = [scope.own(onB.spawnFn(cleanUpLater)), runtime.place().onNode("b").spawnFn(cleanUpLater)] as const;
		scope.spawn(() => tasks[1]);
		const guest = scope.own(onB.spawnActor(Lodger), stopActor);
		const program = scope.own(onB.spawnProcess("node", ["-e", "setInterval(() => {}, 1000); console.log(1)"]));
		await Promise.all(tasks.map((task) => task.progress.next()));
		expect(await guest.node()).toBe("b");
		for await (const _ of program.stdout) break;
		return { tasks, guest, program };
	});
	expect(left.tasks.map((task) => task.status)).toEqual(["cancelled", "cancelled"]);
	expect(await onB.spawnFn(cleanedUp)).toBe(2);
	expect(await left.program).toMatchObject({ status: "killed" });
	await expect(left.guest.node()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
});

it("a mutex with a name has one holder in the cluster", async () => {
	const all = await Promise.all(
		Array.from({ length: 12 }, (_, i) =>
			runtime
				.place()
				.onNode(["a", "b", "c"][i % 3]!)
				.spawnFn(enter, "one at a time"),
		),
	);
	expect(new Set(all.map(({ node }) => node)).size).toBe(3);
	expect(all.map(({ most }) => most)).toEqual(all.map(() => 1));
	const inOrder = all.toSorted((one, other) => one.from - other.from || one.to - other.to);
	for (const [i, { to }] of inOrder.entries()) expect(inOrder[i + 1]?.from ?? to).toBeGreaterThanOrEqual(to);
});

it("a waiter that gives up before the node that counts has responded waits no longer", async () => {
	await runtime.run(async () => {
		const [lock, giveUp] = [new Mutex(undefined, { name: "given up" }), new AbortController()];
		const held = await lock.lock();
		const waits = lock.lock({ signal: giveUp.signal });
		giveUp.abort(new Error("no longer"));
		await expect(waits).rejects.toThrow("no longer");
		held.release();
	});
});

it("the end of a scope cancels a wait for a named lock that was given no signal", async () => {
	await runtime.run(async () => {
		const lock = new Mutex(undefined, { name: "in a scope" });
		using _held = await lock.lock();
		const { waits } = await taskScope(async (scope) => {
			const waits = scope.spawn(() => lock.lock());
			await yieldNow();
			return { waits };
		});
		await expect(waits).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
	});
});

it("locks that are held stay held when a node joins", async () => {
	await runtime.run(async () => {
		const names = Array.from({ length: 8 }, (_, i) => `held ${i}`);
		const held = await Promise.all(names.map((name) => new Mutex(undefined, { name }).lock()));
		const late = await start("d");
		await expect.poll(() => runtime.nodes().map(({ name }) => name)).toContain("d");
		const onD = runtime.place().onNode("d");
		expect(await Promise.all(names.map((name) => onD.spawnFn(isFree, name)))).toEqual(names.map(() => false));
		for (const one of held) one.release();
		expect(await onD.spawnFn(enter, names[0]!)).toMatchObject({ node: "d" });
		await late.stop();
		nodes.delete("d");
	});
});

it("permits are counted for everybody, and those of a dead holder come back", async () => {
	await runtime.run(async () => {
		const licences = new Semaphore(3, { name: "licences" });
		const held = runtime.place().onNode("c").spawnFn(holdSome, "licences", 3, 2);
		await held.progress.next();
		const mine = await licences.acquire();
		const waits = licences.acquireMany(2);
		const first = await Promise.race([
			waits.then(() => "held"),
			licences.acquire({ signal: AbortSignal.timeout(50) }).catch(() => "aborted"),
		]);
		expect(first).toBe("aborted");
		await nodes.get("c")!.kill();
		nodes.delete("c");
		await expect(held).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
		const theirs = await waits;
		expect(theirs.numPermits()).toBe(2);
		theirs.release();
		mine.release();
	});
});

it("what only one process can know is refused", async () => {
	const lock = new Semaphore(1, { name: "x" });
	for (const use of [
		() => lock.tryAcquire(),
		() => lock.availablePermits(),
		() => lock.addPermits(1),
		() => lock.close(),
	])
		expect(use).toThrow(/not supported for cluster-wide permits/);
	expect(() => new Semaphore(0, { name: "x" })).toThrow(/at least one permit/);
	expect(() => new Mutex({ a: 1 }, { name: "x" })).toThrow(/cluster-wide mutex cannot guard a value/);
});

it("the death of a node is seen at the other end of a channel", async () => {
	const [sender, receiver] = mpsc<number>(4);
	const handle = runtime.place().onNode("b").spawnFn(sendWhileThereIsRoom, sender);
	for (let i = 0; i < 20; i += 1) expect(await receiver.receive()).toBe(i);
	const [toThem, theirs] = mpsc<number>(4);
	const sum = runtime.place().onNode("b").spawnFn(sumUp, theirs);
	for (let i = 0; i < 20; i += 1) await toThem.send(i);
	await nodes.get("b")!.kill();
	nodes.delete("b");
	await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
	await expect(sum).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
	await expect(
		(async () => {
			let next = 20;
			for await (const value of receiver) {
				expect(value).toBe(next);
				next += 1;
			}
		})(),
	).rejects.toMatchObject({ code: "SKEIN_SYNC_LOST" });
	await toThem.closed();
	await expect(toThem.send(1)).rejects.toMatchObject({ code: "SKEIN_SYNC_CLOSED" });
});

it("a permit says that the node which counted it has gone", async () => {
	await runtime.run(async () => {
		const lock = await new Mutex(undefined, { name: "last" }).lock();
		expect(lock.lost!.aborted).toBe(false);
		const lost = new Promise((resolve) => lock.lost!.addEventListener("abort", resolve, { once: true }));
		await nodes.get("a")!.kill();
		nodes.delete("a");
		await lost;
		expect(lock.lost!.reason).toMatchObject({ code: "SKEIN_SYNC_LOST" });
		// Without nodes, the program counts itself.
		const next = await new Mutex(undefined, { name: "last" }).lock();
		next.release();
	});
});
