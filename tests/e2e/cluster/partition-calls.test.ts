// Tests which calls are lost when some nodes are cut off for a while, and reached again.

import { actor, actorOf, distributed, type JoinHandle } from "skein";
import { callAt } from "skein/extend";
import { createTestCluster } from "skein/testing";
import { expect, it } from "vitest";

/** How often each call has begun. All nodes are in this process. */
const begun = new Map<number, number>();
const work = distributed(async (call: number): Promise<number> => {
	begun.set(call, (begun.get(call) ?? 0) + 1);
	await new Promise((resolve) => setTimeout(resolve, 100));
	return call;
});

it.each([1, 2, 3])("only calls that had begun there, and no call runs twice: seed %i (W195)", async (seed) => {
	begun.clear();
	await using cluster = createTestCluster({ nodes: 4, seed });
	await cluster.advance("5s");
	const ends: Promise<{ readonly status: string }>[] = [];
	const call = async (seconds: number): Promise<void> => {
		for (let at = 0; at < seconds * 50; at += 1) {
			ends.push(cluster.program.spawnFn(work, ends.length).outcome());
			await cluster.advance("20ms");
		}
	};
	await call(1);
	cluster.partition(["node-1", "node-2"]);
	await call(2);
	await cluster.advance("23s");
	cluster.heal();
	await cluster.advance("20s");
	await call(1);
	const statuses = (await Promise.all(ends)).map(({ status }) => status);
	expect(new Set(statuses)).toEqual(new Set(["ok", "lost"]));
	// Each call has begun once, also if it was sent to a node that did not get it.
	expect(statuses.map((_, at) => begun.get(at))).toEqual(statuses.map(() => 1));
});

it("a call whose node does not say what became of it is lost in the end, or when it is aborted", async () => {
	begun.clear();
	await using cluster = createTestCluster({ nodes: 2, seed: 1 });
	await cluster.advance("5s");
	cluster.partition(["program"]);
	const [left, aborted] = [cluster.program.spawnFn(work, 1), cluster.program.spawnFn(work, 2)];
	await cluster.advance("15s");
	aborted.abort();
	expect((await aborted.outcome()).status).toBe("cancelled");
	expect(await left.outcome()).toMatchObject({ status: "lost" });
	expect(begun.size).toBe(0);
});

/** The numbers of the calls in the order in which they have begun. */
const noted: number[] = [];
const note = distributed(async (call: number): Promise<void> => void noted.push(call));
@actor()
class Noter {
	async note(call: number): Promise<void> {
		noted.push(call);
	}
}
const atNode = (call: number): JoinHandle<void> => callAt({ node: "node-2" }).spawnFn(note, call);

/** Makes a call each second. From the second one on, the receiver's node is cut off for some time. */
async function callThrough(cut: number, isActor = false): Promise<readonly string[]> {
	noted.length = 0;
	await using cluster = createTestCluster({ nodes: 4, seed: 1 });
	await cluster.advance("5s");
	const { program } = cluster;
	const noter = program.run(() => actorOf(Noter, "a"));
	const call = (number: number): JoinHandle<void> => (isActor ? noter.note(number) : atNode(number));
	const first = program.run(() => call(0));
	await first;
	cluster.partition([first.node!]);
	const ends: Promise<{ readonly status: string }>[] = [first.outcome()];
	for (let second = 0; second < cut + 5; second += 1) {
		if (second === cut) cluster.heal();
		ends.push(program.run(() => call(ends.length)).outcome());
		await cluster.advance("1s");
	}
	return (await Promise.all(ends)).map(({ status }) => status);
}

it("calls for one node wait until it has reported which of them have begun, and begin there in order", async () => {
	const statuses = await callThrough(20);
	// Calls that are made while nobody reaches the node fail at once.
	expect(new Set(statuses.slice(0, 10))).toEqual(new Set(["ok"]));
	expect(new Set(statuses)).toEqual(new Set(["ok", "threw"]));
	expect(noted).toEqual(statuses.flatMap((status, call) => (status === "ok" ? [call] : [])));
});

it("calls for an actor wait, too, also for an actor that begins elsewhere", async () => {
	const statuses = await callThrough(20, true);
	expect(new Set(statuses)).toEqual(new Set(["ok"]));
	expect(noted).toEqual(statuses.map((_, call) => call));
});

it("a call for an actor is not made after later ones", async () => {
	// The actor begins elsewhere after 30 s, and gets the later calls there.
	const statuses = await callThrough(34, true);
	expect(new Set(statuses)).toEqual(new Set(["ok", "cancelled", "threw"]));
	expect(noted).toEqual(statuses.flatMap((status, call) => (status === "ok" ? [call] : [])));
});
