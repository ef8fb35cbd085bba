// Tests how calls that have not started move to an idle node. Links, threads and the clock are simulated.
import { SkeinError } from "@skein/kernel";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { PlanOverrides } from "../src/call/merge-options.js";
import { ONCE } from "./calls-run.js";
import { type CountedCall, SimulatedCluster, type SimulatedNode } from "./simulated-cluster.js";
import type { SimulatedLink } from "./simulated-link.js";

let cluster: SimulatedCluster;
afterEach(() => cluster.close());

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const node = (name: string): SimulatedNode => cluster.nodes.find((one) => one.name === name)!;
/** The program's end of its link to the node. */
const linkTo = (name: string): SimulatedLink => cluster.links.findLast(({ peer }) => peer.node.name === name)!;
const numbersOn = (name: string): number[] => node(name).pool.admitted.map(({ number }) => number);
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

function deliver(): void {
	for (let round = 0; round < 3; round += 1)
		for (const link of cluster.links) for (const end of [link.other, link]) end.deliver(10_000);
}

async function pass(milliseconds: number): Promise<void> {
	for (let time = 0; time < milliseconds; time += 10) {
		cluster.clock.advance(10);
		deliver();
		await turn();
	}
}

function setCordoned(name: string, isCordoned: boolean): void {
	const taints = isCordoned ? [{ key: "cordoned", effect: "NoSchedule" as const }] : [];
	const description = { ...node(name).node.description, taints };
	for (const { membership } of cluster.programs)
		membership.receive(membership.find(name)!, { kind: "description", node: description });
}

/** Node `a` gets all calls and begins the first one. Then `b` becomes available, and no time has passed. */
async function queueOnA(count: number, options?: PlanOverrides, programs = ["program"]): Promise<CountedCall[]> {
	cluster = new SimulatedCluster(["a", "b"], (number) => number, { a: { slots: 10 }, b: { slots: 2 } }, programs);
	await cluster.join();
	deliver();
	setCordoned("b", true);
	const calls = range(0, count).map((i) => cluster.spawn(ONCE, i, options, cluster.programs[i % programs.length]));
	deliver();
	node("a").pool.start();
	setCordoned("b", false);
	return calls;
}

/** The last of two calls is being withdrawn, and the request has not arrived. */
async function withdrawing(options?: PlanOverrides): Promise<CountedCall> {
	const [, call] = await queueOnA(2, options);
	cluster.clock.advance(10);
	expect(call!.extras.move?.state).toBe("asked");
	return call!;
}

async function runAll(): Promise<void> {
	while (cluster.nodes.some(({ pool }) => !pool.isIdle)) {
		for (const { pool } of cluster.nodes) {
			pool.start();
			pool.end(0);
		}
		await pass(10);
	}
}

const startsOf = (number: number): string[] =>
	cluster.nodes.flatMap(({ name, pool }) => pool.started.filter((task) => task.number === number).map(() => name));

describe("a node that becomes idle", () => {
	it("takes the newer half of another node's queue, in order and as the first attempt (W270)", async () => {
		const calls = await queueOnA(20);
		await pass(200);
		expect([numbersOn("a").toSorted((x, y) => x - y), numbersOn("b")]).toEqual([range(0, 10), range(10, 20)]);
		await runAll();
		expect(await Promise.all(calls.map(({ handle }) => handle))).toEqual(range(0, 20));
		expect(calls.map((_, i) => startsOf(i).length)).toEqual(calls.map(() => 1));
		expect(calls.map(({ attempt, extras }) => attempt + extras.refusals)).toEqual(calls.map(() => 0));
	});

	it("runs all calls that wait behind a long one, also those that wait for the link", async () => {
		const calls = await queueOnA(120);
		expect(cluster.program.dispatcher.links.queued).toBe(70);
		for (let step = 0; step < 300 && calls.slice(1).some(({ state }) => state !== "done"); step += 1) {
			node("b").pool.start();
			node("b").pool.end(0);
			await pass(10);
		}
		expect(numbersOn("a")).toEqual([0]);
		expect(node("b").pool.started).toHaveLength(119);
	});

	it("takes no more than its share while the replies of a distant node are on their way", async () => {
		await queueOnA(20);
		for (let time = 0; time < 500; time += 1) cluster.clock.advance(1);
		await pass(100);
		expect(numbersOn("b")).toHaveLength(10);
	});

	it("takes one share of the calls of several callers together", async () => {
		await queueOnA(40, undefined, ["p", "q"]);
		await pass(200);
		expect(numbersOn("b").length).toBeGreaterThanOrEqual(18);
		expect(numbersOn("b").length).toBeLessThanOrEqual(22);
	});

	it("takes the calls of higher priority first", async () => {
		await queueOnA(1);
		setCordoned("b", true);
		for (const [i, priority] of [5, 5, 0].entries()) cluster.spawn(ONCE, i + 1, { priority });
		setCordoned("b", false);
		await pass(200);
		expect(numbersOn("b")).toEqual([1, 2]);
	});

	it("takes calls with resources while it has an idle thread, and the old node gets the resources back", async () => {
		await queueOnA(6, { resources: { slots: 1 } });
		await pass(200);
		expect([numbersOn("b"), node("a").node.free, node("b").node.free]).toEqual([[5], { slots: 5 }, { slots: 1 }]);
	});

	it("counts as idle while its tasks only await something (W273)", async () => {
		await queueOnA(0);
		cluster.spawn(ONCE, 100, { node: "b" });
		await pass(100);
		node("b").pool.start();
		setCordoned("b", true);
		for (const i of range(0, 10)) cluster.spawn(ONCE, i);
		setCordoned("b", false);
		await pass(200);
		expect(numbersOn("b")).toEqual([100]);
		node("b").pool.suspend();
		await pass(200);
		expect(numbersOn("b")).toEqual([...range(5, 10), 100]);
	});

	it.each<[string, PlanOverrides]>([
		["that name their node", { node: "a" }],
		["that exclude it", { exclude: ["b"] }],
		["whose resources it lacks", { resources: { slots: 3 } }],
		["that are packed", { spread: "pack" }],
		["that are pinned", { isPinned: true }],
	])("leaves calls %s where they are", async (_, options) => {
		const calls = await queueOnA(3, options);
		await pass(200);
		expect(calls.map(({ node, retreats }) => [node, retreats])).toEqual(calls.map(() => ["a", 0]));
	});

	it("gets only calls that were not sent yet from a node that cannot give calls up (W273)", async () => {
		await queueOnA(60);
		const { membership } = cluster.program;
		membership.receive(membership.find("a")!, { kind: "state", state: { free: {}, running: 50, draining: false } });
		cluster.clock.advance(10);
		expect(linkTo("a").other.isEmpty).toBe(true);
		deliver();
		expect(numbersOn("b")).toEqual(range(54, 60));
	});
});

