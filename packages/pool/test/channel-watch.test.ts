// Tests when channels are checked while calls are in flight, and what happens to a thread that is stuck.
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { ChannelWatch, type WatchedChannel } from "../src/host/channel-watch.js";

class WorkerChannel implements WatchedChannel {
	waiting = 0;
	progress = 0;
	active = 0;
	closed = false;
	hasUnread = true;
	looks = 0;

	poll(): void {
		this.looks += 1;
	}
}

function stage(channels: WorkerChannel[]) {
	const clock = createVirtualClock();
	const moves: [WorkerChannel, WorkerChannel][] = [];
	const state = { busy: true };
	const watched = {
		channels: () => channels,
		isBusy: () => state.busy,
		pump: () => undefined,
		move: (from: WorkerChannel, to: WorkerChannel) => moves.push([from, to]),
	};
	return { clock, moves, state, watch: new ChannelWatch(watched, clock) };
}

it("are every five milliseconds at least while calls are in flight, and end with them", () => {
	const channel = new WorkerChannel();
	const { clock, state, watch } = stage([channel]);
	watch.start();
	watch.start();
	clock.advance(50);
	expect(channel.looks).toBe(10);
	state.busy = false;
	clock.advance(50);
	expect(channel.looks).toBe(11);
	expect(clock.pending).toBe(0);
});

it("run during other turns, so that no timer wakes a thread that is often awake", () => {
	const channel = new WorkerChannel();
	const { clock, watch } = stage([channel]);
	watch.start();
	for (let turn = 0; turn < 100; turn += 1) {
		clock.advance(0.9);
		const before = channel.looks;
		clock.advance(0);
		expect(channel.looks, "by a timer").toBe(before);
		watch.turn();
	}
	expect(channel.looks).toBe(50);
	expect(clock.pending).toBe(1);
});

it("move the calls of a stuck thread to one that has none, and of no other", () => {
	const [stuck, slow, idle] = [new WorkerChannel(), new WorkerChannel(), new WorkerChannel()];
	const { clock, moves, watch } = stage([slow, stuck, idle]);
	stuck.waiting = 10;
	slow.waiting = 10;
	watch.start();
	slow.progress += 1;
	clock.advance(5);
	expect(moves).toEqual([[stuck, idle]]);
	idle.waiting = 5;
	clock.advance(5);
	expect(moves).toHaveLength(1);
	idle.waiting = 0;
	stuck.progress += 1;
	slow.progress += 1;
	clock.advance(5);
	expect(moves, "all went on").toHaveLength(1);
	stuck.closed = true;
	slow.progress += 1;
	clock.advance(5);
	expect(moves, "the thread is gone").toHaveLength(1);
});

it("are over when the pool closes, also for turns that come later", () => {
	const channel = new WorkerChannel();
	const { clock, watch } = stage([channel]);
	watch.start();
	watch.stop();
	clock.advance(50);
	watch.turn();
	expect(channel.looks).toBe(0);
	expect(clock.pending).toBe(0);
});

it("continue as one when what they bring makes calls at once, or wakes this thread again", () => {
	const [channel, idle] = [new WorkerChannel(), new WorkerChannel()];
	const { clock, moves, watch } = stage([channel, idle]);
	channel.waiting = 10;
	channel.poll = () => {
		channel.looks += 1;
		channel.progress += 1;
		watch.start();
		watch.turn();
	};
	watch.start();
	clock.advance(50);
	expect(channel.looks).toBe(10);
	expect(clock.pending).toBe(1);
	expect(moves, "of a thread that goes on").toEqual([]);
});

it("move the calls of a stuck thread, even if an earlier one is stuck with a call that cannot move", () => {
	const [blocked, stuck, idle] = [new WorkerChannel(), new WorkerChannel(), new WorkerChannel()];
	const { clock, moves, watch } = stage([blocked, stuck, idle]);
	blocked.waiting = 1;
	stuck.waiting = 2;
	watch.start();
	clock.advance(5);
	expect(moves.some(([from, to]) => from === stuck && to === idle)).toBe(true);
});

it("move a call to an idle thread, and not to one whose task may block it", () => {
	const [stuck, blocked, idle] = [new WorkerChannel(), new WorkerChannel(), new WorkerChannel()];
	const { clock, moves, watch } = stage([stuck, blocked, idle]);
	stuck.waiting = 1;
	blocked.active = 1;
	watch.start();
	clock.advance(5);
	expect(moves[0]?.[1]).toBe(idle);
});

it("take a few steps for each channel, with 4, 40 and 400 channels of which half are stuck", () => {
	const stepsOfChannel = [4, 40, 400].map((count) => {
		let steps = 0;
		const counting: ProxyHandler<WorkerChannel> = {
			get(channel, key) {
				steps += 1;
				return Reflect.get(channel, key);
			},
		};
		const channels = Array.from({ length: count }, (_, i) =>
			Object.assign(new WorkerChannel(), { waiting: i % 2, hasUnread: false }),
		);
		const { clock, moves, watch } = stage(channels.map((channel) => new Proxy(channel, counting)));
		watch.start();
		clock.advance(5);
		expect(moves).toHaveLength(count / 2);
		expect(channels.filter(({ looks }) => looks > 0)).toEqual([]);
		return steps / count;
	});
	expect(Math.max(...stepsOfChannel)).toBeLessThan(12);
});
