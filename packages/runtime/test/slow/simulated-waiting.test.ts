// Tests calls that wait for a node, and what an update of a node costs while many do. The dispatcher, the membership and the
// nodes' inboxes are the real ones.
import { FrameKind, LostCause, SkeinError } from "@skein/kernel";
import { failureFrame } from "@skein/pool";
import { registerFunction } from "@skein/registry";
import { createScheduler } from "@skein/scheduler";
import { describe, expect, it, vi } from "vitest";
import type { PlanOverrides } from "../../src/call/merge-options.js";
import { type CountedCall, type Settings, SimulatedCluster } from "../simulated-cluster.js";

const ID = "simulated/waits";
registerFunction((number: number) => number, { id: ID });
/** How many calls wait for each node, besides the one that runs there. */
const WAITING = 20;

vi.mock("@skein/scheduler", { spy: true });

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const on = (name: string): PlanOverrides => ({
	resources: { slots: 1 },
	affinity: { required: { terms: [{ fields: [{ key: "metadata.name", operator: "In", values: [name] }] }] } },
});

async function settle(cluster: SimulatedCluster): Promise<void> {
	for (let round = 0; round < 10; round += 1) {
		for (const link of cluster.links) {
			link.deliver(100);
			link.other.deliver(100);
		}
		await turn();
	}
}

it("a node that has capacity again has one call placed, not all that wait", async () => {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number, { slots: 1 });
	// The program is created last.
	const place = vi.spyOn(vi.mocked(createScheduler).mock.results.at(-1)!.value, "place");
	await cluster.join();
	const calls = Array.from({ length: 1 + WAITING }, (_, number) =>
		["a", "b"].map((name) => cluster.spawn(ID, number, on(name))),
	).flat();
	await settle(cluster);
	for (let rounds = 0; rounds <= WAITING; rounds += 1) {
		for (const { pool } of cluster.nodes) {
			pool.start();
			await settle(cluster);
			pool.end(0);
			await settle(cluster);
		}
	}
	expect(calls.map(({ status }) => status)).toEqual(calls.map(() => "ok"));
	// Each call is placed when it is made, and once more when there is capacity for it.
	expect(place.mock.calls.length).toBeGreaterThanOrEqual(calls.length);
	expect(place.mock.calls.length).toBeLessThanOrEqual(2 * calls.length);
	for (const { pool } of cluster.nodes) {
		expect(pool.started.map(({ number }) => number)).toEqual(
			Array.from({ length: 1 + WAITING }, (_, number) => number),
		);
	}
	cluster.close();
});

it("a call that anti-affinity keeps out of a zone is placed when the other call ends on another node", async () => {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number, {}, undefined, { labels: { zone: "one" } });
	await cluster.join();
	const { pool } = cluster.nodes[0]!;
	cluster.spawn(ID, 0, { node: "a", callAntiAffinity: { required: [{ topologyKey: "zone" }] } });
	await pass(cluster, 200);
	pool.start();
	const call = cluster.spawn(ID, 1, { node: "b" });
	await pass(cluster, 200);
	expect(call.phase).toBe("pending");
	pool.end(0);
	await pass(cluster, 1_000);
	expect(call.phase).toBe("running");
	cluster.close();
});

it("a waiting call preempts another one as soon as that frees enough", async () => {
	const cluster = new SimulatedCluster(["a"], (number) => number, { slots: 2 });
	await cluster.join();
	const { pool } = cluster.nodes[0]!;
	cluster.spawn(ID, 0, { resources: { slots: 1 } });
	cluster.spawn(ID, 1, { resources: { slots: 1 }, idempotent: true, preemptible: true });
	await pass(cluster, 200);
	pool.start();
	const call = cluster.spawn(ID, 2, { resources: { slots: 2 }, priority: 5 });
	await pass(cluster, 200);
	expect(call.phase).toBe("pending");
	pool.end(0);
	await pass(cluster, 1_000);
	expect(call.phase).toBe("running");
	cluster.close();
});

it("a call whose node has gone since it was chosen goes to another one", async () => {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number);
	await cluster.join();
	const { membership } = cluster.program;
	vi.spyOn(membership, "find").mockReturnValueOnce(undefined);
	const call = cluster.spawn(ID, 1);
	expect(call.phase).toBe("pending");
	cluster.clock.advance(20);
	await settle(cluster);
	for (const { pool } of cluster.nodes) {
		pool.start();
		pool.end(0);
	}
	await settle(cluster);
	expect([call.status, call.value, call.attempt]).toEqual(["ok", 1, 0]);
	cluster.close();
});

