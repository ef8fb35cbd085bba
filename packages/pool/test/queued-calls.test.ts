// Tests which calls the pool holds back. The thread is a model, and no time passes.
import {
	bareFrame,
	encodeClaim,
	FailingRunners,
	type Frame,
	FrameKind,
	frameIn,
	HEADER_BYTES,
	type PoolCall,
	writeHeader,
} from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { MAX_BACKLOG_US } from "../src/host/pick-channel.js";
import { QueuedCalls } from "../src/host/queued-calls.js";
import type { WorkerChannel } from "../src/host/worker-channel.js";
import { WorkEstimate } from "../src/work-estimate.js";

const plainFrame = (): Frame => bareFrame(FrameKind.call, 0);

function gangFrame(): Frame {
	const claim = encodeClaim({ reservation: 0 })!;
	const frame = frameIn(new Uint8Array(HEADER_BYTES + claim.length));
	writeHeader(frame.view, 0, { kind: FrameKind.call, sections: claim.length }, claim.length);
	frame.bytes.set(claim, HEADER_BYTES);
	return frame;
}

/** A thread that has started two tasks, which is its limit. */
function fullThread() {
	const clock = createVirtualClock();
	const failing = new FailingRunners<WorkerChannel>(clock);
	const queued = new QueuedCalls({
		threads: 1,
		adaptsLimits: true,
		clock,
		failing,
		estimate: new WorkEstimate(MAX_BACKLOG_US),
		refuse: () => false,
	});
	const sent: PoolCall[] = [];
	const channel = {
		backlog: 0,
		inFlight: 0,
		active: 0,
		idleMs: 0,
		ring: { heartbeat: 0 },
		activeOf: () => sent.length,
		fits: () => true,
		call: (call: PoolCall) => sent.push(call),
	} as unknown as WorkerChannel;
	queued.channels = [channel];
	const submit = (count: number, frame = plainFrame): void => {
		for (let i = 0; i < count; i += 1) queued.submit({ target: 0 } as PoolCall, frame());
	};
	submit(2);
	queued.memory.awaits(0);
	queued.memory.onUpdate(channel, { target: 0, limit: 1_000, holdsMuch: false });
	for (const call of sent) queued.adaptive!.onStarted(channel, call);
	return { queued, channel, sent, submit, failing };
}

it("sends the calls that were held back before a test skips time, and holds back later ones again", () => {
	const { queued, sent, submit } = fullThread();
	submit(8);
	queued.pump();
	expect(sent).toHaveLength(2);
	queued.flush();
	submit(1);
	expect(sent).toHaveLength(10);
});

it("does not hold back the members of a gang", () => {
	const { sent, submit } = fullThread();
	submit(8, gangFrame);
	expect(sent).toHaveLength(10);
});

it("does not limit a function once one of its tasks has spawned another (A3)", () => {
	const { queued, channel, sent, submit } = fullThread();
	submit(8);
	sent[0]!.hasSpawned = true;
	queued.adaptive!.onFinished(channel, sent[0]!);
	queued.pump();
	queued.adaptive!.onStarted(channel, sent[2]!);
	submit(1);
	expect(sent).toHaveLength(11);
});

it("a call that prefers a failing thread counts as one try of it", () => {
	const { queued, channel, failing } = fullThread();
	Object.assign(channel, { origin: 7 });
	failing.failed(channel, 1);
	const tries = vi.spyOn(failing, "tries");
	queued.submit({ target: 1, thread: 7 } as PoolCall, plainFrame());
	expect(tries.mock.calls).toEqual([[channel]]);
});

it.for([
	["any thread may run", {}],
	["have a key", { key: 1 }],
	["have a limit of tasks", { tasks: 1_000 }],
] as const)("queued calls that %s are sent together once their function has turned out to be short", ([, options]) => {
	const clock = createVirtualClock();
	const estimate = new WorkEstimate(MAX_BACKLOG_US);
	const failing = new FailingRunners<WorkerChannel>(clock);
	const queued = new QueuedCalls({ threads: 1, clock, failing, estimate, refuse: () => false });
	const channel = {
		...{ backlog: 0, inFlight: 0, active: 0 },
		...{ activeOf: () => 0, holds: () => false, fits: () => true },
		call: (call: PoolCall): number => (channel.backlog += call.estimate),
	};
	queued.channels = [channel as unknown as WorkerChannel];
	for (let i = 0; i < 100; i += 1) queued.submit({ target: 0, ...options } as PoolCall, plainFrame());
	expect(queued.size).toBe(99);
	estimate.learn(0, 5);
	channel.backlog = 0;
	queued.pump();
	expect(queued.size).toBe(0);
});
