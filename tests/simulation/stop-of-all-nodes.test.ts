// Tests a cluster whose nodes are all told to stop at about the same time. No stop may take its whole grace period.
import {
	type ActorRef,
	actor,
	actorOf,
	actorState,
	currentActor,
	distributed,
	place,
	spawnActor,
	spawnFn,
	supervise,
	tell,
} from "skein";
import { fromItems } from "skein/data";
import { explore, type TestCluster } from "skein/testing";
import { expect, it, vi } from "vitest";
import { numbers, pause } from "./promises/notes.js";

const NODES = ["node-1", "node-2", "node-3"];
const OPTIONS = { runs: 12, faults: false };

function addLatency(cluster: TestCluster, time: number): void {
	for (const node of NODES) cluster.delay(node, NODES[(NODES.indexOf(node) + 1) % NODES.length]!, time);
}

async function stopAll(cluster: TestCluster, nodes = NODES): Promise<void> {
	const stop = async (node: string): Promise<number> => {
		await pause(20 * Math.random());
		const start = performance.now();
		await cluster.runtimeOf(node)!.shutdown({ grace: "60s" });
		return performance.now() - start;
	};
	expect(Math.max(...(await Promise.all(nodes.map(stop))))).toBeLessThan(10_000);
}

@actor()
class Ticker {
	readonly ticks = actorState(0);
	async tick(): Promise<void> {
		await this.ticks.update((ticks) => ticks + 1);
		await currentActor<Ticker>().remind("tick", 20);
	}
}

it("no node waits for a successor on behalf of a node that is stopping, too", () =>
	explore(async ({ cluster }) => {
		addLatency(cluster, 5);
		await Promise.all(numbers(12).map((key) => actorOf(Ticker, String(key)).tick()));
		await pause(100 * Math.random());
		await stopAll(cluster);
	}, OPTIONS));

@actor()
class Caller {
	hello(): void {}
	async callKeyed(delay: number): Promise<void> {
		await pause(delay);
		await actorOf(Caller, "new").hello();
	}
	async callSpawned(delay: number): Promise<void> {
		await pause(delay);
		await spawnActor(Caller).hello();
	}
}

async function startCallers(): Promise<ActorRef<Caller>[]> {
	const callers = NODES.map((node) => place().onNode(node).spawnActor(Caller));
	await Promise.all(callers.map((caller) => caller.hello()));
	return callers;
}

it("an actor does not wait for an activation that a program waits for", () =>
	explore(async ({ cluster }) => {
		const calls = (await startCallers()).map((caller) => caller.callKeyed(1_000).catch((error) => error.code));
		await pause(50);
		const stopped = stopAll(cluster);
		await pause(200);
		const fromProgram = actorOf(Caller, "new").hello();
		expect(await Promise.all(calls)).toEqual(NODES.map(() => "SKEIN_NODE_DRAINING"));
		await stopped;
		for (const node of NODES) cluster.restart(node);
		await fromProgram;
	}, OPTIONS));

it("an actor does not wait for one that it has spawned before it knew that the other nodes stop", () =>
	explore(async ({ cluster }) => {
		addLatency(cluster, 100);
		const calls = (await startCallers()).map((caller) => caller.callSpawned(100).catch((error) => error.code));
		await pause(50);
		await stopAll(cluster);
		expect(await Promise.all(calls)).toEqual(NODES.map(() => "SKEIN_NODE_DRAINING"));
	}, OPTIONS));

const double = distributed((n: number) => 2 * n);
let results: number[] = [];

@actor()
class Auditor {
	hello(): void {}
	async [Symbol.asyncDispose](): Promise<void> {
		results.push(await spawnFn(double, 1));
	}
}

it("the call of a disposer runs on its own node if the others turn out to be stopping", () =>
	explore(async ({ cluster }) => {
		addLatency(cluster, 100);
		results = [];
		await Promise.all(NODES.map((node) => place().onNode(node).spawnActor(Auditor).hello()));
		await stopAll(cluster);
		expect(results).toEqual([2, 2, 2]);
	}, OPTIONS));

@actor()
class Counter {
	readonly total = actorState(0);
	start(): void {
		currentActor().after(1, async () => {
			await pause(500);
			this.total.value += await spawnFn(double, 1);
		});
	}
	add(amount: number): number {
		this.total.value += amount;
		return this.total.value;
	}
}

it("the call of a timer runs on the last node, so that the actor can save", () =>
	explore(
		async ({ cluster }) => {
			const counter = actorOf(Counter, "ann");
			await counter.start();
			await pause(50);
			tell(counter).add(10);
			await pause(50);
			await stopAll(cluster, ["node-1"]);
			cluster.restart("node-1");
			expect(await counter.add(0)).toBe(12);
		},
		{ ...OPTIONS, nodes: 1, runs: 1 },
	));

@actor()
class Child {
	readonly #cleanUpTime: number;
	constructor(cleanUpTime: number) {
		this.#cleanUpTime = cleanUpTime;
	}
	hello(): void {}
	[Symbol.asyncDispose](): Promise<void> {
		return pause(this.#cleanUpTime);
	}
}

it("no node waits for a supervisor that waits for a node", () =>
	explore(async ({ cluster }) => {
		using warnings = vi.spyOn(process, "emitWarning");
		addLatency(cluster, 100);
		const { children } = supervise({ strategy: "restForOne", children: { first: [Child, 500], last: [Child, 50] } });
		await children.last.hello();
		await stopAll(cluster);
		expect(warnings.mock.calls).toEqual([]);
		for (const node of NODES) cluster.restart(node);
		await children.first.hello();
	}, OPTIONS));

interface Row {
	readonly id: number;
	/** It makes the blocks so large that they stay on their nodes. */
	readonly text: string;
}

const load = distributed(async (id: number): Promise<Row> => {
	await pause(100 * Math.random());
	return { id, text: "x".repeat(100_000) };
});
const idOf = distributed(({ id }: Row): number => id);
const sortRows = distributed(() => fromItems(numbers(12).reverse()).map(load).sortBy(idOf).map(idOf).toArray());

it("a task computes the blocks of its dataset again on its own node if they have ended with the others", () =>
	explore(async ({ cluster }) => {
		addLatency(cluster, 30);
		const sorted = spawnFn(sortRows);
		await pause(100 + 400 * Math.random());
		await stopAll(cluster);
		expect(await sorted).toEqual(numbers(12));
	}, OPTIONS));
