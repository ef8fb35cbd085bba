// Tests a node that is told to stop while it takes a due reminder from the store, or calls its method, in simulated time.
import { expect, it, vi } from "vitest";
import { actor, actorOf, currentActor, SkeinError } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { type FakeStore, useFakeStore } from "./fake-store.js";
import { sleep } from "./virtual-sleep.js";

class Alarm {
	async set(): Promise<void> {
		await currentActor<Alarm>().remind("ring", "5s");
	}
	ring(): Promise<void> {
		return sleep(25_000);
	}
}
actor(Alarm, { id: "shutdown/Alarm", module: import.meta.url });

/** A node writes this into a reminder while it calls the method. Other nodes then leave the reminder alone for a minute. */
const isLeased = (bytes: Uint8Array): boolean => Buffer.from(bytes).includes('"call":{"by"');
/** How long the slow store needs for that write. */
const LATENCY_MS = 500;

/** For each record with the reminder, whether that is leased. */
const leasesIn = ({ states }: FakeStore): boolean[] =>
	[...states.values()].flatMap(({ bytes }) =>
		Buffer.from(bytes).includes('"method":"ring"') ? [isLeased(bytes)] : [],
	);

it.for([60_000, 0])("a node that stops within %i ms while it takes a reminder releases its lease", async (grace) => {
	const store = useFakeStore();
	let stopped: Promise<void> | undefined;
	store.afterSave = async (bytes) => {
		if (!isLeased(bytes)) return;
		stopped ??= cluster.runtimeOf("node-1")!.shutdown({ grace });
		await sleep(LATENCY_MS);
	};
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(() => actorOf(Alarm, "ann").set());
	await cluster.advance("2m");
	expect(stopped).toBeDefined();
	await stopped;
	expect(leasesIn(store)).toEqual([false]);
});

it.for([
	{ saveTime: LATENCY_MS, isLeft: false },
	{ saveTime: 3_600_000, isLeft: true },
])(
	"a node that stops during the method gives the store a moment to release the lease: %o",
	async ({ saveTime, isLeft }) => {
		const store = useFakeStore();
		await using cluster = createTestCluster({ nodes: 1 });
		await cluster.program.run(() => actorOf(Alarm, "ann").set());
		await cluster.advance("10s");
		expect(leasesIn(store)).toEqual([true]);
		store.saveTime = saveTime;
		let hasStopped = false;
		const stopped = cluster
			.runtimeOf("node-1")!
			.shutdown()
			.finally(() => (hasStopped = true));
		await cluster.advance("10s");
		expect([hasStopped, leasesIn(store)]).toEqual([true, [isLeft]]);
		await stopped;
	},
);

it.for([0, 1_000])("a reminder uses up no retry if shutdowns with a grace of %i ms interrupt it", async (grace) => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const store = useFakeStore();
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(() => actorOf(Alarm, "ann").set());
	// The method has 8 retries.
	for (let stops = 0; stops < 10; stops += 1) {
		await cluster.advance("10s");
		expect(leasesIn(store)).toEqual([true]);
		await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace }), cluster.advance("10s")]);
		await cluster.kill("node-1");
		await cluster.restart("node-1");
	}
	await cluster.advance("1m");
	expect(leasesIn(store)).toEqual([]);
	expect(warn.mock.calls.join()).not.toContain("the reminder for ring failed");
});

class Relay {
	async set(): Promise<void> {
		await currentActor<Relay>().remind("pass", "5s");
	}
	/** As a call does that it makes through another runtime, which has been shut down. */
	pass(): void {
		const cause = new SkeinError("SKEIN_RUNTIME_CLOSED", "the runtime is closed");
		throw new SkeinError("SKEIN_TASK_CANCELLED", "the task was cancelled", { cause });
	}
}
actor(Relay, { id: "shutdown/Relay", module: import.meta.url });

it("a method that throws the error of another shutdown has failed", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	await using cluster = createTestCluster({ nodes: 1 });
	await cluster.program.run(() => actorOf(Relay, "ann").set());
	await cluster.advance("10s");
	expect(warn.mock.calls.join()).toContain("the reminder for pass failed");
});
