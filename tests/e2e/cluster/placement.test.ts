// Tests all placement options with two nodes in other processes: rules about other calls, priorities, preemption, and
// how long a call waits.
import { createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clusterOf, type TestCluster } from "../../support/cluster-of.js";
import { createGate } from "../../support/create-gate.js";
import {
	add,
	askNode,
	careful,
	leadGang,
	sleep,
	stoppableUntil,
	waitForMars,
	whereAmI,
} from "../fixtures/functions.js";

let cluster: TestCluster;
let program: Runtime;
beforeAll(async () => {
	cluster = await clusterOf("unix");
	program = cluster.program;
});
afterAll(() => cluster.close());

const nodesOf = async (handles: readonly PromiseLike<{ node: string } | string>[]): Promise<string[]> =>
	(await Promise.all(handles)).map((run) => (typeof run === "string" ? run : run.node));
const count = (names: readonly string[], name: string): number => names.filter((one) => one === name).length;
const free = (name: string): number => program.nodes().find((node) => node.name === name)!.free.slots!;

async function until(isTrue: () => boolean): Promise<void> {
	while (!isTrue()) await new Promise((turn) => setImmediate(turn));
}

describe("calls whose placement depends on running calls", () => {
	it("spread evenly over zones, each seeing those before it", async () => {
		const spread = { topologyKey: "zone", maxSkew: 1, whenUnsatisfiable: "DoNotSchedule" } as const;
		const placer = program.place().withTopologySpread(spread);
		const names = await nodesOf(Array.from({ length: 20 }, () => placer.spawnFn(sleep, 100)));
		expect([count(names, "a"), count(names, "b")]).toEqual([10, 10]);
	});

	it("stay near those that they want to be near, and away from others", async () => {
		const gate = createGate();
		const db = program.place().inZone("eu-2").withLabels({ app: "db" }).spawnFn(stoppableUntil, gate.file);
		const selector = { labels: "app=db" };
		const near = program.place().withCallAffinity({ required: [{ topologyKey: "zone", selector }] });
		const away = program.place().withCallAntiAffinity({ required: [{ topologyKey: "zone", selector }] });
		expect(await nodesOf([near.spawnFn(whereAmI), near.spawnFn(whereAmI)])).toEqual(["b", "b"]);
		expect(await nodesOf([away.spawnFn(whereAmI), away.spawnFn(whereAmI)])).toEqual(["a", "a"]);
		gate.open();
		await db;
	});

	it("keep away calls that have no affinity of their own, as long as they run", async () => {
		const selector = { function: "skein-e2e/whereAmI" };
		const alone = program
			.place()
			.inZone("eu-1")
			.withCallAntiAffinity({ required: [{ topologyKey: "zone", selector }] });
		const gate = createGate();
		const guard = alone.spawnFn(stoppableUntil, gate.file);
		expect(new Set(await nodesOf(Array.from({ length: 8 }, () => program.spawnFn(whereAmI))))).toEqual(new Set(["b"]));
		gate.open();
		await guard;
	});

	it("wait for others to end where they may not run concurrently with them, and say so", async () => {
		const own = { required: [{ topologyKey: "zone", selector: { labels: "app=lone" } }] };
		const lone = program.place().withLabels({ app: "lone" }).withCallAntiAffinity(own);
		const first = [lone.spawnFn(sleep, 200), lone.spawnFn(sleep, 200)];
		const third = lone.spawnFn(sleep, 1);
		expect(third.status).toBe("pending");
		expect(third.explain().summary).toMatch(/^0\/3 nodes fit: 2 have a call of app=lone in their zone, /);
		expect(new Set(await nodesOf(first))).toEqual(new Set(["a", "b"]));
		expect(["a", "b"]).toContain(await third);
	});
});

