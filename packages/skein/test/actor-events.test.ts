// Tests `broadcast`, `eventsOf` and the listeners of a gateway through moves and crashes, in simulated time.
import { listenToActor, openActor } from "@skein/actors/served";
import { SkeinError } from "@skein/kernel";
import { realmFunctions } from "@skein/registry";
import { callAt } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import {
	actor,
	actorOf,
	actorState,
	currentActor,
	currentClient,
	currentTask,
	eventsOf,
	spawnActor,
} from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";

const LOBBY = { actor: "events/Room", key: "lobby" };
const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, at) => from + at);
let activations = 0;

class Room {
	readonly count = actorState(0);
	readonly clients: Record<string, unknown> = { start: currentClient() };
	constructor() {
		activations += 1;
	}
	async say(times = 1): Promise<string> {
		await this.count.update((count) => count + times);
		for (const number of range(this.count.value - times + 1, this.count.value)) currentActor().broadcast(number);
		return currentTask().node;
	}
	send(event: unknown): void {
		currentActor().broadcast(event);
	}
	sendAll(events: unknown[]): void {
		for (const event of events) this.send(event);
	}
	async failFirstOfTwo(): Promise<void> {
		const failing = this.count.update(() => {
			this.send("undone");
			throw new Error("refused");
		});
		await Promise.allSettled([failing, this.count.update(() => void this.send("saved"))]);
	}
	async probe(): Promise<void> {
		currentActor().after(1, () => this.#note("timer"));
		setTimeout(() => this.#note("callback"), 2_000);
		this.clients.other = await actorOf(Room, "other").who();
		this.#note("own");
	}
	async *watch(): AsyncGenerator<number> {
		try {
			for (;;) yield 1;
		} finally {
			await this.count.save();
			this.#note("stream");
		}
	}
	who(): unknown {
		return currentClient();
	}
	notes(): unknown {
		this.#note("next");
		return this.clients;
	}
	#note(where: string): void {
		this.clients[where] = currentClient()?.identity;
	}
}
actor(Room, { id: LOBBY.actor, module: import.meta.url, idleTimeout: "1m" });

async function start(nodes: number, seed = 1) {
	const cluster = createTestCluster({ nodes, seed });
	await cluster.advance("5s");
	return Object.assign(cluster, { room: cluster.program.run(() => actorOf(Room, LOBBY.key)) });
}

/** The result changes as events arrive. */
async function listen(cluster: TestCluster, after?: string, runtime = cluster.program) {
	const seen = { values: [] as unknown[], missed: 0, position: "", error: undefined as unknown };
	const { ready, close } = listenToActor(runtime, {
		...LOBBY,
		after,
		onBatch({ events, missed, position }) {
			seen.values.push(...events.map(({ value }) => value));
			seen.missed += missed;
			seen.position = position;
		},
		onError: (error) => Object.assign(seen, { error }),
	});
	await Promise.all([ready, cluster.advance(200)]);
	return Object.assign(seen, { close });
}

async function restartAll(cluster: TestCluster, meanwhile: () => PromiseLike<unknown>): Promise<void> {
	for (const node of ["node-1", "node-2", "node-3"]) {
		const stopped = cluster.runtimeOf(node)!.shutdown({ grace: "30s" });
		const inTime = Promise.race([stopped.then(() => true), cluster.advance("3s")]);
		await meanwhile();
		expect(await inTime, "listeners must not delay a stop").toBe(true);
		cluster.restart(node);
		await Promise.all([meanwhile(), cluster.advance("5s")]);
	}
}

it("a listener neither activates an actor nor keeps it active, and gets the events of all its activations", async () => {
	await using cluster = await start(3);
	activations = 0;
	const seen = await listen(cluster);
	expect(activations).toBe(0);
	for (let round = 0; round < 3; round += 1) {
		await cluster.room.say(2);
		await cluster.advance("90s");
	}
	expect(activations).toBe(3);
	expect(seen).toMatchObject({ values: range(1, 6), missed: 0 });
});

it("the listeners of one process share one subscription, which outlasts the first of them", async () => {
	await using cluster = await start(2);
	const events: [unknown[], unknown[]] = [[], []];
	const [first, second] = events.map((seen) =>
		listenToActor(cluster.program, {
			...LOBBY,
			onBatch: (batch) => seen.push(...batch.events),
			onError: (error) => seen.push(error),
		}),
	);
	await Promise.all([first!.ready, second!.ready, cluster.advance(200)]);
	await Promise.all([cluster.room.say(), cluster.advance("1s")]);
	first!.close();
	await Promise.all([cluster.room.say(), cluster.advance("1s")]);
	expect(events).toMatchObject([[{ value: 1 }], [{ value: 1 }, { value: 2 }]]);
	// A subscription of its own would have decoded another object.
	expect(events[1][0]).toBe(events[0][0]);
});

it.each([1, 2])("each event arrives once and in order through a rolling update (seed %i)", async (seed) => {
	await using cluster = await start(3, seed);
	cluster.delay("program", `node-${seed}`, 40);
	const seen = await listen(cluster);
	await restartAll(cluster, async () => {
		for (let line = 0; line < 10; line += 1) await cluster.room.say(2);
	});
	await cluster.advance("10s");
	expect(seen).toMatchObject({ values: range(1, 120), missed: 0 });
});

it("an activation that a stopping node refuses is not a gap", async () => {
	await using cluster = await start(3);
	const seen = await listen(cluster);
	const node = cluster.runtimeOf("node-1")!;
	const activate = realmFunctions.findById("skein/actors/activate")!.fn as (id: string) => unknown;
	// The stop waits for the listener, and is over before an activation has compared its store with those of the other nodes.
	cluster.delay("program", "node-1", "50ms");
	for (const other of ["node-2", "node-3"]) cluster.delay(other, "node-1", "400ms");
	const stopped = node.shutdown({ grace: "30s" });
	await cluster.advance("20ms");
	const refused = callAt({ node: "node-1" }, {}, node.place())
		.spawnFn(activate, `${LOBBY.actor}\n${LOBBY.key}`)
		.outcome();
	await Promise.all([stopped, cluster.advance("10s")]);
	expect(seen.missed).toBe(0);
	expect(await refused).toMatchObject({ error: { code: "SKEIN_NODE_DRAINING" } });
});

it("a listener that is behind misses nothing when a node joins", async () => {
	await using cluster = await start(2);
	await Promise.all([cluster.kill("node-2"), cluster.advance("40s")]);
	const seen = await listen(cluster);
	await cluster.room.say();
	cluster.delay("program", "node-1", 2_000);
	const room = cluster.runtimeOf("node-1")!.run(() => actorOf(Room, LOBBY.key));
	for (let line = 0; line < 20; line += 1) await room.send(new Uint8Array(600_000));
	await Promise.all([cluster.restart("node-2"), cluster.advance("60s")]);
	expect([seen.values.length, seen.missed]).toEqual([21, 0]);
});

it("a large event leaves its actor alone, because a frame may have no space for more", async () => {
	await using cluster = await start(1);
	const counts: number[] = [];
	const onBatch = ({ events }: { events: readonly unknown[] }) => void counts.push(events.length);
	await Promise.all([listenToActor(cluster.program, { ...LOBBY, onBatch, onError() {} }).ready, cluster.advance(200)]);
	const events = [200_000, 900_000, 100_000, 100_000].map((length) => new Uint8Array(length));
	await Promise.all([cluster.room.sendAll(events), cluster.advance("1s")]);
	expect(counts.filter((count) => count > 0)).toEqual([1, 1, 2]);
});

it("a large log leaves a stopping node alone", async () => {
	await using cluster = await start(2);
	const entry = realmFunctions.findById("skein/actors/adopt-event-logs") as { fn(logs: unknown[]): boolean };
	const logs = [200_000, 900_000, 100_000, 100_000].map((length, key) => [
		`${LOBBY.actor}\n${key}`,
		{ series: "1-000000000000", first: 1, entries: [new Uint8Array(length)] },
	]);
	const node = cluster.runtimeOf("node-1")!;
	await callAt({ node: "node-1" }, {}, node.place()).spawnFn(entry.fn, logs);
	const adopt = vi.spyOn(entry, "fn");
	onTestFinished(() => adopt.mockRestore());
	await Promise.all([node.shutdown({ grace: "30s" }), cluster.advance("5s")]);
	expect(adopt.mock.calls.map(([{ length }]) => length)).toEqual([1, 1, 2]);
});

it("a process warns once if the events of a node do not fit into a frame", async () => {
	await using cluster = await start(1);
	const entry = realmFunctions.findById("skein/actors/open-event-feed") as { fn(): AsyncGenerator<unknown> };
	const feed = vi.spyOn(entry, "fn").mockImplementation(async function* () {
		yield [];
		throw new SkeinError("SKEIN_LINK_FRAME", "raise limits.maxFrame");
	});
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => void [feed.mockRestore(), warn.mockRestore()]);
	await listen(cluster);
	await cluster.advance("2s");
	expect(warn.mock.calls).toMatchObject([[expect.stringContaining("limits.maxFrame"), { code: "SKEIN_LINK_FRAME" }]]);
});

