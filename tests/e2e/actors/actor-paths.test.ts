// Tests that messages between actors keep their promises on each path: through the node, inside a thread, and through a ring.
import { actorOf, createRuntime, killActor, type Runtime, stopActor, tell } from "skein";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { openRing, spawnIn } from "../../support/actor-threads.js";
import { userProject } from "../../support/user-project.js";
import { Announcer, Flaky, Fuse, Journal, Receiver, Sender } from "../fixtures/neighbours.js";

const upTo = (count: number): number[] => Array.from({ length: count }, (_, n) => n);

describe.each([
	{ path: "through the node", threads: 1, direct: false },
	{ path: "inside a thread", threads: 1, direct: true },
	{ path: "between threads", threads: 2, direct: true },
	{ path: "through an open ring", threads: 2, direct: true, hasRing: true },
])("messages $path", ({ path, threads, direct, hasRing }) => {
	let runtime: Runtime;
	const start = async (stopGrace: "1h" | "50ms"): Promise<void> => {
		await runtime?.shutdown();
		runtime = await createRuntime({ node: { stopGrace }, pool: { threads, direct }, actors: { store: "memory:" } });
	};
	beforeAll(() => start("1h"));
	afterAll(() => runtime.shutdown());
	let ring: AsyncDisposable | undefined;
	afterEach(() => ring?.[Symbol.asyncDispose]());

	/** With two threads, it is in the other one. */
	async function senderFor(to: { thread(): PromiseLike<number> }) {
		const thread = await to.thread();
		const spawn = () => runtime.place().spawnActor(Sender);
		const { actor: sender } = await spawnIn(spawn, (own) => own !== thread || threads === 1);
		if (hasRing) ring = await openRing(runtime, sender, thread);
		return sender;
	}

	async function pair(timeout: "1h" | "200ms" = "1h") {
		const to = runtime.place().withTimeout(timeout).spawnActor(Receiver);
		return { to, sender: await senderFor(to) };
	}

	it("keep their order when their path changes, and arrive before what the sender's result causes", async () => {
		const { to, sender } = await pair();
		await sender.mix(to, 3_000);
		expect(await to.list()).toEqual(upTo(3_000));
		expect((await to.direct()) > 0).toBe(direct);
	});

	it.each(["add", "addLater"] as const)(
		"lose none of a burst that is larger than a ring or the mailbox: %s",
		async (method) => {
			const { to, sender } = await pair();
			await sender.burst(to, 8_000, method);
			expect(await to.list()).toEqual(upTo(8_000));
		},
	);

	it("follow a keyed actor through its activations, once and in order", async () => {
		const sender = await runtime.run(() => senderFor(actorOf(Journal, path)));
		expect(await sender.write(path, 3_000)).toEqual(upTo(3_000));
	});

	it("follow a keyed actor through its activations when they are awaited, too", async () => {
		const sender = await runtime.run(() => senderFor(actorOf(Journal, `awaited ${path}`)));
		expect(await sender.ask(`awaited ${path}`, 3_000)).toEqual(upTo(3_000));
	});

	it("return small, large and transferred results in order", async () => {
		const { to, sender } = await pair();
		const sizes = [8, 8, 100_000, 8, 8, 100_000, 8, 3_000_000, 8];
		expect(await sender.results(to, sizes)).toEqual(sizes.map((size, n) => [n, size]));
	});

	it("deliver more reports than a task may send ahead", async () => {
		const { to, sender } = await pair();
		expect(await sender.reports(to, 300)).toEqual(upTo(300));
	});

	it("follow a spawned actor through its restarts in order, also with a new copy of the reference each time", async () => {
		const seen = new Int32Array(new SharedArrayBuffer(4 * 2_000));
		const to = runtime.place().spawnActor(Flaky, seen);
		const sender = await senderFor(to);
		for (const round of upTo(100)) await sender.forward(to, 10 * round);
		await expect.poll(() => seen[0], { timeout: 60_000 }).toBe(1_000);
		expect([...seen.subarray(1, 1_001)].map(Math.abs)).toEqual(upTo(1_000));
	});

	it.each([8, 100_000])("copy arguments and results of %i bytes, or transfer them", async (size) => {
		const { to, sender } = await pair();
		expect(await sender.copies(to, size)).toEqual([1, 7, 1, 0, []]);
		expect(await sender.snapshot(to)).toEqual([]);
	});

	it("carry no async context in either direction", async () => {
		const { to, sender } = await pair();
		expect(await sender.users(to)).toEqual([undefined, undefined, "ann"]);
	});

	it("fail with the method's error, a deadlock, a full mailbox and the end of the actor", async () => {
		const { to, sender } = await pair();
		expect(await sender.failures(to)).toEqual(["too far", "SKEIN_ACTOR_DEADLOCK"]);
		expect(await sender.overflow(to)).toEqual(["SKEIN_ACTOR_MAILBOX_FULL"]);
		expect(await sender.hold(to, "kill")).toBe("SKEIN_ACTOR_GONE");
	});

	it("fail with a thrown value that cannot be converted to a string", async () => {
		const { to, sender } = await pair();
		expect(await sender.dictionary(to)).toBe("E_QUERY");
	});

	it("are in the metrics when the sender has returned", async () => {
		const { to, sender } = await pair();
		const counted = () => runtime.metrics().functions.find((one) => one.function.endsWith("#addLater"));
		await sender.count(to);
		expect(counted()).toMatchObject({ ok: 100, ran: { count: 100 } });
	});

	it("leave the thread time for other work", async () => {
		const [one, other] = [runtime.place().spawnActor(Receiver), runtime.place().spawnActor(Receiver)];
		for (const _ of upTo(100)) tell(one).bounce(other);
		await one.bounce(other);
		await one.add(1);
		expect(await one.list()).toEqual([1]);
	});

	it("are aborted with the message that has sent them", async () => {
		const { to, sender } = await pair();
		const held = sender.hold(to, "wait");
		expect((await held.progress.next()).value).toBe("held");
		held.abort();
		await to.aborted();
		await to.release();
	});

	it("can stop an actor after an abort", async () => {
		const { to, sender } = await pair();
		const call = sender.stopWhenAborted(to);
		await call.progress.next();
		call.abort();
		await call.outcome();
		await expect(to.list()).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	});

	it("time out, also in a loop with checkpoints", async () => {
		const { to, sender } = await pair("200ms");
		expect(await sender.spin(to, true)).toBe("SKEIN_TASK_DEADLINE");
		expect(await sender.hold(to, "wait")).toBe("SKEIN_TASK_DEADLINE");
		await to.release();
	});

	it("settle after an abort while their result waits for an actor to start", async () => {
		await start("50ms");
		const { to, sender } = await pair();
		expect(await sender.abortUnready(to)).toBe("SKEIN_TASK_CANCELLED");
	});

	it("settle after an abort that the method ignores, and cost the thread if they block it then", async () => {
		await start("50ms");
		const { to, sender } = await pair();
		expect(await sender.hold(to, "abort")).toBe("SKEIN_TASK_CANCELLED");
		await to.aborted();
		await to.release();
		const { threadsLost } = runtime.metrics();
		const started = new Int32Array(new SharedArrayBuffer(4));
		const spinning = sender.spin(to, false, started);
		await expect.poll(() => Atomics.load(started, 0), { timeout: 60_000 }).toBe(1);
		spinning.abort();
		await expect.poll(() => runtime.metrics().threadsLost, { timeout: 60_000 }).toBe(threadsLost + 1);
	});
});

