// These tests check facts about tokio's CancellationToken and select!. README.md explains their numbers.
import { getEventListeners } from "node:events";
import { describe, expect, it } from "vitest";
import { CancellationToken, LocalTask, mpsc, noMatch, oneshot, select, yieldNow } from "./words.js";

describe("CancellationToken", () => {
	it("wakes all waiters, once", async () => {
		const token = new CancellationToken();
		const waits = Promise.all([token.cancelled(), token.cancelled()]);
		token.cancel("first");
		token.cancel("second");
		await waits;
		await token.cancelled();
		expect([token.isCancelled(), token.signal.reason]).toEqual([true, "first"]);
	});

	it("cancels its subtree only, also below a token that nobody holds", () => {
		const root = new CancellationToken();
		const inner = root.childToken();
		const below = inner.childToken().childToken();
		const neighbour = root.childToken();
		inner.cancel();
		expect([root, inner, below, neighbour].map((token) => token.isCancelled())).toEqual([false, true, true, false]);
		root.cancel();
		expect([neighbour.isCancelled(), root.childToken().isCancelled()]).toEqual([true, true]);
	});

	it("has one identity for all holders, and a wait outlives the reference to it", async () => {
		const token = new CancellationToken();
		expect([new Set([token, token]).size, new Set([token, token.childToken()]).size]).toEqual([1, 2]);
		const cancelled = token.childToken().cancelled();
		token.cancel();
		await cancelled;
	});

	it("runs work until it is cancelled", async () => {
		const token = new CancellationToken();
		expect(await token.runUntilCancelled(async () => 42)).toBe(42);
		let signal: AbortSignal | undefined;
		const stopped = token.runUntilCancelled((given) => {
			signal = given;
			return new Promise(() => undefined);
		});
		await yieldNow();
		token.cancel();
		expect([await stopped, signal?.aborted]).toEqual([undefined, true]);
		let hasStarted = false;
		expect(
			await token.runUntilCancelled(() => {
				hasStarted = true;
			}),
		).toBe(undefined);
		expect(hasStarted).toBe(false);
	});
});

describe("select", () => {
	it("runs one body, and the losers have cleaned up before it", async () => {
		let isReleased = false;
		const won = await select({
			quick: () => 1,
			slow: async (signal) => {
				try {
					await new Promise((_, reject) => signal.addEventListener("abort", reject));
				} finally {
					isReleased = true;
				}
			},
		});
		expect([won, isReleased]).toEqual([{ branch: "quick", value: 1 }, true]);
	});

	it("lets every ready branch win, and the first in the source when it is biased", async () => {
		const branches = { a: () => 1, b: () => 2, c: () => 3 };
		const winners = new Set<string>();
		for (let run = 0; run < 200; run += 1) winners.add((await select(branches)).branch);
		expect(winners.size).toBe(3);
		for (let run = 0; run < 20; run += 1) expect((await select(branches, { biased: true })).branch).toBe("a");
	});

	it("waits for the others when a branch does not match, with 64 branches, too", async () => {
		const branches = Object.fromEntries(
			Array.from({ length: 64 }, (_, i) => [`b${i}`, async () => (i === 63 ? yieldNow().then(() => "last") : noMatch)]),
		);
		expect(await select(branches)).toEqual({ branch: "b63", value: "last" });
		await expect(select({ none: () => noMatch })).rejects.toMatchObject({ code: "SKEIN_SYNC_EMPTY" });
		await expect(select({ none: () => noMatch })).rejects.toThrow("every branch returned noMatch");
	});

	it("takes no message in a branch that loses, though both were ready", async () => {
		for (let run = 0; run < 50; run += 1) {
			const [one, first] = mpsc<string>(4);
			const [two, second] = mpsc<string>(4);
			const [once, third] = oneshot<string>();
			one.trySend("a1");
			one.trySend("a2");
			two.trySend("b1");
			two.trySend("b2");
			once.send("c1");
			const { value } = await select({
				first: (signal) => first.receive({ signal }),
				second: (signal) => second.receive({ signal }),
				third: (signal) => third.receive({ signal }),
			});
			const left = [first.tryReceive(), second.tryReceive(), ...(third.isEmpty() ? [] : [await third.receive()])];
			expect([value, ...left].sort()).toEqual(
				value === "a1" ? ["a1", "a2", "b1", "c1"] : value === "b1" ? ["a1", "b1", "b2", "c1"] : ["a1", "b1", "c1"],
			);
		}
	});

	it("leaves a task alone that a branch only observes", async () => {
		const [sender, receiver] = oneshot<number>();
		const task = new LocalTask(() => receiver.receive());
		expect((await select({ task: async () => await task, now: () => "now" })).value).toBe("now");
		sender.send(3);
		expect(await task).toBe(3);
	});
});

it("select leaves no listener on its signal", async () => {
	const { signal } = new AbortController();
	await select({ one: async () => 1 }, { signal });
	await expect(select({ one: () => Promise.reject(new Error("failed")) }, { signal })).rejects.toThrow("failed");
	expect(getEventListeners(signal, "abort")).toEqual([]);
});