it("a listener resumes in another process after all nodes were replaced", async () => {
	await using cluster = await start(3);
	await cluster.room.say();
	const first = await listen(cluster);
	first.close();
	await cluster.room.say(2);
	await restartAll(cluster, async () => undefined);
	const second = await listen(cluster, first.position, cluster.runtimeOf("node-2"));
	await Promise.all([cluster.room.say(), cluster.advance("10s")]);
	expect([first, second]).toMatchObject([{ values: [] }, { values: [2, 3, 4], missed: 0 }]);
});

it("a listener that resumes too late learns how many events it has missed", async () => {
	await using cluster = await start(2);
	const first = await listen(cluster);
	first.close();
	await cluster.room.say(1_200);
	expect(await listen(cluster, first.position)).toMatchObject({ values: range(201, 1_200), missed: 200 });
	expect(await listen(cluster, "nonsense")).toMatchObject({ values: [], missed: 1 });
});

it("a crash is reported although no event follows, and earlier positions do not hide later events", async () => {
	await using cluster = await start(3);
	const seen = await listen(cluster);
	const [node] = await Promise.all([cluster.room.say(2), cluster.advance("1s")]);
	const { position } = seen;
	cluster.kill(node);
	await cluster.advance("40s");
	expect(seen.missed).toBe(1);
	await Promise.all([cluster.room.say(3), cluster.advance("1s")]);
	expect(seen).toMatchObject({ values: range(1, 5), missed: 2 });
	expect(await listen(cluster, position)).toMatchObject({ values: [3, 4, 5], missed: 1 });
});

