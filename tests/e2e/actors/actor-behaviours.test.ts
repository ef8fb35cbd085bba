// Tests the messages and the lifecycle of spawned actors on a simulated cluster.
import { type ActorRef, actor, currentTask, spawnActor, stopActor, supervise, watchActor } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, expect, it } from "vitest";
import { lose } from "../../support/simulated-time.js";

const pause = (seconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, seconds * 1_000));

@actor({ restart: { limit: 3, within: "1h" } })
class Notebook {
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
	async watch(other: ActorRef<Notebook>): Promise<string> {
		for await (const { reason } of watchActor(other)) return reason;
		return "";
	}
	async ask(other: ActorRef<Notebook>): Promise<unknown[]> {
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
const spawn = (): ActorRef<Notebook> => run(() => spawnActor(Notebook));

it("a call to an actor that has ended fails at once", async () => {
	const notebook = spawn();
	await stopActor(notebook);
	const other = spawn();
	const next = other.note(1);
	await expect(notebook.seen()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	// Less than a second has passed.
	expect(next.isFinished()).toBe(false);
	await next;
});

it("a call that takes too long names its actor, and is not made a second time", async () => {
	const notebook = spawn();
	await expect(notebook.late()).rejects.toThrow(/Notebook#late\) did not finish within the 30000 ms/);
	await cluster.advance("1m");
	expect(await notebook.seen()).toEqual(["late"]);
});

it("an unknown message is refused, and the actor continues", async () => {
	const notebook = spawn();
	await expect((notebook as unknown as Record<string, () => Promise<void>>).missing!()).rejects.toMatchObject({
		code: "SKEIN_ACTOR_METHOD",
	});
	expect(await notebook.note(1)).toBe(1);
});

it("rich values keep their type", async () => {
	const notebook = spawn();
	const values = [
		new Map([[1, new Set(["a"])]]),
		new Date(7),
		10n ** 30n,
		Number.NaN,
		-0,
		undefined,
		new Uint8Array([1]),
	];
	for (const value of values) await notebook.note(value);
	expect(await notebook.seen()).toEqual(values);
});

it("a value that cannot be sent fails its call, as an argument and as a result", async () => {
	const notebook = spawn();
	const unsendable = { code: "SKEIN_CODEC_UNSENDABLE" };
	await expect(notebook.note(() => undefined)).rejects.toMatchObject(unsendable);
	await expect(notebook.method()).rejects.toMatchObject(unsendable);
	expect(await notebook.note(1)).toBe(1);
});

it("a message that fails is lost, and those after it are handled by the same instance", async () => {
	const notebook = spawn();
	const [first, failing, next] = [notebook.note(1), notebook.note("fail"), notebook.note(2)];
	await expect(failing).rejects.toThrow(new RangeError("no such note"));
	expect([await first, await next]).toEqual([1, 2]);
});

it("each watcher gets one notice, whoever watches twice gets two, and the last reply comes before", async () => {
	const notebook = spawn();
	const log: string[] = [];
	const watched = [1, 2].map(() =>
		run(() => watchActor(notebook))
			.next()
			.then(({ value }) => void log.push(value!.reason)),
	);
	const other = spawn().watch(notebook);
	const last = notebook.note("last").then(() => log.push("answer"));
	await stopActor(notebook, { drain: true });
	await Promise.all([...watched, last]);
	expect([log, await other]).toEqual([["answer", "stopped", "stopped"], "stopped"]);
});

it("when its node is lost the actor lives on elsewhere, under the same reference, and nobody is notified of an end", async () => {
	const [notebook, other] = [spawn(), spawn()];
	await notebook.note("old");
	const node = await notebook.where();
	const end = run(() => watchActor(notebook)).next();
	await lose(cluster, node);
	expect(await notebook.seen()).toEqual([]);
	expect(await notebook.where()).not.toBe(node);
	// A reference that was sent also finds it.
	expect(await run(() => spawnActor(Notebook)).ask(notebook)).toEqual([]);
	await stopActor(notebook);
	expect((await end).value).toEqual({ reason: "stopped" });
	await stopActor(other);
});

it("a reference to an actor that has ended can be sent, and calls of it say so", async () => {
	const [notebook, other] = [spawn(), spawn()];
	await stopActor(notebook);
	await expect(other.ask(notebook)).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	expect(await other.note(1)).toBe(1);
});

it("children of a supervisor continue elsewhere when their node is lost", async () => {
	const children = { a: [Notebook], b: [Notebook], c: [Notebook] } as const;
	const team = run(() => supervise({ restart: { limit: 10, within: "1h" }, children }));
	const notebooks = Object.values(team.children);
	await Promise.all(notebooks.map((notebook) => notebook.note(1)));
	const nodes = await Promise.all(notebooks.map((notebook) => notebook.where()));
	await lose(cluster, nodes[0]!);
	const seen = await Promise.all(notebooks.map((notebook) => notebook.seen()));
	expect(seen).toEqual(nodes.map((node) => (node === nodes[0] ? [] : [1])));
	await stopActor(team);
});

it("a watcher that has stopped receives nothing, and stopping twice is fine", async () => {
	const notebook = spawn();
	await notebook.seen();
	const watch = run(() => watchActor(notebook));
	const end = watch.next();
	await watch.return();
	await watch.return();
	expect(await end).toEqual({ done: true, value: undefined });
	await stopActor(notebook);
	expect(await watch.next()).toEqual({ done: true, value: undefined });
});
