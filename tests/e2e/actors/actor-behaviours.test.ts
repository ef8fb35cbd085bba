// Tests facts about actors, by their numbers, on a simulated cluster. docs/ACTORS.md says where the other facts are
// tested, and which ones do not apply.
import { type ActorRef, actor, currentTask, spawnActor, stopActor, supervise, watchActor } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, expect, it } from "vitest";
import { lose } from "../../support/simulated-time.js";

const pause = (seconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, seconds * 1_000));

@actor({ restart: { limit: 3, within: "1h" } })
class Desk {
	readonly #seen: unknown[] = [];
	async note(value: unknown): Promise<number> {
		await pause(1);
		if (value === "fail") throw new RangeError("no such note");
		return this.#seen.push(value);
	}
	seen(): unknown[] {
		return this.#seen;
	}
	async late(): Promise<void> {
		await pause(60);
		this.#seen.push("late");
	}
	method(): unknown {
		return () => undefined;
	}
	async watch(other: ActorRef<Desk>): Promise<string> {
		for await (const { reason } of watchActor(other)) return reason;
		return "";
	}
	async ask(other: ActorRef<Desk>): Promise<unknown[]> {
		return other.seen();
	}
	where(): string {
		return currentTask().node;
	}
}

let cluster: TestCluster;
beforeEach(() => {
	cluster = createTestCluster({ nodes: 3, seed: 11 });
});
afterEach(() => cluster[Symbol.asyncDispose]());
const run = <T>(body: () => T): T => cluster.program.run(body);
const spawn = (): ActorRef<Desk> => run(() => spawnActor(Desk));

it("a call to an actor that has ended fails at once", async () => {
	const desk = spawn();
	await stopActor(desk);
	const other = spawn();
	const next = other.note(1);
	await expect(desk.seen()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	// Less than a second has passed.
	expect(next.isFinished()).toBe(false);
	await next;
});

it("a call that takes too long names its actor, and is not made a second time", async () => {
	const desk = spawn();
	await expect(desk.late()).rejects.toThrow(/Desk#late\) did not finish within the 30000 ms/);
	await cluster.advance("1m");
	expect(await desk.seen()).toEqual(["late"]);
});

it("an unknown message is refused, and the actor goes on", async () => {
	const desk = spawn();
	await expect((desk as unknown as Record<string, () => Promise<void>>).missing!()).rejects.toMatchObject({
		code: "SKEIN_ACTOR_METHOD",
	});
	expect(await desk.note(1)).toBe(1);
});

it("rich values keep their type", async () => {
	const desk = spawn();
	const values = [
		new Map([[1, new Set(["a"])]]),
		new Date(7),
		10n ** 30n,
		Number.NaN,
		-0,
		undefined,
		new Uint8Array([1]),
	];
	for (const value of values) await desk.note(value);
	expect(await desk.seen()).toEqual(values);
});

it("a value that cannot be sent fails its call, as an argument and as an answer", async () => {
	const desk = spawn();
	const unsendable = { code: "SKEIN_CODEC_UNSENDABLE" };
	await expect(desk.note(() => undefined)).rejects.toMatchObject(unsendable);
	await expect(desk.method()).rejects.toMatchObject(unsendable);
	expect(await desk.note(1)).toBe(1);
});

it("a message that fails is lost, and those behind it are answered by the same instance", async () => {
	const desk = spawn();
	const [first, failing, next] = [desk.note(1), desk.note("fail"), desk.note(2)];
	await expect(failing).rejects.toThrow(new RangeError("no such note"));
	expect([await first, await next]).toEqual([1, 2]);
});

it("each watcher gets one notice, whoever watches twice gets two, and the last answer comes before", async () => {
	const desk = spawn();
	const log: string[] = [];
	const watched = [1, 2].map(() =>
		run(() => watchActor(desk))
			.next()
			.then(({ value }) => void log.push(value!.reason)),
	);
	const other = spawn().watch(desk);
	const last = desk.note("last").then(() => log.push("answer"));
	await stopActor(desk, { drain: true });
	await Promise.all([...watched, last]);
	expect([log, await other]).toEqual([["answer", "stopped", "stopped"], "stopped"]);
});

it("when its node is lost the actor lives on elsewhere, under the same reference, and nobody is told of an end", async () => {
	const [desk, other] = [spawn(), spawn()];
	await desk.note("old");
	const node = await desk.where();
	const end = run(() => watchActor(desk)).next();
	await lose(cluster, node);
	expect(await desk.seen()).toEqual([]);
	expect(await desk.where()).not.toBe(node);
	// A reference that was sent also finds it.
	expect(await run(() => spawnActor(Desk)).ask(desk)).toEqual([]);
	await stopActor(desk);
	expect((await end).value).toEqual({ reason: "stopped" });
	await stopActor(other);
});

it("a reference to an actor that has ended can be sent, and calls of it say so", async () => {
	const [desk, other] = [spawn(), spawn()];
	await stopActor(desk);
	await expect(other.ask(desk)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	expect(await other.note(1)).toBe(1);
});

it("children of a supervisor go on elsewhere when their node is lost", async () => {
	const children = { a: [Desk], b: [Desk], c: [Desk] } as const;
	const team = run(() => supervise({ restart: { limit: 10, within: "1h" }, children }));
	const desks = Object.values(team.children);
	await Promise.all(desks.map((desk) => desk.note(1)));
	const nodes = await Promise.all(desks.map((desk) => desk.where()));
	await lose(cluster, nodes[0]!);
	const seen = await Promise.all(desks.map((desk) => desk.seen()));
	expect(seen).toEqual(nodes.map((node) => (node === nodes[0] ? [] : [1])));
	await stopActor(team);
});

it("who stops watching hears nothing, and stopping twice is fine", async () => {
	const desk = spawn();
	await desk.seen();
	const watch = run(() => watchActor(desk));
	const end = watch.next();
	await watch.return();
	await watch.return();
	expect(await end).toEqual({ done: true, value: undefined });
	await stopActor(desk);
	expect(await watch.next()).toEqual({ done: true, value: undefined });
});