it.each<[string, (number: number) => number]>([
	["every second one is slow", (number) => (number % 2 === 0 ? 20 : 1)],
	["the first one takes a third of the time", (number) => (number === 0 ? 2_000 : 4)],
	["a few are very slow", (number) => (number % 100 === 2 ? 300 : 3)],
])("1,000 calls on two nodes end within a twentieth of the shortest possible time if %s", async (_, costOf) => {
	await queueOnA(0);
	const calls = range(0, 1_000).map((number) => cluster.spawn(ONCE, number));
	const start = cluster.clock.now();
	const busyUntil = new Map<SimulatedNode, number>();
	while (cluster.program.dispatcher.pending.size > 0) {
		// A frame takes a millisecond.
		for (const link of cluster.links) for (const end of [link, link.other]) end.deliver(10_000);
		for (const one of cluster.nodes) {
			if ((busyUntil.get(one) ?? 0) > cluster.clock.now()) continue;
			const before = one.pool.started.length;
			one.pool.end(0);
			one.pool.start();
			const task = one.pool.started[before];
			if (task !== undefined) busyUntil.set(one, cluster.clock.now() + costOf(task.number));
		}
		cluster.clock.advance(1);
	}
	const shortest = calls.reduce((sum, _call, number) => sum + costOf(number), 0) / 2;
	expect((cluster.clock.now() - start) / shortest).toBeLessThan(1.05);
});

describe("a call that is being withdrawn", () => {
	it("stays if it begins first, and is not asked for again (W271)", async () => {
		const call = await withdrawing();
		node("a").pool.start();
		const asked = vi.spyOn(node("a").node, "withdraw");
		await pass(500);
		expect(asked.mock.calls.filter(([one]) => one.call === call.call)).toHaveLength(1);
		expect(call.extras.move?.state).toBe("declined");
		await runAll();
		expect([await call.handle, startsOf(1)]).toEqual([1, ["a"]]);
	});

	it("is cancelled and goes nowhere if its abort crosses the reply", async () => {
		const call = await withdrawing();
		linkTo("a").other.deliver(10);
		call.handle.abort();
		await pass(100);
		expect([call.status, call.settled, numbersOn("a"), numbersOn("b")]).toEqual(["cancelled", 1, [0], []]);
	});

	it("keeps its deadline", async () => {
		const call = await withdrawing({ timeout: 100 });
		await pass(80);
		expect([call.node, call.state]).toEqual(["b", "remote"]);
		await pass(20);
		expect([call.status, call.settledAt! - call.spawnedAt]).toEqual(["cancelled", 100]);
		expect(numbersOn("b")).toEqual([]);
	});

	it("is not sent anywhere else if its link ends before the reply", async () => {
		const call = await withdrawing();
		node("a").pool.start();
		await linkTo("a").close(new Error("the link was cut"));
		await pass(100);
		expect([await call.handle.outcome(), numbersOn("b")]).toEqual([{ status: "lost", mayHaveRun: true }, []]);
	});

	it("runs once on the idle node if its own one drains meanwhile", async () => {
		const call = await withdrawing();
		void node("a").node.drain();
		await pass(100);
		await runAll();
		expect([await call.handle, startsOf(1)]).toEqual([1, ["b"]]);
	});

	it("waits after a call of higher priority that has begun to wait for resources meanwhile (M4)", async () => {
		const call = await withdrawing({ resources: { slots: 1 } });
		const urgent = cluster.spawn(ONCE, 2, { priority: 1, resources: { slots: 10 } });
		deliver();
		expect([urgent.state, call.state, numbersOn("b")]).toEqual(["pending", "pending", []]);
	});

	it("returns if the idle node has been cordoned meanwhile", async () => {
		const call = await withdrawing();
		setCordoned("b", true);
		await pass(100);
		expect([call.node, numbersOn("b")]).toEqual(["a", []]);
	});

	it("returns if the idle node refuses it, and is not offered there again at once", async () => {
		const call = await withdrawing();
		const refusal = new SkeinError("SKEIN_ACCESS_DENIED", "not for this caller");
		const offered = vi.spyOn(node("b").node, "submit").mockReturnValue(refusal);
		await pass(500);
		await runAll();
		expect([await call.handle, startsOf(1), offered.mock.calls.length]).toEqual([1, ["a"], 1]);
	});
});
