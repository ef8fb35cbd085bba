// Tests that stored reminders and references follow the code of a later release, in simulated time.
import { expect, it, onTestFinished, vi } from "vitest";
import { type ActorRef, actor, actorOf, actorState, currentActor, currentTask, stopActor } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

/** A class that is declared again under its id replaces the earlier one, as in an update of the node. */
const release = (id: string) => ({ id: `later/${id}`, module: import.meta.url });

class Ticker {
	async start(): Promise<void> {
		await currentActor().remind("tick", { every: "1s" });
	}
	async cancel(): Promise<void> {
		for (const reminder of await currentActor().reminders()) await reminder.cancel();
	}
}

let ticks: string[] = [];

const withTick = () =>
	class extends Ticker {
		async tick(): Promise<void> {
			await sleep(300);
			ticks.push(currentTask().signal.aborted ? "timed out" : "done");
		}
	};

async function run(program: (cluster: TestCluster, warnings: () => string[]) => Promise<void>): Promise<void> {
	const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => spy.mockRestore());
	const warnings = () => spy.mock.calls.map(([message]) => String(message)).filter((line) => line.includes("remind"));
	ticks = [];
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	await cluster.program.run(() => program(cluster, warnings));
}

it("a repeating reminder has the timeout of the running code", () =>
	run(async (cluster, warnings) => {
		const ticker = actorOf(actor(withTick(), { ...release("Slow"), timeout: 200 }), "a");
		await ticker.start();
		await stopActor(ticker);
		actor(withTick(), release("Slow"));
		await cluster.advance(2_500);
		expect(ticks).toEqual(["done", "done"]);
		expect(warnings()).toEqual([]);
	}));

it("repeating reminders of a removed method warn once, fire after a rollback, and can be cancelled", () =>
	run(async (cluster, warnings) => {
		const earlier = actor(withTick(), release("Removed"));
		for (const key of ["kept", "cancelled"]) {
			await actorOf(earlier, key).start();
			await stopActor(actorOf(earlier, key));
		}
		const later = actor(class extends Ticker {}, release("Removed"));
		await cluster.advance(3_500);
		expect(warnings()).toEqual([expect.stringMatching(/no public method "tick".*cancel\(\)/)]);
		await actorOf(later, "cancelled").cancel();
		await stopActor(actorOf(later, "kept"));
		actor(withTick(), release("Removed"));
		await cluster.advance("1s");
		expect(ticks).toEqual(["done"]);
	}));

class Feed {
	async *items(): AsyncGenerator<number> {
		yield* [1, 2];
	}
}

class Reader {
	readonly feed = actorState<ActorRef<Feed> | undefined>(undefined);
	follow(feed: ActorRef<unknown>): Promise<void> {
		return this.feed.update(() => feed as ActorRef<Feed>);
	}
	async read(): Promise<number[]> {
		const items: number[] = [];
		for await (const item of this.feed.value!.items()) items.push(item);
		return items;
	}
}
actor(Reader, release("Reader"));

it("a stored reference reads a stream that a later release has added", () =>
	run(async () => {
		const reader = actorOf(Reader, "a");
		await reader.follow(actorOf(actor(class {}, release("Feed")), "a"));
		await stopActor(reader);
		actor(Feed, release("Feed"));
		expect(await reader.read()).toEqual([1, 2]);
	}));
