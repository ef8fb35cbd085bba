import {
	type Frame,
	FrameKind,
	frameCall,
	frameIn,
	frameKind,
	HEADER_BYTES,
	type Pool,
	type PoolCall,
	type ResourceAmounts,
} from "@skein/kernel";
import { AdmittedCall, CallIndex, createNode, type Node, type ReplySink } from "@skein/node";
import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";
import { FakePool } from "./fake-pool.js";

interface Received {
	readonly kind: number;
	readonly call: number;
}

class FakeSink implements ReplySink {
	readonly heard: Received[] = [];
	readonly admitted = new CallIndex<AdmittedCall>();
	readonly onReply: () => void;

	constructor(onReply: () => void = () => undefined) {
		this.onReply = onReply;
	}

	/** A call that was admitted and has not completed. */
	call(number: number): AdmittedCall {
		const call = this.admitted.find(number);
		if (call === undefined) throw new Error(`no call ${number}`);
		return call;
	}

	stream(frame: Frame): void {
		this.reply(frame);
	}

	reply({ view, start }: Frame): void {
		this.heard.push({ kind: frameKind(view, start), call: frameCall(view, start) });
		this.onReply();
	}
}

interface Bench {
	readonly node: Node;
	readonly pool: FakePool;
	readonly sink: FakeSink;
	/** How often the node said that its resource ledger has changed. */
	changes(): number;
	/** The number of running calls each time that the node reported a change. */
	readonly loads: number[];
	submit(call: number, amounts?: ResourceAmounts, sink?: ReplySink): ReturnType<Node["submit"]>;
	/** The n-th call that the pool was given and has not completed. */
	submittedCall(index?: number): PoolCall;
}

function setUp({ maxCalls = 100 } = {}): Bench {
	const pool = new FakePool();
	const sink = new FakeSink();
	const loads: number[] = [];
	let changes = 0;
	const description = { name: "a", labels: {}, taints: [], capacity: { cpu: 4, gpu: 1 }, threads: 2 };
	const onChange = (): void => {
		changes += 1;
	};
	const onLoad = (): void => void loads.push(node.running);
	const node = createNode({
		description,
		pool,
		maxCalls,
		clock: createVirtualClock(),
		stopGrace: 10_000,
		functionOf: (at) => `f${at}`,
		onChange,
		onLoad,
	});
	return {
		node,
		pool,
		sink,
		changes: () => changes,
		loads,
		submit: (call, amounts, to = sink) =>
			node.submit(
				new AdmittedCall(7, amounts && { amounts }, to, call),
				amounts === undefined
					? { ...frameIn(new Uint8Array([9, 1, 2, 3, 9])), start: 1, end: 4 }
					: frameIn(new Uint8Array(HEADER_BYTES)),
			),
		submittedCall: (index = 0) => pool.calls()[index]!,
	};
}

/** Resolves when everything that is due in this turn has happened. */
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe("a call that is admitted", () => {
	it("goes to the pool with its own bytes and the function it asks for", () => {
		const { submit, pool, submittedCall, node } = setUp();
		expect(submit(1)).toBeUndefined();
		expect(pool.frames).toEqual([new Uint8Array([1, 2, 3])]);
		expect(submittedCall().target).toBe(7);
		expect(node.running).toBe(1);
	});

	it("gets its reply under the caller's own number, wherever the frame begins", () => {
		const { submit, pool, sink, submittedCall } = setUp();
		submit(4711);
		pool.answer(submittedCall(), FrameKind.threw, 24);
		expect(sink.heard).toEqual([{ kind: FrameKind.threw, call: 4711 }]);
	});

	it("holds what it asked for until it completes, whatever the result is (N2)", () => {
		for (const kind of [FrameKind.ok, FrameKind.threw, FrameKind.cancelled, FrameKind.lost]) {
			const { submit, pool, node, submittedCall, changes } = setUp();
			submit(1, { cpu: 3 });
			expect(node.state()).toMatchObject({ free: { cpu: 1, gpu: 1 }, running: 1, draining: false });
			expect(changes()).toBe(1);
			pool.answer(submittedCall(), kind);
			expect(node.state()).toEqual({
				free: { cpu: 4, gpu: 1 },
				running: 0,
				suspended: 0,
				draining: false,
				gpuFree: [1],
			});
			expect(changes()).toBe(2);
		}
	});

	it("still holds it while its reply is being delivered (N2)", () => {
		const { submit, pool, node, submittedCall } = setUp();
		let free: unknown;
		const sink = new FakeSink(() => {
			free = node.state().free;
		});
		submit(1, { cpu: 3 }, sink);
		pool.answer(submittedCall());
		expect(free).toEqual({ cpu: 1, gpu: 1 });
	});

	it("holds it through an abort, until the task has stopped (N2) (W81)", () => {
		const { submit, sink, node } = setUp();
		submit(1, { gpu: 1 });
		node.abort(sink.call(1));
		expect(node.state().free.gpu).toBe(0);
	});

	it("is reported when it arrives and when it ends, and a refused one is not", () => {
		const { submit, pool, submittedCall, loads } = setUp({ maxCalls: 2 });
		submit(1);
		submit(2);
		submit(3);
		pool.answer(submittedCall());
		expect(loads).toEqual([1, 2, 1]);
	});

	it("is listed once, and only until it completes, if it has a host of its own", () => {
		const { node, pool, sink } = setUp();
		const calls = [1, 2, 3].map((number) => new AdmittedCall(7, undefined, sink, number));
		const hosted = new FakePool();
		for (const call of calls) {
			// The hosts of one thread know the same calls.
			call.host = { submit: (one, frame) => hosted.submit(one, frame), calls: () => hosted.calls() } as Pool;
			node.submit(call, frameIn(new Uint8Array(HEADER_BYTES)));
		}
		expect(node.calls()).toEqual(calls);
		hosted.answer(calls[0]!);
		expect(node.calls()).toEqual(calls.slice(1));
		expect(pool.calls()).toEqual([]);
	});

	it("reports no change of the ledger when it holds nothing", () => {
		const { submit, pool, submittedCall, changes } = setUp();
		submit(1);
		pool.answer(submittedCall());
		expect(changes()).toBe(0);
	});
});