describe("a call for one node", () => {
	it("runs there and nowhere else, even when a task makes it", async () => {
		const onB = program.place().onNode("b");
		const names = await nodesOf(Array.from({ length: 8 }, () => onB.spawnFn(whereAmI)));
		expect(new Set(names)).toEqual(new Set(["b"]));
		expect(await program.place().onNode("a").spawnFn(askNode, "a")).toBe("a");
	});

	it("keeps the other constraints, and waits for capacity there", async () => {
		const both = program.place().onNode("a").withResources({ slots: 2 });
		expect(await nodesOf([both.spawnFn(sleep, 50), both.spawnFn(sleep, 1)])).toEqual(["a", "a"]);
		const elsewhere = program.place().onNode("a").inZone("eu-2").spawnFn(add, 1, 1);
		await expect(elsewhere).rejects.toMatchObject({
			code: "SKEIN_UNSCHEDULABLE",
			message: expect.stringMatching(/0\/3 nodes fit: .*are not a/),
		});
	});

	it("fails with the names that there are when there is no such node", async () => {
		await expect(program.place().onNode("c").spawnFn(add, 1, 1)).rejects.toMatchObject({
			code: "SKEIN_UNSCHEDULABLE",
			message: expect.stringMatching(/^skein-e2e\/add: there is no node c, or it is gone; available nodes: .*a, .*b/),
		});
	});

	it("fails when the node goes before the call could run there", async () => {
		const node = await createRuntime({
			transport: "memory://leaver",
			node: { name: "leaver", resources: { slots: 1 } },
			pool: { threads: 1 },
		});
		await using caller = await createRuntime({
			pool: { threads: 0 },
			discovery: { static: ["memory://leaver"], joinTimeout: 0 },
		});
		const there = caller.place().onNode("leaver").withResources({ slots: 1 });
		const first = there.spawnFn(sleep, 60_000);
		const waits = there.spawnFn(careful, 1);
		await until(() => first.node === "leaver" && waits.status === "pending");
		await node.shutdown();
		await expect(waits).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
		// The call is lost if its thread had begun it. Otherwise it needs another node, like the one above.
		const ends = expect.stringMatching(/^SKEIN_(TASK_LOST|UNSCHEDULABLE)$/);
		await expect(first).rejects.toMatchObject({ code: ends });
	});
});

describe("calls that wait", () => {
	it("go by priority", async () => {
		const held = program.place().inZone("eu-1").withResources({ slots: 2 });
		const first = held.spawnFn(sleep, 100);
		const order: string[] = [];
		const wait = async (name: string, priority: number): Promise<void> => {
			await held.withPriority(priority).spawnFn(add, 1, 1);
			order.push(name);
		};
		const all = [wait("low", -1), wait("plain", 0), wait("high", 5)];
		await Promise.all([first, ...all]);
		expect(order).toEqual(["high", "plain", "low"]);
	});

	it("for longer than they may fail, and say what they waited for", async () => {
		const held = program.place().inZone("eu-1").withResources({ slots: 2 });
		const gate = createGate();
		const first = held.spawnFn(stoppableUntil, gate.file);
		await until(() => first.node === "a");
		const waits = held.withPendingTimeout("50ms").spawnFn(add, 1, 1);
		await expect(waits).rejects.toMatchObject({
			code: "SKEIN_PENDING_TIMEOUT",
			message: expect.stringMatching(
				/no node accepted it within 50 ms: 0\/3 nodes fit: .*lack slots \(need 2, have 0\)/,
			),
		});
		gate.open();
		await first;
		expect(program.metrics().pending).toBe(0);
	});

	it("for a node that may come wait when they are configured to, and fail at once when they are not", async () => {
		const nowhere = program.place().inZone("mars");
		await expect(nowhere.spawnFn(add, 1, 1)).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
		const waits = nowhere.waitForNodes().withPendingTimeout(50).spawnFn(add, 1, 1);
		expect(waits.status).toBe("pending");
		expect(waits.explain().summary).toMatch(/^0\/3 nodes fit: 2 do not match zone=mars, /);
		await expect(waits).rejects.toMatchObject({ code: "SKEIN_PENDING_TIMEOUT" });
	});
});

describe("a call that a task made", () => {
	it("is explained like any other, wherever its task runs", async () => {
		const parent = program.spawnFn(waitForMars);
		const { value: id } = await parent.progress.next();
		expect(await program.explainTask(id as string)).toMatchObject({
			function: "skein-e2e/add",
			status: "pending",
			summary: expect.stringMatching(/^0\/\d nodes fit: \d do not match zone=mars, /),
		});
		parent.abort();
		expect(await parent.outcome()).toEqual({ status: "cancelled" });
	});
});

