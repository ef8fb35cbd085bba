// Tests awaited messages between two threads when one of them blocks or ends. A ring must do what the node does.
import { readFileSync } from "node:fs";
import { createRuntime, type Runtime, tell } from "skein";
import { advance, pause, resume } from "skein/sync";
import { afterEach, describe, expect, it } from "vitest";
import { openRing, spawnIn } from "../../support/actor-threads.js";
import { userProject } from "../../support/user-project.js";
import { Fuse, Receiver, Sender } from "../fixtures/neighbours.js";

const upTo = (count: number): number[] => Array.from({ length: count }, (_, n) => n);
const sharedWords = (count: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * count));

/** Spawns a sender in another thread. */
async function senderApart(runtime: Runtime, to: { thread(): PromiseLike<number> }) {
	const thread = await to.thread();
	const spawn = () => runtime.place().spawnActor(Sender);
	return (await spawnIn(spawn, (own) => own !== thread)).actor;
}

describe.each([
	{ path: "the node", direct: false },
	{ path: "a ring", direct: true },
])("awaited messages through $path", ({ direct }) => {
	let runtime: Runtime;
	afterEach(() => runtime.shutdown({ grace: 0 }));

	async function senderFor(to: { thread(): PromiseLike<number> }) {
		const sender = await senderApart(runtime, to);
		if (direct) await openRing(runtime, sender, await to.thread());
		return sender;
	}

	async function neighbourOf(to: { thread(): PromiseLike<number> }) {
		const thread = await to.thread();
		const spawn = () => runtime.place().withTimeout("1h").spawnActor(Receiver);
		return (await spawnIn(spawn, (own) => own === thread)).actor;
	}

	async function pair(stopGrace: "1h" | "50ms", timeout: "1h" | "500ms" = "1h") {
		runtime = await createRuntime({ node: { stopGrace }, pool: { threads: 2, direct } });
		const to = runtime.place().withTimeout(timeout).spawnActor(Receiver);
		const words = sharedWords(4);
		await to.share(words);
		return { to, words, sender: await senderFor(to) };
	}

	it("return their results in order after the caller has blocked", async () => {
		const { to, words, sender } = await pair("1h");
		expect(await sender.isDirect(to)).toBe(direct);
		expect(await sender.unread(to, words, 400)).toEqual(upTo(400));
	});

	it("are aborted in a loop with checkpoints, which spares the thread", async () => {
		const { to, sender } = await pair("1h");
		expect(await sender.stopBlocking(to, "checkpoints", "abort")).toBe("SKEIN_TASK_CANCELLED");
		expect(await to.list()).toEqual([]);
	});

	it.each([
		["abort", "50ms"],
		["kill", "1h"],
	] as const)("cost the thread that they block after %s()", async (how, stopGrace) => {
		const { to, sender } = await pair(stopGrace);
		expect(await sender.stopBlocking(to, "loop", how)).toBe("SKEIN_TASK_CANCELLED");
		await expect.poll(() => runtime.metrics().threadsLost).toBe(1);
	});

	it("cost the thread that a direct call of theirs blocks after kill()", async () => {
		const { to, words, sender } = await pair("1h");
		await to.meet(await neighbourOf(to));
		expect(await sender.killNested(to, words)).toBe("SKEIN_TASK_CANCELLED");
		await expect.poll(() => runtime.metrics().threadsLost).toBe(1);
	});

	it("leave a child process running when they have returned, even if their thread ends", async () => {
		const { to, sender } = await pair("1h");
		const pid = await sender.startSleeper(to);
		await to.exit().outcome();
		const status = readFileSync(`/proc/${pid}/status`, "utf8");
		process.kill(pid, "SIGKILL");
		// It is neither a zombie nor about to be killed.
		expect(status).toMatch(/^State:\s+[RSD].*^SigPnd:\s+0+$.*^ShdPnd:\s+0+$/ms);
	});

	it("are refused by a node at its limit, and not lost", async () => {
		runtime = await createRuntime({ node: { maxCalls: 40 }, pool: { threads: 2, direct } });
		const to = runtime.place().spawnActor(Receiver);
		const sender = await senderApart(runtime, to);
		expect(await sender.overload(to, sharedWords(2))).toEqual(["ok", "SKEIN_NODE_OVERLOADED"]);
		expect(runtime.metrics().functions.filter(({ lost }) => lost > 0)).toEqual([]);
	});

	it("reach a thread whose clock a test has moved from one that has started later", async () => {
		runtime = await createRuntime({ pool: { threads: 2, direct } });
		const to = runtime.place().spawnActor(Receiver);
		const first = await senderApart(runtime, to);
		pause();
		await advance("1m").finally(resume);
		await first.exit().outcome();
		expect(await (await senderFor(to)).outcomes(to, 10)).toEqual(["ok"]);
	});

	it("cost the thread that they block in native code beyond their timeout", async () => {
		const { to, sender } = await pair("50ms", "500ms");
		expect(await sender.stopBlocking(to, "native")).toBe("SKEIN_TASK_DEADLINE");
		await expect.poll(() => runtime.metrics().threadsLost).toBe(1);
	});

	it("settle after an abort while another message blocks their thread", async () => {
		const { to, words, sender } = await pair("50ms");
		const other = await neighbourOf(to);
		const outcome = sender.leave(to, words, "abort");
		await expect.poll(() => words[0]).toBe(1);
		const gate = words.subarray(2);
		tell(other).waitFor(gate);
		expect(await outcome).toBe("SKEIN_TASK_CANCELLED");
		Atomics.store(gate, 0, 1);
		Atomics.notify(gate, 0);
		await expect.poll(() => words[1]).toBe(1);
		expect(runtime.metrics().threadsLost).toBe(0);
	});

	it("time out while their caller blocks", async () => {
		const { to, words, sender } = await pair("1h", "500ms");
		expect(await sender.leave(to, words, "block")).toBe("SKEIN_TASK_DEADLINE");
	});

	it("are aborted when the thread of their caller ends", async () => {
		const { to, words, sender } = await pair("1h");
		await expect(sender.leave(to, words, "exit")).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
		await expect.poll(() => words[1]).toBe(1);
	});

	it("continue then if they are detached", async () => {
		const { to, words, sender } = await pair("1h");
		const other = await neighbourOf(to);
		// When this call is aborted, the thread has noticed the end of the other one.
		const attached = sharedWords(4);
		await other.share(attached);
		const senderThread = await sender.thread();
		const spawnSender = () => runtime.place().spawnActor(Sender);
		const { actor: neighbour } = await spawnIn(spawnSender, (own) => own === senderThread);
		const waiting = neighbour.leave(other, attached, "abort").outcome();
		await expect.poll(() => attached[0]).toBe(1);
		await Promise.all([sender.leave(to, words, "detach").outcome(), waiting]);
		await expect.poll(() => attached[1]).toBe(1);
		await to.release();
		await expect.poll(() => words[1]).toBe(2);
	});

	it("are lost only if they had started when their thread ended, and else reach the next instance in order", async () => {
		runtime = await createRuntime({ pool: { threads: 2, direct } });
		const seen = sharedWords(1_002);
		seen[1_001] = 1;
		const fuse = runtime.place().spawnActor(Fuse, seen);
		const outcomes = await (await senderFor(fuse)).askAll(fuse, 1_000);
		expect(outcomes).toEqual(upTo(1_000).map((n) => (n === 500 ? "SKEIN_TASK_LOST" : "ok")));
		expect([...seen.subarray(1, seen[0]! + 1)]).toEqual(upTo(1_000));
	});
});

