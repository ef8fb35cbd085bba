// Tests what a stopping node does with claimed runs that have not begun, and with those that need an actor.
import {
	actor,
	actorOf,
	actorState,
	currentTask,
	distributed,
	place,
	SkeinError,
	spawnActor,
	spawnFn,
	stopActor,
} from "skein";
import { type DurableRun, durable, durableRun, step, waitFor } from "skein/durable";
import { explore, type TestCluster } from "skein/testing";
import { expect, it } from "vitest";
import { numbers, pause } from "./promises/notes.js";

const NODES = ["node-1", "node-2", "node-3"];
const CORDON = "skein/unschedulable";
const begun: number[] = [];

async function work(job: number): Promise<number> {
	begun.push(job);
	await pause(1_000);
	return currentTask().attempt;
}

/** It takes all cores of a simulated node. */
const withCores = distributed({ idempotent: true, cpu: 4 }, (job: number) => work(job));
const plain = distributed({ idempotent: true }, (job: number) => work(job));

it.for(["60s", 0] as const)("runs that wait for resources keep their place and attempt (grace: %s)", (grace) =>
	explore(
		async ({ cluster }) => {
			begun.length = 0;
			const runs = await durable.many(numbers(8).map((job) => [withCores, job] as const));
			await pause(500);
			const waiting = numbers(8).filter((job) => !begun.includes(job));
			const start = performance.now();
			await cluster.runtimeOf("node-1")!.shutdown({ grace });
			expect(performance.now() - start).toBeLessThan(2_000);
			cluster.restart("node-1");
			const attempts = await Promise.all(runs.map((run) => run.result()));
			expect(waiting.map((job) => attempts[job - 1])).toEqual([0, 0, 0, 0, 0, 0, 0]);
			expect(begun.filter((job) => waiting.includes(job))).toEqual(waiting);
		},
		{ nodes: 1, runs: 1, faults: false },
	),
);

it("nodes that stop together do not wait for runs that none of them takes", () =>
	explore(
		async ({ cluster }) => {
			for (const node of NODES) cluster.delay(node, NODES[(NODES.indexOf(node) + 1) % NODES.length]!, "50ms");
			begun.length = 0;
			const runs = await durable.many(numbers(30).map((job) => [plain, job] as const));
			await pause(1_100 * Math.random());
			const start = performance.now();
			await Promise.all(NODES.map((node) => cluster.runtimeOf(node)!.shutdown({ grace: "60s" })));
			expect(performance.now() - start).toBeLessThan(10_000);
			for (const node of NODES) cluster.restart(node);
			expect(await Promise.all(runs.map((run) => run.result()))).toEqual(runs.map(() => 0));
			expect(begun.toSorted((one, other) => one - other)).toEqual(numbers(30));
		},
		{ runs: 30, faults: false },
	));

@actor()
class Account {
	readonly balance = actorState(0);
	async add(amount: number): Promise<number> {
		await this.balance.update((balance) => balance + amount);
		return this.balance.value;
	}
}

@actor()
class Calculator {
	add(one: number, other: number): number {
		return one + other;
	}
}

const credit = distributed(async (): Promise<number> => {
	await pause(1_000);
	return actorOf(Account, "ann").add(5);
});

async function addSlowly(): Promise<number> {
	const calculator = spawnActor(Calculator);
	const sum = await calculator.add(1, 2);
	await pause(1_000);
	return calculator.add(sum, 2).finally(() => stopActor(calculator));
}

const wrap = (cause: unknown): never => {
	throw new Error("no credit", { cause });
};
const orRefund = (body: () => unknown): Promise<unknown> =>
	step("credit", body).catch(() => step("refund", () => "refunded"));

const ORDERS = {
	"a step that calls a keyed actor": () => orRefund(credit),
	"a step that calls it through a function": () => orRefund(() => spawnFn(credit)),
	"a step that wraps the error": () => orRefund(() => credit().catch(wrap)),
	"an inner step": () => orRefund(() => step("inner", credit).catch(() => "gave up")),
	"a step whose spawned actor ends with the node": () => orRefund(addSlowly),
	"a function without steps": () => credit(),
};
const order = distributed({ idempotent: true }, (kind: keyof typeof ORDERS) => ORDERS[kind]());