describe("a call that is not admitted", () => {
	it("for lack of a resource is refused, never runs and takes nothing (N1) (W71)", () => {
		const { submit, pool, node } = setUp();
		submit(1, { gpu: 1 });
		const refusal = submit(2, { cpu: 1, gpu: 1 });
		expect(refusal).toMatchObject({ code: "SKEIN_NODE_OVERLOADED", message: "node a lacks gpu: need 1, have 0 of 1" });
		expect(pool.frames).toHaveLength(1);
		expect(node.state()).toMatchObject({ free: { cpu: 4, gpu: 0 }, running: 1, draining: false, gpuFree: [0] });
	});

	it("because the node is full is refused, never runs and takes nothing (N1) (W116)", () => {
		const { submit, pool, node } = setUp({ maxCalls: 1 });
		submit(1);
		expect(submit(2, { cpu: 1 })).toMatchObject({
			code: "SKEIN_NODE_OVERLOADED",
			message: "node a is at its limit of 1 calls",
		});
		expect(pool.frames).toHaveLength(1);
		expect(node.state()).toMatchObject({ free: { cpu: 4 }, running: 1 });
	});

	it("is admitted as soon as another has completed", () => {
		const { submit, pool, submittedCall } = setUp({ maxCalls: 1 });
		submit(1, { gpu: 1 });
		pool.answer(submittedCall());
		expect(submit(2, { gpu: 1 })).toBeUndefined();
	});

	it("because the pool would not take it leaves nothing behind, and the node drains", async () => {
		const { submit, pool, node } = setUp();
		pool.failure = new Error("no room");
		expect(() => submit(1, { gpu: 1 })).toThrow("no room");
		expect(node.state()).toEqual({ free: { cpu: 4, gpu: 1 }, running: 0, suspended: 0, draining: false, gpuFree: [1] });
		await node.drain();
	});
});