it("a program ends by itself when its actors have called each other through a ring", async () => {
	using project = userProject(
		{
			"app.ts": `import { threadId } from "node:worker_threads";
		import { type ActorRef, currentTask, place } from "skein";
		export class Peer {
			thread(): number { return threadId; }
			isDirect(): boolean { return Reflect.get(currentTask(), "direct") !== undefined; }
			async ask(other: ActorRef<Peer>): Promise<string> {
				while (!(await Promise.all(Array.from({ length: 100 }, () => other.isDirect()))).includes(true));
				return "direct";
			}
		}
		const one = place().spawnActor(Peer);
		let other = one;
		while ((await one.thread()) === (await other.thread())) other = place().spawnActor(Peer);
		console.log(await one.ask(other));`,
		},
		2,
	);
	expect(await project.node("--import", "skein/register", "app.ts")).toMatchObject({
		code: 0,
		stdout: "direct\n",
		stderr: "",
	});
});

it("awaited messages go through the node if it has to replace blocked threads", async () => {
	await using runtime = await createRuntime({ pool: { threads: 2, replaceBlocked: true } });
	const to = runtime.place().spawnActor(Receiver);
	const sender = await senderApart(runtime, to);
	for (const _ of upTo(5)) await sender.outcomes(to, 300);
	expect(await to.direct()).toBe(0);
});