it.for(Object.keys(ORDERS) as (keyof typeof ORDERS)[])("the stop of the last node does not fail %s", (kind) =>
	explore(
		async ({ cluster }) => {
			const run = await durable().spawnFn(order, kind);
			await pause(500);
			const start = performance.now();
			await cluster.runtimeOf("node-1")!.shutdown({ grace: "60s" });
			expect(performance.now() - start).toBeLessThan(2_000);
			cluster.restart("node-1");
			expect(await run.result()).toBe(5);
		},
		{ nodes: 1, runs: 1, faults: false },
	),
);

async function waitOutCordon({ program }: TestCluster, run: DurableRun<unknown>): Promise<void> {
	await program.changeNode("node-1", { addTaints: [{ key: CORDON, effect: "NoSchedule" }] });
	await pause(30_000);
	expect(await run.status()).toBe("waiting");
	await program.changeNode("node-1", { removeTaints: [{ key: CORDON }] });
}

it.for(["a step that calls a keyed actor", "a function without steps"] as const)(
	"a cordon of the only node does not fail %s",
	(kind) =>
		explore(
			async ({ cluster }) => {
				const run = await durable().spawnFn(order, kind);
				await pause(500);
				await waitOutCordon(cluster, run);
				expect(await run.result()).toBe(5);
			},
			{ nodes: 1, runs: 1, faults: false },
		),
);

it("any number of cordons does not fail a run that tolerates none", () =>
	explore(
		async ({ cluster }) => {
			const run = await durable({ retries: 0 }).spawnFn(order, "a step that calls a keyed actor");
			for (const _ of numbers(12)) {
				while ((await run.status()) !== "running") await pause(100);
				await pause(200);
				await waitOutCordon(cluster, run);
			}
			expect(await run.result()).toBe(5);
		},
		{ nodes: 1, runs: 1, faults: false },
	));

async function callStopped(): Promise<number> {
	const calculator = spawnActor(Calculator);
	await stopActor(calculator);
	return calculator.add(1, 2);
}

const failing = distributed({ idempotent: true }, (isInStep: boolean) =>
	isInStep ? step("add", callStopped) : callStopped(),
);

it.for([true, false])("an actor that has ended fails a run on a node that stays (in a step: %s)", (isInStep) =>
	explore(
		async () => {
			const run = await durable().spawnFn(failing, isInStep);
			await expect(run.result()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
		},
		{ nodes: 1, runs: 1, faults: false },
	),
);

const tolerant = distributed(
	{ idempotent: true, nodeSelector: { role: "spare" }, tolerations: [CORDON] },
	(isInStep: boolean) => {
		begun.push(currentTask().attempt);
		const fail = (): never => wrap(new SkeinError("SKEIN_ACTOR_GONE", "the actor has ended"));
		return isInStep ? step("fail", fail) : fail();
	},
);

it.for([true, false])("a run that tolerates a cordon is not repeated without a limit (in a step: %s)", (isInStep) =>
	explore(
		async ({ cluster }) => {
			begun.length = 0;
			await cluster.program.changeNode("node-2", {
				setLabels: { role: "spare" },
				addTaints: [{ key: CORDON, effect: "NoSchedule" }],
			});
			const run = await durable({ retries: 0 }).spawnFn(tolerant, isInStep);
			await expect(run.result()).rejects.toThrow("no credit");
			expect(begun).toHaveLength(11);
		},
		{ runs: 1, faults: false },
	),
);

const slow = distributed({ idempotent: true }, () => pause(20_000, "done"));
const elsewhere = distributed(
	{ idempotent: true, nodeSelector: { role: "spare" }, tolerations: ["spare"] },
	async () => {
		const other = await step("start", async () => (await durable({ key: "slow" }).spawnFn(slow)).id);
		await pause(1_000);
		return step("await", () => durableRun(other).result());
	},
);

it("a run that waits gives up its slot on the cordoned node that has claimed it", () =>
	explore(
		async ({ cluster }) => {
			const warnings: unknown[] = [];
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message): void => void warnings.push(message);
			// A tainted node claims no runs.
			const addTaints = [{ key: "spare", effect: "NoSchedule" }] as const;
			await cluster.program.changeNode("node-2", { setLabels: { role: "spare" }, addTaints });
			await pause(2_000);
			const run = await durable().spawnFn(elsewhere);
			await pause(500);
			await cluster.program.changeNode("node-1", { addTaints: [{ key: CORDON, effect: "NoSchedule" }] });
			await pause(15_000);
			await cluster.program.changeNode("node-1", { removeTaints: [{ key: CORDON }] });
			expect([await run.result(), warnings]).toEqual(["done", []]);
		},
		{ nodes: 2, runs: 1, faults: false },
	));