it("tells in a ring arrive while their sender blocks, and reach the next instance once and in order if their thread ends", async () => {
	await using runtime = await createRuntime({ pool: { threads: 2 } });
	const seen = new Int32Array(new SharedArrayBuffer(4 * 3_000));
	const [fuse, sender] = [runtime.place().spawnActor(Fuse, seen), runtime.place().spawnActor(Sender)];
	expect(await fuse.thread()).not.toBe(await sender.thread());
	await sender.tellAndBlock(fuse, seen);
	await fuse.thread();
	seen.fill(0);
	await sender.blow(fuse, 2_000);
	Atomics.store(seen, seen.length - 1, 1);
	Atomics.notify(seen, seen.length - 1);
	await expect.poll(() => seen.includes(1_999), { timeout: 60_000 }).toBe(true);
	expect([...seen.subarray(1, seen[0]! + 1)]).toEqual(upTo(2_000));
});

it("a message inside a thread does not overtake one in a ring from that thread to itself", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const stopping = runtime.place().withTimeout("1h").spawnActor(Receiver);
	const held = stopping.hold();
	await held.progress.next();
	const stopped = stopActor(stopping);
	const announcer = runtime.place().spawnActor(Announcer, stopping);
	await expect.poll(async () => (await announcer.list()).length, { timeout: 30_000 }).toBe(2);
	await Promise.allSettled([killActor(stopping), held, stopped]);
	expect(await announcer.list()).toEqual([0, 1]);
});