it("a call that waits, or never will run, says why and what would help", async () => {
	const cluster = new SimulatedCluster(["a", "b"], (number) => number, { slots: 2 });
	await cluster.join();
	for (let number = 0; number < 2; number += 1) cluster.spawn(ID, number, { resources: { slots: 2 } });
	const waits = cluster.spawn(ID, 3, { resources: { slots: 2 } });
	expect(waits.handle.explain()).toMatchObject({
		summary: "0/3 nodes fit: 2 lack slots (need 2, have 0), 1 have no worker threads",
		remedy: "wait for slots: 2 nodes would fit",
	});
	const never = cluster.spawn(ID, 4, { resources: { slots: 3 } });
	await expect(never.handle).rejects.toThrow("; ask for slots 2 instead of 3: 2 nodes would fit");
	cluster.close();
});

const SLOT = { resources: { slots: 1 }, tenant: "small" };
const JOIN_TIMEOUT = 2_000;
const codesOf = (calls: CountedCall[]): unknown[] =>
	calls.map(({ status, value }) => (status === "threw" ? (value as { code: string }).code : status));

async function pass(cluster: SimulatedCluster, milliseconds: number): Promise<void> {
	for (let time = 0; time < milliseconds; time += 200) {
		await settle(cluster);
		cluster.clock.advance(200);
	}
	await settle(cluster);
}

/** The program has started, and its only seed has not. */
async function withoutSeed(settings: Settings): Promise<SimulatedCluster> {
	const all = { ...settings, joinTimeout: JOIN_TIMEOUT };
	const cluster = new SimulatedCluster(["a"], (number) => number, { slots: 1 }, undefined, all);
	await cluster.program.open();
	await settle(cluster);
	return cluster;
}

it("calls that no node can ever run fail, also behind one that waits for nodes", async () => {
	const cluster = new SimulatedCluster(["a"], (number) => number, { slots: 1 });
	await cluster.join();
	const tooLarge = { resources: { slots: 2 } };
	const options = [{ node: "absent" }, { ...tooLarge, waitForNodes: true }, tooLarge];
	const calls = options.map((overrides, number) => cluster.spawn(ID, number, overrides));
	await settle(cluster);
	expect(codesOf(calls)).toEqual(["SKEIN_UNSCHEDULABLE", "pending", "SKEIN_UNSCHEDULABLE"]);
	cluster.close();
});

it("each call that waits for a seed fails after its own joinTimeout", async () => {
	const cluster = await withoutSeed({});
	const calls = [0, 1].map((number) => cluster.spawn(ID, number, SLOT));
	await pass(cluster, JOIN_TIMEOUT / 2);
	calls.push(cluster.spawn(ID, 2, SLOT));
	await pass(cluster, JOIN_TIMEOUT / 2);
	expect(codesOf(calls)).toEqual(["SKEIN_UNSCHEDULABLE", "SKEIN_UNSCHEDULABLE", "pending"]);
	await pass(cluster, JOIN_TIMEOUT / 2);
	expect(codesOf(calls)).toEqual(calls.map(() => "SKEIN_UNSCHEDULABLE"));
	cluster.close();
});

it("with tenants, a call that no node can run waits for one, with one warning that says why", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const cluster = await withoutSeed({ tenants: { big: { weight: 3 } } });
	const confirmed = cluster.spawn(ID, 0, { waitForNodes: true });
	await pass(cluster, 200);
	const warnings = () => warn.mock.calls.filter(([text]) => String(text).startsWith(ID));
	expect(warnings()).toEqual([]);
	const calls = [confirmed, cluster.spawn(ID, 1, SLOT), cluster.spawn(ID, 2, SLOT)];
	await pass(cluster, 2 * JOIN_TIMEOUT);
	expect(codesOf(calls)).toEqual(["pending", "pending", "pending"]);
	expect(warnings()).toEqual([
		[expect.stringMatching(/the call waits for such a node/), { type: "SkeinWarning", code: "SKEIN_UNSCHEDULABLE" }],
	]);
	cluster.close();
});

it("a call that needs more than the whole quota of its tenant waits, with one warning that says why", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const settings = { tenants: { small: { quota: { slots: 1 } } } };
	const cluster = new SimulatedCluster(["a"], (number) => number, { slots: 4 }, undefined, settings);
	await cluster.join();
	const spawn = (slots: number) => cluster.spawn(ID, slots, { resources: { slots }, tenant: "small" });
	const warnings = () => warn.mock.calls.map(([text]) => String(text)).filter((text) => text.startsWith(ID));
	spawn(1);
	spawn(1);
	await pass(cluster, 200);
	expect(warnings()).toEqual([]);
	const calls = [spawn(2), spawn(2)];
	await pass(cluster, 200);
	expect(codesOf(calls)).toEqual(["pending", "pending"]);
	expect(warnings()).toEqual([expect.stringContaining('more slots than the whole quota of tenant "small"')]);
	cluster.close();
});