const allocate = distributed(() => new Uint8Array(200_000));
const measure = distributed((bytes: Uint8Array) => bytes.length);

async function measureKept(): Promise<number[]> {
	const kept = numbers(6).map(() => spawnFn(allocate).keep());
	await pause(2_000);
	return Promise.all(kept.map((bytes) => spawnFn(measure, bytes)));
}
const keeping = distributed({ idempotent: true }, () => step("measure", measureKept));

it("the stop of all nodes does not fail a step whose kept result was on another one", () =>
	explore(
		async ({ cluster }) => {
			const run = await durable().spawnFn(keeping);
			await pause(500);
			await Promise.all(NODES.map((node) => cluster.runtimeOf(node)!.shutdown({ grace: "60s" })));
			for (const node of NODES) cluster.restart(node);
			expect(await run.result()).toEqual(numbers(6).map(() => 200_000));
		},
		{ runs: 1, faults: false },
	));

/** The node of the actor or the kept result. */
let other = "";
let uses = 0;

@actor()
class Feed {
	where(): string {
		return currentTask().node;
	}

	async *items(): AsyncGenerator<number> {
		other = currentTask().node;
		for (const item of numbers(5)) yield await pause(600, item);
	}
}

const far = () =>
	place().withAffinity({
		required: {
			terms: [{ expressions: [{ key: "kubernetes.io/hostname", operator: "NotIn", values: [currentTask().node] }] }],
		},
	});
const allocateThere = distributed(() => {
	other = currentTask().node;
	return new Uint8Array(200_000);
});

async function askTwice(ask = (call: () => unknown): unknown => call(), delay = 3_000): Promise<void> {
	const feed = far().spawnActor(Feed);
	other = await feed.where();
	await pause(delay);
	await ask(() => feed.where());
}
const asksTwice = distributed(() => askTwice());

async function readAll(items: AsyncIterable<unknown>): Promise<void> {
	for await (const _ of items);
}

const USES: Record<string, () => PromiseLike<unknown>> = {
	"a spawned actor": askTwice,
	"a spawned actor through a function": () => place().onNode(currentTask().node).spawnFn(asksTwice),
	"a spawned actor in an inner step": () => askTwice((call) => step("inner", call)),
	"a spawned actor after the node is back": () => askTwice(undefined, 30_000),
	"the stream of a spawned actor": () => readAll(far().spawnActor(Feed).items()),
	async "the stream of a keyed actor"() {
		for (let key = 0; ; key += 1) {
			const feed = actorOf(Feed, `${key}`);
			if ((await feed.where()) !== currentTask().node) return readAll(feed.items());
		}
	},
	async "a kept result"() {
		const kept = far().spawnFn(allocateThere).keep();
		await pause(3_000);
		return spawnFn(measure, kept);
	},
};
const buys = distributed({ idempotent: true }, (use: string) =>
	orRefund(() => {
		uses += 1;
		return USES[use]!().then(() => "bought");
	}),
);

/** Begins to stop the node that the run uses. The result has a promise of the end of that. */
async function stopOther(cluster: TestCluster, grace: "60s" | 0 = "60s"): Promise<{ readonly stopped: Promise<void> }> {
	while (other === "") await pause(50);
	const node = other;
	await pause(200);
	const stopping = cluster.runtimeOf(node)!.shutdown({ grace });
	return { stopped: stopping.then(() => void cluster.restart(node)) };
}

it.for(Object.keys(USES).flatMap((use) => (["60s", 0] as const).map((grace) => [use, grace] as const)))(
	"R6 the stop of another node does not fail a step that uses %s there (grace: %s)",
	([use, grace]) =>
		explore(
			async ({ cluster }) => {
				[other, uses] = ["", 0];
				const run = await durable({ retries: 0 }).spawnFn(buys, use);
				await (await stopOther(cluster, grace)).stopped;
				expect([await run.result(), uses < 4]).toEqual(["bought", true]);
			},
			{ runs: 3, faults: false },
		),
);

const buysAndWaits = distributed({ idempotent: true }, () => {
	const bought = step("buy", () => askTwice().then(() => (uses += 1)));
	return Promise.all([step("approve", () => waitFor("approval")), step("ship", async () => await bought)]);
});