it.each([true, false])("tells to a busy actor outlive the thread of their sender, with direct: %s", async (direct) => {
	await using runtime = await createRuntime({ pool: { threads: 2, direct } });
	const [to, sender] = [runtime.place().spawnActor(Receiver), runtime.place().spawnActor(Sender)];
	expect(await to.thread()).not.toBe(await sender.thread());
	const gate = new Int32Array(new SharedArrayBuffer(8));
	tell(to).waitFor(gate);
	await expect.poll(() => gate[1], { timeout: 60_000 }).toBe(1);
	await sender.burst(to, 500, "add");
	await expect(sender.exit()).rejects.toThrow();
	Atomics.store(gate, 0, 1);
	Atomics.notify(gate, 0);
	expect(await to.list()).toEqual(upTo(500));
	// New actors also use the thread that replaces the dead one.
	const threads = await Promise.all(upTo(2).map(() => runtime.place().spawnActor(Sender).thread()));
	expect(threads[0]).not.toBe(threads[1]);
});

it.each([true, false])("a shutdown counts each tell that it drops, with direct: %s", async (direct) => {
	const runtime = await createRuntime({ pool: { threads: 2, direct } });
	const [a, b] = [runtime.place().spawnActor(Receiver), runtime.place().spawnActor(Receiver)];
	await Promise.all(upTo(25).flatMap(() => [a.bounce(b), b.bounce(a)]));
	await runtime.shutdown({ grace: "1m" });
	expect(runtime.metrics().deadLetters).toBe(50);
});

it("a kill behind a backlog of short messages spares the other actors of the thread", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const [busy, other] = [runtime.place().spawnActor(Receiver), runtime.place().spawnActor(Receiver)];
	await Promise.all([busy.thread(), other.add(42)]);
	for (const _ of upTo(400)) tell(busy).blockFor(20);
	killActor(busy);
	expect(await other.list()).toEqual([42]);
});

it.each(["spin", "waitNatively"] as const)(
	"a direct message that blocks its thread beyond its timeout ends the thread: %s",
	async (how) => {
		await using runtime = await createRuntime({ node: { stopGrace: "50ms" }, pool: { threads: 1 } });
		const [to, sender] = [
			runtime.place().withTimeout("500ms").spawnActor(Receiver),
			runtime.place().spawnActor(Sender),
		];
		await expect(sender.block(to, how)).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
	},
);

it.each([1, 2])(
	"a program with %i threads runs until its keyed actors have stopped telling each other",
	async (threads) => {
		using project = userProject(
			{
				"app.ts": `import { type ActorRef, actorOf, tell } from "skein";
			export class Hop {
				#next?: ActorRef<Hop>;
				go(n: number): void {
					if (n === 0) console.log("arrived");
					else tell((this.#next ??= actorOf(Hop, String(n % 20)))).go(n - 1);
				}
			}
			await actorOf(Hop, "1").go(1_000);`,
				"skein.config.json": JSON.stringify({ actors: { store: "memory:" } }),
			},
			threads,
		);
		expect(await project.node("--import", "skein/register", "app.ts")).toMatchObject({
			code: 0,
			stdout: "arrived\n",
			stderr: "",
		});
	},
);
