// Tests how long a node keeps a run.
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import type { TakenRun } from "../../src/jetstream/taken-run.js";
import { Lease } from "../../src/jetstream/taken-run.js";

function hold() {
	const clock = createVirtualClock();
	const run = {
		extended: 0,
		extend() {
			run.extended += 1;
		},
	};
	return { clock, run, lease: new Lease(run as unknown as TakenRun, 9_000, clock) };
}

it("a lease is extended three times in its length until it is released", () => {
	const { clock, run, lease } = hold();
	clock.advance(60_000);
	expect([run.extended, lease.isValid]).toEqual([20, true]);
	lease.release();
	clock.advance(60_000);
	expect(run.extended).toBe(20);
});

it("a lease is over when the process was stalled for longer, even after it continues", () => {
	const { clock, lease } = hold();
	clock.advance(3_000);
	clock.stall(10_000);
	expect(lease.isValid).toBe(false);
	clock.advance(60_000);
	expect(lease.isValid).toBe(false);
});
