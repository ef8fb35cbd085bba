import type { RunningTask } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { actor } from "../src/actor.js";
import { ActorCell } from "../src/actor-cell.js";
import { ActorTimer } from "../src/actor-timer.js";

const DAY = 24 * 3_600_000;
class Room {}
actor(Room, { id: "test/Room", module: import.meta.url });

function createActor() {
	const clock = createVirtualClock();
	const cell = new ActorCell({
		id: "1",
		name: "Room",
		node: "a",
		generation: 1,
		of: Room,
		stay: { home: "a", key: 0, ended: () => undefined },
	});
	const task = { clock, aborted: false, enter: (body: () => unknown) => body(), successor: () => task };
	const ticks: number[] = [];
	const start = (delay: number, repeats = false) =>
		new ActorTimer({
			cell,
			task: task as unknown as RunningTask,
			delay,
			repeats,
			run: () => void ticks.push(clock.now()),
		});
	return { cell, clock, start, ticks };
}

it("waits longer than one timer of Node can", () => {
	const { clock, start, ticks } = createActor();
	start(60 * DAY);
	clock.advance(60 * DAY - 1);
	expect(ticks).toEqual([]);
	clock.advance(1);
	expect(ticks).toEqual([60 * DAY]);
});

it("does not fire when it was cancelled, or when the actor has ended", () => {
	const { cell, clock, start, ticks } = createActor();
	start(1_000).cancel();
	start(2_000, true);
	cell.end({ reason: "killed" });
	clock.advance(10_000);
	expect(ticks).toEqual([]);
});

it("does not start when the actor has ended already", () => {
	const { cell, start } = createActor();
	cell.end({ reason: "killed" });
	start(1_000, true);
	expect(cell.timers).toBe(0);
});