it("R6 steps that wait, also for such a step, do not delay its repetition", () =>
	explore(
		async ({ cluster }) => {
			[other, uses] = ["", 0];
			const run = await durable({ retries: 0 }).spawnFn(buysAndWaits);
			await (await stopOther(cluster)).stopped;
			await pause(20_000);
			expect(uses).toBe(1);
			await run.signal("approval", "yes");
			expect(await run.result()).toEqual(["yes", 1]);
		},
		{ runs: 1, faults: false },
	));

const buysAndShips = distributed({ idempotent: true }, () => {
	const bought = step("buy", () => askTwice().then(() => (uses += 1)));
	return step("ship", () => new Promise((resolve, reject) => void bought.then(resolve, reject)));
});

it("R6 a step that awaits such a step in a way that is not seen delays its repetition by 30 s", () =>
	explore(
		async ({ cluster }) => {
			[other, uses] = ["", 0];
			const run = await durable({ retries: 0 }).spawnFn(buysAndShips);
			await (await stopOther(cluster)).stopped;
			expect(await Promise.race([run.result(), pause(45_000)])).toBe(1);
		},
		{ runs: 1, faults: false },
	));

const lingers = distributed(() => pause(40_000));
const misuses = distributed({ idempotent: true }, () =>
	step("add", () => {
		other = NODES.find((node) => node !== currentTask().node)!;
		uses += 1;
		return pause(1_000).then(callStopped);
	}),
);

it("R6 an actor that its step has stopped fails the run after one repetition during a stop, and at once after it", () =>
	explore(
		async ({ cluster }) => {
			uses = 0;
			const run = await durable({ retries: 0 }).spawnFn(misuses);
			await pause(500);
			void place().onNode(other).spawnFn(lingers).outcome();
			await pause(100);
			const stopped = cluster.runtimeOf(other)!.shutdown({ grace: "60s" });
			await expect(run.result()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
			expect(uses).toBe(2);
			await stopped.then(() => pause(1_000));
			const later = await durable({ retries: 0 }).spawnFn(misuses);
			await expect(later.result()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
			expect(uses).toBe(3);
		},
		{ nodes: 2, runs: 1, faults: false },
	));

const alwaysMisses = distributed({ idempotent: true }, () =>
	step("add", async () => {
		uses += 1;
		await pause(5_000);
		throw new SkeinError("SKEIN_ACTOR_GONE", "the step has stopped it");
	}),
);

it("R6 a step that always throws such an error is repeated ten times while other nodes keep stopping", () =>
	explore(
		async ({ cluster }) => {
			uses = 0;
			const others = numbers(13).map((_, at) => `node-${at + 2}`);
			const addTaints = [{ key: "spare", effect: "NoSchedule" }] as const;
			for (const node of others) await cluster.program.changeNode(node, { addTaints });
			const run = await durable({ retries: 0 }).spawnFn(alwaysMisses);
			let hasFailed = false;
			const failed = run.result().catch(({ code }: SkeinError) => (hasFailed = code === "SKEIN_ACTOR_GONE"));
			for (const [stops, node] of others.entries()) {
				while (uses <= stops && !hasFailed) await pause(100);
				await cluster.runtimeOf(node)!.shutdown();
			}
			expect([await failed, uses]).toEqual([true, 11]);
		},
		{ nodes: 14, runs: 1, faults: false },
	));

const missesTenTimes = distributed({ idempotent: true }, () =>
	orRefund(async () => {
		uses += 1;
		if (uses > 10) return credit();
		await pause(5_000);
		throw new SkeinError("SKEIN_ACTOR_GONE", "the actor has ended with its node");
	}),
);

it("R6 after ten stops of other nodes, a cordon of its own node still does not fail a step", () =>
	explore(
		async ({ cluster }) => {
			uses = 0;
			const others = numbers(10).map((_, at) => `node-${at + 2}`);
			const addTaints = [{ key: "spare", effect: "NoSchedule" }] as const;
			for (const node of others) await cluster.program.changeNode(node, { addTaints });
			const run = await durable({ retries: 0 }).spawnFn(missesTenTimes);
			for (const [stops, node] of others.entries()) {
				while (uses <= stops) await pause(100);
				await cluster.runtimeOf(node)!.shutdown();
			}
			while (uses <= 10) await pause(100);
			await waitOutCordon(cluster, run);
			expect(await run.result()).toBe(5);
		},
		{ nodes: 11, runs: 1, faults: false },
	));