it("a whole series that is lost after a reported crash is another gap", async () => {
	await using cluster = await start(3);
	const seen = await listen(cluster);
	const crash = async (node: string) => {
		await Promise.all([cluster.kill(node), cluster.advance("40s")]);
		await Promise.all([cluster.restart(node), cluster.advance("10s")]);
	};
	const room = () => cluster.runtimeOf("node-1")!.run(() => actorOf(Room, LOBBY.key));
	const say = async () => (await Promise.all([room().say(), cluster.advance("1s")]))[0];
	await crash(await say());
	expect(seen.missed).toBe(1);
	cluster.partition(["program"]);
	await cluster.advance("20s");
	await crash(await say());
	cluster.heal();
	await cluster.advance("30s");
	await say();
	expect(seen).toMatchObject({ values: [1, 3], missed: 2 });
});

it("the crash of another node is not a gap, and a listener that was cut off catches up", async () => {
	await using cluster = await start(3);
	const seen = await listen(cluster);
	const node = await cluster.room.say();
	cluster.kill(node === "node-1" ? "node-2" : "node-1");
	await cluster.advance("30s");
	expect(seen.missed).toBe(0);
	cluster.partition(["program"]);
	await cluster.advance("20s");
	await Promise.all([cluster.runtimeOf(node)!.run(() => actorOf(Room, LOBBY.key).say(2)), cluster.advance("1s")]);
	cluster.heal();
	await cluster.advance("30s");
	expect(seen.values).toEqual([1, 2, 3]);
	await Promise.all([cluster.program.shutdown(), cluster.advance("1s")]);
	expect(seen.error).toMatchObject({ code: "SKEIN_RUNTIME_CLOSED" });
	const stopped = cluster.runtimeOf(node)!;
	await Promise.all([stopped.shutdown(), cluster.advance("1s")]);
	await expect(listen(cluster, undefined, stopped)).rejects.toMatchObject({ code: "SKEIN_RUNTIME_CLOSED" });
});