describe("aborting", () => {
	it("reaches the call that this caller knows by this number, and no other caller's of the same number (W73)", () => {
		const { submit, pool, node, sink, submittedCall } = setUp();
		const other = new FakeSink();
		submit(5, undefined, other);
		submit(4);
		submit(5);
		const mine = submittedCall(2);
		node.abort(sink.call(5));
		expect(pool.aborted).toEqual([mine]);
		expect(other.admitted.find(4)).toBeUndefined();
	});

	it("does nothing to a call that has already completed", () => {
		const { submit, pool, node, sink, submittedCall } = setUp();
		submit(5);
		const call = sink.call(5);
		pool.answer(submittedCall());
		node.abort(call);
		node.kill(call);
		expect(sink.admitted.find(5)).toBeUndefined();
		expect([...pool.aborted, ...pool.killed]).toEqual([]);
	});

	it("by killing ends the thread of the caller's own call only", () => {
		const { submit, pool, node, sink, submittedCall } = setUp();
		submit(5, undefined, new FakeSink());
		submit(5);
		node.kill(sink.call(5));
		expect(pool.killed).toEqual([submittedCall(1)]);
		expect(pool.aborted).toEqual([]);
	});

	it("tells calls apart that a caller gave the same slot, whichever of them ends first", () => {
		for (const order of [0, 1, 2].flatMap((a) => [0, 1, 2].map((b) => [a, b]))) {
			const { submit, pool, node, sink } = setUp();
			const slot = 77;
			const numbers = [0, 1, 2_047].map((generation) => (generation << 20) | slot);
			for (const number of numbers) submit(number);
			const left = numbers.map((number, i) => ({ number, call: pool.calls()[i]! }));
			for (const at of order) {
				const [ended] = left.splice(at! % left.length, 1);
				pool.answer(ended!.call);
				expect(sink.admitted.find(ended!.number)).toBeUndefined();
			}
			node.abort(sink.call(left[0]!.number));
			expect(pool.aborted).toEqual([left[0]!.call]);
		}
	});

	it("forgets a call that the pool rejected", () => {
		const { submit, pool, node, sink } = setUp();
		pool.failure = new Error("no room");
		expect(() => submit(5)).toThrow("no room");
		expect(sink.admitted.find(5)).toBeUndefined();
		node.abandon(sink);
		expect(pool.aborted).toEqual([]);
	});

	it("finds numbers from one end of the range to the other", () => {
		const { submit, pool, node, sink } = setUp();
		const numbers = [0xffff_ffff, 0, 1_023, 1_024, 0x000f_ffff, 0x8000_0000];
		for (const number of numbers) submit(number);
		const calls = pool.calls();
		for (const number of numbers) node.abort(sink.call(number));
		expect(pool.aborted).toEqual(calls);
	});

	it("for a caller that is gone reaches all its calls and nobody else's (W67)", () => {
		const { submit, pool, node, sink, submittedCall } = setUp();
		submit(1);
		submit(1, undefined, new FakeSink());
		submit(2);
		node.abandon(sink);
		expect(pool.aborted).toEqual([submittedCall(0), submittedCall(2)]);
	});

	it("for a caller that is gone says which had not begun (W197)", () => {
		const { submit, pool, node, sink, submittedCall } = setUp();
		for (const number of [1, 2, 3]) submit(number);
		const waiting = submittedCall(1);
		pool.onAbort = (call) => call === waiting && pool.answer(call, FrameKind.cancelled);
		expect(node.abandon(sink)).toEqual([2]);
	});

	it("for a caller that is gone spares the calls that it detached (W79)", () => {
		const { submit, pool, node, sink, submittedCall } = setUp();
		submit(1);
		submit(2);
		sink.call(2).detached = true;
		node.abandon(sink);
		expect(pool.aborted).toEqual([submittedCall(0)]);
		node.abort(sink.call(2));
		expect(pool.aborted).toEqual([submittedCall(0), submittedCall(1)]);
	});

	it.each(["abort", "kill", "abandon"] as const)(
		"by %s also aborts the calls that its task spawned (N4) (W78)",
		(how) => {
			const { submit, node, sink, submittedCall } = setUp();
			submit(1);
			const aborted: boolean[] = [];
			submittedCall().children = { abort: () => aborted.push(submittedCall().aborted === true) };
			if (how === "abandon") node.abandon(sink);
			else node[how](sink.call(1));
			// The task must know by then that it was aborted, so that it makes no further calls.
			expect(aborted).toEqual([true]);
		},
	);
});

describe("draining", () => {
	it("admits nothing more, says so, and lets what runs finish (N3)", async () => {
		const { submit, pool, node, sink, submittedCall, changes } = setUp();
		submit(1, { cpu: 1 });
		const before = changes();
		let over = false;
		const drained = node.drain().then(() => {
			over = true;
		});
		expect(changes()).toBe(before + 1);
		expect(node.state().draining).toBe(true);
		expect(submit(2)).toMatchObject({
			code: "SKEIN_NODE_DRAINING",
			message: "node a is draining and accepts no new calls",
		});
		await turn();
		expect(over).toBe(false);
		expect(pool.aborted).toEqual([]);
		pool.answer(submittedCall());
		await drained;
		expect(sink.heard).toEqual([{ kind: FrameKind.ok, call: 1 }]);
	});

	it("returns the calls that have not started, and leaves running ones alone (N3)", async () => {
		const { submit, pool, node, sink, submittedCall } = setUp();
		for (const call of [1, 2, 3]) submit(call, { cpu: 1 });
		const [running, ...waiting] = pool.calls();
		for (const one of waiting) pool.unstarted.add(one);
		const drained = node.drain();
		expect(sink.heard).toEqual([2, 3].map((call) => ({ kind: FrameKind.refused, call })));
		expect(node.state()).toMatchObject({ free: { cpu: 3 }, running: 1 });
		pool.answer(running!, FrameKind.lost);
		await drained;
		expect(sink.heard.at(-1)).toEqual({ kind: FrameKind.lost, call: 1 });
		expect(submittedCall()).toBeUndefined();
	});

	it("ends for all waiters only when the last call has completed", async () => {
		const { submit, pool, node, submittedCall } = setUp();
		submit(1);
		submit(2);
		const over: string[] = [];
		const first = node.drain().then(() => over.push("first"));
		const second = node.drain().then(() => over.push("second"));
		pool.answer(submittedCall());
		await turn();
		expect(over).toEqual([]);
		pool.answer(submittedCall());
		await Promise.all([first, second]);
		expect(over).toEqual(["first", "second"]);
	});

	it("is over at once when nothing runs", async () => {
		const { node } = setUp();
		await node.drain();
		expect(node.state()).toMatchObject({ running: 0, draining: true });
	});

	it("refuses a call as draining even when the node is full too", () => {
		const { submit, node } = setUp({ maxCalls: 1 });
		submit(1);
		void node.drain();
		expect(submit(2)?.code).toBe("SKEIN_NODE_DRAINING");
	});
});
