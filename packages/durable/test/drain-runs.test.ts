// Tests when a drain ends. The conformance suite has a drain after a lost node in each real store.
import { setImmediate as nextTurn } from "node:timers/promises";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { drainRuns } from "../src/drain-runs.js";
import type { RunStore } from "../src/run-store.js";

interface Story {
	/** When the last run ends. */
	readonly endsAt: number;
	readonly isLeased: (now: number) => boolean;
	readonly deadline?: number;
}

/** Drains in virtual time, with a grace of 10 s. */
async function drain({
	endsAt,
	isLeased,
	deadline = Number.POSITIVE_INFINITY,
}: Story): Promise<{ at: number; outcome: string }> {
	const clock = createVirtualClock();
	const store = {
		setDrained: async () => undefined,
		count: async () => ({ running: clock.now() < endsAt ? 1 : 0 }),
		list: async () => ({ runs: [] }),
		transfer: { isBusy: async () => clock.now() < endsAt && isLeased(clock.now()) },
	} as unknown as RunStore;
	const drained = drainRuns(store, clock, { grace: 10_000, deadline });
	do await nextTurn();
	while (clock.step(Number.POSITIVE_INFINITY));
	return { at: clock.now(), outcome: await drained };
}

it("a drain waits as long as a node renews the lease of a run", async () => {
	expect(await drain({ endsAt: 60_000, isLeased: () => true })).toEqual({ at: 60_000, outcome: "drained" });
});

it("a drain stops waiting at its deadline", async () => {
	const story = { endsAt: 60_000, isLeased: () => true, deadline: 20_000 };
	expect(await drain(story)).toEqual({ at: 20_000, outcome: "timed-out" });
});

it("a drain ends when the leases have been expired for the grace period", async () => {
	const story = { endsAt: 60_000, isLeased: (now: number) => now < 5_000 };
	expect(await drain(story)).toEqual({ at: 15_000, outcome: "leases-expired" });
});

it("a drain keeps waiting for a node that renews its lease late, as after an outage", async () => {
	const story = { endsAt: 60_000, isLeased: (now: number) => now % 10_000 >= 9_000 };
	expect(await drain(story)).toEqual({ at: 60_000, outcome: "drained" });
});
