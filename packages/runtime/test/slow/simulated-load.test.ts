import { type Frame, FrameKind, frameCall, frameKind } from "@skein/kernel";
import { AdmittedCall, CallIndex, createNode } from "@skein/node";
import { BusyFlag, openRing } from "@skein/pool/thread";
import { registerFunction } from "@skein/registry";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { compilePlan } from "../../src/call/call-plan.js";
import { OutgoingCall } from "../../src/call/outgoing-call.js";
import { PendingCalls } from "../../src/call/pending-calls.js";
import { Spawner } from "../../src/spawner.js";
import { ThreadCaller } from "../../src/thread/thread-caller.js";
import { encodedCall } from "../encoded-call.js";
import { registeredAs } from "../registered-as.js";
import { SimulatedCluster } from "../simulated-cluster.js";
import { SimulatedPool } from "../simulated-pool.js";

const CALLS = 2_000;
const ENTRY = registeredAs("simulated/load");

it("deadlines that expire one after the other do not each scan all pending calls", () => {
	let checks = 0;
	class WatchedCall extends OutgoingCall {
		constructor(timeout: number) {
			super(ENTRY, compilePlan(ENTRY, { timeout }));
			Object.defineProperty(this, "abortAsked", {
				get: () => {
					checks += 1;
					return false;
				},
			});
		}
		settleReply(): void {}
		settleFailure(): void {}
	}
	const clock = createVirtualClock();
	let timers = 0;
	const schedule: typeof clock.schedule = (...args) => {
		timers += 1;
		return clock.schedule(...args);
	};
	const watched = { now: clock.now, schedule };
	const pending: PendingCalls = new PendingCalls(watched, (call) => pending.remove(call));
	// One call is due in each millisecond.
	for (let i = 1; i <= CALLS; i += 1) pending.add(new WatchedCall(i));
	clock.advance(CALLS + 5);
	const left = pending.size;
	pending.close();
	expect(left).toBe(0);
	expect(checks).toBeLessThanOrEqual(CALLS);
	// One timer for the first call, and then one every 5 ms.
	expect(timers).toBeLessThanOrEqual(CALLS / 5 + 2);
});

it("aborting many calls of a thread's tasks, or reading how far they are, does not list all pending calls for each", async () => {
	const cluster = new SimulatedCluster(["a"], () => undefined);
	await cluster.join();
	const { owner } = cluster.nodes[0]!.pool;
	const fn = registerFunction(() => undefined, { id: "simulated/child", module: "file:///child.js" });
	const origin = {
		origin: 9,
		findCall: () => undefined,
		function: () => ({ id: "simulated/child", module: "file:///child.js" }),
		send: ({ view, start }: Frame) => void answered.add(frameCall(view, start)),
		closed: false,
	};
	const answered = new Set<number>();
	const thread = new ThreadCaller(9, { items: 1, bytes: 1 });
	thread.connect({
		busy: new BusyFlag(openRing(new SharedArrayBuffer(64))),
		send: (frame) => {
			if (frameKind(frame.view, frame.start) !== FrameKind.define) owner!.onUpcall(origin, frame);
		},
	});
	const spawner = new Spawner(thread);
	const handles = Array.from({ length: CALLS }, () => spawner.spawnFn(fn));
	const listed = vi.spyOn(PendingCalls.prototype, "values");
	for (const handle of handles) void handle.progress[Symbol.asyncIterator]().next();
	for (const handle of handles) handle.abort();
	expect(answered.size).toBe(CALLS);
	expect(listed).not.toHaveBeenCalled();
	vi.restoreAllMocks();
	cluster.close();
});

it("aborting many calls of a node does not list all its calls for each", () => {
	const pool = new SimulatedPool(() => undefined);
	const description = { name: "a", labels: {}, taints: [], capacity: {}, threads: 1 };
	const node = createNode({
		description,
		pool,
		maxCalls: CALLS,
		clock: createVirtualClock(),
		stopGrace: 10_000,
		functionOf: () => "f",
		onChange: () => undefined,
		onLoad: () => undefined,
	});
	const sink = { reply: () => undefined, stream: () => undefined, admitted: new CallIndex<AdmittedCall>() };
	const frame = encodedCall();
	for (let call = 0; call < CALLS; call += 1) {
		node.submit(new AdmittedCall(0, undefined, sink, call), frame);
	}
	let listed = 0;
	const { calls } = SimulatedPool.prototype;
	vi.spyOn(SimulatedPool.prototype, "calls").mockImplementation(function (this: SimulatedPool) {
		const all = calls.call(this);
		listed += all.length;
		return all;
	});
	for (let call = 0; call < CALLS; call += 1) node.abort(sink.admitted.find(call)!);
	vi.restoreAllMocks();
	expect(node.running).toBe(0);
	expect(listed).toBeLessThanOrEqual(10 * CALLS);
});
