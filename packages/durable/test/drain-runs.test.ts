// Tests when a drain ends. The conformance suite has a drain after a lost node in each real store.
import type { Clock } from "@skein/kernel";
import { expect, it } from "vitest";
import { drainRuns } from "../src/drain-runs.js";
import type { RunStore } from "../src/run-store.js";

interface Story {
	/** When the last run ends. */
	readonly endsAt: number;
	readonly isLeased: (now: number) => boolean;
}

/** Drains in virtual time, with a grace of 10 s. */
async function drain({ endsAt, isLeased }: Story): Promise<{ at: number; hasLostRuns: boolean }> {
	let now = 0;
	const clock: Clock = {
		now: () => now,
		schedule(delay, callback) {
			now += delay;
			setImmediate(callback);
			return { cancel: () => undefined };
		},
	};
	const store = {
		setDrained: async () => undefined,
		count: async () => ({ running: now < endsAt ? 1 : 0 }),
		list: async () => ({ runs: [] }),
		transfer: { isBusy: async () => now < endsAt && isLeased(now) },
	} as unknown as RunStore;
	const outcome = await drainRuns(store, clock, 10_000);
	return { at: now, ...outcome };
}

it("a drain waits as long as a node renews the lease of a run", async () => {
	expect(await drain({ endsAt: 60_000, isLeased: () => true })).toEqual({ at: 60_000, hasLostRuns: false });
});

it("a drain ends when the leases have been expired for the grace period", async () => {
	const story = { endsAt: 60_000, isLeased: (now: number) => now < 5_000 };
	expect(await drain(story)).toEqual({ at: 15_000, hasLostRuns: true });
});

it("a drain keeps waiting for a node that renews its lease late, as after an outage", async () => {
	const story = { endsAt: 60_000, isLeased: (now: number) => now % 10_000 >= 9_000 };
	expect(await drain(story)).toEqual({ at: 60_000, hasLostRuns: false });
});
