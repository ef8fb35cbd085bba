import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { BusyFlag, readBusyFlag } from "../src/ring/busy-flag.js";
import { allocateRing, openRing } from "../src/ring/ring-memory.js";

it("a thread is busy until its last holder has released the flag, and its microtasks have run", async () => {
	const ring = openRing(allocateRing());
	const flag = new BusyFlag(ring);
	flag.hold();
	flag.hold();
	flag.release();
	await nextTurn();
	expect(readBusyFlag(ring)).toBeNaN();
	flag.release();
	for (let step = 0; step < 10; step += 1) await null;
	expect(readBusyFlag(ring)).toBeNaN();
	flag.hold();
	await nextTurn();
	expect(readBusyFlag(ring)).toBeNaN();
	flag.release();
	await nextTurn();
	expect(readBusyFlag(ring)).not.toBeNaN();
});

it("two readings differ if the thread was busy in between", async () => {
	const ring = openRing(allocateRing());
	const flag = new BusyFlag(ring);
	const readings = [readBusyFlag(ring), readBusyFlag(ring)];
	flag.hold();
	flag.release();
	await nextTurn();
	expect([...readings, readBusyFlag(ring)]).toEqual([0, 0, 2]);
});