it.each(["a node that has lost it", "a node that has joined since", "a node whose clock is behind"])(
	"one log remains after a partition, so a listener that resumes gets no event twice: the actor has moved to %s",
	async (kind) => {
		await using cluster = await start(4);
		const say = async () => (await Promise.all([cluster.room.say(), cluster.advance("1s")]))[0];
		const addTaints = [{ key: "skein/unschedulable", effect: "NoSchedule" }] as const;
		const cordonAllBut = async (...spared: string[]) => {
			for (const other of ["node-1", "node-2", "node-3", "node-4"])
				if (!spared.includes(other)) await cluster.program.changeNode(other, { addTaints });
		};
		if (kind.includes("joined")) await Promise.all([cluster.kill("node-4"), cluster.advance("40s")]);
		const node = await cluster.room.say(0);
		if (kind.includes("clock")) cluster.skew(node, "10m");
		await say();
		cluster.partition([node]);
		await cluster.advance("40s");
		if (kind.includes("joined")) {
			await Promise.all([cluster.restart("node-4"), cluster.partition([node]), cluster.advance("20s")]);
			await cordonAllBut(node, "node-4");
		}
		await say();
		cluster.heal();
		await cluster.advance("2m");
		const first = await listen(cluster);
		await cordonAllBut(node);
		expect(await say()).toBe(node);
		first.close();
		await say();
		expect([first, await listen(cluster, first.position)]).toMatchObject(
			[[3], [4]].map((values) => ({ values, missed: 0 })),
		);
	},
);

it("a listener goes back to an earlier log if the later one is lost before a partition ends", async () => {
	await using cluster = await start(5);
	const seen = await listen(cluster);
	const say = async () => (await Promise.all([cluster.room.say(), cluster.advance("1s")]))[0];
	await Promise.all([cluster.partition([await say()]), cluster.advance("40s")]);
	const node = await say();
	const later = seen.position;
	await Promise.all([cluster.kill(node), cluster.heal(), cluster.advance("60s")]);
	await say();
	expect([seen.values, seen.position < later]).toEqual([[1, 2, 3], true]);
});

it("a listener that was disconnected learns of a crash that may have taken an activation of its idle actor", async () => {
	await using cluster = await start(3);
	const node = await cluster.room.say();
	const first = await listen(cluster);
	first.close();
	await cluster.advance("90s");
	cluster.kill(node === "node-1" ? "node-2" : "node-1");
	await cluster.advance("40s");
	const second = await listen(cluster, first.position);
	expect([second.missed, (await listen(cluster, second.position)).missed]).toEqual([1, 0]);
});

it("a listener that was disconnected learns of a node that came and went, perhaps with the first log", async () => {
	await using cluster = await start(2);
	const crash = () => Promise.all([cluster.kill("node-2"), cluster.advance("40s")]);
	await crash();
	const first = await listen(cluster);
	first.close();
	await Promise.all([cluster.restart("node-2"), cluster.advance("10s")]);
	await crash();
	expect((await listen(cluster, first.position)).missed).toBe(1);
});

it("a listener that was disconnected learns that the log of its idle actor was evicted", async () => {
	await using cluster = await start(1);
	const beforeFirst = await listen(cluster);
	beforeFirst.close();
	await cluster.room.say();
	const beforeSecond = await listen(cluster);
	beforeSecond.close();
	await Promise.all([cluster.room.say(), cluster.advance("90s")]);
	// This is much cheaper than as many actors.
	const adopt = realmFunctions.findById("skein/actors/adopt-event-logs")!.fn as (logs: unknown) => boolean;
	const slice = { series: "1-000000000000", first: 1, entries: [] };
	const logs = range(1, 100_000).map((key) => [`${LOBBY.actor}\n${key}`, slice]);
	await callAt({ node: "node-1" }, {}, cluster.runtimeOf("node-1")!.place()).spawnFn(adopt, logs);
	for (const { position } of [beforeFirst, beforeSecond])
		expect(await listen(cluster, position)).toMatchObject({ values: [], missed: 1 });
});