describe.each([
	["without tenants", {}],
	["with tenants", { tenants: { big: { weight: 3 } } }],
	["with a quota", { tenants: { small: { quota: { slots: 1 } } } }],
])("%s", (_, settings: Settings) => {
	it("a call with a priority preempts one of another tenant", async () => {
		const cluster = new SimulatedCluster(["a"], (number) => number, { slots: 1 }, undefined, settings);
		await cluster.join();
		const { pool } = cluster.nodes[0]!;
		cluster.spawn(ID, 0, { ...SLOT, tenant: "big", preemptible: true, idempotent: true });
		await pass(cluster, 1_000);
		const important = cluster.spawn(ID, 1, { ...SLOT, priority: 5 });
		await pass(cluster, 1_000);
		pool.start();
		pool.end(0);
		await pass(cluster, 200);
		expect(important.status).toBe("ok");
		cluster.close();
	});

	it("calls whose seed has joined wait for its capacity beyond joinTimeout, and keep their order", async () => {
		const cluster = await withoutSeed(settings);
		const calls = [0, 1, 2].map((number) => cluster.spawn(ID, number, { ...SLOT, priority: number === 0 ? 1 : 0 }));
		await settle(cluster);
		const [node] = cluster.nodes;
		await node!.open();
		await pass(cluster, 2 * JOIN_TIMEOUT);
		for (const _ of calls) {
			node!.pool.start();
			node!.pool.end(0);
			await pass(cluster, 200);
		}
		expect(codesOf(calls)).toEqual(["ok", "ok", "ok"]);
		expect(node!.pool.started.map(({ number }) => number)).toEqual([0, 1, 2]);
		cluster.close();
	});
});

it("a gang whose seed has joined waits for its capacity beyond joinTimeout", async () => {
	const cluster = await withoutSeed({});
	const calls = [cluster.spawn(ID, 0, SLOT), ...cluster.spawnGroup(ID, [1], SLOT, undefined)];
	const [node] = cluster.nodes;
	await node!.open();
	await pass(cluster, 2 * JOIN_TIMEOUT);
	for (const _ of calls) {
		node!.pool.start();
		node!.pool.end(0);
		await pass(cluster, 200);
	}
	expect(codesOf(calls)).toEqual(["ok", "ok"]);
	cluster.close();
});

it("an abort of a call that has left the dispatcher leaves alone the call that has its slot now", async () => {
	const cluster = new SimulatedCluster(["a"], (number) => number, { slots: 1 });
	await cluster.join();
	const { pool } = cluster.nodes[0]!;
	const left = cluster.spawn(ID, 0);
	// It stays unsettled after its reply, like a message whose actor has moved, or a result that takes time to read.
	vi.spyOn(left, "settleReply").mockImplementation(() => undefined);
	const running = cluster.spawn(ID, 1, SLOT);
	await settle(cluster);
	pool.start();
	pool.end(0);
	await settle(cluster);
	const waiting = cluster.spawn(ID, 2, SLOT);
	expect(cluster.program.dispatcher.frameOf(left)).toBeUndefined();
	left.handle.abort();
	for (let round = 0; round < 2; round += 1) {
		pool.start();
		pool.end(0);
		await pass(cluster, 200);
	}
	expect(codesOf([left, running, waiting])).toEqual(["cancelled", "ok", "ok"]);
	cluster.close();
});

it.each([
	["a long string", "x".repeat(100_000)],
	["a large buffer", new Uint8Array(100_000)],
])("a call with %s that has waited is not sent again after a thread has taken its memory", async (_, argument) => {
	const cluster = new SimulatedCluster(["a"], (number) => number, { slots: 1 });
	await cluster.join();
	const node = cluster.nodes[0]!;
	cluster.spawn(ID, 0, SLOT, node);
	const waiting = cluster.spawn(ID, argument as never, SLOT, node);
	const refusal = new SkeinError("SKEIN_FUNCTION_LOAD", "the module throws");
	const submit = vi.spyOn(node.pool, "submit").mockImplementation((_call, { bytes, attachments }) => {
		structuredClone(undefined, { transfer: (attachments ?? [bytes.buffer]) as ArrayBuffer[] });
	});
	node.pool.start();
	node.pool.end(0);
	await pass(cluster, 200);
	submit.mock.calls[0]![0].onReply(failureFrame(FrameKind.refused, refusal));
	await turn();
	expect(submit).toHaveBeenCalledOnce();
	expect(waiting.value).toMatchObject({ code: refusal.code });
	cluster.close();
});

it("a lost call may have run if an earlier attempt has begun, although the last one has not", async () => {
	const cluster = new SimulatedCluster(["a"], (number) => number);
	await cluster.join();
	const node = cluster.nodes[0]!;
	const submit = vi.spyOn(node.pool, "submit").mockReturnValue();
	const call = cluster.spawn(ID, 0, { idempotent: true, retries: 1 }, node);
	for (const cause of [LostCause.mayHaveRun, LostCause.neverBegan]) {
		const error = new SkeinError("SKEIN_TASK_LOST", "the thread has exited");
		submit.mock.lastCall![0].onReply(failureFrame(FrameKind.lost, error, 0, cause));
		await pass(cluster, 200);
	}
	expect([submit.mock.calls.length, await call.handle.outcome()]).toEqual([2, { status: "lost", mayHaveRun: true }]);
	cluster.close();
});
