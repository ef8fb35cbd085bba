// What an actor and its callers see when it ends, on a simulated cluster.
import {
	actor,
	currentActor,
	distributed,
	killActor,
	spawnActor,
	spawnFn,
	stopActor,
	supervise,
	watchActor,
} from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { advanceUntil } from "../../support/simulated-time.js";

/** What the actors did, wherever they live: all nodes are in this process. */
const log: string[] = [];
const pause = (seconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, seconds * 1_000));

@actor({ reentrant: ["beside"] })
class Guest {
	readonly #name: string;
	constructor(name = "guest") {
		this.#name = name;
		log.push(`${name} comes`);
	}
	async work(): Promise<string> {
		await pause(1);
		return "done";
	}
	async beside(seconds: number): Promise<string> {
		await pause(seconds);
		return "done";
	}
	async *silent(): AsyncGenerator<string> {
		yield "begun";
		await new Promise(() => undefined);
	}
	tick(): void {
		currentActor().every("100ms", () => log.push("tick"));
	}
	async leave(drain: boolean): Promise<void> {
		await stopActor(currentActor().ref, { drain });
	}
	async [Symbol.asyncDispose](): Promise<void> {
		// It is an actor until its end.
		expect(currentActor().signal.aborted).toBe(false);
		await pause(1);
		log.push(`${this.#name} goes`);
	}
}

/** Fails like an HTTP client, whose errors hold the whole request. */
@actor
class Fetcher {
	start(): void {}
	[Symbol.dispose](): void {
		const request = { url: "/rooms", retry: () => undefined, response: {} };
		request.response = { request };
		throw Object.assign(new Error("the request has failed"), { request });
	}
}

@actor
class Parser {
	constructor(thrown?: "record" | "tree") {
		if (thrown === "record") throw Object.assign(Object.create(null), { message: "bad input" });
		let tree = {};
		for (let depth = 0; depth < 1_000; depth += 1) tree = { tree };
		if (thrown === "tree") throw Object.assign(new Error("bad input"), { tree });
	}
	parse(): void {}
}

/** Spawns enough actors for a batch. Resolves with the messages of the errors. */
const spawnParsers = distributed({ id: "actor-ends/spawn-parsers" }, async (thrown: "record" | "tree") => {
	const parsers = Array.from({ length: 30 }, (_, at) => spawnActor(Parser, at === 20 ? thrown : undefined));
	const results = await Promise.allSettled(parsers.map((parser) => parser.parse()));
	return results.flatMap((result) => (result.status === "rejected" ? [result.reason.message] : []));
});

let cluster: TestCluster;
beforeEach(() => {
	cluster = createTestCluster({ nodes: 2, seed: 9 });
	log.length = 0;
});
afterEach(() => cluster[Symbol.asyncDispose]());
const run = <T>(body: () => T): T => cluster.program.run(body);
const gone = (how: string) => ({
	code: "SKEIN_ACTOR_GONE",
	message: expect.stringContaining(`${how} while it was handling`),
});

it("the reader of its stream is notified, and methods that run concurrently with the messages come to their end if it is stopped", async () => {
	const guest = run(() => spawnActor(Guest));
	const stream = guest.silent();
	expect((await stream.next()).value).toBe("begun");
	const [next, beside] = [stream.next(), guest.beside(5)];
	await advanceUntil(cluster, () => beside.status === "running");
	await stopActor(guest);
	expect(await beside).toBe("done");
	await expect(next).rejects.toMatchObject(gone("stopped"));
});

it("all of that fails at once when it is killed", async () => {
	const guest = run(() => spawnActor(Guest));
	const stream = guest.silent();
	await stream.next();
	const [next, beside] = [stream.next(), guest.beside(1_000_000)];
	await advanceUntil(cluster, () => beside.status === "running");
	killActor(guest);
	for (const call of [next, beside]) await expect(call).rejects.toMatchObject(gone("was killed"));
});

it("it may stop itself, and drain its mailbox first", async () => {
	for (const drain of [true, false]) {
		const guest = run(() => spawnActor(Guest));
		const [leaving, waiting] = [guest.leave(drain), guest.work().outcome()];
		await leaving;
		expect((await waiting).status).toBe(drain ? "ok" : "threw");
	}
});

it("its timers do not fire while it stops", async () => {
	const print = vi.spyOn(console, "log").mockImplementation(() => undefined);
	const guest = run(() => spawnActor(Guest));
	await guest.tick();
	await advanceUntil(cluster, () => log.includes("tick"));
	await stopActor(guest);
	expect([log.at(-1), print.mock.calls]).toEqual(["guest goes", []]);
	print.mockRestore();
});

it("a child that stops itself is restarted if it is permanent, and not if it is transient", async () => {
	const team = run(() =>
		supervise({ children: { a: [Guest, "a"], b: { actor: [Guest, "b"], restart: "transient" } } }),
	);
	const { a, b } = team.children;
	const end = run(() => watchActor(b)).next();
	await Promise.all([a.leave(false), b.leave(false)]);
	expect((await end).value).toEqual({ reason: "stopped" });
	expect(await a.work()).toBe("done");
	await stopActor(team);
	expect(log.filter((line) => line.endsWith("comes"))).toEqual(["a comes", "b comes", "a comes"]);
});

it("an error with a field that cannot be sent reaches its watcher, and does not end the other actors of its thread", async () => {
	const print = vi.spyOn(console, "error").mockImplementation(() => undefined);
	const here = cluster.program.place().onNode("node-1");
	const guests = Array.from({ length: 8 }, () => run(() => here.spawnActor(Guest)));
	const fetcher = run(() => here.spawnActor(Fetcher));
	await Promise.all([fetcher.start(), ...guests.map((guest) => guest.beside(0))]);
	const end = watchActor(fetcher).next();
	await stopActor(fetcher);
	print.mockRestore();
	expect((await end).value).toMatchObject({
		reason: "crashed",
		error: { message: "the request has failed", request: { url: "/rooms" } },
	});
	for (const guest of guests) expect(await guest.beside(0)).toBe("done");
});

it.each([
	["record", "[object Object]"],
	["tree", "bad input"],
] as const)("a constructor that throws a %s fails only its own actor of a batch", async (thrown, message) => {
	expect(await run(() => spawnFn(spawnParsers, thrown))).toEqual([message]);
});

it("the deeply nested error of a constructor reaches a watcher", async () => {
	const { parser } = run(() => supervise({ children: { guest: [Guest], parser: [Parser, "tree"] } })).children;
	expect((await watchActor(parser).next()).value).toMatchObject({ reason: "crashed", error: { message: "bad input" } });
});