it.each(["30s", 0] as const)(
	"a lone node continues its numbers after a stop with grace %s, but not after a crash",
	async (grace) => {
		await using cluster = await start(1);
		const restart = async () => {
			await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace }), cluster.advance("5s")]);
			await Promise.all([cluster.restart("node-1"), cluster.advance("10s")]);
		};
		const listenAtNode = (after?: string) => listen(cluster, after, cluster.runtimeOf("node-1"));
		await cluster.program.run(() => actorOf(Room, "other").say());
		const beforeFirst = await listenAtNode();
		await restart();
		const [local, remote] = [await listenAtNode(beforeFirst.position), await listen(cluster)];
		await Promise.all([cluster.room.say(), cluster.advance("1s")]);
		await restart();
		const resumed = await listenAtNode(local.position);
		await Promise.all([cluster.room.say(), cluster.advance("1s")]);
		expect([local, remote, resumed]).toMatchObject([[1], [1, 2], [2]].map((values) => ({ values, missed: 0 })));
		cluster.kill("node-1");
		await Promise.all([cluster.restart("node-1"), cluster.advance("10s")]);
		expect((await listenAtNode(local.position)).missed).toBe(1);
	},
);

it("an event of an update that fails is withdrawn and counted", async () => {
	await using cluster = await start(1);
	const seen = await listen(cluster);
	await Promise.all([cluster.room.failFirstOfTwo(), cluster.advance("1s")]);
	expect(seen).toMatchObject({ values: ["saved"], missed: 1 });
});

it("eventsOf gives each reader a copy of its own", async () => {
	await using cluster = await start(2);
	await cluster.program.run(async () => {
		const readers = [eventsOf(cluster.room), eventsOf(cluster.room)];
		await Promise.all(readers.map(({ ready }) => ready));
		await cluster.room.send(new Map([[1n, new Date(0)]]));
		const [one, other] = await Promise.all(readers.map((reader) => reader.next()));
		expect(one!.value).toEqual(new Map([[1n, new Date(0)]]));
		expect(one!.value).not.toBe(other!.value);
	});
});

it("a reader that is slow gets the latest events, and counts the others", async () => {
	await using cluster = await start(1);
	await cluster.program.run(async () => {
		const events = eventsOf<number>(cluster.room);
		await events.ready;
		// These fill the window of the stream.
		for (let line = 0; line < 10; line += 1) await cluster.room.send(new Uint8Array(1_000_000));
		await Promise.all([cluster.room.say(11_000), cluster.advance("1s")]);
		const values: number[] = [];
		for await (const value of events) if (values.push(value) && value === 11_000) break;
		expect(events.dropped).toBeGreaterThan(0);
		expect(values.length + events.dropped).toBe(11_010);
	});
});

it("refuses an actor that is not keyed, and an event that is too large", async () => {
	await using cluster = await start(1);
	await cluster.program.run(async () => {
		const spawned = spawnActor(Room);
		expect(() => eventsOf(spawned)).toThrow("only keyed actors");
		await expect(spawned.send(1)).rejects.toThrow("only keyed actors");
		await expect(cluster.room.send("x".repeat(2 ** 20))).rejects.toThrow("the limit is 1 MiB");
	});
});

it("only the message of a client has its identity", async () => {
	await using cluster = await start(1);
	const served = openActor(cluster.program.place(), LOBBY);
	await served.call("probe", [], { identity: "ann" });
	for await (const _ of served.stream("watch", [], { identity: "bob" })) break;
	await cluster.advance("3s");
	const none = { start: undefined, timer: undefined, callback: undefined, other: undefined, next: undefined };
	expect(await cluster.room.notes()).toStrictEqual({ ...none, own: "ann", stream: "bob" });
});