describe("a call of higher priority", () => {
	it("is not overtaken by one that is spawned when capacity becomes free", async () => {
		await using node = await createRuntime({ node: { resources: { slots: 1 } }, pool: { threads: 1 } });
		const one = node.place().withResources({ slots: 1 });
		const order: string[] = [];
		const run = async (name: string, priority: number): Promise<void> => {
			await one.withPriority(priority).spawnFn(add, 1, 1);
			order.push(name);
		};
		const first = run("first", 0);
		const others = [run("low", 1), run("high", 2)];
		await first;
		await Promise.all([run("between", 1), ...others]);
		expect(order).toEqual(["first", "high", "low", "between"]);
	});

	it("preempts one that may be stopped, which is retried when there is capacity", async () => {
		const all = program.place().inZone("eu-2").withResources({ slots: 2 });
		const gate = createGate();
		const low = all.withPriority(1).preemptible().spawnFn(stoppableUntil, gate.file);
		// The only thread of the node begins calls in order. A call that is stopped before it has begun makes no second
		// attempt.
		await program.place().inZone("eu-2").spawnFn(add, 1, 1);
		await until(() => free("b") === 0);
		const high = all.withPriority(9).spawnFn(whereAmI);
		expect((await high).node).toBe("b");
		gate.open();
		expect(await low).toEqual({ node: "b", attempt: 1 });
	});

	it("waits for one that is not preemptible", async () => {
		const all = program.place().inZone("eu-2").withResources({ slots: 2 });
		const gate = createGate();
		const low = all.withPriority(1).spawnFn(stoppableUntil, gate.file);
		// The only thread of the node begins calls in order. A call that has not begun may always be preempted.
		await program.place().inZone("eu-2").spawnFn(add, 1, 1);
		await until(() => free("b") === 0);
		const high = all.withPriority(9).spawnFn(whereAmI);
		// After this round trip, the node would have acted on a request to preempt.
		await program.place().inZone("eu-2").spawnFn(add, 1, 1);
		expect(high.status).toBe("pending");
		gate.open();
		expect(await low).toEqual({ node: "b", attempt: 0 });
		expect((await high).node).toBe("b");
	});
});

describe("a gang", () => {
	it("starts together, on one node each when that is asked for", async () => {
		const gang = program.place().withResources({ slots: 1 });
		const [first, second] = gang.spawnGroup(
			[
				[sleep, 100],
				[add, 1, 2],
			],
			"STRICT_SPREAD",
		);
		expect(await second).toBe(3);
		expect(new Set([first.node, second.node])).toEqual(new Set(["a", "b"]));
		expect(["a", "b"]).toContain(await first);
	});

	it("waits as a whole for capacity, holds none while it waits, and runs then", async () => {
		const held = program.place().inZone("eu-1").withResources({ slots: 2 });
		const gate = createGate();
		const blocker = held.spawnFn(stoppableUntil, gate.file);
		await until(() => free("a") === 0);
		const gang = program
			.place()
			.withResources({ slots: 2 })
			.spawnGroup(
				[
					[sleep, 50],
					[sleep, 50],
				] as const,
				"SPREAD",
			);
		expect(gang.map(({ status }) => status)).toEqual(["pending", "pending"]);
		expect((await program.place().inZone("eu-2").withResources({ slots: 2 }).spawnFn(whereAmI)).node).toBe("b");
		expect(gang.map(({ status }) => status)).toEqual(["pending", "pending"]);
		gate.open();
		await blocker;
		expect((await nodesOf(gang)).sort()).toEqual(["a", "b"]);
	});

	it("may be spawned by a task", async () => {
		const node = { name: "program", resources: { slots: 1 } };
		await using runtime = await createRuntime({ node, localNodes: 2, pool: { threads: 2 } });
		expect((await runtime.spawnFn(leadGang, 3)).sort()).toEqual(["node-1", "node-2", "program"]);
		await expect(runtime.spawnFn(leadGang, 4)).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
	});

	it("that is larger than the cluster fails at once", async () => {
		const members = Array.from({ length: 5 }, () => [add, 1, 1] as const);
		for (const handle of program.place().withResources({ slots: 1 }).spawnGroup(members)) {
			await expect(handle).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
		}
	});
});

describe("tenants of one program", () => {
	it("get turns by their weights, and hold no more than their quota", async () => {
		await using shared = await createRuntime({
			node: { name: "shared", resources: { slots: 3 } },
			pool: { threads: 4 },
			tenants: { big: { weight: 3 }, small: { weight: 1 }, bound: { quota: { slots: 1 } } },
		});
		const order: string[] = [];
		// Each call takes all slots, so the calls end in the order of their turns.
		const run = async (tenant: string): Promise<void> => {
			await shared.place().withResources({ slots: 3 }).withTenant(tenant).spawnFn(add, 1, 2);
			order.push(tenant);
		};
		const all = Array.from({ length: 24 }, (_, at) => run(at % 2 === 0 ? "big" : "small"));
		await Promise.all(all);
		expect(count(order.slice(0, 12), "big")).toBe(9);
		const one = shared.place().withResources({ slots: 1 });
		let max = 0;
		const measure = (): void => {
			max = Math.max(max, 3 - shared.nodes()[0]!.free.slots!);
		};
		const watch = setInterval(measure, 1);
		const gate = createGate();
		const bound = Array.from({ length: 6 }, () => one.withTenant("bound").spawnFn(stoppableUntil, gate.file));
		await until(() => bound[0]!.node !== undefined);
		measure();
		expect(bound[3]!.explain().summary).toMatch(/^tenant "bound" is at its quota: slots 1 of 1; /);
		gate.open();
		await Promise.all(bound);
		clearInterval(watch);
		expect(max).toBe(1);
	});
});
