// Tests keyed actors that crash or end themselves before their first message has crossed the network, in simulated time.
import { findCurrentTask } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, currentActor, distributed, killActor, spawnFn, stopActor, tell } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";

let activations = 0;

/** Does what a thread does with an uncaught error. In a simulation, a real one would end the process of the test. */
function crashAfter(ms: number): void {
	const { heir } = findCurrentTask()!;
	setTimeout(() => heir!.inherit(new RangeError("no database")), ms);
}

/** Its key says how many activations end early, how they end, and which message they handle first. */
class Fragile {
	constructor(key: string) {
		activations += 1;
		if (activations > Number.parseInt(key, 10)) return;
		const self = actorOf(Fragile, key);
		if (key.includes("stops")) currentActor().after(50, () => stopActor(self));
		else if (key.includes("kills")) currentActor().after(50, () => killActor(self));
		else crashAfter(50);
		if (key.endsWith("tells itself")) tell(self).hello();
		if (key.endsWith("calls itself")) void self.hello().outcome();
		if (key.endsWith("busy")) tell(actorOf(Neighbour, "")).greet(key);
	}
	hello(): string {
		return "hello";
	}
}
actor(Fragile, { id: "early/Fragile", module: import.meta.url });

class Neighbour {
	async greet(key: string): Promise<void> {
		await actorOf(Fragile, key).hello();
	}
	async dismiss(): Promise<void> {
		await actorOf(Flaky, "").leave();
	}
}
actor(Neighbour, { id: "early/Neighbour", module: import.meta.url });

/** Handles one call in each activation. */
class Once {
	constructor() {
		activations += 1;
		tell(currentActor<Once>().ref).take(-1);
	}
	async take(value: number): Promise<number> {
		if (value < 0) return value;
		await stopActor(currentActor().ref);
		await new Promise((resolve) => setTimeout(resolve, 10));
		return value;
	}
}
actor(Once, { id: "early/Once", module: import.meta.url });

/** Of its first 20 activations, every second one crashes early. The others get a message that stops them, and are slow to end. */
class Flaky {
	constructor() {
		activations += 1;
		if (activations > 20) return;
		if (activations % 2 === 0) crashAfter(50);
		else tell(actorOf(Neighbour, "")).dismiss();
	}
	hello(): string {
		return "hello";
	}
	leave(): Promise<void> {
		return stopActor(currentActor().ref);
	}
	[Symbol.asyncDispose](): Promise<void> {
		return new Promise((resolve) => setTimeout(resolve, 500));
	}
}
actor(Flaky, { id: "early/Flaky", module: import.meta.url });

/** Each start makes other code end it, in the way that its key names. */
class Unwanted {
	constructor(how: string) {
		activations += 1;
		tell(actorOf(Bouncer, "")).end(how);
	}
	hello(): string {
		return "hello";
	}
	leave(): Promise<void> {
		return stopActor(currentActor().ref);
	}
}
actor(Unwanted, { id: "early/Unwanted", module: import.meta.url });

class Bouncer {
	async end(how: string): Promise<void> {
		const unwanted = actorOf(Unwanted, how);
		if (how === "stops") await stopActor(unwanted);
		else if (how === "kills") killActor(unwanted);
		else await unwanted.leave();
	}
}
actor(Bouncer, { id: "early/Bouncer", module: import.meta.url });

const take = distributed({ id: "early/take", module: import.meta.url }, (value: number) =>
	actorOf(Once, "").take(value),
);

async function run(program: (cluster: TestCluster) => Promise<void>): Promise<void> {
	const printed = vi.spyOn(console, "error").mockImplementation(() => undefined);
	onTestFinished(() => printed.mockRestore());
	activations = 0;
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	cluster.delay("program", "node-1", "100ms");
	await cluster.program.run(() => program(cluster));
}

it("calls fail with the error of an actor that always crashes before they arrive, after activations with backoff", () =>
	run(async (cluster) => {
		const fragile = actorOf(Fragile, "15");
		const calls = [fragile.hello().outcome(), fragile.hello().outcome()];
		await cluster.advance("10s");
		expect(activations).toBeLessThan(10);
		for (const outcome of await Promise.all(calls))
			expect(outcome).toMatchObject({ error: { name: "RangeError", message: "no database" } });
		expect(activations).toBe(10);
		// The next call has its own attempts.
		expect(await fragile.hello()).toBe("hello");
	}));

it.each([
	["stops", 'early/Fragile "15 stops" stopped itself before it had handled a message of a caller'],
	["kills", 'early/Fragile "15 kills" killed itself before it had handled a message of a caller'],
	["crashes and tells itself", "no database"],
	["crashes and calls itself", "no database"],
])("a call fails with the reason if each activation %s before the call arrives", (how, message) =>
	run(async (cluster) => {
		const call = actorOf(Fragile, `15 ${how}`).hello().outcome();
		await cluster.advance("30s");
		expect(await call).toMatchObject({ error: { message } });
		expect(activations).toBe(10);
	}),
);

it.each(["stops", "kills", "dismisses"])("a call fails if each activation makes other code run that %s it", (how) =>
	run(async (cluster) => {
		const call = actorOf(Unwanted, how).hello();
		const outcome = call.outcome();
		await cluster.advance("1m");
		call.abort();
		const message = expect.stringContaining(`early/Unwanted "${how}" was activated 30 times for this call`);
		expect(await outcome).toMatchObject({ error: { code: "SKEIN_ACTOR_GONE", message } });
		expect(activations).toBe(30);
	}),
);

it("all queued callers get their results from an actor that stops itself after each call", () =>
	run(async () => {
		const values = Array.from({ length: 50 }, (_, value) => value);
		expect(await Promise.all(values.map((value) => spawnFn(take, value)))).toEqual(values);
		expect(activations).toBe(50);
	}));

it("all calls of one caller get their results from an actor that stops itself after each call", () =>
	run(async () => {
		const values = Array.from({ length: 50 }, (_, value) => value);
		expect(await Promise.all(values.map((value) => actorOf(Once, "").take(value)))).toEqual(values);
	}));

it("early crashes count only if they come in a row", () =>
	run(async () => {
		expect(await actorOf(Flaky, "").hello()).toBe("hello");
		expect(activations).toBe(21);
	}));

it("crashes do not count once a message of another caller has started", () =>
	run(async (cluster) => {
		const hello = actorOf(Fragile, "12 busy").hello();
		await cluster.advance("20s");
		expect(await hello).toBe("hello");
		expect(activations).toBe(13);
	}));
