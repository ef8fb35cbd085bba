// Tests a caller that is faster than its callee. Its calls wait in order up to a limit, and further calls are refused.
import { createRuntime, type Runtime } from "skein";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createGate } from "../../support/create-gate.js";
import { add, heldUntil, later } from "../fixtures/functions.js";

const WINDOW = 50;

/** Makes calls that are held until the window is full. Returns the most that were in flight at once. */
async function maxRunning(caller: Runtime, callee: Runtime, calls: number, window: number): Promise<number> {
	const gate = createGate();
	const handles = Array.from({ length: calls }, (_, i) => caller.spawnFn(heldUntil, gate.file, i));
	await expect.poll(() => callee.metrics().running, { timeout: 20_000 }).toBeGreaterThanOrEqual(window);
	// The callee would refuse calls beyond its window, so its count alone does not show that the caller holds them back.
	let max = handles.filter(({ status }) => status === "running").length;
	gate.open();
	for (const [i, handle] of handles.entries()) {
		max = Math.max(max, callee.metrics().running);
		expect(await handle).toBe(i);
	}
	return max;
}

describe("a caller with a window of 50 calls on a link", () => {
	let node: Runtime;
	let program: Runtime;
	beforeAll(async () => {
		node = await createRuntime({ transport: "memory://overload", node: { name: "callee" }, pool: { threads: 1 } });
		program = await createRuntime({
			pool: { threads: 0 },
			discovery: { static: [node.address] },
			limits: { window: WINDOW, maxPending: 500 },
		});
	});
	afterAll(async () => {
		await program.shutdown();
		await node.shutdown();
	});

	it("has no more than that at the callee, and every call completes (W116)", async () => {
		expect(await maxRunning(program, node, 550, WINDOW)).toBe(WINDOW);
	});

	it("has no more at a callee that wants fewer than it might send, which refuses none (W116)", async () => {
		const transport = "memory://narrow";
		await using narrow = await createRuntime({ transport, pool: { threads: 1 }, limits: { window: 5 } });
		await using caller = await createRuntime({ pool: { threads: 0 }, discovery: { static: [narrow.address] } });
		expect(await maxRunning(caller, narrow, 100, 5)).toBe(5);
		expect(caller.metrics()).toMatchObject({ retried: 0 });
	});

	it("is refused what is beyond the queue, and only that (W116)", async () => {
		const outcomes = await Promise.all(Array.from({ length: 600 }, () => program.spawnFn(later, 1, 0).outcome()));
		const refused = outcomes.filter(({ status }) => status === "threw");
		expect(refused).toHaveLength(50);
		expect(refused[0]).toMatchObject({ error: { code: "SKEIN_OVERLOADED" } });
		expect(outcomes.slice(0, 550).every(({ status }) => status === "ok")).toBe(true);
		expect(await program.spawnFn(add, 1, 2)).toBe(3);
	});

	it("can abort a call that waits, which then never runs", async () => {
		const running = Array.from({ length: WINDOW }, () => program.spawnFn(later, 50, 0));
		const before = node.metrics().completed;
		const waiting = Array.from({ length: 20 }, () => program.spawnFn(later, 1, 0));
		for (const handle of waiting) handle.abort();
		for (const handle of waiting) expect(await handle.outcome()).toEqual({ status: "cancelled" });
		await Promise.all(running);
		expect(node.metrics().completed - before).toBe(WINDOW);
	});

	it("places waiting calls again when their node goes away", async () => {
		const brief = await createRuntime({ transport: "memory://brief", node: { name: "brief" }, pool: { threads: 1 } });
		await using caller = await createRuntime({
			pool: { threads: 0 },
			discovery: { static: [node.address, brief.address] },
			limits: { window: 5 },
		});
		const handles = Array.from({ length: 100 }, (_, i) => caller.spawnFn(later, 20, i));
		await handles[0];
		await brief.shutdown();
		const outcomes = await Promise.all(handles.map((handle) => handle.outcome()));
		const lost = outcomes.filter(({ status }) => status === "lost");
		expect(lost.length).toBeLessThanOrEqual(5);
		expect(outcomes.filter(({ status }) => status === "ok")).toHaveLength(100 - lost.length);
	});
});
