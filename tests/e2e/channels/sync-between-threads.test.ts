// Ends of channels as arguments of functions, on threads of the program and on a node of its own.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime, spawnActor, stopActor } from "skein";
import { CancellationToken, mpsc, oneshot, watch } from "skein/sync";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import {
	answerOnce,
	cancelToken,
	Doubler,
	doNothing,
	mirror,
	type Numbered,
	passOn,
	produce,
	sendUntilClosed,
	sendWhileThereIsRoom,
	sumUp,
	takeSome,
	waitForToken,
} from "../fixtures/far-ends.js";

const directory = mkdtempSync(join(tmpdir(), "skein-ends-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const closed = { code: "SKEIN_SYNC_CLOSED" };

describe.each(["on threads of the program", "on another node"])("ends of channels %s", (where) => {
	let node: NodeProcess | undefined;
	let runtime: Runtime;
	beforeAll(async () => {
		if (where === "on another node") {
			node = await startNode(
				"far",
				`unix://${join(directory, "far")}`,
				"--entry",
				fixture("far-ends.ts"),
				"--threads",
				"2",
			);
		}
		runtime = await createRuntime({
			pool: { threads: node === undefined ? 2 : 0 },
			discovery: { static: node === undefined ? [] : [node.address] },
		});
	});
	afterAll(async () => {
		await runtime.shutdown();
		await node?.stop();
	});

	it("a sender keeps the order of its values, and closes when its function ends", async () => {
		const [sender, receiver] = mpsc<Numbered>(8);
		const producers = [1, 2, 3].map((by) => runtime.spawnFn(produce, sender.clone(), by, 300));
		sender.close();
		const counts = new Map<number, number>();
		for await (const { by, count } of receiver) {
			expect(count).toBe(counts.get(by) ?? 0);
			counts.set(by, count + 1);
		}
		expect([...counts].sort()).toEqual([1, 2, 3].map((by) => [by, 300]));
		await Promise.all(producers);
	});

	it("a receiver gets everything up to the end", async () => {
		const [sender, receiver] = mpsc<number>(16);
		const sum = runtime.spawnFn(sumUp, receiver);
		for (let i = 1; i <= 1_000; i += 1) await sender.send(i);
		sender.close();
		expect(await sum).toEqual({ sum: 500_500, count: 1_000 });
	});

	it("an actor reads from one channel, and sends into another until its call ends", async () => {
		const doubler = await runtime.run(() => spawnActor(Doubler));
		const [input, from] = mpsc<number>(4);
		const [to, output] = mpsc<number>(4);
		const passed = doubler.pass(from, to);
		for (const number of [1, 2, 3]) await input.send(number);
		input.close();
		const doubled: number[] = [];
		for await (const number of output) doubled.push(number);
		expect(doubled).toEqual([2, 4, 6]);
		await passed;
		await runtime.run(() => stopActor(doubler));
	});

	it("a channel that a function created is passed to another one", async () => {
		expect(await runtime.spawnFn(passOn, 100)).toEqual({ sum: 5_050, count: 100 });
	});

	it("a slow receiver holds the sender back", async () => {
		const [sender, receiver] = mpsc<number>(4);
		const handle = runtime.spawnFn(sendWhileThereIsRoom, sender);
		let accepted = 0;
		const reports = (async () => {
			for await (const report of handle.progress) accepted = report as number;
		})();
		// It has space for its capacity on each side, and a few are in flight.
		for (let i = 0; i < 50; i += 1) expect(await receiver.receive()).toBe(i);
		expect(accepted).toBeLessThanOrEqual(50 + 3 * 4 + 2);
		handle.abort();
		await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		await reports;
	});

	it("what was accepted before a close arrives", async () => {
		const [sender, receiver] = mpsc<number>(4);
		const handle = runtime.spawnFn(sendUntilClosed, sender);
		expect(await receiver.receive()).toBe(0);
		receiver.close();
		let received = 1;
		for await (const value of receiver) {
			expect(value).toBe(received);
			received += 1;
		}
		expect(await handle).toEqual({ accepted: received, code: "SKEIN_SYNC_CLOSED" });
	});

	it("a function that ends closes the receiver that it had", async () => {
		const [sender, receiver] = mpsc<number>(2);
		const taken = runtime.spawnFn(takeSome, { from: receiver, count: 2 });
		await expect(
			(async () => {
				for (let i = 0; ; i += 1) await sender.send(i);
			})(),
		).rejects.toMatchObject(closed);
		expect(await taken).toEqual([0, 1]);
		expect(sender.isClosed()).toBe(true);
	});

	it("an end that was given away cannot be used here, or given twice", async () => {
		const [sender, receiver] = mpsc<number>(2);
		await runtime.spawnFn(doNothing, sender);
		await expect(sender.send(1)).rejects.toMatchObject(closed);
		await expect(runtime.spawnFn(doNothing, sender)).rejects.toMatchObject(closed);
		expect(await receiver.receive()).toBeUndefined();
		const handle = runtime.spawnFn(sumUp, receiver);
		expect(await handle).toEqual({ sum: 0, count: 0 });
		await expect(receiver.receive()).rejects.toMatchObject(closed);
	});

	it("an end where nobody looks for it is refused, and stays usable", async () => {
		const [sender, receiver] = mpsc<number>(2);
		const hidden = new Error("x", { cause: sender }) as unknown as typeof sender;
		await expect(runtime.spawnFn(doNothing, hidden)).rejects.toThrow(/pass it as an argument of its own/);
		await sender.send(1);
		expect(await receiver.receive()).toBe(1);
	});

	it("the end of a call that never started is closed", async () => {
		const [sender, receiver] = mpsc<number>(2);
		const handle = runtime.place().withNodeSelector({ nowhere: "x" }).spawnFn(doNothing, sender);
		await expect(handle).rejects.toMatchObject({ code: "SKEIN_UNSCHEDULABLE" });
		expect(await receiver.receive()).toBeUndefined();
	});

	it("a oneshot works in both directions, and says that no value will come", async () => {
		const [ask, question] = oneshot<string>();
		const [answer, answered] = oneshot<string>();
		const handle = runtime.spawnFn(answerOnce, question, answer);
		ask.send("so");
		expect(await answered.receive()).toBe("so!");
		await handle;
		const [unused, never] = oneshot<string>();
		await runtime.spawnFn(doNothing, unused);
		await expect(never.receive()).rejects.toMatchObject(closed);
	});

	it("a watch shows the latest value on both sides", async () => {
		const [source, from] = watch("one");
		const [to, mirrored] = watch("nothing");
		const handle = runtime.spawnFn(mirror, from, to);
		await mirrored.waitFor((value) => value === "saw one");
		source.send("two");
		await mirrored.waitFor((value) => value === "saw two");
		source.send("end");
		expect(await handle).toBe("saw two");
		await expect(mirrored.changed()).rejects.toMatchObject(closed);
	});

	it("a token is cancelled everywhere, from either side", async () => {
		const token = new CancellationToken();
		const waiting = [1, 2, 3].map(() => runtime.spawnFn(waitForToken, token));
		await Promise.all(waiting.map((handle) => handle.progress.next()));
		await runtime.spawnFn(cancelToken, token.childToken());
		expect(token.isCancelled()).toBe(false);
		await runtime.spawnFn(cancelToken, token);
		await token.cancelled();
		expect(await Promise.all(waiting)).toEqual(["done", "done", "done"]);
		expect(await runtime.spawnFn(waitForToken, token)).toBe("done");
	});
});
